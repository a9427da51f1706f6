/** What the two files of the port for the Pico SDK share. */
#pragma once
#include "hardware/gpio.h"
#include "tardigrade.h"

/** The pins of the link to the gateway. They decide which UART it uses; the app gets the other one. */
#ifndef TARDI_LINK_TX_PIN
#define TARDI_LINK_TX_PIN 0
#endif
#ifndef TARDI_LINK_RX_PIN
#define TARDI_LINK_RX_PIN 1
#endif

/* These follow the table of pin functions, which is the same in both chips' datasheets. */
#define UART_OF_PIN(pin) (((pin) + 4u) / 8 % 2)
#define ARE_UART_PINS(tx, rx) ((tx) % 4 == 0 && (rx) % 4 == 1 && UART_OF_PIN(tx) == UART_OF_PIN(rx))
_Static_assert(ARE_UART_PINS(TARDI_LINK_TX_PIN, TARDI_LINK_RX_PIN),
               "The link's pins must be those of one UART.");

void tardi_pico_add_drivers(tardi_port_t* port);

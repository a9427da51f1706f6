/**
 * The link is the chip's only UART, which the board's interface chip offers as a USB serial port. The RAM has
 * no room for a ring that holds a whole frame, so a write waits for the line: 87 µs for each byte.
 */
#include "link.h"

#include "../common/port.h"
#include "../common/ring.h"
#include "registers.h"

#define TX_GPIO 24
#define RX_GPIO 25
/** Only QEMU's UART stalls, if nobody reads it. Bytes are then dropped, and the link repeats their frames. */
#define STALL_US 100000u

RING(in, LINK_IN_BYTES);
RING(out, LINK_OUT_BYTES);

void link_start(void) {
  REGISTER(GPIO_OUTSET) = 1u << TX_GPIO;
  REGISTER(GPIO_PIN_CNF(TX_GPIO)) = CNF_OUTPUT;
  REGISTER(GPIO_PIN_CNF(RX_GPIO)) = CNF_PULL_UP;
  REGISTER(UART0_PSELTXD) = TX_GPIO;
  REGISTER(UART0_PSELRXD) = RX_GPIO;
  REGISTER(UART0_BAUDRATE) = BAUDRATE_115200;
  REGISTER(UART0_ENABLE) = ENABLE_UART;
  REGISTER(UART0_INTENSET) = INTEN_RXDRDY | INTEN_TXDRDY;
  REGISTER(UART0_TASKS_STARTRX) = 1;
  REGISTER(UART0_TASKS_STARTTX) = 1;
  REGISTER(NVIC_ISER) = 1u << IRQ_UART0;
}

void uart_interrupt(void) {
  static bool is_sending;
  while (REGISTER(UART0_EVENTS_RXDRDY) != 0 && ring_room(&in) > 0) {
    /* The event is cleared first, because reading RXD raises it for the next byte. */
    REGISTER(UART0_EVENTS_RXDRDY) = 0;
    ring_put(&in, (uint8_t)REGISTER(UART0_RXD));
    port_signal();
  }
  /* Further bytes wait in the UART until port_link_read() has made room. */
  if (ring_room(&in) == 0) REGISTER(UART0_INTENCLR) = INTEN_RXDRDY;
  if (REGISTER(UART0_EVENTS_TXDRDY) != 0) {
    REGISTER(UART0_EVENTS_TXDRDY) = 0;
    is_sending = false;
  }
  uint8_t byte;
  if (is_sending || !ring_take(&out, &byte)) return;
  is_sending = true;
  REGISTER(UART0_TXD) = byte;
}

static void put(uint8_t byte) {
  static bool is_stalled;
  uint32_t since_us = (uint32_t)port_now_us();
  bool is_taken;
  do {
    is_taken = ring_put(&out, byte);
    REGISTER(NVIC_ISPR) = 1u << IRQ_UART0;
  } while (!is_taken && !is_stalled && (uint32_t)port_now_us() - since_us < STALL_US);
  is_stalled = !is_taken;
}

uint32_t port_link_room(void) {
  return UINT16_MAX;
}
void port_link_write(const uint8_t* bytes, uint32_t length) {
  for (uint32_t at = 0; at < length; at += 1) put(bytes[at]);
}
uint32_t port_link_read(uint8_t* bytes, uint32_t capacity) {
  uint32_t length = 0;
  while (length < capacity && ring_take(&in, bytes + length)) length += 1;
  REGISTER(UART0_INTENSET) = INTEN_RXDRDY;
  return length;
}

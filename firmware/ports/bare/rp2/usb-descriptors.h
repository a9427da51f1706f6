/** What the board tells a host that it is: a serial port (USB 2.0 section 9.6, CDC 1.2, PSTN 1.2). */
#pragma once
#include "usb-registers.h"
#include "variant.h"

enum { DEVICE = 1, CONFIGURATION, STRING, INTERFACE, ENDPOINT, ASSOCIATION = 11, FUNCTIONAL = 0x24 };
enum { BULK = 2, INTERRUPT };
enum { LANGUAGES, MANUFACTURER, PRODUCT, SERIAL_NUMBER };
#define INTERFACES 2
#define WORD(value) (value) & 0xff, (value) >> 8

/** Vendor and product are Raspberry Pi's for a Pico with a serial port; the strings say whose it is. */
static const uint8_t usb_device[] = {
    18, DEVICE, WORD(0x0200), 0xef, 2, 1, PACKET_BYTES, WORD(0x2e8a), WORD(USB_PRODUCT_ID), WORD(0x0100),
    MANUFACTURER, PRODUCT, SERIAL_NUMBER, 1,
};

#define CONFIGURATION_BYTES 75
static const uint8_t usb_configuration[] = {
    9, CONFIGURATION, WORD(CONFIGURATION_BYTES), INTERFACES, 1, 0, 0x80, 250, /* 500 mA, for a radio */
    8, ASSOCIATION, 0, INTERFACES, 2, 2, 0, 0,
    9, INTERFACE, 0, 0, 1, 2, 2, 0, 0, /* abstract control model, no modem commands */
    5, FUNCTIONAL, 0, WORD(0x0120),    /* header */
    5, FUNCTIONAL, 1, 0, 1,            /* no call management */
    4, FUNCTIONAL, 2, 2,               /* line coding and line state */
    5, FUNCTIONAL, 6, 0, 1,            /* union */
    7, ENDPOINT, 0x82, INTERRUPT, WORD(16), 255,
    9, INTERFACE, 1, 0, 2, 10, 0, 0, 0, /* data */
    7, ENDPOINT, 0x01, BULK, WORD(PACKET_BYTES), 0,
    7, ENDPOINT, 0x81, BULK, WORD(PACKET_BYTES), 0,
};
_Static_assert(sizeof usb_configuration == CONFIGURATION_BYTES, "wTotalLength");
_Static_assert(CONFIGURATION_BYTES % PACKET_BYTES != 0, "no reply needs an empty packet to end it");

static const uint8_t usb_languages[] = {4, STRING, WORD(0x0409)};

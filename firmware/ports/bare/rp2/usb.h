#pragma once
#include <stdbool.h>
#include <stdint.h>

/** Shows the board to a host; nothing when it does so already. */
void usb_start(void);
/** Takes the board off the bus, so that its clocks may stop. False, and stays, while a host is awake. */
bool usb_stop(void);

/** A program has the port open. */
bool usb_is_open(void);
/** It has also ended a frame, so it is neither a terminal nor a system that looks for modems. */
bool usb_has_gateway(void);

uint32_t usb_room(void);
void usb_write(const uint8_t* bytes, uint32_t length);
uint32_t usb_read(uint8_t* bytes, uint32_t capacity);

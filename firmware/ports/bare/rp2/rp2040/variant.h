/** What the port does differently on an RP2040. ../rp2350/variant.h has the same names. */
#pragma once
#include "../registers.h"

#define BOARD_NAME "pico"
#define USB_PRODUCT "Pico"
#define USB_PRODUCT_ID 0x000a
/** The watchdog's counter goes down by two each microsecond (erratum RP2040-E1). */
#define WATCHDOG_STEPS_A_US 2
#define VECTORS_ALIGNMENT 256

/** Looks a function of the boot ROM up by its two letters. The ROM's pointers have 16 bits. */
static inline void* rom_function(uint32_t code) {
  void* (*find)(uint32_t table, uint32_t code) = (void*)(uintptr_t)(*(const uint16_t*)0x18);
  return find(*(const uint16_t*)0x14, code);
}

static inline void rom_enter_boot_loader(void) {
  void (*reset_usb_boot)(uint32_t, uint32_t) = rom_function('U' | 'B' << 8);
  reset_usb_boot(0, 0);
}

/** Gives the timer and the watchdog a microsecond for each twelve cycles of the crystal. */
static inline void ticks_start(void) {
  REGISTER(WATCHDOG_TICK) = 1u << 9 | 12;
}

/** What the port does differently on an RP2350. ../rp2040/variant.h has the same names. */
#pragma once
#include "../registers.h"

#define BOARD_NAME "pico2"
#define USB_PRODUCT "Pico 2"
#define USB_PRODUCT_ID 0x0009
#define WATCHDOG_STEPS_A_US 1
#define VECTORS_ALIGNMENT 512

#define ROM_SECURE_ARM_FUNCTION 4u
#define REBOOT_TO_BOOT_LOADER 2u
#define REBOOT_WITHOUT_RETURN 0x100u
#define REBOOT_DELAY_MS 10u

/** Looks a function of the boot ROM up by its two letters. It is inlined for the sake of boot2.c. */
static inline __attribute__((always_inline)) void* rom_function(uint32_t code) {
  void* (*find)(uint32_t code, uint32_t kind) = (void*)(uintptr_t)(*(const uint16_t*)0x16);
  return find(code, ROM_SECURE_ARM_FUNCTION);
}

static inline __attribute__((always_inline)) void rom_enter_boot_loader(void) {
  void (*reboot)(uint32_t, uint32_t, uint32_t, uint32_t) = rom_function('R' | 'B' << 8);
  reboot(REBOOT_TO_BOOT_LOADER | REBOOT_WITHOUT_RETURN, REBOOT_DELAY_MS, 0, 0);
}

/**
 * Gives the timer and the watchdog a microsecond for each twelve cycles of the crystal. Each has a generator
 * of its own.
 */
static inline void ticks_start(void) {
  REGISTER(TICKS_TIMER0_CYCLES) = 12;
  REGISTER(TICKS_TIMER0_CTRL) = 1;
  REGISTER(TICKS_WATCHDOG_CYCLES) = 12;
  REGISTER(TICKS_WATCHDOG_CTRL) = 1;
}

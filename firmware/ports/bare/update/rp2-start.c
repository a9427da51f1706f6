/** The loader's start on a Pico, behind boot2. Its RAM is the app's, so what the base retains is kept. */
#include <stdint.h>
#include <string.h>

#include "../rp2/board.h"
#include "loader.h"
#include "variant.h"

/** boot2 has started the system clock, and a turn of the loop takes 3 cycles. */
#define TURNS_A_SECOND (SYSTEM_HZ / 3)
/** The base begins with a boot2 of its own, which nothing runs here. */
#define BASE_VECTORS ((const uint32_t*)(BASE_ADDRESS + BOOT2_BYTES))

extern uint8_t data_load[], data_start[], data_end[], bss_start[], bss_end[], stack_top[];

/** The ROM's drive, for a flash without any whole image. */
static void usb_boot(void) {
  rom_enter_boot_loader();
}

void loader_wait(uint32_t seconds) {
  /* A watchdog that the last boot left running would cut every wait short. */
  REGISTER(WATCHDOG_CTRL) = 0;
  for (; seconds > 0; seconds -= 1) {
    uint32_t turns = TURNS_A_SECOND;
    __asm__ volatile(".syntax unified\n1: subs %0, #1\n bne 1b" : "+l"(turns)::"cc");
  }
}

static void start(void) {
  memcpy(data_start, data_load, (uint32_t)(data_end - data_start));
  memset(bss_start, 0, (uint32_t)(bss_end - bss_start));
  enum boot boot = loader_run();
  if (boot == BOOT_NOTHING) usb_boot();
  /* A new base may hang before it starts the watchdog itself. */
  if (boot == BOOT_ON_TRIAL) {
    ticks_start();
    REGISTER(PSM_WDSEL) = PSM_WDSEL_ALL;
    REGISTER(WATCHDOG_LOAD) = WATCHDOG_RELOAD;
    REGISTER(WATCHDOG_CTRL) = 1u << 30;
  }
  REGISTER(SCB_VTOR) = (uintptr_t)BASE_VECTORS;
  __asm__ volatile("msr msp, %0\n bx %1" ::"r"(BASE_VECTORS[0]), "r"(BASE_VECTORS[1]));
}

__attribute__((section(".vectors"), used)) static const void* const vectors[] = {stack_top, start, usb_boot, usb_boot};

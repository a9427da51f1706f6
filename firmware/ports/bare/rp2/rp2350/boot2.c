/**
 * The second stage of an RP2350. Like that of the RP2040, it starts the clocks, and enters the image behind
 * it only if the image is complete. It must call nothing in that image, so every function here is inlined.
 * The boot ROM has already set up reading from flash, at no more than a third of the system clock.
 */
#include "variant.h"

#define INLINE static inline __attribute__((always_inline))
/** 64 ms, in units of 256 cycles. A Pico 2 needs less, but other boards with its chip may not. */
#define CRYSTAL_STARTUP 3008u
#define REF_FROM_CRYSTAL 2u
#define POWER_MANAGER_ON_LPOSC 1u
#define SYS_FROM_AUXILIARY 1u
/** The supply may still be rising, so one wrong sum does not prove that the image is incomplete. */
#define ATTEMPTS 32
#define RAM_START 0x20000000u

extern const uint32_t image_words, image_sum;

INLINE void wait_for(uint32_t address, uint32_t bit) {
  while ((REGISTER(address) & bit) == 0) continue;
}

INLINE void start_clocks(void) {
  REGISTER(XOSC_STARTUP) = CRYSTAL_STARTUP;
  REGISTER(XOSC_CTRL) = XOSC_ON;
  wait_for(XOSC_STATUS, STABLE);
  /* The ROM may leave clk_sys on its auxiliary source, which must not be changed while it is in use. */
  CLEAR_BITS(CLK_SYS_CTRL) = SYS_FROM_AUXILIARY;
  wait_for(CLK_SYS_SELECTED, 1);
  REGISTER(CLK_SYS_CTRL) = 0;
  REGISTER(CLK_REF_CTRL) = REF_FROM_CRYSTAL;
  wait_for(CLK_REF_SELECTED, 1u << REF_FROM_CRYSTAL);
  REGISTER(CLK_REF_DIV) = CLK_UNDIVIDED;
  REGISTER(CLK_SYS_DIV) = CLK_UNDIVIDED;

  /* 12 MHz * 125 / 6 / 2 = 125 MHz, so that every divider and delay of the port is that of an RP2040. */
  reset_blocks(RESET_PLL_SYS);
  REGISTER(PLL_SYS_FBDIV) = 125;
  REGISTER(PLL_SYS_PWR) = PLL_NO_SIGMA_DELTA | PLL_NO_OUTPUT;
  wait_for(PLL_SYS_CS, PLL_LOCKED);
  REGISTER(PLL_SYS_PRIM) = 6u << 16 | 2u << 12;
  REGISTER(PLL_SYS_PWR) = PLL_NO_SIGMA_DELTA;
  REGISTER(CLK_SYS_CTRL) = SYS_FROM_AUXILIARY;
  wait_for(CLK_SYS_SELECTED, 1u << SYS_FROM_AUXILIARY);
  REGISTER(CLK_PERI_CTRL) = CLK_ENABLE;

  /* The power manager must not run from clk_ref, which glitches when the watchdog resets the clocks. */
  reset_blocks(RESET_SYSCFG);
  REGISTER(SYSCFG_AUXCTRL) = POWER_MANAGER_ON_LPOSC;
}

INLINE uint32_t sum_of_image(void) {
  uint32_t sum = 0;
  for (uint32_t word = 0; word < image_words; word += 1)
    sum = (sum >> 1 | sum << 31) + REGISTER(XIP_UNCACHED + BOOT2_BYTES + 4 * word);
  return sum;
}

__attribute__((section(".boot2.b"))) void boot2(void) {
  start_clocks();
  for (int attempt = 1; sum_of_image() != image_sum; attempt += 1)
    if (attempt == ATTEMPTS) rom_enter_boot_loader();

  /* The other bits must stay, because the ROM's functions need the redundancy coprocessor. */
  REGISTER(SCB_CPACR) |= CPACR_FPU;
  const uint32_t* vectors = (const uint32_t*)(XIP_BASE + BOOT2_BYTES);
  REGISTER(SCB_VTOR) = (uintptr_t)vectors;
  /* A window onto the flash lies below the RAM, so a stack overflow faults only if there is a limit. */
  __asm__ volatile(".cpu cortex-m33\n msr msplim, %0\n .cpu cortex-m0plus" ::"r"(RAM_START));
  __asm__ volatile("dsb\n isb\n msr msp, %0\n bx %1" ::"r"(vectors[0]), "r"(vectors[1]) : "memory");
}

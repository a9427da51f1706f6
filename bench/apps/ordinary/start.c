/**
 * Runs a peer on a bare RP2040. Each breakpoint hands a result to the benchmark. Integers are divided by the
 * chip's divider, as they are for our apps and in the Pico SDK.
 */
#include "input.h"

#define DIVIDER ((volatile uint32_t*)0xd0000060)

const struct sizes sizes = {256, 1500, 5, 7, 900, 40, 30, 64, 200, 20, 40, 8, 100, 512};
int samples[256];

__attribute__((weak)) void prepare(void) {}

static inline uint64_t divide(int is_signed, uint32_t dividend, uint32_t divisor) {
  DIVIDER[2 * is_signed] = dividend;
  DIVIDER[2 * is_signed + 1] = divisor;
  __asm__ volatile("b 1f\n1: b 1f\n1: b 1f\n1: b 1f\n1:");
  uint32_t remainder = DIVIDER[5];
  return (uint64_t)remainder << 32 | DIVIDER[4];
}

uint64_t __aeabi_uidivmod(uint32_t dividend, uint32_t divisor) {
  return divide(0, dividend, divisor);
}

uint64_t __aeabi_idivmod(uint32_t dividend, uint32_t divisor) {
  return divide(1, dividend, divisor);
}

uint64_t __aeabi_uidiv(uint32_t, uint32_t) __attribute__((alias("__aeabi_uidivmod")));
uint64_t __aeabi_idiv(uint32_t, uint32_t) __attribute__((alias("__aeabi_idivmod")));

void start(void) {
  for (int count = 0, seed = 1; count < sizes.samples; count++) {
    seed = (seed * 75 + 74) % 65537;
    samples[count] = seed % 4096;
  }
  prepare();
  for (;;) {
    register int result __asm__("r0") = run();
    __asm__ volatile("bkpt" : : "r"(result));
  }
}

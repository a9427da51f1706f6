/** The nRF51 has no divider, so this shifts and subtracts. */
#include <stdint.h>

uint64_t divide32(uint32_t dividend, uint32_t divisor) {
  uint32_t quotient = 0;
  for (int shift = 31; shift >= 0; shift -= 1) {
    if (dividend >> shift < divisor) continue;
    dividend -= divisor << shift;
    quotient |= 1u << shift;
  }
  return (uint64_t)dividend << 32 | quotient;
}

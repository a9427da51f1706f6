/** Lines of buses, by the SIO. Time is counted in cycles: the timer's microsecond is too coarse for I2C. */
#include "chip.h"

/** A turn takes three cycles, 24 ns. */
#define SPIN(turns) __asm__ volatile(".syntax unified\n1: subs %0, #1\n bne 1b" : "+l"(turns)::"cc", "memory")

static uint32_t turns_of(uint32_t ns) {
  return (ns * 43 >> 10) + 1;
}

void chip_delay_ns(uint32_t ns) {
  uint32_t turns = turns_of(ns);
  SPIN(turns);
}

int32_t port_line(uint32_t pin, uint32_t drive, uint32_t hold_ns) {
  uint32_t bit = 1u << pin;
  if (drive == LINE_RELEASED) REGISTER(SIO_OE_CLEAR) = bit;
  else {
    REGISTER(drive == LINE_HIGH ? SIO_OUT_SET : SIO_OUT_CLEAR) = bit;
    REGISTER(SIO_OE_SET) = bit;
  }
  chip_delay_ns(hold_ns);
  return REGISTER(SIO_GPIO_IN) >> pin & 1;
}

/** In RAM, since one miss of the flash's cache takes 4 µs of a slot's 15. */
IN_RAM __attribute__((long_call)) uint32_t line_pulse(uint32_t bit, uint32_t low_turns, uint32_t high_turns) {
  REGISTER(SIO_OUT_CLEAR) = bit;
  __asm__ volatile("cpsid i" ::: "memory");
  REGISTER(SIO_OE_SET) = bit;
  SPIN(low_turns);
  REGISTER(SIO_OE_CLEAR) = bit;
  SPIN(high_turns);
  uint32_t levels = REGISTER(SIO_GPIO_IN);
  __asm__ volatile("cpsie i" ::: "memory");
  return levels;
}

int32_t port_line_pulse(uint32_t pin, uint32_t low_us, uint32_t sample_us) {
  return line_pulse(1u << pin, turns_of(low_us * 1000), turns_of(sample_us * 1000)) >> pin & 1;
}

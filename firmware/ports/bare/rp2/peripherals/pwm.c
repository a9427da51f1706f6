/** Frequencies of PWM. An even pin and the next share one counter, also 16 pins on (datasheet 4.5.2). */
#include "chip.h"

#define PINS 30
#define STEPS_MAX 65535u

static bool is_pwm(uint32_t pin) {
  return pin < PINS && REGISTER(GPIO_CTRL(pin)) == FUNCTION_PWM;
}

int32_t port_pwm_frequency(uint32_t pin, uint32_t hz) {
  if (!is_pwm(pin)) return -ERROR_PIN_INVALID;
  uint32_t slice = pin >> 1 & 7;
  uint32_t cycles = (SYSTEM_HZ + hz / 2) / hz;
  uint32_t divider = (cycles + STEPS_MAX - 1) / STEPS_MAX;
  uint32_t top = cycles / divider - 1;
  if (REGISTER(PWM_DIV(slice)) == divider << 4 && REGISTER(PWM_TOP(slice)) == top) return 0;
  if (is_pwm(pin ^ 1) || is_pwm(pin ^ 17)) return -ERROR_PIN_INVALID;
  REGISTER(PWM_DIV(slice)) = divider << 4;
  REGISTER(PWM_TOP(slice)) = top;
  return 0;
}

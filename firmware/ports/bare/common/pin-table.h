/**
 * Pins of a board that has none: two words a pin in memory that others may look at and write to. One file of
 * a port includes this, and calls pin_table_open().
 */
#pragma once
#include <string.h>

#include "port.h"
#include "table.generated.h"

#define PINS 30
#define OFF 0
#define INPUT 1
#define OUTPUT 2
#define PWM 3
/** As on a Pico, so that an app is told here: pins this far apart share a PWM channel. */
#define PWM_TWIN 16u

/** With room for the twin of the last pins, which are off. */
static struct pin {
  uint16_t mode;
  uint16_t level;
}* pins;
static bool is_pulled_up[PINS];
#define PIN_TABLE_BYTES ((PINS + 2) * sizeof *pins)

static void pin_table_open(void* memory) {
  pins = memset(memory, 0, PIN_TABLE_BYTES);
}
/** An input keeps what others wrote, until its pull changes; what the pin itself drove is no input. */
int32_t port_pin_mode(uint32_t pin, uint32_t mode) {
  bool is_high = (mode & PIN_BEGINS_HIGH) != 0;
  mode &= ~PIN_BEGINS_HIGH;
  if (pin >= PINS || mode > PWM || (mode == PWM && pins[pin ^ PWM_TWIN].mode == PWM)) return -ERROR_PIN_INVALID;
  bool begins = mode != INPUT || pins[pin].mode >= OUTPUT || is_high != is_pulled_up[pin];
  is_pulled_up[pin] = is_high && mode == INPUT;
  if (begins) pins[pin].level = !is_high ? 0 : mode == PWM ? 65535 : 1;
  pins[pin].mode = (uint16_t)mode;
  return 0;
}
int32_t port_pin_write(uint32_t pin, uint32_t value) {
  if (pin >= PINS || pins[pin].mode < OUTPUT) return -ERROR_PIN_INVALID;
  pins[pin].level = (uint16_t)(pins[pin].mode == OUTPUT ? value != 0 : value);
  return 0;
}
int32_t port_pin_read(uint32_t pin) {
  if (pin >= PINS || pins[pin].mode == OFF) return -ERROR_PIN_INVALID;
  return pins[pin].level;
}

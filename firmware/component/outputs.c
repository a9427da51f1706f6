/**
 * Keeps the app's outputs safe when its task cannot. Some chips reset only their processor, as an ESP32 does,
 * so the pins in use are noted where a reset keeps them. An interrupt of the port enforces time limits.
 */
#include <string.h>

#include "component.h"
#include "crc32.h"
#include "port.h"
#include "system.h"

/** The system has no higher pin numbers. */
#define PINS 128u
#define WORDS (PINS / 32)
#define MARK 0x534e4950u
#define NO_LIMIT UINT64_MAX
/** A task that is not busy switches off first. */
#define LIMIT_MARGIN_US 1000u

static uint32_t limited[WORDS];

static bool has(const uint32_t* pins, uint32_t pin) {
  return pins[pin / 32] >> pin % 32 & 1;
}
static void flip(uint32_t* pins, uint32_t pin) {
  pins[pin / 32] ^= 1u << pin % 32;
}
static uint32_t checksum_of(const uint32_t* pins) {
  return crc32_update(MARK, pins, WORDS * sizeof *pins);
}

void tardi_release_pins(const tardi_port_t* port) {
  const uint32_t* pins = tardi_memory.pins;
  if (component_port.name || !port || !port->pin_mode) return;
  if (pins[WORDS] == checksum_of(pins))
    for (uint32_t pin = 0; pin < PINS; pin += 1)
      if (has(pins, pin)) port->pin_mode(pin, TARDI_PIN_OFF, false);
}
void component_release_pins(const tardi_port_t* port) {
  tardi_release_pins(port);
  memset(tardi_memory.pins, 0, sizeof tardi_memory.pins);
}

void component_outputs_reset(void) {
  for (uint32_t pin = 0; component_port.pin_mode && pin < PINS; pin += 1) {
    if (has(tardi_memory.pins, pin)) component_port.pin_mode(pin, TARDI_PIN_OFF, false);
    if (has(limited, pin)) component_port.pin_limit(pin, 0, false);
  }
  memset(limited, 0, sizeof limited);
  memset(tardi_memory.pins, 0, sizeof tardi_memory.pins);
}

/** An input counts too, because a bus or a UART may drive it. */
static void note_use(uint32_t pin) {
  uint32_t pins[WORDS + 1];
  if (has(tardi_memory.pins, pin)) return;
  memcpy(pins, tardi_memory.pins, sizeof pins);
  flip(pins, pin);
  pins[WORDS] = checksum_of(pins);
  memcpy(tardi_memory.pins, pins, sizeof pins);
}

static void set_limit(uint32_t pin, uint64_t left_us) {
  bool has_limit = left_us != NO_LIMIT;
  if (has_limit == has(limited, pin)) return;
  flip(limited, pin);
  component_port.pin_limit(pin, has_limit ? left_us + LIMIT_MARGIN_US : 0, system_output_is_off_high(pin));
}

int32_t port_pin_mode(uint32_t pin, uint32_t mode) {
  if (!component_port.pin_mode) return TARDI_NOT_SUPPORTED;
  note_use(pin);
  int status =
      component_port.pin_mode(pin, (tardi_pin_mode_t)(mode & ~PIN_BEGINS_HIGH), (mode & PIN_BEGINS_HIGH) != 0);
  if (status == 0) set_limit(pin, NO_LIMIT);
  return status;
}

int32_t port_pin_write(uint32_t pin, uint32_t value) {
  if (!component_port.pin_write) return TARDI_NOT_SUPPORTED;
  uint64_t left_us = component_port.pin_limit ? system_output_left_us(pin) : NO_LIMIT;
  /* The interrupt may have switched it off already. The next poll reports that. */
  if (left_us == 0) return 0;
  int status = component_port.pin_write(pin, value);
  if (status == 0) set_limit(pin, left_us);
  return status;
}

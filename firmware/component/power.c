/**
 * Sleep and power-down over the port's `power`. The board leaves its broker before the radio goes off.
 *
 *   awake --the system's link rests--> leaving --link closed--> asleep --the app wakes--> awake
 *                                                                  '--powerDown()--> restart
 */
#include <stddef.h>
#include <string.h>

#include "base.h"
#include "component.h"
#include "crc32.h"
#include "hal.h"
#include "peripherals.h"
#include "system.h"

/** A sleep waits for a link that is still connecting until this long after the board woke up. */
#define CONNECT_US 20000000u
#define PINS_AND_TIMER 2u
#define RESET_SOFTWARE 1u
#define NEVER UINT64_MAX
#define KEPT_MARK 0x50454c53u

static enum { AWAKE, LEAVING, ASLEEP } state;
static bool wants_sleep, wants_power_down, has_tried_power_down;
static uint32_t rising_pins, falling_pins, waking_pins;
static uint64_t woke_us, restart_us, powered_down_us;
/** The note of the power-down that this boot has ended. It is all zeros after any other boot. */
static tardi_power_note_t last_note;

/* How long the parts have had power */

static uint32_t capped_ms(uint64_t ms) {
  return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}
static uint32_t check_of(const tardi_power_note_t* note) {
  return crc32_update(KEPT_MARK, note, offsetof(tardi_power_note_t, check));
}
static void write_note(tardi_power_note_t* note) {
  uint64_t now_us = port_now_us();
  note->powered_ms = capped_ms(last_note.powered_ms + now_us / 1000);
  note->power_down_ms = capped_ms((now_us - powered_down_us) / 1000);
  note->waking_pins = waking_pins;
  note->check = check_of(note);
}
/** `later_ms` have passed since the note was written. It holds for one boot. */
static void take_note(tardi_power_note_t* note, uint64_t later_ms) {
  if (note->check == check_of(note)) {
    last_note.powered_ms = capped_ms(note->powered_ms + later_ms);
    last_note.power_down_ms = capped_ms(note->power_down_ms + later_ms);
    last_note.waking_pins = note->waking_pins;
  }
  note->check = ~check_of(note);
}
uint32_t hal_power_ms(uint32_t which) {
  return which == 0 ? last_note.powered_ms : last_note.power_down_ms;
}
uint32_t hal_waking_pins(void) {
  return last_note.waking_pins;
}

/* What the board keeps while its RAM is off, or belongs to another firmware */

/** It leaves the note out, which a firmware of version 0.5.0 does not have. */
static uint32_t crc_of(const tardi_kept_t* kept) {
  return crc32_update(KEPT_MARK, &kept->wall_ms, offsetof(tardi_kept_t, power) - sizeof kept->check);
}

void component_keep(void) {
  const tardi_power_t* power = component_port.power;
  tardi_kept_t* kept = power ? power->kept : 0;
  if (wants_power_down) write_note(kept ? &kept->power : &tardi_memory.power);
  if (!kept) return;
  memcpy(kept->bytes, system_arena + system_retained_compact(), sizeof kept->bytes);
  kept->wall_ms = (uint64_t)system_clock_ms();
  kept->clock_us = power->clock_us();
  kept->check = crc_of(kept);
}

bool component_restore(void) {
  const tardi_power_t* power = component_port.power;
  tardi_kept_t* kept = power ? power->kept : 0;
  take_note(&tardi_memory.power, 0);
  if (!kept) return false;
  if (kept->check != crc_of(kept)) {
    kept->wall_ms = 0;
    return false;
  }
  if (power->clock_us() >= kept->clock_us) take_note(&kept->power, (power->clock_us() - kept->clock_us) / 1000);
  if (power->waking_pins) last_note.waking_pins |= power->waking_pins();
  /* After a later reset, the system's own memory is newer than this copy. */
  kept->check = NEVER;
  uint8_t* retained = system_arena + SYSTEM_RETAINED_BASE;
  memset(retained, 0, SYSTEM_RETAINED_BYTES - sizeof kept->bytes);
  memcpy(retained + SYSTEM_RETAINED_BYTES - sizeof kept->bytes, kept->bytes, sizeof kept->bytes);
  return true;
}

void component_restore_time(void) {
  const tardi_power_t* power = component_port.power;
  tardi_kept_t* kept = power ? power->kept : 0;
  if (!kept || kept->wall_ms == 0 || power->clock_us() < kept->clock_us) return;
  system_clock_set((double)(kept->wall_ms + (power->clock_us() - kept->clock_us) / 1000));
  kept->wall_ms = 0;
}

/* The system may be inside the MQTT client when it calls these, so they only take note. */

void port_sleep(bool is_asleep) {
  wants_sleep = is_asleep;
}
uint32_t hal_wake_sources(void) {
  return component_port.power ? PINS_AND_TIMER : 0;
}
void hal_power_down(uint32_t rising, uint32_t falling, uint32_t ms) {
  wants_power_down = true;
  powered_down_us = port_now_us();
  rising_pins = rising;
  falling_pins = falling;
  restart_us = ms == 0 ? NEVER : port_now_us() + ms * 1000ull;
}

/** firmware/system/edges.ts describes an edge. */
static bool has_waking_edge(void) {
  for (uint64_t edge; (edge = port_edge_take()) != 0;) {
    uint32_t pin = (uint32_t)edge >> 1 & 63;
    if (pin < 32) waking_pins = (edge & 1 ? rising_pins : falling_pins) & 1u << pin;
    if (waking_pins != 0) return true;
  }
  return false;
}

/** Where the chip cannot power down, the board sleeps until it is time to restart. */
static uint64_t poll_power_down(const tardi_power_t* power) {
  uint64_t now_us = port_now_us();
  if (has_waking_edge() || now_us >= restart_us) {
    component_keep();
    port_restart(RESET_SOFTWARE);
  }
  if (state == ASLEEP && power->power_down && !has_tried_power_down) {
    has_tried_power_down = true;
    component_keep();
    power->power_down(rising_pins, falling_pins, restart_us == NEVER ? 0 : restart_us - now_us);
  }
  return restart_us;
}

/** Returns true if it has begun to close the link. */
bool component_leave_link(void) {
  const tardi_power_t* power = component_port.power;
  if (!power || state != AWAKE || !wants_sleep || !(power->sleep || wants_power_down)) return false;
  if (TARDI_USES_MQTT && component_link_is_needed()) return false;
  state = LEAVING;
  component_link_close();
  return true;
}

uint64_t component_poll_with_sleep(void) {
  const tardi_power_t* power = component_port.power;
  if (!power) return base_poll();
  bool is_needed = TARDI_USES_MQTT && component_link_is_needed();
  bool is_awaited = component_link_is_connecting() && port_now_us() - woke_us < CONNECT_US;
  if (state == AWAKE && (is_needed || is_awaited)) system_link_connecting();
  uint64_t deadline_us = wants_power_down ? NEVER : base_poll();
  if (component_leave_link()) return 0;
  if (state == LEAVING && component_link_is_closed()) {
    state = ASLEEP;
    if (power->sleep) power->sleep(true);
  }
  if (wants_power_down) return poll_power_down(power);
  if (state != ASLEEP || wants_sleep) return deadline_us;
  state = AWAKE;
  woke_us = port_now_us();
  power->sleep(false);
  component_link_open();
  return 0;
}

void component_power_reset(void) {
  if (state == ASLEEP && component_port.power->sleep) component_port.power->sleep(false);
  state = AWAKE;
  wants_sleep = wants_power_down = has_tried_power_down = false;
  woke_us = waking_pins = 0;
  last_note = (tardi_power_note_t){0};
}

bool component_is_powered_down(void) {
  return wants_power_down;
}

/**
 * The C program's states and settings. A setting has a place of two keys in the journal: a tag, which is the CRC-32 of
 * its name and unit, and its value. So a later firmware finds it in whatever order it adds its settings, and with any app.
 */
#include <math.h>
#include <string.h>

#include "crc32.h"
#include "journal.h"
#include "port.h"
#include "program.h"

#define END_KEY (JOURNAL_PROGRAM_KEY + 2 * SHADOW_ENTRIES_MAX)
/** With this bit, system_shadow_value() returns what a slot holds once its timer has ended. */
#define FINAL 0x100u
/** The program's own changes are saved this often at once, and then once in each interval, so that the flash lasts. */
#define SAVES_AT_ONCE 16u
#define SAVE_EVERY_US 10000000ull

static const tardi_state_t* states[SHADOW_ENTRIES_MAX];
/** The port's lock protects these two. */
static double values[SHADOW_ENTRIES_MAX];
static uint16_t changed_bits;
static uint16_t setting_bits;
/** These have a value for a time, and the journal has the one that follows it. */
static uint16_t timed_bits;
static uint8_t count, first_slot;
/** The port's time at which the bucket of saves is empty. */
static uint64_t rested_us;

static bool has(uint32_t bits, uint32_t index) {
  return (bits >> index & 1) != 0;
}
static bool has_range(const tardi_state_t* state) {
  return !state->is_boolean && (state->min != 0 || state->max != 0);
}
static bool accepts(const tardi_state_t* setting, double value) {
  if (setting->is_boolean) return value == 0 || value == 1;
  return has_range(setting) ? value >= setting->min && value <= setting->max : isfinite(value);
}
static uint64_t bits_of(double value) {
  uint64_t bits;
  memcpy(&bits, &value, sizeof bits);
  return bits;
}

/* The journal */

static uint32_t tag_of(const tardi_state_t* setting) {
  const char* unit = setting->is_boolean ? "?" : setting->unit ? setting->unit : "";
  /* 0 is the tag of a free place. */
  return crc32_update(crc32_update(0, setting->name, strlen(setting->name) + 1), unit, strlen(unit)) | 1;
}
static uint32_t key_of(uint32_t tag) {
  for (uint32_t key = JOURNAL_PROGRAM_KEY; key < END_KEY; key += 2)
    if (journal_read(key) == tag) return key;
  return 0;
}
static bool is_needed(uint32_t key) {
  for (uint32_t index = 0; index < count; index += 1)
    if (has(setting_bits, index) && tag_of(states[index]) == journal_read(key)) return true;
  return false;
}

static double saved_value(const tardi_state_t* setting) {
  uint32_t key = key_of(tag_of(setting));
  uint64_t bits = key == 0 ? bits_of(setting->initial) : journal_read(key + 1);
  double value;
  memcpy(&value, &bits, sizeof value);
  return value;
}
static double usable_value(const tardi_state_t* setting) {
  return accepts(setting, saved_value(setting)) ? saved_value(setting) : setting->initial;
}

/** A new place gets its tag last. Only if none is free does a setting of an earlier firmware give way. */
static bool save(const tardi_state_t* setting, double value) {
  if (value == saved_value(setting)) return true;
  uint32_t key = key_of(tag_of(setting));
  bool is_new = key == 0;
  if (is_new) key = key_of(0);
  if (key == 0)
    for (key = JOURNAL_PROGRAM_KEY; is_needed(key);) key += 2;
  if ((!is_new || journal_write(key, 0)) && journal_write(key + 1, bits_of(value)) &&
      (!is_new || journal_write(key, tag_of(setting))))
    return true;
  component_report(ERROR_JOURNAL_FAILED, setting->name, 0);
  return false;
}

/* The program's side */

static int index_of(const tardi_state_t* state) {
  for (int index = 0; index < count; index += 1)
    if (states[index] == state) return index;
  return -1;
}

double tardi_get(tardi_context_t from, const tardi_state_t* state) {
  int index = index_of(state);
  if (index < 0) return state->initial;
  if (!component_is_open()) return values[index];
  uint32_t key = component_port.lock(from);
  double value = values[index];
  component_port.unlock(from, key);
  return value;
}

int tardi_set(tardi_context_t from, const tardi_state_t* state, double value) {
  int index = index_of(state);
  if (index < 0) return TARDI_UNKNOWN_NAME;
  if (state->is_boolean) value = value != 0;
  if (has(setting_bits, index) && !accepts(state, value)) return TARDI_ARGUMENT;
  if (!component_is_open()) return has(setting_bits, index) ? TARDI_BUSY : (values[index] = value, 0);
  uint32_t key = component_port.lock(from);
  bool is_new = bits_of(values[index]) != bits_of(value);
  values[index] = value;
  changed_bits |= is_new << index;
  component_port.unlock(from, key);
  if (is_new) tardi_wake(from);
  return 0;
}

/** Gives a setting a value, unless the program has set one that is not reported yet. That is the later decision. */
static void apply(uint32_t index, double value, bool is_first) {
  uint32_t key = component_port.lock(TARDI_FROM_TASK);
  bool is_new = !has(changed_bits, index) && values[index] != value;
  if (is_new) values[index] = value;
  value = values[index];
  component_port.unlock(TARDI_FROM_TASK, key);
  if ((is_new || is_first) && states[index]->on_change) states[index]->on_change(value);
}

/* The system's side */

static void load(void) {
  for (uint32_t index = 0; index < count; index += 1)
    if (has(setting_bits, index)) values[index] = usable_value(states[index]);
  for (uint32_t index = 0; index < count; index += 1)
    if (has(setting_bits, index)) apply(index, usable_value(states[index]), true);
}

/** protocols/state-descriptions.ts draws an item. */
static uint32_t add_item(uint8_t* to, uint32_t at, uint32_t head, const void* contents, uint32_t length) {
  if (to) {
    to[at] = (uint8_t)head;
    to[at + 1] = (uint8_t)length;
    if (length > 0) memcpy(to + at + 2, contents, length);
  }
  return at + 2 + length;
}
static uint32_t describe(uint8_t* to) {
  uint32_t at = 0;
  for (uint32_t index = 0; index < count; index += 1) {
    const tardi_state_t* state = states[index];
    uint32_t slot = first_slot + index, head = slot << 4;
    if (index == 0 || slot % 16 == 0) at = add_item(to, at, (slot & 0xf0) | ITEM_PAGE, 0, 0);
    at = add_item(to, at, head | ITEM_OF_PROGRAM, 0, 0);
    at = add_item(to, at, head | (has(setting_bits, index) ? ITEM_SETTABLE : ITEM_READ_ONLY), 0, 0);
    if (state->unit) at = add_item(to, at, head | ITEM_UNIT, state->unit, strlen(state->unit));
    float range[] = {(float)state->min, (float)state->max, 0};
    if (has_range(state)) at = add_item(to, at, head | ITEM_RANGE, range, sizeof range);
  }
  return at;
}

static int32_t declare(uint32_t room_bytes) {
  static bool has_checked;
  for (uint32_t index = 0; index < count; index += 1) {
    const tardi_state_t* state = states[index];
    if (!has_checked && has(setting_bits, index) && !accepts(state, saved_value(state)))
      component_report(ERROR_SAVED_VALUE_UNFIT, state->name, 0);
    /* The system has lost the timer that would end this value. The gateway sends both again. */
    if (has(timed_bits, index)) apply(index, usable_value(state), false);
    int32_t slot = system_program_state(component_show_text(TEXT_AT, state->name),
                                        state->is_boolean ? VALUE_BOOL : VALUE_NUMBER, tardi_get(TARDI_FROM_TASK, state));
    if (slot < 0) return slot;
    if (index == 0) first_slot = (uint8_t)slot;
    component_declared[PROGRAM_STATES] += 1;
  }
  has_checked = true;
  timed_bits = 0;
  return describe(0) <= room_bytes ? 0 : TARDI_NO_ROOM;
}

static void take_changes(void) {
  for (uint32_t index = 0; index < count; index += 1) {
    const tardi_state_t* state = states[index];
    uint32_t slot = first_slot + index;
    double own = tardi_get(TARDI_FROM_TASK, state);
    double wanted = system_shadow_value(slot), last = system_shadow_value(slot | FINAL);
    bool is_timed = bits_of(wanted) != bits_of(last);
    if (has(changed_bits, index) || (bits_of(wanted) == bits_of(own) && !is_timed && !has(timed_bits, index))) continue;
    if (has(setting_bits, index) && accepts(state, wanted) && accepts(state, last) && save(state, last)) {
      timed_bits = (timed_bits & ~(1u << index)) | is_timed << index;
      apply(index, wanted, false);
      continue;
    }
    /* A refusal ends the timer, so a value for a time ends now. */
    if (has(timed_bits, index)) apply(index, usable_value(state), false);
    timed_bits &= ~(1u << index);
    system_program_keep(slot, tardi_get(TARDI_FROM_TASK, state));
  }
}

static uint64_t poll(void) {
  uint64_t next_us = NEVER, now_us = component_port.now_us();
  if (rested_us < now_us) rested_us = now_us;
  for (uint32_t index = 0; index < count; index += 1) {
    if (!has(changed_bits, index)) continue;
    bool is_setting = has(setting_bits, index);
    if (is_setting && rested_us - now_us > SAVES_AT_ONCE * SAVE_EVERY_US) {
      next_us = rested_us - SAVES_AT_ONCE * SAVE_EVERY_US - component_started_us;
      continue;
    }
    uint32_t key = component_port.lock(TARDI_FROM_TASK);
    double value = values[index];
    changed_bits &= ~(1u << index);
    component_port.unlock(TARDI_FROM_TASK, key);
    if (is_setting) {
      rested_us += SAVE_EVERY_US;
      save(states[index], value);
      timed_bits &= ~(1u << index);
    }
    system_program_report(first_slot + index, value);
  }
  return next_us;
}

static int add(const tardi_state_t* state, bool is_setting) {
  static const struct component_states functions = {load, declare, describe, take_changes, poll};
  int status = component_check_entry(state->name, state->unit, count, SHADOW_ENTRIES_MAX);
  if (status != 0) return status;
  for (uint32_t index = 0; index < count; index += 1)
    if (strcmp(states[index]->name, state->name) == 0) return component_refuse_entry(state->name, "is added twice.");
  if (is_setting && !accepts(state, state->initial))
    return component_refuse_entry(state->name, "has an initial value that is outside its range.");
  component_states = &functions;
  setting_bits |= is_setting << count;
  values[count] = state->is_boolean ? state->initial != 0 : state->initial;
  states[count++] = state;
  if (describe(0) <= STATE_DESCRIPTIONS_BYTES_MAX) return 0;
  return component_refuse_entry(state->name, "is one too many. The units and ranges fit no report.");
}

int tardi_add_state(const tardi_state_t* state) {
  return add(state, false);
}
int tardi_add_setting(const tardi_state_t* setting) {
  return add(setting, true);
}

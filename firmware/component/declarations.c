/** Joins the C program's metrics, states and commands with the system. firmware/system/program.ts is the other side. */
#include <string.h>

#include "hal.h"
#include "program.h"

const struct component_states* component_states;
const struct component_commands* component_commands;
uint8_t component_declared[3];

static volatile bool is_open;
static bool has_entries;
static struct {
  const void* bytes;
  uint32_t length;
} shown[2];

bool component_is_open(void) {
  return is_open;
}

int component_refuse_entry(const char* name, const char* why) {
  static char sentence[NAME_BYTES_MAX + 80];
  if (sentence[0] != 0) return TARDI_ARGUMENT;
  strncat(strcpy(sentence, "\""), name ? name : "", NAME_BYTES_MAX + 1);
  return tardi_refuse(TARDI_ARGUMENT, strcat(strcat(sentence, "\" "), why));
}

int component_check_entry(const char* name, const char* unit, uint32_t count, uint32_t count_max) {
  if (is_open) return TARDI_BUSY;
  has_entries = true;
  size_t length = name ? strlen(name) : 0;
  if (length == 0 || length > NAME_BYTES_MAX || component_valid_bytes(name, length) != length)
    return component_refuse_entry(name, "is no name. A name has 1 to 24 bytes of UTF-8.");
  length = unit ? strlen(unit) : 0;
  if (length > UNIT_BYTES_MAX || component_valid_bytes(unit, length) != length)
    return component_refuse_entry(name, "has a wrong unit. A unit has up to 8 bytes of UTF-8.");
  return count < count_max ? 0 : component_refuse_entry(name, "is one too many. Its table is full.");
}

uint32_t component_valid_bytes(const char* text, uint32_t length) {
  const uint8_t* bytes = (const uint8_t*)text;
  uint32_t at = 0;
  while (at < length) {
    uint8_t first = bytes[at];
    uint32_t more = first < 0x80 ? 0 : first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
    if ((first >= 0x80 && first < 0xc2) || first > 0xf4 || at + more >= length) break;
    /* The second byte rules out long forms, surrogates and numbers beyond Unicode (RFC 3629). */
    uint8_t low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    uint8_t high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    for (uint32_t next = 1; next <= more; next += 1, low = 0x80, high = 0xbf)
      if (bytes[at + next] < low || bytes[at + next] > high) return at;
    at += more + 1;
  }
  return at;
}

const char* component_program_problem(const tardi_port_t* port) {
  bool lacks_lock = (has_entries || !TARDI_HAS_APP) && !(port->lock && port->unlock);
  return lacks_lock ? "The port needs lock and unlock for the program's metrics, states and commands." : 0;
}

void component_program_open(void* unused) {
  component_queue_open();
  component_calls_open();
  is_open = true;
  if (component_states) component_states->load();
}

uint64_t component_program_poll(void) {
  bool has_posts = component_calls_poll();
  uint64_t queue_us = component_queue_poll();
  uint64_t states_us = component_states ? component_states->poll() : NEVER;
  return has_posts ? 0 : queue_us < states_us ? queue_us : states_us;
}

uint32_t component_show(uint32_t address, const void* bytes, uint32_t length) {
  shown[address - TEXT_AT].bytes = bytes;
  return shown[address - TEXT_AT].length = length;
}
uint32_t component_show_text(uint32_t address, const char* text) {
  return component_show(address, text, text ? strlen(text) : 0);
}

void component_report(uint32_t code, const char* name, uint32_t detail) {
  system_program_error(code, component_show_text(TEXT_AT, name), detail);
}

/** The system calls this in place of hal_app_read(). A text is shown only once, so that no app can read it later. */
uint32_t component_read(uint32_t address, uint32_t to, uint32_t length) {
  uint8_t* bytes = system_arena + to;
  if (address == TEXT_AT || address == UNIT_AT) {
    if (length != shown[address - TEXT_AT].length) return -ERROR_ARENA_RANGE;
    if (length > 0) memcpy(bytes, shown[address - TEXT_AT].bytes, length);
    return component_show(address, 0, 0);
  }
  if (address == DESCRIPTIONS_AT && length == hal_program_count(PROGRAM_DESCRIPTION_BYTES))
    return length > 0 && component_states->describe(bytes) != length;
  if (address == CALLS_AT && length == hal_program_count(PROGRAM_CALL_BYTES))
    return component_calls_describe(bytes) != length;
  bool is_parameter = address >= PARAMETERS_AT && length == PARAMETER_BYTES && component_commands;
  if (is_parameter && component_commands->read_parameter(address - PARAMETERS_AT, bytes)) return 0;
  return hal_app_read(address, to, length);
}

#if TARDI_HAS_APP
uint32_t hal_has_app(void) {
  return 1;
}
#endif

uint32_t hal_program_count(uint32_t what) {
  if (what == PROGRAM_CAPABILITIES) return has_entries || !TARDI_HAS_APP ? CAPABILITIES_OF_PROGRAM : 0;
  if (what == PROGRAM_MISSES) return component_has_missed_function;
  if (what == PROGRAM_CALL_BYTES) return component_calls_describe(0);
  if (what != PROGRAM_DESCRIPTION_BYTES) return component_declared[what];
  return component_declared[PROGRAM_STATES] == 0 ? 0 : component_states->describe(0);
}

void hal_program_open(uint32_t is_kept) {
  memset(component_declared, 0, sizeof component_declared);
  component_metrics_declare();
  component_queue_inherit(is_kept != 0);
}

uint32_t hal_program_declare(uint32_t room_bytes) {
  component_declared[PROGRAM_STATES] = component_declared[PROGRAM_COMMANDS] = 0;
  if ((int32_t)room_bytes < 0) return component_calls_forget_app(), 0;
  int32_t status = component_states ? component_states->declare(room_bytes) : 0;
  return status == 0 && component_commands ? component_commands->declare() : status;
}

void hal_program_changed(void) {
  if (component_states) component_states->take_changes();
}

uint32_t hal_program_command(uint32_t index, uint32_t call) {
  return component_commands->run(index, system_arena + call);
}

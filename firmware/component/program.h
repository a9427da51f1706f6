/**
 * What the files have in common that serve the C program's own metrics, states and commands. Each tardi_add_ function
 * installs the code for its kind, so that the linker drops what a program does not use.
 */
#pragma once
#include "component.h"
#include "system.h"
#include "table.generated.h"

/** The addresses of firmware/system/program.ts. The parameters of commands follow them. */
enum { TEXT_AT = 0x40000000, UNIT_AT, DESCRIPTIONS_AT, CALLS_AT, PARAMETERS_AT };
enum {
  PROGRAM_METRICS,
  PROGRAM_STATES,
  PROGRAM_COMMANDS,
  PROGRAM_DESCRIPTION_BYTES,
  PROGRAM_CALL_BYTES,
  PROGRAM_CAPABILITIES,
  PROGRAM_MISSES
};
#define PARAMETER_BYTES 48u
enum { VALUE_NONE, VALUE_BOOL, VALUE_NUMBER };
#define NEVER UINT64_MAX

struct component_states {
  /** Reads the settings from the journal, and gives them to the program. */
  void (*load)(void);
  int32_t (*declare)(uint32_t room_bytes);
  /** Writes the descriptions to `to` unless that is 0, and returns their length. */
  uint32_t (*describe)(uint8_t* to);
  void (*take_changes)(void);
  /** Reports what the program has set. Returns the uptime of the next call, or NEVER. */
  uint64_t (*poll)(void);
};
struct component_commands {
  int32_t (*declare)(void);
  bool (*read_parameter)(uint32_t index, uint8_t* to);
  int32_t (*run)(uint32_t index, const uint8_t* call);
};
extern const struct component_states* component_states;
extern const struct component_commands* component_commands;
/** How many of the program's metrics, states and commands are in the system's tables now. */
extern uint8_t component_declared[3];

/** Makes the start fail unless a name and a unit can be added to a table that has `count` of `count_max` entries. */
int component_check_entry(const char* name, const char* unit, uint32_t count, uint32_t count_max);
/** Makes the start fail with a sentence that begins with the name, and returns TARDI_ARGUMENT. */
int component_refuse_entry(const char* name, const char* why);
/** Returns how many of the first bytes are whole characters of UTF-8. */
uint32_t component_valid_bytes(const char* text, uint32_t length);
/** Shows bytes to the system at TEXT_AT or UNIT_AT, and returns their count. */
uint32_t component_show(uint32_t address, const void* bytes, uint32_t length);
uint32_t component_show_text(uint32_t address, const char* text);
/** Sends an error record that names what it is about. */
void component_report(uint32_t code, const char* name, uint32_t detail);
/** Returns true from the moment at which the port is taken. Any task or interrupt may ask. */
bool component_is_open(void);

/** Declares the metrics. */
void component_metrics_declare(void);
/** Takes over the queue that a reset has left, or empties it. */
void component_queue_open(void);
/** Sends what the boot before has left in the queue, or forgets it. */
void component_queue_inherit(bool is_kept);
/** Sends what is in the queue. Returns the uptime of the next call, or NEVER. */
uint64_t component_queue_poll(void);

/** Writes the functions and events of the hello to `to` unless that is 0, and returns their length. */
uint32_t component_calls_describe(uint8_t* to);
/** Is true once the running app has called a function that the program lacks. */
extern bool component_has_missed_function;
/** Notes the posts that a reset has taken. */
void component_calls_open(void);
/** Runs the calls that tardi_post() has queued. Returns true if more are due. */
bool component_calls_poll(void);
/** Is called before each start of the app. */
void component_calls_forget_app(void);

/**
 * Decides whose crash has ended the boot before, and keeps what the program's fault handlers have noted.
 *
 * A watchdog leaves no time to note anything. So tardi_memory always says what Tardigrade is running, and which
 * firmware it is part of. The next boot may be another firmware's, after a rollback.
 */
#include "faults.h"

#include <stddef.h>
#include <string.h>

#include "crc32.h"
#include "hal.h"
#include "tardigrade-faults.h"

/** These are indexes into RESET_REASONS of protocols/table.ts. */
#define RESET_PROGRAM 4u
#define RESET_CALLBACK_FAULT 5u
/** The values are unlikely to be found in RAM that has lost its content. */
enum runs { RUNS_PROGRAM = 0x72756e00, RUNS_SYSTEM, RUNS_CALLBACK };

/** protocols/program-fault.ts draws this. A text ends with a zero only if it is shorter than its field. */
struct fault {
  uint8_t kind, is_in_interrupt, unused[2];
  uint32_t pc, lr, line;
  uint8_t build_id[8];
  char version[24], thread[16], file[24];
};
#define PRODUCT_BYTES 24u

/** Other versions read this after an update, so no field may move. */
struct kept {
  /** What runs now. The CRC leaves it out, because it changes with each poll. */
  volatile uint32_t runs;
  uint32_t crc;
  /** What the code that has failed was running. */
  uint32_t ran;
  struct fault fault;
};
_Static_assert(sizeof(struct kept) == sizeof tardi_memory.fault, "tardi_memory_t reserves the room");
#define KEPT ((struct kept*)(void*)tardi_memory.fault)

enum crash component_last_crash;
const char* component_product;
static tardi_reset_t reset_cause;
static volatile uint32_t runs = RUNS_PROGRAM;
static const void* volatile own_thread;
static bool was_in_system;

static uint32_t crc_of_kept(void) {
  return crc32_update(0, &KEPT->ran, sizeof *KEPT - offsetof(struct kept, ran));
}
static bool is_intact(void) {
  return KEPT->crc == crc_of_kept();
}

static void copy_text(char* to, uint32_t capacity, const char* text) {
  for (uint32_t at = 0; text && at < capacity && text[at] != 0; at += 1) to[at] = text[at];
}

/** Returns the beginning of the id in the linker's note, or 0. */
static const uint8_t* build_id(void) {
#ifdef __ELF__
  extern const uint8_t tardi_build_id[] __attribute__((weak));
  if (tardi_build_id && memcmp(tardi_build_id + 12, "GNU", 4) == 0) return tardi_build_id + 16;
#endif
  return 0;
}

/** Forgets the fault, and names this firmware. */
static void begin_note(void) {
  struct fault* fault = &KEPT->fault;
  memset(fault, 0, sizeof *fault);
  if (build_id()) memcpy(fault->build_id, build_id(), sizeof fault->build_id);
  copy_text(fault->version, sizeof fault->version, component_port.firmware_version);
  KEPT->runs = runs;
  KEPT->crc = crc_of_kept();
}

/* The program's side */

/** Returns false if a fault has been noted already. */
static bool note(tardi_context_t from, tardi_fault_t kind, uintptr_t pc, uintptr_t lr) {
  struct fault* fault = &KEPT->fault;
  if (is_intact() && fault->kind != 0) return false;
  begin_note();
  fault->kind = (uint8_t)kind;
  fault->is_in_interrupt = from == TARDI_FROM_INTERRUPT;
  fault->pc = (uint32_t)pc;
  fault->lr = (uint32_t)lr;
  /* The RTOS may be too damaged to name its thread, so the note must be complete before that. */
  KEPT->ran = RUNS_PROGRAM;
  KEPT->crc = crc_of_kept();
  if (fault->is_in_interrupt) return true;
  const char* name = 0;
  /* A port that has threads, but cannot tell them apart, gives no reason to blame the app. */
  bool is_own = component_port.current_thread ? component_port.current_thread(&name) == own_thread : !component_port.spawn;
  if (is_own) KEPT->ran = runs;
  copy_text(fault->thread, sizeof fault->thread, name);
  KEPT->crc = crc_of_kept();
  return true;
}

void tardi_note_fault(tardi_context_t from, tardi_fault_t kind, uintptr_t pc, uintptr_t lr) {
  note(from, kind, pc, lr);
}

void tardi_note_assert(tardi_context_t from, const char* file, uint32_t line, uintptr_t returns_to) {
  /* Two bytes before the return address, each processor is inside the call. */
  if (!note(from, TARDI_FAULT_ASSERT, returns_to < 2 ? 0 : returns_to - 2, 0)) return;
  for (const char* at = file; at && *at != 0; at += 1)
    if (*at == '/' || *at == '\\') file = at + 1;
  copy_text(KEPT->fault.file, sizeof KEPT->fault.file, file);
  KEPT->fault.line = line;
  KEPT->crc = crc_of_kept();
}

__attribute__((noinline)) void tardi_assert_failed(const char* file, uint32_t line) {
  uint32_t exception = 0;
#if defined(__ARM_ARCH_PROFILE) && __ARM_ARCH_PROFILE == 'M'
  __asm__ volatile("mrs %0, ipsr" : "=r"(exception));
#endif
  tardi_note_assert(exception ? TARDI_FROM_INTERRUPT : TARDI_FROM_TASK, file, line,
                    (uintptr_t)__builtin_return_address(0));
  if (component_port.restart) component_port.restart();
  __builtin_trap();
}

/* The component's side */

static void set_runs(enum runs what) {
  KEPT->runs = runs = what;
}
void component_faults_enter(void) {
  const char* name;
  if (component_port.current_thread) own_thread = component_port.current_thread(&name);
  set_runs(RUNS_SYSTEM);
}
void component_faults_leave(void) {
  set_runs(RUNS_PROGRAM);
}

static tardi_reset_t first_reset_cause(void) {
  return reset_cause;
}

static enum crash crash_before(void) {
  bool has_hung = reset_cause == TARDI_RESET_WATCHDOG;
  if (!is_intact()) return has_hung ? CRASH_OF_APP : CRASH_NONE;
  bool is_noted = KEPT->fault.kind != 0;
  if (!is_noted && !has_hung) return CRASH_NONE;
  uint32_t ran = is_noted ? KEPT->ran : KEPT->runs;
  was_in_system = ran != RUNS_PROGRAM;
  return ran == RUNS_PROGRAM || ran == RUNS_SYSTEM ? CRASH_OF_PROGRAM : CRASH_OF_APP;
}

void component_faults_open(void) {
  static bool has_cause;
  component_product = component_port.name;
  if (component_port.reset_reason) {
    /* The port may clear the chip's flags, so it is asked only once. */
    if (!has_cause) reset_cause = component_port.reset_reason();
    has_cause = true;
    component_port.reset_reason = first_reset_cause;
  }
  component_last_crash = crash_before();
}

uint32_t component_faults_reason(uint32_t reason) {
  enum crash crash = component_last_crash;
  component_last_crash = CRASH_NONE;
  if (crash == CRASH_OF_PROGRAM) return RESET_PROGRAM;
  if (crash == CRASH_OF_APP && is_intact() && KEPT->fault.kind != 0) return RESET_CALLBACK_FAULT;
  begin_note();
  return reason;
}

/* The system's side */

uint32_t hal_crash_place(void) {
  return was_in_system ? 2 : 1;
}
void hal_note_callback(uint32_t is_running) {
  set_runs(is_running ? RUNS_CALLBACK : RUNS_SYSTEM);
}
uint32_t hal_fault_take(uint32_t to) {
  struct fault* fault = &KEPT->fault;
  if (fault->kind == 0) fault->kind = TARDI_FAULT_WATCHDOG;
  /* A fault before tardi_start() has found no port to tell the version. */
  if (fault->version[0] == 0 && build_id() && memcmp(fault->build_id, build_id(), sizeof fault->build_id) == 0)
    copy_text(fault->version, sizeof fault->version, component_port.firmware_version);
  char* product = (char*)system_arena + to + sizeof *fault;
  memcpy(system_arena + to, fault, sizeof *fault);
  memset(product, 0, PRODUCT_BYTES);
  copy_text(product, PRODUCT_BYTES, component_product);
  begin_note();
  return sizeof *fault + PRODUCT_BYTES;
}

/** Starts and polls the base (firmware/ports/bare/common) inside another program, and gives it time and resets. */
#include <string.h>

#include "base.h"
#include "component.h"

#define STACK_BYTES_DEFAULT 6144u
#define STACK_RESERVE_BYTES 2048u
#define WAIT_US_MAX 1000000u
#define RESET_TRAP 3u
/** The task owes lower priorities a seventh of the time that it runs, and pays when this much is due. */
#define BUSY_PER_REST 7u
#define REST_US 10000

/** tardi_memory.notes: a mark that RAM was kept, why the board restarted itself, and port_panic_notes. */
enum { NOTE_MARK, NOTE_REASON, NOTE_PANIC };
#define MARK 0x4b455054u

tardi_port_t component_port;
uint64_t component_started_us;
uintptr_t app_stack_floor;
uint32_t port_panic_notes[4];
char port_board_name[24];

#if TARDI_IS_BASE
const struct app_image* component_app;
#else
#include "app.h"
static const struct app_image linked = {
    .arena = app_arena,
    .arena_bytes = APP_ARENA_BYTES,
    .instantiate = app_instantiate,
    .start = app_start,
    .setup = app_setup,
    .on_timer = app_on_timer,
    .on_command = app_on_command,
    .on_shadow = app_on_shadow,
    .capabilities = APP_CAPABILITIES,
    .name = TARDI_APP_NAME,
    .version = TARDI_APP_VERSION,
};
const struct app_image* component_app = &linked;
#endif

static enum { CLOSED, POLLED, IN_TASK } mode;
static bool is_entered;
static bool is_idle;
static uint32_t reset_reason;
static int refusal;
static const char* problem = "";
static const tardi_app_t* volatile started_app;

int tardi_refuse(int status, const char* text) {
  problem = text;
  refusal = status;
  return status;
}
const char* tardi_problem(void) {
  return problem;
}
const tardi_app_t* tardi_running_app(void) {
  return started_app;
}
/** Unlike tardi_refuse(), it lets the program try again with another port. */
static int fail(int status, const char* text) {
  problem = text;
  return status;
}

/** The linker and the start-up code can change arithmetic too, as -Ofast and the RP2040's ROM do. */
static bool has_subnormal_numbers(void) {
  volatile union {
    double number;
    uint64_t bits;
  } wide = {.bits = 1};
  wide.number += wide.number;
#if APP_USES_FLOAT
  volatile union {
    float number;
    uint32_t bits;
  } narrow = {.bits = 1};
  narrow.number += narrow.number;
  if (narrow.bits != 2) return false;
#endif
  return wide.bits == 2;
}

/** Clang's command line overrides the pragmas of prelude.h, and no macro tells of these options. */
static bool rounds_each_step(void) {
#ifdef __clang__
  static volatile double numbers[] = {0.1, 10, 1e16, 1, -0.0, 3};
  double tenth = numbers[0], ten = numbers[1], large = numbers[2], one = numbers[3], zero = numbers[4];
  volatile double results[] = {tenth * ten - 1, large + one - large, zero + 0, numbers[5] / 10};
  return results[0] == 0 && results[1] == 0 && 1 / results[2] > 0 && results[3] == 0.3;
#else
  return true;
#endif
}

static const char* port_problem(const tardi_port_t* port) {
  if (!port || !port->name || !port->now_us || !port->random_bits || !port->restart)
    return "The port needs name, now_us, random_bits and restart.";
  uint32_t sector = port->flash_sector_bytes;
  if (!port->flash_read || !port->flash_program || !port->flash_erase || sector < 16 ||
      (sector & (sector - 1)) != 0 || port->flash_bytes / 2 < sector || port->flash_bytes < 8192)
    return "The port needs flash of at least two sectors and 8192 bytes.";
  if (port->stack_bytes != 0 && port->stack_bytes < 2 * STACK_RESERVE_BYTES)
    return "The port's stack_bytes must be at least 4096.";
  const char* unusable = component_flash_problem(port);
  return unusable ? unusable : component_link_problem(port);
}

static bool is_refused(const tardi_port_t* port) {
  return refusal != 0 && !(TARDI_USES_MQTT && refusal == TARDI_NETWORK_DOWN && port && port->mqtt);
}

static int take_port(const tardi_port_t* port) {
  /* An output must go off even if the app cannot start. */
  if (mode == CLOSED && port && port->pin_mode) component_release_pins(port);
  if (is_refused(port)) return refusal;
  if (mode != CLOSED) return fail(TARDI_BUSY, "The app is already started.");
  const char* unusable = port_problem(port);
  if (unusable) return fail(TARDI_ARGUMENT, unusable);
  if (!has_subnormal_numbers())
    return fail(TARDI_NOT_SUPPORTED, "Floating point flushes to zero. Link without -Ofast or -ffast-math.");
  if (!rounds_each_step())
    return fail(TARDI_NOT_SUPPORTED, "Compile Tardigrade's sources with -ffp-contract=off -fno-fast-math.");
  component_port = *port;
  if (port->stack_bytes == 0) component_port.stack_bytes = STACK_BYTES_DEFAULT;
  /* Without a journal every boot would have the same number, and the gateway would drop its readings. */
  journal_open();
  journal_prepare();
  if (journal_is_due()) return fail(TARDI_FLASH_FAILED, "The port's flash does not keep what is written.");
#if TARDI_HAS_RECORD
  unusable = TARDI_TAKES_UPDATES ? component_slots_open() : component_record_open();
  if (unusable) return fail(TARDI_FLASH_FAILED, unusable);
#endif
  for (uint32_t at = 0; at < sizeof port_board_name && component_port.name[at] != 0; at += 1)
    port_board_name[at] = component_port.name[at];
  return 0;
}

static void read_notes(void) {
  uint32_t* notes = tardi_memory.notes;
  bool is_kept = notes[NOTE_MARK] == MARK;
  reset_reason = component_port.reset_reason ? (uint32_t)component_port.reset_reason() : is_kept;
  if (is_kept && notes[NOTE_REASON] == RESET_TRAP) {
    reset_reason = RESET_TRAP;
    memcpy(port_panic_notes, notes + NOTE_PANIC, sizeof port_panic_notes);
  }
  if (TARDI_USES_POWER && component_restore()) reset_reason = TARDI_RESET_SOFTWARE;
  notes[NOTE_MARK] = MARK;
  notes[NOTE_REASON] = 0;
}

static bool is_powered_down(void) {
  return TARDI_USES_POWER && component_is_powered_down();
}
static void enter(void) {
  is_entered = true;
  uintptr_t here = (uintptr_t)__builtin_frame_address(0);
  app_stack_floor = here - (component_port.stack_bytes - STACK_RESERVE_BYTES);
}
bool component_enter(void) {
  if (mode != POLLED || is_entered || is_powered_down()) return false;
  enter();
  return true;
}
void component_leave(void) {
  is_entered = false;
}

static void boot(void) {
  component_started_us = component_port.now_us();
  read_notes();
  /* The first call starts the watchdog, which must also end a release that hangs in its setup(). */
  if (TARDI_TAKES_UPDATES && component_port.feed_watchdog) component_port.feed_watchdog();
  enter();
  static tardi_app_t app;
  memcpy(app.name, component_app->name, sizeof app.name - 1);
  memcpy(app.version, component_app->version, sizeof app.version - 1);
  app.has_crashed = reset_reason == RESET_TRAP || reset_reason == TARDI_RESET_WATCHDOG;
  base_open(component_app);
  component_leave();
  started_app = &app;
}

static uint32_t poll_once(void) {
  enter();
  if (component_port.feed_watchdog) component_port.feed_watchdog();
  if (is_idle) base_waited();
  if (APP_HAS_HANDLERS && !is_powered_down()) component_deliver_posts();
  uint64_t deadline_us = component_poll_link(TARDI_USES_POWER ? component_poll_with_sleep : base_poll);
  is_idle = true;
  component_leave();
  uint64_t now_us = port_now_us();
  if (deadline_us <= now_us) return 0;
  return deadline_us - now_us < WAIT_US_MAX ? (uint32_t)(deadline_us - now_us) : WAIT_US_MAX;
}

/** Returns the microseconds since `mark_us`, and moves that mark to now. */
static uint32_t lap(uint32_t* mark_us) {
  uint32_t us = (uint32_t)component_port.now_us() - *mark_us;
  *mark_us += us;
  return us;
}

/** An RTOS may watch its idle task, and a network stack may connect at a low priority. */
static void run(void) {
  boot();
  uint32_t mark_us = (uint32_t)component_port.now_us();
  for (int32_t owed_us = 0;;) {
    uint32_t idle_us = poll_once();
    if (component_port.spawn) owed_us += lap(&mark_us) / BUSY_PER_REST;
    bool must_rest = owed_us >= REST_US;
    /* A wake-up must not end a rest, and a wait of 0 lets no other task run. */
    do {
      component_port.wait(must_rest ? (uint32_t)owed_us : idle_us);
      if (must_rest || idle_us != 0) owed_us -= lap(&mark_us);
    } while (must_rest && owed_us > 0);
    if (owed_us < 0) owed_us = 0;
  }
}

int tardi_start(const tardi_port_t* port) {
  if (!is_refused(port) && port && !port->wait) return fail(TARDI_ARGUMENT, "The port needs wait.");
  int status = take_port(port);
  if (status != 0) return status;
  mode = IN_TASK;
  if (!port->spawn) run();
  if (port->spawn(run, component_port.stack_bytes) == 0) return 0;
  mode = CLOSED;
  return fail(TARDI_NO_ROOM, "There is no memory for the task's stack.");
}

int tardi_init(const tardi_port_t* port) {
  int status = take_port(port);
  if (status != 0) return status;
  mode = POLLED;
  boot();
  return 0;
}

uint32_t tardi_poll(void) {
  return mode == POLLED && !is_entered ? poll_once() : WAIT_US_MAX;
}

uint64_t tardi_now_us(void) {
  return component_port.now_us();
}

void tardi_wake(tardi_context_t from) {
  if (component_port.wake) component_port.wake(from);
}

uint64_t port_now_us(void) {
  return component_port.now_us() - component_started_us;
}
uint32_t port_random(void) {
  return component_port.random_bits();
}
uint64_t port_chip_id(void) {
  return component_port.chip_id ? component_port.chip_id() : 0;
}
uint32_t port_reset_reason(void) {
  return reset_reason;
}
_Noreturn void port_restart(uint32_t reason) {
  tardi_memory.notes[NOTE_REASON] = reason;
  memcpy(tardi_memory.notes + NOTE_PANIC, port_panic_notes, sizeof port_panic_notes);
  component_port.restart();
  __builtin_trap();
}
int32_t port_usage(uint32_t which) {
  if (which == RESOURCE_SIGNAL && component_port.signal_dbm) {
    int dbm = component_port.signal_dbm();
    return dbm < 0 && dbm >= -UINT8_MAX ? -dbm : TARDI_NOT_SUPPORTED;
  }
  if (!component_port.stack_used || which > RESOURCE_STACK) return TARDI_NOT_SUPPORTED;
  return (int32_t)(which == RESOURCE_STACK ? component_port.stack_bytes : component_port.stack_used());
}
void port_console(const char* line) {
  if (component_port.console) component_port.console(line);
}

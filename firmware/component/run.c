/**
 * Starts and polls the base (firmware/ports/bare/common) inside another program, and gives it time and restarts.
 *
 * Where a board of our own resets its chip, a guest leaves the system by a long jump, and boots it again. To the system and
 * the gateway, that is a reset which has kept tardi_memory. All that other tasks and interrupts use stays as it is.
 *
 *   up --an update, a rollback, the end of a power-down--> down --at the next poll--> up
 *    '--a panic------------------------------------------> down --after a pause-----'
 */
#include <setjmp.h>
#include <string.h>

#include "base.h"
#include "component.h"
#include "faults.h"
#include "hal.h"
#include "peripherals.h"
#include "system.h"
#include "table.generated.h"

#define STACK_BYTES_DEFAULT 6144u
#define STACK_RESERVE_BYTES 2048u
#define WAIT_US_MAX 1000000u
#define RESET_TRAP 3u
/** The task owes lower priorities a seventh of the time that it runs, and pays when this much is due. */
#define BUSY_PER_REST 7u
#define REST_US 10000
/** A loop ends before a watchdog of 4 s, even one that the program feeds only between two polls. */
#define CALLBACK_US_DEFAULT 3500000u
#define FEED_US 100000u
/** tardi_is_alive() counts in units of 1024 µs, so that one word lasts for weeks. */
#define LIFE_BITS 10
#define SILENCE_US_MAX 4000000u
/** The pause after a panic doubles, because each boot writes to the flash. A boot that lasts as long starts it again. */
#define PAUSE_US_MIN 250000u
#define PAUSE_US_MAX 64000000u
#define NOTHING_TOLD 0xffu

/** tardi_memory.notes: a mark that RAM was kept, why the board restarted itself, and port_panic_notes. */
enum { NOTE_MARK, NOTE_REASON, NOTE_PANIC };
#define MARK 0x4b455054u

tardi_port_t component_port;
uint64_t component_started_us;
uintptr_t app_stack_floor;
uint32_t port_panic_notes[4];
char port_board_name[24];

#if TARDI_IS_BASE
#define OWN_APP 0
#else
#include "app.h"
/** Without an app, the image gets the program's name and version. */
#if TARDI_HAS_APP
static const struct app_image linked = {
#else
static struct app_image linked = {
#endif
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
#define OWN_APP (&linked)
#endif
const struct app_image* component_app = OWN_APP;

static enum { CLOSED, POLLED, IN_TASK } mode;
/** It is set while our task is inside the component. */
static jmp_buf* way_out;
static bool is_down, has_restarted;
static uint32_t pause_us;
/** The port's time at which a component that is down boots again. */
static uint64_t boot_at_us;
static uint8_t told_state = NOTHING_TOLD;
static uint32_t fed_us;
static volatile uint32_t last_life;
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
  if (!unusable) unusable = component_program_problem(port);
  return unusable ? unusable : component_link_problem(port);
}

static bool is_refused(const tardi_port_t* port) {
  return refusal != 0 && !(TARDI_USES_MQTT && refusal == TARDI_NETWORK_DOWN && port && port->mqtt);
}

/** Returns false if a restart has ended the work. */
static bool run_inside(void (*work)(void*), void* argument) {
  jmp_buf here;
  app_stack_floor = (uintptr_t)__builtin_frame_address(0) - (component_port.stack_bytes - STACK_RESERVE_BYTES);
  way_out = &here;
  component_faults_enter();
  if (setjmp(here) == 0) work(argument);
  component_faults_leave();
  bool has_ended = way_out != 0;
  way_out = 0;
  return has_ended;
}

/** Reads the journal and chooses the app. It sets a `const char*` to why the flash is of no use, or to 0. */
static void open_flash(void* unusable) {
  const char* text = 0;
  component_app = OWN_APP;
  /* Without a journal every boot would have the same number, and the gateway would drop its readings. */
  journal_open();
  journal_prepare();
  if (journal_is_due()) text = "The port's flash does not keep what is written.";
#if TARDI_HAS_RECORD
  else text = TARDI_TAKES_UPDATES ? component_slots_open() : component_record_open();
#endif
  *(const char**)unusable = text;
}

static void feed(void) {
  uint64_t now_us = component_port.now_us();
  fed_us = (uint32_t)now_us;
  last_life = (uint32_t)(now_us >> LIFE_BITS);
  if (component_port.feed_watchdog) component_port.feed_watchdog();
}
void component_show_life(uint32_t now_us) {
  if (now_us - fed_us >= FEED_US) feed();
}
bool tardi_is_alive(void) {
  /* In the other order, our task could note a later time between the two. */
  uint32_t life = last_life;
  return mode != CLOSED && (uint32_t)(component_port.now_us() >> LIFE_BITS) - life < SILENCE_US_MAX >> LIFE_BITS;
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
  component_faults_open();
  if (port->stack_bytes == 0) component_port.stack_bytes = STACK_BYTES_DEFAULT;
  if (port->callback_us_max == 0)
    component_port.callback_us_max = port->owns_chip ? TARDI_NO_TIME_LIMIT : CALLBACK_US_DEFAULT;
  if (!run_inside(open_flash, &unusable)) unusable = "The port's flash cannot be read.";
  if (unusable) return fail(TARDI_FLASH_FAILED, unusable);
  fed_us = (uint32_t)port->now_us();
  last_life = (uint32_t)(port->now_us() >> LIFE_BITS);
  for (uint32_t at = 0; at < sizeof port_board_name && component_port.name[at] != 0; at += 1)
    port_board_name[at] = component_port.name[at];
#if !TARDI_HAS_APP
  strncpy(linked.name, component_product, sizeof linked.name);
  if (port->firmware_version) strncpy(linked.version, port->firmware_version, sizeof linked.version);
#endif
  if (!run_inside(component_program_open, 0)) return fail(TARDI_FLASH_FAILED, "The port's flash cannot be read.");
  return 0;
}

static void read_notes(void) {
  uint32_t* notes = tardi_memory.notes;
  bool is_kept = notes[NOTE_MARK] == MARK;
  bool asks_port = component_port.reset_reason && !has_restarted;
  reset_reason = asks_port ? (uint32_t)component_port.reset_reason() : is_kept;
  if (is_kept && notes[NOTE_REASON] == RESET_TRAP) {
    reset_reason = RESET_TRAP;
    memcpy(port_panic_notes, notes + NOTE_PANIC, sizeof port_panic_notes);
  }
  if (TARDI_USES_POWER && component_restore()) reset_reason = TARDI_RESET_SOFTWARE;
  if (!has_restarted) reset_reason = component_faults_reason(reset_reason);
  notes[NOTE_MARK] = MARK;
  notes[NOTE_REASON] = 0;
}

static bool is_powered_down(void) {
  return TARDI_USES_POWER && component_is_powered_down();
}

static void tell(tardi_app_state_t state) {
  if (state == told_state) return;
  told_state = (uint8_t)state;
  if (component_port.on_app_state) component_port.on_app_state(state);
}
static void tell_present_state(void) {
  uint32_t stopped = system_app_stopped();
  if (stopped == ERROR_UPDATE_BUSY) tell(TARDI_APP_IS_UPDATING);
  else tell(stopped != 0 || !TARDI_HAS_APP || is_powered_down() ? TARDI_APP_IS_STOPPED : TARDI_APP_IS_RUNNING);
}
/** The program must fall back on its own logic before the next setup() gives it new orders. */
void component_before_setup(void) {
  if (told_state == TARDI_APP_IS_RUNNING) tell(TARDI_APP_IS_STOPPED);
}

static void pause_before_boot(void) {
  if (port_now_us() >= PAUSE_US_MAX && !is_down) pause_us = 0;
  pause_us = pause_us == 0 ? PAUSE_US_MIN : pause_us < PAUSE_US_MAX ? 2 * pause_us : pause_us;
  boot_at_us = component_port.now_us() + pause_us;
}

/** Does what a reset would do to the hardware and to our variables. */
static void shut_down(void* unused) {
  bool is_panic = tardi_memory.notes[NOTE_REASON] == RESET_TRAP;
  boot_at_us = 0;
  if (is_panic) {
    /* Before any other restart, the system has switched the outputs off, and they hold that level until the boot. */
    component_outputs_reset();
    pause_before_boot();
  }
  is_down = has_restarted = true;
  started_app = 0;
  port_peripherals_reset();
  if (TARDI_USES_POWER) component_power_reset();
  component_link_reset();
  base_close();
  if (is_panic || told_state == TARDI_APP_IS_RUNNING) tell(TARDI_APP_IS_STOPPED);
}

static void run_system(void (*work)(void*), void* argument) {
  if (!run_inside(work, argument)) run_inside(shut_down, 0);
}

static void boot(void* unused) {
  uint64_t now_us = component_port.now_us();
  uint32_t key = component_port.lock ? component_port.lock(TARDI_FROM_TASK) : 0;
  component_started_us = now_us;
  if (component_port.lock) component_port.unlock(TARDI_FROM_TASK, key);
  is_down = is_idle = false;
  read_notes();
  /* The first call starts the watchdog, which must also end a release that hangs in its setup(). */
  if (TARDI_TAKES_UPDATES) feed();
  static tardi_app_t app;
  memcpy(app.name, component_app->name, sizeof app.name - 1);
  memcpy(app.version, component_app->version, sizeof app.version - 1);
  app.has_crashed = reset_reason >= TARDI_RESET_WATCHDOG;
  base_open(component_app);
  /* An app with a duty cycle may have said already that this wake-up needs no radio. */
  if (TARDI_USES_POWER) component_leave_link();
  started_app = &app;
  tell_present_state();
}

static void boot_again(void) {
  if (component_port.now_us() < boot_at_us) return;
  /* A panic has come while the system waited for this, and choosing the app would reset the chip. */
  if (TARDI_TAKES_UPDATES && component_needs_reset() && hal_holds_restart()) return pause_before_boot();
  const char* unusable;
  open_flash(&unusable);
  if (unusable) {
    port_console(unusable);
    tell(TARDI_APP_IS_STOPPED);
    return pause_before_boot();
  }
  component_outputs_reset();
  boot(0);
}

/** Sets a `uint64_t` to the uptime at which the next poll is due. */
static void serve(void* deadline_us) {
  feed();
  if (is_down) return boot_again();
  if (is_idle) base_waited();
  uint64_t program_us = is_powered_down() ? UINT64_MAX : component_program_poll();
  uint64_t system_us = component_poll_link(TARDI_USES_POWER ? component_poll_with_sleep : base_poll);
  *(uint64_t*)deadline_us = program_us < system_us ? program_us : system_us;
  component_calls_after_poll();
  is_idle = true;
  tell_present_state();
}

static uint32_t poll_once(void) {
  uint64_t deadline_us = 0;
  run_system(serve, &deadline_us);
  uint64_t now_us = is_down ? component_port.now_us() : port_now_us();
  if (is_down) deadline_us = boot_at_us;
  if (deadline_us <= now_us) return 0;
  return deadline_us - now_us < WAIT_US_MAX ? (uint32_t)(deadline_us - now_us) : WAIT_US_MAX;
}

struct job {
  int (*work)(void*);
  void* argument;
  int status;
};
static void do_job(void* argument) {
  struct job* job = argument;
  job->status = job->work(job->argument);
  tell_present_state();
}
int component_call(int (*work)(void*), void* argument) {
  if (mode != POLLED || way_out || is_down || is_powered_down()) return TARDI_BUSY;
  struct job job = {work, argument, TARDI_APP_TRAP};
  run_system(do_job, &job);
  return job.status;
}

/** Returns the microseconds since `mark_us`, and moves that mark to now. */
static uint32_t lap(uint32_t* mark_us) {
  uint32_t us = (uint32_t)component_port.now_us() - *mark_us;
  *mark_us += us;
  return us;
}

/** An RTOS may watch its idle task, and a network stack may connect at a low priority. */
static void run(void) {
  run_system(boot, 0);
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
  run_system(boot, 0);
  return 0;
}

uint32_t tardi_poll(void) {
  return mode == POLLED && !way_out ? poll_once() : WAIT_US_MAX;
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
static void note_restart(uint32_t reason) {
  tardi_memory.notes[NOTE_REASON] = reason;
  memcpy(tardi_memory.notes + NOTE_PANIC, port_panic_notes, sizeof port_panic_notes);
}
_Noreturn void component_reset_chip(uint32_t reason) {
  note_restart(reason);
  component_port.restart();
  __builtin_trap();
}
_Noreturn void port_restart(uint32_t reason) {
  jmp_buf* out = way_out;
  if (component_port.owns_chip || !out) component_reset_chip(reason);
  note_restart(reason);
  way_out = 0;
  longjmp(*out, 1);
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

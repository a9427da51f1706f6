#include "base.h"

#include <setjmp.h>
#include <string.h>

#include "../../../wasm-runtime/traps.h"
#include "crc32.h"
#include "table.generated.h"
#include "hal.h"
#include "journal.h"
#include "peripherals.h"
#include "port.h"
#include "system.h"

#define PANIC_MAGIC 0x50414e49u
#define RESET_TRAP 3u
#define NEVER UINT64_MAX
/** Keys of the journal that are the port's own; the system's are below. */
#define KEY_PANIC 6u

static const struct app_image* image;

/*
 * Calls into the app. A trap ends the call, whatever depth it came from; the system's memory is as the app's
 * last call left it.
 */

static jmp_buf trap_exit;
static bool in_app;
static uint64_t trap_note;

/** An app may have a stack of its own, which does not end at `app_entry`. */
#define SCANNED_WORDS_MAX 512u
#define STACK_HERE ((const uintptr_t*)__builtin_frame_address(0))
struct callers base_callers;
static const uintptr_t* app_entry;

void base_add_caller(struct callers* callers, uintptr_t address) {
  if (!in_app || address - image->address >= image->length || callers->length >= sizeof callers->bytes) return;
  uint32_t halfwords = (uint32_t)(address - image->address) >> 1;
  for (uint32_t shift = 0; shift < 24; shift += 8) callers->bytes[callers->length++] = (uint8_t)(halfwords >> shift);
}
void base_add_callers(struct callers* callers, const uintptr_t* stack) {
  if (!in_app || image->length == 0) return;
  for (uint32_t left = SCANNED_WORDS_MAX; left > 0 && stack != app_entry; left -= 1) base_add_caller(callers, *stack++);
}
uint32_t hal_app_callers(uint32_t to) {
  memcpy(system_arena + to, base_callers.bytes, base_callers.length);
  return base_callers.length;
}

_Noreturn void app_trap(uint32_t kind, uint32_t address) {
  if (!in_app) base_panic(kind, address);
  trap_note = (uint64_t)kind << 32 | address;
  if (NOTES_CRASHES) {
    base_callers.length = 0;
    base_add_callers(&base_callers, STACK_HERE);
  }
  longjmp(trap_exit, 1);
}

_Noreturn void base_panic(uint32_t kind, uint32_t address) {
  port_panic_notes[0] = PANIC_MAGIC;
  port_panic_notes[1] = kind;
  port_panic_notes[2] = address;
  port_restart(RESET_TRAP);
}

#ifndef PORT_BEFORE_CALL
#define PORT_BEFORE_CALL() (void)0
#define PORT_BEFORE_SETUP() (void)0
#endif

#define CALL_APP(call)                            \
  do {                                            \
    if (image == 0) return -ERROR_APP_TRAP;       \
    if (setjmp(trap_exit) != 0) {                 \
      in_app = false;                             \
      return -ERROR_APP_TRAP;                     \
    }                                             \
    PORT_BEFORE_CALL();                           \
    if (NOTES_CRASHES) app_entry = STACK_HERE;    \
    in_app = true;                                \
    call;                                         \
    in_app = false;                               \
  } while (0)

uint32_t hal_app_setup(void) {
  PORT_BEFORE_SETUP();
  CALL_APP(image->instantiate(); image->start(); image->setup());
  return 0;
}
uint32_t hal_app_timer(uint32_t id) {
  CALL_APP(image->on_timer(id));
  return 0;
}
uint32_t hal_app_command(uint32_t address, uint32_t length) {
  uint32_t status;
  CALL_APP(status = image->on_command(address, length));
  return status;
}
uint32_t hal_app_shadow(uint32_t address, uint32_t length) {
  CALL_APP(image->on_shadow(address, length));
  return 0;
}
uint64_t hal_app_trap(void) {
  return trap_note;
}

static uint8_t* app_range(uint32_t address, uint32_t length) {
  if (image == 0 || length > image->arena_bytes || address > image->arena_bytes - length) return 0;
  return image->arena + address;
}
uint32_t hal_app_read(uint32_t app, uint32_t to, uint32_t length) {
  const uint8_t* from = app_range(app, length);
  if (from == 0) return -ERROR_ARENA_RANGE;
  memcpy(system_arena + to, from, length);
  return 0;
}
uint32_t hal_app_write(uint32_t app, uint32_t from, uint32_t length) {
  uint8_t* to = app_range(app, length);
  if (to == 0) return -ERROR_ARENA_RANGE;
  memcpy(to, system_arena + from, length);
  return 0;
}

const char* app_image_problem(const struct app_image* at, uint32_t bytes_max, uint32_t abi_entries,
                              const uint8_t* from, const uint8_t* to) {
  if (at->magic != IMAGE_MAGIC) return "no image";
  if (at->abi != IMAGE_ABI || at->abi_entries > abi_entries) return "built for another base";
  if (at->length < sizeof *at || at->length > bytes_max) return "length";
  if (at->address != (uintptr_t)at) return "built for another slot";
  if (at->ram_start < from || at->ram_end > to || at->ram_start > at->ram_end) return "RAM";
  const uint8_t* checked = (const uint8_t*)&at->abi_entries;
  uint32_t bytes = at->length - (uint32_t)(checked - (const uint8_t*)at);
  return crc32_update(0, checked, bytes) == at->crc ? 0 : "CRC";
}

/* The rest of the HAL */

uint64_t hal_now_us(void) {
  return port_now_us();
}
uint32_t hal_random(void) {
  return port_random();
}
uint32_t hal_reset_reason(void) {
  return port_reset_reason();
}
uint32_t hal_capabilities(void) {
  return image == 0 ? 0 : image->capabilities;
}
uint32_t hal_identity(uint32_t which, uint32_t to, uint32_t capacity) {
  const char* text = which == 0 ? port_board_name : image == 0 ? "" : which == 1 ? image->name : image->version;
  uint32_t length = 0;
  while (length < capacity && length < sizeof image->name && text[length] != 0) length += 1;
  memcpy(system_arena + to, text, length);
  return length;
}
uint64_t hal_chip_id(void) {
  return port_chip_id();
}

static uint64_t waited_us;
static uint64_t since_us;
static uint32_t take_busy_permille(void) {
  uint64_t all = port_now_us() - since_us;
  uint64_t busy = all - waited_us;
  since_us += all;
  waited_us = 0;
  /* Until the product fits 32 bits: a division of 64 would cost more flash than all of this. */
  for (; all >> 21 != 0; all >>= 1) busy >>= 1;
  return ((uint32_t)busy * 1000 + (uint32_t)all / 2) / ((uint32_t)all + 1);
}
uint32_t hal_usage(uint32_t which) {
  if (which == RESOURCE_PROCESSOR) return take_busy_permille();
  return which == RESOURCE_FLASH_WRITES ? journal_writes : (uint32_t)port_usage(which);
}
uint32_t hal_retained_bytes(void) {
  return SYSTEM_RETAINED_BYTES;
}

uint64_t hal_journal_read(uint32_t key) {
  return journal_read(key);
}
uint32_t hal_journal_write(uint32_t key, uint64_t value) {
  return journal_write(key, value) ? 0 : -ERROR_JOURNAL_FAILED;
}
uint32_t hal_journal_due(void) {
  return journal_is_due();
}
void hal_journal_prepare(void) {
  journal_prepare();
}
/** A panic of the boot before, told once. */
uint64_t hal_panic(void) {
  uint64_t note = journal_read(KEY_PANIC);
  if (note != 0) journal_write(KEY_PANIC, 0);
  return note;
}

uint32_t hal_pin_mode(uint32_t pin, uint32_t mode) {
  return port_pin_mode(pin, mode);
}
uint32_t hal_pin_write(uint32_t pin, uint32_t value) {
  return port_pin_write(pin, value);
}
uint32_t hal_pin_read(uint32_t pin) {
  return port_pin_read(pin);
}
uint32_t hal_adc_read(uint32_t channel) {
  return port_adc_read(channel);
}
uint32_t hal_adc_microvolts(uint32_t channel) {
  return port_adc_microvolts(channel);
}

void hal_peripherals_reset(void) {
  port_peripherals_reset();
}
uint32_t hal_line(uint32_t pin, uint32_t drive, uint32_t hold_ns) {
  return port_line(pin, drive, hold_ns);
}
uint32_t hal_line_pulse(uint32_t pin, uint32_t low_us, uint32_t sample_us) {
  return port_line_pulse(pin, low_us, sample_us);
}
uint32_t hal_pulses_read(uint32_t pin, uint32_t low_us, uint32_t to, uint32_t capacity) {
  return port_pulses_read(pin, low_us, system_arena + to, capacity);
}
uint32_t hal_strip_write(uint32_t pin, uint32_t app, uint32_t pixels) {
  const uint8_t* bytes = app_range(app, 3 * pixels);
  return bytes == 0 ? -ERROR_ARENA_RANGE : port_strip_write(pin, bytes, pixels);
}
uint32_t hal_pwm_frequency(uint32_t pin, uint32_t hz) {
  return port_pwm_frequency(pin, hz);
}
uint32_t hal_edge_watch(uint32_t pin) {
  return port_edge_watch(pin);
}
uint64_t hal_edge_take(void) {
  return port_edge_take();
}
uint32_t hal_uart_open(uint32_t tx, uint32_t rx, uint32_t baud, uint32_t format) {
  return port_uart_open(tx, rx, baud, format);
}
uint32_t hal_uart_write(uint32_t from, uint32_t length) {
  return port_uart_write(system_arena + from, length);
}
uint32_t hal_uart_read(uint32_t to, uint32_t capacity) {
  return port_uart_read(system_arena + to, capacity);
}
uint32_t hal_uart_flush(void) {
  return port_uart_flush();
}
uint32_t hal_has_app_data(void) {
  return 1;
}
uint32_t hal_may_sleep(void) {
  return 1;
}
void hal_sleep(uint32_t is_asleep) {
  port_sleep(is_asleep != 0);
}

/* The serial link. A port that carries whole messages, as MQTT does, connects the system by itself. */

#if !PORT_SENDS_MESSAGES
uint32_t hal_link_kind(void) {
  return 1;
}
uint32_t hal_topic_route(void) {
  return 1;
}
uint32_t hal_link_room(void) {
  return port_link_room();
}
uint32_t hal_link_send(uint32_t from, uint32_t length) {
  if (port_link_room() < length) return -ERROR_QUEUE_FULL;
  port_link_write(system_arena + from, length);
  return 0;
}
static bool receive(void) {
  uint32_t capacity = system_receive_capacity();
  uint32_t length = port_link_read(system_arena + system_receive_buffer(), capacity);
  if (length > 0) system_link_receive(length);
  return length > 0;
}
#endif

void base_open(const struct app_image* app) {
  image = app;
  if (port_panic_notes[0] == PANIC_MAGIC) {
    journal_write(KEY_PANIC, (uint64_t)(port_panic_notes[1] + 0x100u) << 32 | port_panic_notes[2]);
    port_panic_notes[0] = 0;
  }
  system_instantiate();
  system_start();
#ifdef PORT_BEFORE_BOOT
  PORT_BEFORE_BOOT();
#endif
  system_boot();
#if !PORT_SENDS_MESSAGES
  system_link_up();
#endif
}

void base_close(void) {
  in_app = false;
  base_callers.length = 0;
  since_us = waited_us = 0;
}

uint64_t base_poll(void) {
#if !PORT_SENDS_MESSAGES
  while (receive()) continue;
#endif
  uint64_t deadline = system_poll();
  waited_us -= port_now_us();
  return deadline;
}

void base_waited(void) {
  waited_us += port_now_us();
}

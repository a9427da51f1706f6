/**
 * The C program's readings, events and log lines, on their way from any task or interrupt into the outbox.
 *
 * The queue is a ring of bytes in tardi_memory, so a reset keeps it. The port's lock protects its head and its counts.
 * An entry is whole before the head moves past it, and the tail moves only when the outbox or its open batch has it.
 *
 *   entry  +0 kind u8   +1 the length of its text u8   +2 metric or severity u8   +3 the port's time u64
 *          +11 value f64, which a log line lacks       then the text
 */
#include <stddef.h>
#include <string.h>

#include "port.h"
#include "program.h"

#define QUEUE (tardi_memory.queue)
#define MARK (0x51455545u + TARDI_QUEUE_BYTES)
#define HEAD_BYTES 11u
#define SEND_WITHIN_US 1000000u
/** The level of the log that stands for TARDI_INFO. */
#define LOG_INFO 2u
#define ORDERED() __atomic_signal_fence(__ATOMIC_SEQ_CST)

enum { READING = 1, EVENT, LOG };
struct __attribute__((packed)) entry {
  uint8_t kind, text_bytes, number;
  uint64_t at_us;
  double value;
};

static const tardi_metric_t* metrics[METRICS_MAX];
static uint32_t metric_count;
/** The entries before this place are from before the chip's reset, when the port's clock had another zero. */
static uint32_t inherited_end;
static bool has_inherited;
static bool has_open_batch;
static uint64_t send_at_us;

int tardi_add_metric(const tardi_metric_t* metric) {
  int status = component_check_entry(metric->name, metric->unit, metric_count, METRICS_MAX);
  if (status != 0) return status;
  for (uint32_t index = 0; index < metric_count; index += 1)
    if (strcmp(metrics[index]->name, metric->name) == 0) return component_refuse_entry(metric->name, "is added twice.");
  metrics[metric_count++] = metric;
  return 0;
}

void component_metrics_declare(void) {
  for (uint32_t index = 0; index < metric_count; index += 1)
    system_program_metric(component_show_text(TEXT_AT, metrics[index]->name),
                          component_show_text(UNIT_AT, metrics[index]->unit));
  component_declared[PROGRAM_METRICS] = metric_count;
}

static uint32_t waiting_bytes(void) {
  return (QUEUE.head + TARDI_QUEUE_BYTES - QUEUE.tail) % TARDI_QUEUE_BYTES;
}
static uint32_t fixed_bytes(const struct entry* entry) {
  return entry->kind == LOG ? HEAD_BYTES : sizeof *entry;
}
/** These two return the place behind the bytes. */
static uint32_t write_bytes(uint32_t at, const void* bytes, uint32_t length) {
  for (uint32_t done = 0; done < length; done += 1, at = at + 1 == TARDI_QUEUE_BYTES ? 0 : at + 1)
    QUEUE.bytes[at] = ((const uint8_t*)bytes)[done];
  return at;
}
static uint32_t read_bytes(uint32_t at, void* bytes, uint32_t length) {
  for (uint32_t done = 0; done < length; done += 1, at = at + 1 == TARDI_QUEUE_BYTES ? 0 : at + 1)
    ((uint8_t*)bytes)[done] = QUEUE.bytes[at];
  return at;
}

static int put(tardi_context_t from, struct entry entry, const char* text) {
  if (!component_is_open()) return TARDI_BUSY;
  if (!component_port.lock) return TARDI_NOT_SUPPORTED;
  entry.at_us = component_port.now_us();
  uint32_t key = component_port.lock(from);
  bool has_room = waiting_bytes() + fixed_bytes(&entry) + entry.text_bytes < TARDI_QUEUE_BYTES;
  if (has_room) {
    uint32_t head = write_bytes(write_bytes(QUEUE.head, &entry, fixed_bytes(&entry)), text, entry.text_bytes);
    ORDERED();
    QUEUE.head = head;
  } else {
    QUEUE.refused_calls += 1;
    QUEUE.refused_readings += entry.kind == READING;
  }
  component_port.unlock(from, key);
  tardi_wake(from);
  return has_room ? 0 : TARDI_NO_ROOM;
}

int tardi_record(tardi_context_t from, const tardi_metric_t* metric, double value) {
  for (uint32_t index = 0; index < metric_count; index += 1)
    if (metrics[index] == metric) return put(from, (struct entry){READING, 0, index, 0, value}, 0);
  return TARDI_UNKNOWN_NAME;
}

int tardi_send_event(tardi_context_t from, const char* name, tardi_severity_t severity, double value) {
  size_t length = name ? strlen(name) : 0;
  if (length == 0 || length > NAME_BYTES_MAX || (uint32_t)severity > TARDI_CRITICAL) return TARDI_ARGUMENT;
  return put(from, (struct entry){EVENT, length, severity, 0, value}, name);
}

int tardi_send_log(tardi_context_t from, tardi_severity_t severity, const char* text) {
  if (!text || (uint32_t)severity > TARDI_CRITICAL) return TARDI_ARGUMENT;
  uint32_t length = 0;
  while (length < LOG_BYTES_MAX && text[length] != 0) length += 1;
  return put(from, (struct entry){LOG, length, severity, 0, 0}, text);
}

static void send_entry(const struct entry* entry, char* text, uint64_t uptime_us) {
  uint32_t length = entry->text_bytes;
  for (uint32_t at = 0; (at += component_valid_bytes(text + at, length - at)) < length;) text[at] = '?';
  component_show(TEXT_AT, text, length);
  uint32_t type = entry->value == entry->value ? VALUE_NUMBER : VALUE_NONE;
  if (entry->kind == LOG) system_program_log(LOG_INFO + entry->number, length, uptime_us);
  else if (entry->kind == EVENT) system_program_event(length, entry->number, type, entry->value, uptime_us);
  /* A new firmware may have fewer metrics than the one that has left this reading. */
  else if (system_program_reading(entry->number, entry->value, uptime_us) != 0) system_program_refused(1, 1);
  else has_open_batch = true;
}

static uint32_t locked_head(void) {
  uint32_t key = component_port.lock(TARDI_FROM_TASK);
  uint32_t head = QUEUE.head;
  component_port.unlock(TARDI_FROM_TASK, key);
  return head;
}

/** Sends the entries before the place `end`, but none from `before_us` on. Their boot has begun at `boot_us`. */
static void send_entries(uint32_t end, uint64_t before_us, uint64_t boot_us) {
  while (QUEUE.tail != end) {
    struct entry entry = {0};
    char text[LOG_BYTES_MAX];
    uint32_t tail = read_bytes(QUEUE.tail, &entry, HEAD_BYTES);
    tail = read_bytes(tail, (uint8_t*)&entry + HEAD_BYTES, fixed_bytes(&entry) - HEAD_BYTES);
    uint32_t left = (end + TARDI_QUEUE_BYTES - QUEUE.tail) % TARDI_QUEUE_BYTES;
    /* A wild pointer of the program may have hit the queue before the reset. */
    bool is_whole = entry.kind >= READING && entry.kind <= LOG && entry.text_bytes <= LOG_BYTES_MAX &&
                    fixed_bytes(&entry) + entry.text_bytes <= left;
    if (is_whole && entry.at_us >= before_us) return;
    if (is_whole) {
      tail = read_bytes(tail, text, entry.text_bytes);
      send_entry(&entry, text, entry.at_us > boot_us ? entry.at_us - boot_us : 0);
    } else system_program_refused(left / sizeof entry + 1, left / sizeof entry);
    uint32_t key = component_port.lock(TARDI_FROM_TASK);
    QUEUE.tail = is_whole ? tail : end;
    component_port.unlock(TARDI_FROM_TASK, key);
  }
}

static void send_refusals(void) {
  uint32_t key = component_port.lock(TARDI_FROM_TASK);
  uint32_t calls = QUEUE.refused_calls, readings = QUEUE.refused_readings;
  QUEUE.refused_calls = QUEUE.refused_readings = 0;
  component_port.unlock(TARDI_FROM_TASK, key);
  if (calls > 0) system_program_refused(calls, readings);
}

void component_queue_open(void) {
  has_inherited = QUEUE.mark == MARK && QUEUE.head < TARDI_QUEUE_BYTES && QUEUE.tail < TARDI_QUEUE_BYTES;
  if (!has_inherited) memset(&QUEUE, 0, offsetof(tardi_program_queue_t, bytes));
  QUEUE.mark = MARK;
  inherited_end = QUEUE.head;
}

void component_queue_inherit(bool is_kept) {
  if (!component_port.lock) return;
  /* Without the outbox, the hello says that the end of the boot before is missing. */
  if (has_inherited && !is_kept) QUEUE.tail = inherited_end;
  if (has_inherited) send_entries(inherited_end, NEVER, QUEUE.boot_us);
  /* Only the component has restarted, so the port's clock says to which boot an entry belongs. */
  else if (is_kept) send_entries(locked_head(), component_started_us, QUEUE.boot_us);
  system_program_send();
  has_inherited = has_open_batch = false;
  send_at_us = 0;
  QUEUE.boot_us = component_started_us;
}

void component_program_flush(void) {
  send_at_us = 0;
  component_queue_poll();
}

uint64_t component_queue_poll(void) {
  if (!component_port.lock) return NEVER;
  send_entries(locked_head(), NEVER, component_started_us);
  if (!has_open_batch && QUEUE.refused_calls == 0) return NEVER;
  /* One message a second at most, for the sake of the link and of the backlog. */
  if (port_now_us() < send_at_us) return send_at_us;
  system_program_send();
  send_refusals();
  has_open_batch = false;
  send_at_us = port_now_us() + SEND_WITHIN_US;
  return NEVER;
}

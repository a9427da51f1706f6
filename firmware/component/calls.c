/** Calls between the C program and the app. firmware/sdk/host.ts is the app's side. */
#include <string.h>

#include "contract.h"
#include "crc32.h"
#include "port.h"
#include "program.h"

#define FUNCTIONS_MAX 16u
#define POSTS_MAX (APP_HAS_HANDLERS ? TARDI_POSTS_MAX : 1u)
#define CONTRACT_COUNT (sizeof contract / sizeof *contract - 1)
#define IS_EVENT 0x80000000u

/** A call as it lies in the app's memory. */
struct call {
  double a, b, c, result;
  uint32_t bytes, length, name_length, is_handled;
  char name[NAME_BYTES_MAX];
};

/** The functions of tardi_register(), which have no types. Those of the contract come before them. */
static struct host_entry registered[TARDI_HAS_APP ? FUNCTIONS_MAX : 1];
static uint32_t registered_count;

static struct post {
  double a, b, c;
  const char* name;
} posts[POSTS_MAX];
/** The count of the posts that wait is in tardi_memory, so that the boot after a reset can report their loss. */
#define WAITING (tardi_memory.queue.waiting_posts)
static uint32_t first_post, lost_posts;
static volatile bool is_app_stopped;

/** Where in its memory the app wants calls, or 0 before it has said so. */
static uint32_t inbox;
bool component_has_missed_function;

static bool is_in_app(uint32_t address, uint32_t length) {
  return length <= component_app->arena_bytes && address <= component_app->arena_bytes - length;
}
static bool is_name(const char* name) {
  return name && name[0] != 0 && strlen(name) <= NAME_BYTES_MAX;
}

/** Returns 0 behind the last one. */
static const struct host_entry* entry_at(uint32_t index) {
  if (index < CONTRACT_COUNT) return &contract[index];
  return index - CONTRACT_COUNT < registered_count ? &registered[index - CONTRACT_COUNT] : 0;
}
static const struct host_entry* function_named(const char* name, uint32_t length) {
  const struct host_entry* entry;
  for (uint32_t index = 0; (entry = entry_at(index)) != 0; index += 1)
    if (entry->function && strlen(entry->name) == length && memcmp(entry->name, name, length) == 0) break;
  return entry;
}

/** protocols/host-contract.ts draws an entry. */
uint32_t component_calls_describe(uint8_t* to) {
  uint32_t index = 0;
  for (const struct host_entry* entry; (entry = entry_at(index)) != 0; index += 1) {
    if (!to) continue;
    uint32_t id = (crc32_update(0, entry->name, strlen(entry->name)) & ~IS_EVENT) | (entry->function ? 0 : IS_EVENT);
    memcpy(to + 6 * index, &id, 4);
    memcpy(to + 6 * index + 4, &entry->types, 2);
  }
  return 6 * index;
}

void component_calls_open(void) {
  lost_posts = WAITING <= POSTS_MAX ? WAITING : 0;
  WAITING = 0;
}
void component_calls_forget_app(void) {
  inbox = 0;
  component_has_missed_function = is_app_stopped = false;
}

/* From the app to C */

int tardi_register(const char* name, double (*function)(const tardi_arguments_t*)) {
  if (!is_name(name) || !function || function_named(name, strlen(name))) return TARDI_ARGUMENT;
  if (!TARDI_HAS_APP) return 0;
  if (registered_count == FUNCTIONS_MAX || CONTRACT_COUNT + registered_count == PROGRAM_CALLS_MAX) return TARDI_NO_ROOM;
  registered[registered_count] = (struct host_entry){name, function, 0, 0};
  registered_count += 1;
  return 0;
}

uint32_t component_host_call(uint32_t address) {
  struct call call;
  if (!is_in_app(address, sizeof call)) return TARDI_ARGUMENT;
  memcpy(&call, component_app->arena + address, sizeof call);
  if (!is_in_app(call.bytes, call.length)) return TARDI_ARGUMENT;
  const struct host_entry* entry = function_named(call.name, call.name_length);
  if (!entry) {
    component_has_missed_function = true;
    return -ERROR_PROGRAM_MISMATCH;
  }
  tardi_arguments_t arguments = {call.a, call.b, call.c, component_app->arena + call.bytes, call.length};
  if (entry->accepts && !entry->accepts(&arguments)) return TARDI_ARGUMENT;
  call.result = entry->function(&arguments);
  memcpy(component_app->arena + address, &call, sizeof call);
  return 0;
}

#if TARDI_KNOWS_BOARD
uint32_t component_log(uint32_t level, uint32_t address, uint32_t length) {
  uint32_t status = system_log(level, address, length);
  if (component_port.print_log && (int32_t)status >= 0 && is_in_app(address, length))
    component_port.print_log((const char*)component_app->arena + address, length);
  return status;
}
#endif

/* From C to the app */

uint32_t component_host_listen(uint32_t address) {
  if (!is_in_app(address, sizeof(struct call))) return TARDI_ARGUMENT;
  inbox = address;
  return 0;
}

static int deliver(const struct post* post, double* result) {
  if (inbox == 0) return system_app_stopped() != 0 ? TARDI_APP_STOPPED : TARDI_UNKNOWN_NAME;
  struct call call = {.a = post->a, .b = post->b, .c = post->c, .name_length = strlen(post->name)};
  memcpy(call.name, post->name, call.name_length);
  memcpy(component_app->arena + inbox, &call, sizeof call);
  int32_t status = (int32_t)system_host_deliver();
  if (status < 0) return status;
  memcpy(&call, component_app->arena + inbox, sizeof call);
  if (!call.is_handled) return TARDI_UNKNOWN_NAME;
  if (result) *result = call.result;
  return 0;
}

struct direct_call {
  struct post post;
  double* result;
};
static int deliver_now(void* argument) {
  const struct direct_call* call = argument;
  return deliver(&call->post, call->result);
}

int tardi_call(const char* name, double a, double b, double c, double* result) {
  if (!is_name(name)) return TARDI_ARGUMENT;
  int status = component_call(deliver_now, &(struct direct_call){{a, b, c, name}, result});
  /* The handler may have set a timer or recorded a reading. */
  tardi_wake(TARDI_FROM_TASK);
  return status;
}

int tardi_post(tardi_context_t from, const char* name, double a, double b, double c) {
  if (!is_name(name)) return TARDI_ARGUMENT;
  if (!APP_HAS_HANDLERS) return TARDI_UNKNOWN_NAME;
  if (!component_is_open() || !component_port.lock) return TARDI_NOT_SUPPORTED;
  if (is_app_stopped) return TARDI_APP_STOPPED;
  uint32_t key = component_port.lock(from);
  bool has_room = WAITING < POSTS_MAX;
  if (has_room) posts[(first_post + WAITING++) % POSTS_MAX] = (struct post){a, b, c, name};
  component_port.unlock(from, key);
  tardi_wake(from);
  return has_room ? 0 : TARDI_NO_ROOM;
}

/** Posts wait for the app of an update. A stopped app gets none, because it would act on them long after. */
static void deliver_posts(void) {
  /* A call that is posted meanwhile has woken the task, and waits for the next poll. */
  for (uint32_t count = 0; count < POSTS_MAX && system_app_stopped() != ERROR_UPDATE_BUSY; count += 1) {
    uint32_t key = component_port.lock(TARDI_FROM_TASK);
    bool is_empty = WAITING == 0;
    struct post post = posts[first_post];
    if (!is_empty) first_post = (first_post + 1) % POSTS_MAX, WAITING -= 1;
    component_port.unlock(TARDI_FROM_TASK, key);
    if (is_empty) return;
    int status = system_app_stopped() != 0 ? TARDI_APP_STOPPED : deliver(&post, 0);
    lost_posts += status == TARDI_APP_STOPPED;
    if (status == TARDI_UNKNOWN_NAME) component_report(ERROR_COMMAND_UNKNOWN, post.name, 0);
    /* The system itself reports a trap. That may have used up a whole time budget, so the link comes next. */
    if (status == TARDI_APP_TRAP) break;
  }
}

bool component_calls_poll(void) {
  if (APP_HAS_HANDLERS && component_port.lock) deliver_posts();
  if (lost_posts > 0) component_report(ERROR_PROGRAM_CALLS_LOST, "program", lost_posts);
  lost_posts = 0;
  return WAITING != 0 && system_app_stopped() != ERROR_UPDATE_BUSY;
}

void component_calls_after_poll(void) {
  is_app_stopped = system_app_stopped() != 0 && system_app_stopped() != ERROR_UPDATE_BUSY;
}

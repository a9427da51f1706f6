/** Calls between the C program and the app. firmware/sdk/host.ts is the app's side. */
#include <stddef.h>
#include <string.h>

#include "component.h"
#include "port.h"
#include "system.h"

#define FUNCTIONS_MAX 16u
#define POSTS_MAX (APP_HAS_HANDLERS ? 8u : 1u)
#define NAME_BYTES_MAX 24u
#define SEVERITY_ERROR 2u

/** A call as it lies in the app's memory. */
struct call {
  double a, b, c, result;
  uint32_t bytes, length, name_length, is_handled;
  char name[NAME_BYTES_MAX];
};

static struct {
  const char* name;
  double (*function)(const tardi_arguments_t*);
} functions[FUNCTIONS_MAX];
static uint32_t function_count;

static struct post {
  double a, b, c;
  const char* name;
} posts[POSTS_MAX];
static uint32_t head, tail;

/** Where in its memory the app wants calls, or 0 before it has said so. */
static uint32_t inbox;

static bool is_in_app(uint32_t address, uint32_t length) {
  return length <= component_app->arena_bytes && address <= component_app->arena_bytes - length;
}
static bool is_name(const char* name) {
  return name && name[0] != 0 && strlen(name) <= NAME_BYTES_MAX;
}

/* From the app to C */

int tardi_register(const char* name, double (*function)(const tardi_arguments_t*)) {
  if (!is_name(name) || !function) return TARDI_ARGUMENT;
  for (uint32_t index = 0; index < function_count; index += 1)
    if (strcmp(functions[index].name, name) == 0) return TARDI_ARGUMENT;
  if (function_count == FUNCTIONS_MAX) return TARDI_NO_ROOM;
  functions[function_count].name = name;
  functions[function_count++].function = function;
  return 0;
}

uint32_t component_host_call(uint32_t address) {
  struct call call;
  if (!is_in_app(address, sizeof call)) return TARDI_ARGUMENT;
  memcpy(&call, component_app->arena + address, sizeof call);
  if (!is_in_app(call.bytes, call.length)) return TARDI_ARGUMENT;
  for (uint32_t index = 0; index < function_count; index += 1) {
    const char* name = functions[index].name;
    if (strlen(name) != call.name_length || memcmp(name, call.name, call.name_length) != 0) continue;
    tardi_arguments_t arguments = {call.a, call.b, call.c, component_app->arena + call.bytes, call.length};
    call.result = functions[index].function(&arguments);
    memcpy(component_app->arena + address, &call, sizeof call);
    return 0;
  }
  return TARDI_NOT_SUPPORTED;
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
  if (inbox == 0) return TARDI_UNKNOWN_NAME;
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

void component_forget_handlers(void) {
  inbox = 0;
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
  if (!component_port.lock) return TARDI_NOT_SUPPORTED;
  uint32_t key = component_port.lock(from);
  bool has_room = head - tail < POSTS_MAX;
  if (has_room) posts[head++ % POSTS_MAX] = (struct post){a, b, c, name};
  component_port.unlock(from, key);
  tardi_wake(from);
  return has_room ? 0 : TARDI_NO_ROOM;
}

void component_deliver_posts(void) {
  if (!APP_HAS_HANDLERS || !component_port.lock) return;
  /* A call that is posted meanwhile has woken the task, and waits for the next poll. */
  for (uint32_t count = 0; count < POSTS_MAX; count += 1) {
    uint32_t key = component_port.lock(TARDI_FROM_TASK);
    bool is_empty = head == tail;
    struct post post = posts[tail % POSTS_MAX];
    tail += !is_empty;
    component_port.unlock(TARDI_FROM_TASK, key);
    if (is_empty) return;
    /* The system itself reports an app that has trapped or is stopped. */
    if (deliver(&post, 0) != TARDI_UNKNOWN_NAME) continue;
    if (inbox == 0) port_console("tardi_post() was called, but the app has registered no handler.");
    else system_error(-TARDI_UNKNOWN_NAME, SEVERITY_ERROR, inbox + offsetof(struct call, name), strlen(post.name), 0);
  }
}

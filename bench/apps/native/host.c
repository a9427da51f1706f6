/**
 * Runs each command of app.ts in QEMU, first as gcc has compiled it and then as a relocatable image, and
 * prints a line "microseconds checksum" for each. Both call gcc's arithmetic library.
 */
#include <stdio.h>
#include <string.h>

#include "app.h"
#include "arithmetic.h"
#include "machine.h"
#include "relocatable.h"

static uint32_t inbox, commands, checksum;
static uint8_t ram[8192] __attribute__((aligned(8)));

uint32_t tardi_command(uint32_t name, uint32_t length, uint32_t at) {
  inbox = at;
  return commands++;
}
void tardi_command_result(uint32_t type, double value) {
  checksum += (uint32_t)(uint64_t)value;
}
static void result_with_bits(uint32_t type, uint64_t bits) {
  tardi_command_result(type, (union { uint64_t bits; double number; }){bits}.number);
}
void app_trap(uint32_t kind, uint32_t address) {
  machine_restart();
}
/** Both count the steps of a time budget, but the bench has no clock to look at. */
static uint32_t grant_steps(void) {
  return 256;
}
int32_t component_steps_left;
void component_step(const char* place) {
  if (--component_steps_left < 0) component_steps_left = grant_steps();
}
#define report_trap app_trap
/* It defines `imports`, `image` and `rounds`. */
#include "generated.h"

static const struct relocatable_header* const header = (const void*)image;
static uint8_t* arena;

/** The layout of a command is that of firmware/sdk/command.ts. */
static uint32_t time_of(uint32_t index, uint32_t count) {
  struct { uint32_t index, count; double value; uint32_t type, length; char name; } command = {
      index, 1, count, 2, 1, 'n'};
  memcpy(arena + inbox, &command, sizeof command);
  uint64_t before = machine_now_us();
  if (arena == app_arena) app_on_command(0, 0);
  else relocatable_call(arena, header->entries[ENTRY_COMMAND], 0, 0);
  return (uint32_t)(machine_now_us() - before);
}

static void measure(void) {
  for (uint32_t index = 0; index < commands; index += 1) {
    checksum = 0;
    uint32_t once = time_of(index, rounds[index]), twice = time_of(index, 2 * rounds[index]);
    char line[32];
    int length = snprintf(line, sizeof line, "%lu %lu\n", twice - once, checksum);
    for (int at = 0; at < length;) at += machine_write((uint8_t*)line + at, 1);
  }
  commands = 0;
}

int main(void) {
  machine_open();
  arena = app_arena;
  app_instantiate();
  app_start();
  app_setup();
  measure();
  arena = ram + header->ram_bytes - header->arena_bytes;
  *relocatable_context_of(arena) =
      (struct relocatable_context){(uintptr_t)(header + 1) + header->constant_bytes, header + 1, imports, 0};
  for (int entry = ENTRY_INSTANTIATE; entry <= ENTRY_SETUP; entry += 1)
    relocatable_call(arena, header->entries[entry], (uintptr_t)grant_steps, 0);
  measure();
  machine_restart();
}

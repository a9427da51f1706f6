/** Makes a relocatable image look like a linked app to the base, and gives it the system's functions. */
#include <stdlib.h>
#include <string.h>

#include "arithmetic.h"
#include "base.h"
#include "records.h"
#include "relocatable.h"
#include "system.h"
#include "table.generated.h"
#include "traps.h"

/** The header does not say where the code ends. A word beyond that end is no caller, and the gateway ignores it. */
#define CODE_BYTES_MAX (512u * 1024u)

static const struct relocatable_header* header;
static struct app_image loaded;

static void report_trap(uint32_t kind, uintptr_t check, uintptr_t caller) {
  app_trap(kind, relocatable_trap_place(loaded.arena, check, caller));
}
#include "imports.h"

static uint32_t call(uint32_t entry, uint32_t first, uint32_t second) {
  relocatable_context_of(loaded.arena)->stack_limit = app_stack_floor;
  return relocatable_call(loaded.arena, header->entries[entry], first, second);
}
static void instantiate(void) {
  call(ENTRY_INSTANTIATE, (uint32_t)(uintptr_t)component_grant_steps, 0);
}
static void start(void) {
  call(ENTRY_START, 0, 0);
}
static void setup(void) {
  call(ENTRY_SETUP, 0, 0);
}
static void on_timer(uint32_t id) {
  call(ENTRY_TIMER, id, 0);
}
static uint32_t on_command(uint32_t address, uint32_t length) {
  return call(ENTRY_COMMAND, address, length);
}
static void on_shadow(uint32_t address, uint32_t length) {
  call(ENTRY_SHADOW, address, length);
}

#if TARDI_IS_BASE
/** Returns RAM for an app, or 0. A base takes only what the app needs, and never what Wi-Fi and TLS need. */
static uint8_t* ram_for(uint32_t bytes) {
  static uint8_t* taken;
  static uint32_t taken_bytes;
  if (!taken || bytes != taken_bytes) {
    free(taken);
    taken = component_port.spare_heap && bytes > component_port.spare_heap() ? 0 : calloc(bytes + 7, 1);
    taken_bytes = bytes;
  }
  return (uint8_t*)(((uintptr_t)taken + 7) & ~(uintptr_t)7);
}
#else
#include "app.h"
/** The linked app does not run in this boot, so the image takes its memory. */
static uint8_t* ram_for(uint32_t bytes) {
  return bytes > TARDI_APP_RAM_BYTES ? 0 : app_arena;
}
#endif

uint32_t component_image_refusal(const void* data) {
  const struct relocatable_header* image = data;
  bool is_runnable = image->processor == PROCESSOR_ID || image->processor == LESSER_PROCESSOR_ID;
  if (image->magic != RELOCATABLE_MAGIC || !is_runnable) return ERROR_UPDATE_BOARD;
  if (image->abi != RELOCATABLE_ABI || image->import_count > sizeof imports / sizeof *imports)
    return ERROR_UPDATE_ABI;
  return ram_for(image->ram_bytes) ? 0 : ERROR_UPDATE_SIZE;
}

const struct app_image* component_image_load(const void* data, uintptr_t code) {
  header = data;
  if (component_port.refresh_code) component_port.refresh_code();
  loaded = (struct app_image){
      .address = code + sizeof *header + header->constant_bytes,
      .length = CODE_BYTES_MAX,
      .arena = ram_for(header->ram_bytes) + (header->ram_bytes - header->arena_bytes),
      .arena_bytes = header->arena_bytes,
      .instantiate = instantiate,
      .start = start,
      .setup = setup,
      .on_timer = on_timer,
      .on_command = on_command,
      .on_shadow = on_shadow,
      .capabilities = header->capabilities,
  };
  memcpy(loaded.name, header->name, sizeof loaded.name);
  memcpy(loaded.version, header->version, sizeof loaded.version);
  *relocatable_context_of(loaded.arena) = (struct relocatable_context){
      .code = loaded.address, .constants = header + 1, .imports = imports};
  return &loaded;
}

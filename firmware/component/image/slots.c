/**
 * The flash of app updates, and the choice of the app that a boot runs. The system downloads, verifies and
 * confirms an update exactly as on a Pico (firmware/system/update). An image runs where it lies.
 */
#include <string.h>

#include "crc32.h"
#include "faults.h"
#include "hal.h"
#include "records.h"
#include "system.h"
#include "table.generated.h"
#if APP_HAS_SLOTS || MAY_UPDATE_PROGRAM
#include "relocatable.h"
#endif

#define SPARE_RECORD 3u
#define RESET_SOFTWARE 1u

static uint32_t place_of(uint32_t slot) {
  return slot == SPARE_RECORD ? SPARE_RECORD_AT : SLOTS_AT + slot * SLOT_BYTES;
}
static bool is_linked(const struct slot_image* image) {
  return image->app_bytes == 0 || image->base_bytes != 0;
}

/** Returns the error code that says why the image in a slot cannot run, or 0. */
static uint32_t refusal_of(uint32_t slot) {
  const struct slot_image* image = &component_record.images[slot];
  if (!image->is_filled || PARTITION_OF(*image) != RUNNING_PARTITION) return ERROR_UPDATE_DAMAGED;
  if (is_linked(image)) return 0;
  if (image->app_bytes > SLOT_BYTES || crc32_update(0, slot_at(slot), image->app_bytes) != image->app_crc)
    return ERROR_UPDATE_DAMAGED;
  return APP_HAS_SLOTS ? component_image_refusal(slot_at(slot)) : ERROR_UPDATE_BOARD;
}

/** Only a watchdog could end a loop in an image of 0.7.0. One that has passed its trial stays. */
static uint32_t refusal_of_active(uint32_t slot) {
  uint32_t refusal = refusal_of(slot);
#if APP_HAS_SLOTS
  bool is_unwatched = component_record.trial != 0 && !component_port.feed_watchdog && !component_port.owns_chip;
  if (refusal == 0 && is_unwatched && !is_linked(&component_record.images[slot]) &&
      !relocatable_is_timed((const void*)slot_at(slot)))
    return ERROR_UPDATE_ABI;
#endif
  return refusal;
}

/** The decision holds for this boot even if it cannot be saved. If no slot can run, the linked app does. */
static __attribute__((noinline)) void choose_slot(void) {
  struct boot_record next = component_record;
  /* A boot that the program's own crash has ended does not count against an app on trial. */
  if (component_last_crash == CRASH_OF_PROGRAM && next.trial > 1 && next.images[next.active].base_bytes == 0)
    next.trial -= 1;
  enum boot boot = next_boot(&next, refusal_of_active, refusal_of);
  if (boot == BOOT_CONFIRMED || (boot == BOOT_ON_TRIAL && next.trial == component_record.trial)) return;
  if (boot == BOOT_NOTHING) next.images[next.active] = LINKED_APP;
  if (!component_record_save(&next))
    port_console("Tardigrade cannot write its boot record. The flash may be worn out.");
  component_record = next;
}

const char* component_slots_open(void) {
  const tardi_port_t* port = &component_port;
  if (!port->slots_data || !port->slots_code || port->slots_bytes < 2 * SLOTS_AT)
    return "App updates need the port's slots_data, slots_code, and slots_bytes of at least 24576.";
  if (port->flash_sector_bytes > PORT_FLASH_SECTOR)
    return "App updates need flash sectors of at most 4096 bytes. Export the app without --trust.";
  if (!TARDI_HAS_APP && !port->firmware) return "Without an app, --trust needs the port's firmware.";
  const char* problem = UPDATES_FIRMWARE ? component_firmware_open() : 0;
  if (!problem && TARDI_IS_BASE) problem = component_first_app_open();
  if (!problem) problem = component_record_open();
  if (problem) return problem;
  const uint8_t* mapped = (const uint8_t*)port->slots_data + component_record_offset();
  if (memcmp(mapped, &component_record, sizeof component_record) != 0)
    return "The port's slots_data does not show the flash of the app slots. Is the flash encrypted?";
  if (!(UPDATES_FIRMWARE && component_firmware_choose())) choose_slot();
  uint32_t active = component_record.active;
  if (APP_HAS_SLOTS && !is_linked(&component_record.images[active]))
    component_app = component_image_load(slot_at(active), (uintptr_t)port->slots_code + place_of(active));
  else if (TARDI_IS_BASE && (problem = component_first_app_load())) return problem;
  /* A gateway chooses the image by the board's name, and a signed manifest must have the same one. */
#if TARDI_UPDATES_FIRMWARE
  component_port.name = component_firmware_name();
#else
  component_port.name = UPDATES_FIRMWARE ? component_firmware_name() : PROCESSOR_NAME;
#endif
  return 0;
}

/* The system's view. Part 0 is the base, which here is the whole firmware. */

uint32_t hal_slot_bytes(uint32_t part) {
  /* A board without room takes no updates. A key of zeros would not do that, because anybody can sign for it. */
  if (TARDI_IS_BASE && component_first_app && !component_first_app->has_key) return 0;
  return part != 0 ? SLOT_BYTES : UPDATES_FIRMWARE ? component_port.firmware->bytes : 0;
}
void hal_slot_read(uint32_t slot, uint32_t offset, uint32_t to) {
  if (UPDATES_FIRMWARE && component_firmware_read(slot, &offset, system_arena + to)) return;
  /* A record from before the partition shrank can name an image that is larger than a slot. */
  if (offset < SLOT_BYTES) component_page_read(place_of(slot) + offset, system_arena + to);
}
void hal_slot_erase(uint32_t slot, uint32_t offset) {
  if (UPDATES_FIRMWARE && component_firmware_erase(slot, &offset)) return;
  if (offset < SLOT_BYTES) component_sector_erase(place_of(slot) + offset);
}
void hal_slot_program(uint32_t slot, uint32_t offset, uint32_t from) {
  if (UPDATES_FIRMWARE && component_firmware_program(slot, &offset, system_arena + from)) return;
  if (offset < SLOT_BYTES) component_page_program(place_of(slot) + offset, system_arena + from);
}

bool component_needs_reset(void) {
  const struct slot_image* next = &component_record.images[component_record.active ^ (component_record.leave != 0)];
  return UPDATES_FIRMWARE && next->is_filled && PARTITION_OF(*next) != RUNNING_PARTITION;
}
uint32_t hal_holds_restart(void) {
  return component_port.may_restart && !component_port.may_restart();
}
/** If it returns, the system keeps its link up, and calls it again. */
void hal_restart(void) {
  if (!component_port.owns_chip && !component_needs_reset()) port_restart(RESET_SOFTWARE);
  if (component_needs_reset() && hal_holds_restart()) return;
  if (UPDATES_FIRMWARE) {
    /* The port may have no kept memory, and another firmware may have it at another address. */
    component_program_flush();
    system_backlog_save();
    if (TARDI_USES_POWER) component_keep();
  }
  component_reset_chip(RESET_SOFTWARE);
}

/**
 * Updates of the whole firmware. To the system, a firmware is the base of an image, as on a Pico. Here that
 * base goes into the port's other partition, and the app behind it is only a placeholder.
 *
 * The port's boot loader gives a new firmware one boot, and then returns to the old one. So the old firmware
 * counts the boots on trial, and starts the new one for each. A new firmware that cannot even read the record
 * is therefore rolled back too. This file only switches partitions: slots.c records a rollback, with next_boot().
 *
 * A boot loader such as MCUboot swaps the two partitions, so their places do not say which firmware runs. Then each record
 * has a mark of the firmware that wrote it, with that firmware's number. A firmware that finds another's mark has the
 * other number.
 */
#include <string.h>

#include "faults.h"
#include "records.h"
#include "table.generated.h"
#if MAY_UPDATE_PROGRAM
#include "relocatable.h"
#endif

#define SPARE_SLOT 2u
/** A rollback whose firmware does not come up is given up when `trial` gets beyond this. */
#define ROLLBACK_BOOTS_MAX (2 * UPDATE_TRIAL_BOOTS_MAX + 1)

/** Is true while the system copies the idle slot's old image, although the record describes the new one. */
static bool is_saving_spare;
uint32_t component_partition;
/** Identifies the running firmware, in all bits but the lowest. It is 0 unless the boot loader swaps. */
static uint32_t own_id;

#if MAY_UPDATE_PROGRAM
#define PRODUCT_BYTES_MAX 18u
/** A board is named like "cold-room@m3". boards/toolchain/release/targets.ts reads such names. */
#if PROCESSOR_ID == 1
#define NAME_END "@m3"
#elif PROCESSOR_ID == 2
#define NAME_END "@m4f"
#elif PROCESSOR_ID == 3
#define NAME_END "@rv32"
#elif PROCESSOR_ID == 4
#define NAME_END "@rv32a"
#else
#define NAME_END "@m0"
#endif
#else
#define NAME_END ""
#endif
/** `tardi release` looks for the whole label in a firmware. Its first string is an ESP32's name, or NAME_END. */
static const char label[] = NAME_END FIRMWARE_LABEL;

const char* component_firmware_name(void) {
#if MAY_UPDATE_PROGRAM
  static char name[PRODUCT_BYTES_MAX + sizeof NAME_END];
  /* The compiler would otherwise copy the first string, and drop the rest of the label. */
  const char* volatile end = label;
  return strcat(strcpy(name, component_product), end);
#else
  return label;
#endif
}

static uint32_t id_of(uint32_t place) {
  return (component_port.firmware->image_id(place) | 2) & ~1u;
}

const char* component_firmware_open(void) {
  const tardi_firmware_t* firmware = component_port.firmware;
  if (!firmware) return "Firmware updates need the port's firmware.";
#if MAY_UPDATE_PROGRAM
  if (strlen(component_product) > PRODUCT_BYTES_MAX) return "With firmware updates, the port's name has at most 18 bytes.";
#endif
  const char* problem = firmware->open ? firmware->open(component_port.feed_watchdog) : 0;
  if (!problem && firmware->image_id) own_id = id_of(firmware->running);
  return problem;
}

uint32_t component_firmware_mark(void) {
  return own_id == 0 ? 0 : own_id | component_partition;
}
void component_firmware_find(uint32_t mark) {
  if (own_id == 0) component_partition = component_port.firmware->running;
  else component_partition = (mark & 1) ^ ((mark & ~1u) != own_id);
}

/** Counts the attempt, and restarts into the other firmware. It returns if that one is damaged. */
static void start_other(struct boot_record* next) {
  next->trial += 1;
  if (!component_record_save(next) || component_port.firmware->try_other() != 0) return;
  /* The other firmware may use this RAM for something else, and so spoil a part of the outbox. */
  size_t spared = next->leave != 0 ? sizeof tardi_memory.fault : 0;
  memset((uint8_t*)&tardi_memory + spared, 0, sizeof tardi_memory - spared);
  component_port.restart();
}

bool component_firmware_choose(void) {
  struct boot_record next = component_record;
  struct slot_image *active = &next.images[next.active], *before = &next.images[next.active ^ 1];
  bool is_running = PARTITION_OF(*active) == RUNNING_PARTITION;
  if (is_running && active->base_bytes != 0 && next.leave == 0 && next.trial != 0) return true;
  if (is_running && next.leave != 0 && before->is_filled && PARTITION_OF(*before) != RUNNING_PARTITION &&
      next.trial <= ROLLBACK_BOOTS_MAX)
    start_other(&next);
  component_port.firmware->keep_running();
  if (is_running || reason_to_leave(&next) != 0) return false;
  /* Only a power cut earns a firmware another boot. */
  if (next.trial > 1 && component_last_crash != CRASH_NONE) {
    component_record.leave = ERROR_UPDATE_CRASHED;
    return false;
  }
  start_other(&next);
  component_record.leave = ERROR_UPDATE_DAMAGED;
  return false;
}

void component_firmware_note(struct boot_record* next) {
  struct slot_image* active = &next->images[next->active];
  if (next->active != component_record.active) {
    /* No mark could show a swap of two equal firmwares, and none is needed. */
    bool is_other = active->base_bytes != 0 && (own_id == 0 || id_of(!component_port.firmware->running) != own_id);
    PARTITION_OF(*active) = RUNNING_PARTITION ^ is_other;
  }
  /* In the other order, a power cut would start the old firmware under a record that names the new one. */
  if (next->trial == 0 && component_record.trial != 0) component_port.firmware->keep_running();
}

/** Only a download touches a partition. The copy of a firmware in the spare slot is never looked at. */
static bool is_in_partition(uint32_t slot, uint32_t* offset) {
  if (slot >= SPARE_SLOT) return false;
  const struct slot_image* image = &component_record.images[slot];
  if (slot != component_record.active && (image->is_filled || is_saving_spare)) return false;
  if (*offset < image->base_bytes) return true;
  *offset -= image->base_bytes;
  return false;
}

bool component_firmware_read(uint32_t slot, uint32_t* offset, uint8_t* page) {
  if (!is_in_partition(slot, offset)) return false;
  uint32_t partition = component_port.firmware->running ^ (slot != component_record.active);
  component_port.firmware->read(partition, *offset, page, PORT_FLASH_PAGE);
  return true;
}

bool component_firmware_program(uint32_t slot, uint32_t* offset, const uint8_t* page) {
  if (!is_in_partition(slot, offset)) return false;
  component_port.firmware->program(*offset, page, PORT_FLASH_PAGE);
  return true;
}

/** There is no third partition, so the spare image cannot run once its firmware is overwritten. */
static void forget_spare_of_other_partition(void) {
  struct boot_record spare;
  component_page_read(SPARE_RECORD_AT, &spare);
  if (PARTITION_OF(spare.images[~spare.active & 1]) != RUNNING_PARTITION)
    component_sector_erase(SPARE_RECORD_AT);
}

bool component_firmware_erase(uint32_t slot, uint32_t* offset) {
  is_saving_spare = slot == SPARE_SLOT;
  if (!is_in_partition(slot, offset)) return false;
  if (*offset == 0) forget_spare_of_other_partition();
  component_port.firmware->erase(*offset);
  return true;
}

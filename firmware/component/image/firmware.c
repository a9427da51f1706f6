/**
 * Updates of the whole firmware. To the system, a firmware is the base of an image, as on a Pico. Here that
 * base goes into the port's other partition, and the app behind it is only a placeholder.
 *
 * The port's boot loader gives a new firmware one boot, and then returns to the old one. So the old firmware
 * counts the boots on trial, and starts the new one for each. A new firmware that cannot even read the record
 * is therefore rolled back too. This file only switches partitions: slots.c records a rollback, with next_boot().
 */
#include <string.h>

#include "records.h"
#include "table.generated.h"

#define SPARE_SLOT 2u
/** A rollback whose firmware does not come up is given up when `trial` gets beyond this. */
#define ROLLBACK_BOOTS_MAX (2 * UPDATE_TRIAL_BOOTS_MAX + 1)

/** Is true while the system copies the idle slot's old image, although the record describes the new one. */
static bool is_saving_spare;

/** Counts the attempt, and restarts into the other firmware. It returns if that one is damaged. */
static void start_other(struct boot_record* next) {
  next->trial += 1;
  if (!component_record_save(next) || component_port.firmware->try_other() != 0) return;
  /* The other firmware may use this RAM for something else, and so spoil a part of the outbox. */
  memset(&tardi_memory, 0, sizeof tardi_memory);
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
  start_other(&next);
  component_record.leave = ERROR_UPDATE_DAMAGED;
  return false;
}

void component_firmware_note(struct boot_record* next) {
  struct slot_image* active = &next->images[next->active];
  if (next->active != component_record.active)
    PARTITION_OF(*active) = RUNNING_PARTITION ^ (active->base_bytes != 0);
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
  uint32_t partition = RUNNING_PARTITION ^ (slot != component_record.active);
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

/**
 * The loader, which no update replaces. Base and app run at fixed addresses, as a copy of one of two slots.
 * At each boot their CRCs are held against the record, and sectors that differ are copied from the slot. A
 * copy leaves its source alone, so after a power cut it is simply made again; the same repairs a flipped bit.
 * Repairs are counted in the record, from where the base reports them.
 *
 * Signatures are the base's work, before it names a slot in the record.
 */
#include "loader.h"

#include <string.h>

#include "../common/crc32.h"

/** After so many boots in a row with a repair, each further one waits: 1 s, 2 s, and so on up to 256 s. */
#define PROMPT_REPAIRS 3
#define WAIT_DOUBLINGS_MAX 8

struct place {
  const uint8_t *base, *app;
};
static const struct place running = {(const uint8_t*)BASE_ADDRESS, (const uint8_t*)APP_ADDRESS};
static struct boot_record record;

static struct place stored(uint32_t slot) {
  return (struct place){slot_at(slot), slot_at(slot) + record.images[slot].base_bytes};
}

static bool holds(struct place place, const struct slot_image* image) {
  return crc32_update(0, place.app, image->app_bytes) == image->app_crc &&
         crc32_update(0, place.base, image->base_bytes) == image->base_crc;
}

static void copy(const uint8_t* to, const uint8_t* from, uint32_t bytes) {
  uint8_t page[PORT_FLASH_PAGE];
  for (uint32_t sector = 0; sector < bytes; sector += PORT_FLASH_SECTOR) {
    if (memcmp(to + sector, from + sector, PORT_FLASH_SECTOR) == 0) continue;
    port_flash_erase(to + sector);
    for (uint32_t at = sector; at < sector + PORT_FLASH_SECTOR && at < bytes; at += PORT_FLASH_PAGE) {
      memcpy(page, from + at, PORT_FLASH_PAGE);
      port_flash_program(to + at, page);
    }
  }
}

/** Whether `to` holds the image afterwards. It is written only from a whole source. */
static bool restore(struct place to, struct place from, const struct slot_image* image) {
  if (!image->is_filled) return false;
  if (holds(to, image)) return true;
  if (!holds(from, image)) return false;
  copy(to.base, from.base, image->base_bytes);
  copy(to.app, from.app, image->app_bytes);
  return holds(to, image);
}

static bool load(uint32_t slot) {
  return restore(running, stored(slot), &record.images[slot]);
}

static void count_repair(struct slot_image* image) {
  if (image->repairs < UINT16_MAX) image->repairs += 1;
}

/** Hands the count on to the image that becomes the active one. */
static void inherit_repairs(uint32_t slot) {
  uint16_t repairs = record.images[slot ^ 1].repairs;
  if (record.images[slot].repairs < repairs) record.images[slot].repairs = repairs;
}

/**
 * Checks the image that ran before this boot, and repairs it from its slot. A fault that damages it at every
 * boot would wear the flash out, so repairs slow down. They never stop, because the board would be lost.
 */
static bool check_running(void) {
  struct slot_image* image = &record.images[record.active];
  if (holds(running, image)) {
    if (image->repairs_in_a_row == 0) return true;
    image->repairs_in_a_row = 0;
    record_write(&record);
    return true;
  }
  if (!holds(stored(record.active), image)) return false;
  if (image->repairs_in_a_row >= PROMPT_REPAIRS) loader_wait(1u << (image->repairs_in_a_row - PROMPT_REPAIRS));
  if (image->repairs_in_a_row < PROMPT_REPAIRS + WAIT_DOUBLINGS_MAX) image->repairs_in_a_row += 1;
  /* It is counted first, because a weak supply may fail during every copy. */
  count_repair(image);
  record_write(&record);
  return load(record.active);
}

/** Copies a new image into place, for its first boot. */
static bool install(void) {
  inherit_repairs(record.active);
  /* The way back may have lain unread for years: repair it from its running copy, while there is one. */
  struct place before = stored(record.active ^ 1);
  const struct slot_image* image = &record.images[record.active ^ 1];
  if (!holds(before, image) && restore(before, running, image)) count_repair(&record.images[record.active]);
  return load(record.active);
}

static uint32_t prepare(uint32_t slot) {
  (void)slot;
  return (record.trial == 1 ? install() : check_running()) ? 0 : ERROR_UPDATE_DAMAGED;
}

static uint32_t prepare_fallback(uint32_t slot) {
  if (!load(slot)) return ERROR_UPDATE_DAMAGED;
  inherit_repairs(slot);
  return 0;
}

enum boot loader_run(void) {
  const struct boot_record* current = record_current();
  if (current == 0) return BOOT_NOTHING;
  record = *current;
  enum boot boot = next_boot(&record, prepare, prepare_fallback);
  if (boot == BOOT_ON_TRIAL || boot == BOOT_ROLLED_BACK) record_write(&record);
  return boot;
}

/** Keeps the boot record, which holds the state of updates and the key of an enrolled board. */
#include "records.h"

#include <string.h>

#include "crc32.h"
#include "hal.h"

/** It follows each record, and describes the program that wrote it. */
struct origin {
  uint32_t app_crc;
  /** The CRC of the seed with which the board last began an enrolment, or 0. */
  uint32_t seed_crc;
  /** The CRC of the program's key if it takes firmware updates, which may bring another key. Otherwise 0. */
  uint32_t key_crc;
  /** Is 0 unless the boot loader swaps the partitions (firmware.c). */
  uint32_t firmware_mark;
};
#define ORIGIN_AT(copy) (component_port.flash_bytes + (copy) * PORT_FLASH_SECTOR + PORT_FLASH_PAGE)
/** The place in `of_the_system` of what firmware/system/enrolment.ts keeps. */
#define ENROLMENT_AT 112u

#if TARDI_IS_BASE
#define trusted_key (component_first_app->key)
#define UPDATE_ORIGIN_CRC (component_first_app->origin_crc)
#define SEED (component_first_app->has_seed ? component_first_app->seed : 0)
#else
static const uint8_t trusted_key[32] = {UPDATE_KEY};
#ifdef ENROLMENT_SEED
static const uint8_t linked_seed[ENROLMENT_BYTES] = {ENROLMENT_SEED};
#define SEED linked_seed
#else
#define SEED 0
#endif
#endif

struct boot_record component_record;
static struct origin origin;
static uint32_t current_copy;

void component_page_read(uint32_t offset, void* page) {
  for (uint32_t at = 0; at < PORT_FLASH_PAGE; at += 16)
    component_flash_read(component_port.flash_bytes + offset + at, (uint8_t*)page + at);
}
void component_page_program(uint32_t offset, const void* page) {
  for (uint32_t at = 0; at < PORT_FLASH_PAGE; at += 16)
    component_port.flash_program(component_port.flash_bytes + offset + at, (const uint8_t*)page + at);
}
void component_sector_erase(uint32_t offset) {
  component_flash_erase(component_port.flash_bytes + offset);
}

static uint32_t own_key_crc(void) {
  return crc32_update(0, trusted_key, sizeof trusted_key) | 1;
}

/** Without `key_crc`, the CRC covers the program's key, so a program with another key finds no record. */
static uint32_t crc_of(const struct boot_record* one, const struct origin* its) {
  uint32_t start = its->key_crc != 0
                       ? crc32_update(0, its, sizeof *its)
                       : crc32_update(its->app_crc ^ its->seed_crc, trusted_key, sizeof trusted_key);
  return crc32_update(start, &one->generation, sizeof *one - sizeof one->crc);
}

/** Returns false if neither copy is intact. */
static bool load_record(void) {
  bool is_found = false;
  for (uint32_t copy = 0; copy < 2; copy += 1) {
    struct boot_record one;
    struct origin its;
    component_page_read(copy * PORT_FLASH_SECTOR, &one);
    component_flash_read(ORIGIN_AT(copy), (uint8_t*)&its);
    if (one.crc != crc_of(&one, &its) || (is_found && one.generation < component_record.generation)) continue;
    component_record = one;
    current_copy = copy;
    origin = its;
    is_found = true;
  }
  return is_found;
}

/** Each write goes to the copy that does not count, so a power cut leaves an intact one. */
bool component_record_save(struct boot_record* next) {
  const struct origin own = {UPDATE_ORIGIN_CRC, origin.seed_crc, UPDATES_FIRMWARE ? own_key_crc() : 0,
                             UPDATES_FIRMWARE ? component_firmware_mark() : 0};
  bool is_saved = false;
  for (int pass = 0; pass < 2; pass += 1) {
    next->generation += 1;
    next->crc = crc_of(next, &own);
    component_sector_erase((current_copy ^ 1) * PORT_FLASH_SECTOR);
    component_port.flash_program(ORIGIN_AT(current_copy ^ 1), (const uint8_t*)&own);
    component_page_program((current_copy ^ 1) * PORT_FLASH_SECTOR, next);
    is_saved |= load_record() && component_record.crc == next->crc;
  }
  return is_saved;
}

uint32_t component_record_offset(void) {
  return current_copy * PORT_FLASH_SECTOR;
}

/** `tardi flash` erases the beginning of the other firmware, and so ends a trial that it interrupts. */
static bool has_other_firmware(void) {
  /* MCUboot erases a firmware that it refuses, and the record must still tell of that. */
  if (component_port.firmware->image_id) return true;
  uint32_t first = 0;
  component_port.firmware->read(RUNNING_PARTITION ^ 1, 0, (uint8_t*)&first, sizeof first);
  return first != UINT32_MAX;
}

/** While the board tries or leaves a firmware, the record may be the other firmware's. */
static bool is_changing_firmware(const struct boot_record* record) {
  return UPDATES_FIRMWARE && record->images[record->active].base_bytes != 0 &&
         (record->trial != 0 || record->leave != 0) && has_other_firmware();
}

/**
 * A program that came by cable replaces the updates. Unless it trusts another key, it must not bring back a
 * retired key, admit old releases or end the enrolment.
 */
static void start_over(struct boot_record* next, bool has_same_key) {
  const struct boot_record* old = &component_record;
  *next = (struct boot_record){.generation = old->generation, .images = {LINKED_APP}};
  memcpy(next->of_the_system, has_same_key ? old->of_the_system : trusted_key, sizeof trusted_key);
  if (has_same_key) {
    next->floor = old->floor;
    memcpy(next->of_the_system + ENROLMENT_AT, old->of_the_system + ENROLMENT_AT, ENROLMENT_BYTES);
  } else origin.seed_crc = 0;
  if (TARDI_TAKES_UPDATES) component_sector_erase(SPARE_RECORD_AT);
}

/** Each export with --enrol has a new seed. A firmware that came over the air must not replace the key. */
static bool begin_enrolment(struct boot_record* next) {
  const uint8_t* seed = SEED;
  if (!seed) return false;
  uint32_t seed_crc = crc32_update(0, seed, ENROLMENT_BYTES) | 1;
  if (origin.seed_crc == seed_crc) return false;
  origin.seed_crc = seed_crc;
  if (!is_changing_firmware(next)) memcpy(next->of_the_system + ENROLMENT_AT, seed, ENROLMENT_BYTES);
  return true;
}

const char* component_record_open(void) {
  if (component_port.slots_bytes < 2 * PORT_FLASH_SECTOR ||
      component_port.flash_sector_bytes > PORT_FLASH_SECTOR)
    return "Enrolment needs the port's slots_bytes of at least 8192, in sectors of at most 4096 bytes.";
  bool is_found = load_record();
  if (UPDATES_FIRMWARE) component_firmware_find(origin.firmware_mark);
  struct boot_record next = component_record;
  bool has_same_key = is_found && (origin.key_crc == 0 || origin.key_crc == own_key_crc());
  bool is_own = has_same_key && origin.app_crc == UPDATE_ORIGIN_CRC &&
                PARTITION_OF(next.images[next.active]) == RUNNING_PARTITION;
  bool is_new = !is_own && !is_changing_firmware(&next);
  if (is_new) start_over(&next, has_same_key);
  if (!begin_enrolment(&next) && !is_new) return 0;
  return component_record_save(&next) ? 0 : "The flash of the app slots does not keep what is written.";
}

uint32_t hal_keeps_key(void) {
  return 1;
}
void hal_record_read(uint32_t to) {
  memcpy(system_arena + to, &component_record, sizeof component_record);
}
void hal_record_write(uint32_t from) {
  struct boot_record* next = (void*)(system_arena + from);
  if (UPDATES_FIRMWARE) component_firmware_note(next);
  component_record_save(next);
}

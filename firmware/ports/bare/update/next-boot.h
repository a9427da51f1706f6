/**
 * Chooses the image that a boot runs, for the loader of a Pico and for the component. They differ only in how they
 * check an image and make it ready to run. test/firmware/updates/next-boot.test.ts has the table of cases.
 */
#pragma once
#include "../common/table.generated.h"
#include "record.h"

/** The record has changed unless the result is BOOT_CONFIRMED. With BOOT_NOTHING, neither slot can run. */
enum boot { BOOT_NOTHING, BOOT_CONFIRMED, BOOT_ON_TRIAL, BOOT_ROLLED_BACK };

/** Makes the image in a slot ready to run. Returns 0, or the error code that says why it cannot run. */
typedef uint32_t prepare_image(uint32_t slot);

/** Returns the error code for which the active image must be left even if it is intact, or 0. */
static inline uint32_t reason_to_leave(const struct boot_record* record) {
  if (record->leave != 0) return record->leave;
  return record->trial > UPDATE_TRIAL_BOOTS_MAX ? ERROR_UPDATE_CRASHED : 0;
}

/**
 * Counts a boot on trial, or rolls back. Without a usable image before it, the active one stays, because a poor
 * image is better than none. `prepare_fallback` is called in place of `prepare` during a rollback.
 */
static inline enum boot next_boot(struct boot_record* record, prepare_image* prepare, prepare_image* prepare_fallback) {
  uint32_t code = reason_to_leave(record);
  if (code == 0) code = prepare(record->active);
  if (code == 0) {
    if (record->trial == 0) return BOOT_CONFIRMED;
    record->trial += 1;
    return BOOT_ON_TRIAL;
  }
  enum boot boot = BOOT_ROLLED_BACK;
  record->failed_sequence = record->images[record->active].sequence;
  record->failed_code = code;
  if (prepare_fallback(record->active ^ 1) == 0) record->active ^= 1;
  else if (prepare_fallback(record->active) != 0) boot = BOOT_NOTHING;
  record->images[record->active ^ 1].is_filled = 0;
  record->trial = record->leave = 0;
  return boot;
}

/**
 * The boot record: what the two slots hold, and which is to run. Loaders in the field read it as it is here,
 * so no field ever moves. See also firmware/system/update-record.ts and boards/definitions/boot-record.ts.
 *
 * It is kept in two sectors; the whole one of the higher generation counts. A write replaces first the one
 * that does not count and then the other, so neither a power cut nor a flipped bit loses it.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "../common/port.h"

/** A slot holds the base, filled up to whole sectors, and behind it the app. */
struct slot_image {
  uint32_t sequence, base_bytes, base_crc, app_bytes, app_crc, manifest_crc;
  /** Every base writes 0 or 1 here and only compares with 0, so the loader counts in the upper bytes. */
  union {
    uint32_t is_filled;
    struct {
      uint8_t filled_byte;
      /** Boots in a row that began with a repair. */
      uint8_t repairs_in_a_row;
      /** All repairs since the board was flashed. The active image has the current count. */
      uint16_t repairs;
    };
  };
  uint32_t metrics_crc;
};

struct boot_record {
  /** Of everything behind it. */
  uint32_t crc;
  uint32_t generation;
  uint32_t active;
  /** 0 once the active image is confirmed; before, the number of its next boot. */
  uint32_t trial;
  /** Error code for which the loader is to go back, or 0. */
  uint32_t leave;
  /** The release that was left last, and why. */
  uint32_t failed_sequence, failed_code;
  /** The highest sequence that was ever confirmed. */
  uint32_t floor;
  struct slot_image images[2];
  /** Keys, and the rest of the last manifest; the loader only keeps them. */
  uint8_t of_the_system[160];
};
_Static_assert(sizeof(struct boot_record) == PORT_FLASH_PAGE, "one page");

/** 0 when neither copy is whole. */
const struct boot_record* record_current(void);
void record_write(struct boot_record* record);

static inline const uint8_t* slot_at(uint32_t slot) {
  return (const uint8_t*)(slot == 0 ? SLOT_0_ADDRESS : SLOT_1_ADDRESS);
}

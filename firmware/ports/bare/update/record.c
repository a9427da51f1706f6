#include "record.h"

#include "../common/crc32.h"

#define FIRST ((const struct boot_record*)RECORD_0_ADDRESS)
#define SECOND ((const struct boot_record*)RECORD_1_ADDRESS)

static uint32_t crc_of(const struct boot_record* record) {
  return crc32_update(0, &record->generation, sizeof *record - sizeof record->crc);
}

const struct boot_record* record_current(void) {
  const struct boot_record* first = FIRST->crc == crc_of(FIRST) ? FIRST : 0;
  if (SECOND->crc != crc_of(SECOND)) return first;
  return first != 0 && first->generation > SECOND->generation ? first : SECOND;
}

void record_write(struct boot_record* record) {
  for (int copy = 0; copy < 2; copy += 1) {
    /* Asked each time: after a write that failed, the only whole copy stays. */
    const void* spare = record_current() == FIRST ? SECOND : FIRST;
    record->generation += 1;
    record->crc = crc_of(record);
    port_flash_erase(spare);
    port_flash_program(spare, (const uint8_t*)record);
  }
}

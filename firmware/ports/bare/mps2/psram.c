/**
 * QEMU's MPS2 has neither flash nor pins. Its PSRAM is a file of the host and stands for both: it outlives
 * the emulator, and others can look into it. The pins lie behind the journal.
 */
#include "../common/pin-table.h"
#include "mps2.h"

static uint8_t* const journal = (uint8_t*)JOURNAL_ADDRESS;

void pins_start(void) {
  pin_table_open(journal + JOURNAL_BYTES);
}
int32_t port_adc_read(uint32_t channel) {
  return -ERROR_NOT_SUPPORTED;
}

uint32_t port_journal_bytes(void) {
  return JOURNAL_BYTES;
}
const uint8_t* port_journal_data(void) {
  return journal;
}
void port_journal_erase(uint32_t offset) {
  memset(journal + offset, 0xff, PORT_FLASH_SECTOR);
}
void port_journal_program(uint32_t offset, const uint8_t bytes[16]) {
  for (int at = 0; at < 16; at += 1) journal[offset + at] &= bytes[at];
}

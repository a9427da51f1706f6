/** The journal in the chip's flash. The processor halts while a page is erased or a word is written. */
#include <string.h>

#include "../common/port.h"
#include "registers.h"

#define PAGE_BYTES 1024u
enum { READ_ONLY, WRITE, ERASE };

static void write_and_wait(uint32_t address, uint32_t value) {
  REGISTER(address) = value;
  while (REGISTER(NVMC_READY) == 0) continue;
}

uint32_t port_journal_bytes(void) {
  return JOURNAL_BYTES;
}
const uint8_t* port_journal_data(void) {
  return (const uint8_t*)JOURNAL_ADDRESS;
}
/** The page with the sector's header goes first, so that a sector that is half erased does not count. */
void port_journal_erase(uint32_t offset) {
  write_and_wait(NVMC_CONFIG, ERASE);
  for (uint32_t at = 0; at < PORT_FLASH_SECTOR; at += PAGE_BYTES)
    write_and_wait(NVMC_ERASEPAGE, JOURNAL_ADDRESS + offset + at);
  write_and_wait(NVMC_CONFIG, READ_ONLY);
}
void port_journal_program(uint32_t offset, const uint8_t bytes[16]) {
  write_and_wait(NVMC_CONFIG, WRITE);
  for (uint32_t at = 0; at < 16; at += 4) {
    uint32_t word;
    memcpy(&word, bytes + at, 4);
    write_and_wait(JOURNAL_ADDRESS + offset + at, word);
  }
  write_and_wait(NVMC_CONFIG, READ_ONLY);
}

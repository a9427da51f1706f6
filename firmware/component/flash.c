/**
 * The journal's sectors of 4096 bytes on the port's flash. Each is made of several smaller sectors of the
 * port, or is the beginning of a larger one.
 */
#include "component.h"
#include "port.h"
#include "traps.h"

#define READ_ATTEMPTS 3

static uint32_t stride_bytes(void) {
  uint32_t sector = component_port.flash_sector_bytes;
  return sector > PORT_FLASH_SECTOR ? sector : PORT_FLASH_SECTOR;
}
static uint32_t place_of(uint32_t offset) {
  return offset / PORT_FLASH_SECTOR * stride_bytes() + offset % PORT_FLASH_SECTOR;
}

uint32_t port_journal_bytes(void) {
  return component_port.flash_bytes / stride_bytes() * PORT_FLASH_SECTOR;
}

void component_flash_read(uint32_t offset, uint8_t bytes[16]) {
  for (int attempt = 0; attempt < READ_ATTEMPTS; attempt += 1)
    if (component_port.flash_read(offset, bytes) == 0) return;
  /* Skipping a record could bring back an older boot number, so that new readings look like duplicates. */
  port_console("Tardigrade cannot read its flash, and restarts.");
  base_panic(TRAP_MEMORY, offset);
}

void component_flash_erase(uint32_t offset) {
  for (uint32_t at = 0; at < PORT_FLASH_SECTOR; at += component_port.flash_sector_bytes)
    component_port.flash_erase(offset + at);
}

const uint8_t* port_journal_record(uint32_t offset) {
  static uint8_t record[16] __attribute__((aligned(4)));
  component_flash_read(place_of(offset), record);
  return record;
}

/* The journal reads back what it writes, and so notices when these two fail. */

void port_journal_erase(uint32_t offset) {
  component_flash_erase(place_of(offset));
}
void port_journal_program(uint32_t offset, const uint8_t bytes[16]) {
  component_port.flash_program(place_of(offset), bytes);
}

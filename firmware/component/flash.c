/**
 * The journal's sectors of 4096 bytes on the port's flash. Each is made of several smaller sectors of the
 * port, or is the beginning of a larger one. On flash that writes 32 bytes at a time, each record of 16 bytes
 * has such a unit to itself, so a sector takes twice the room.
 */
#include <string.h>

#include "component.h"
#include "port.h"
#include "traps.h"

#define RECORD_BYTES 16u
#define OWN_SECTORS_MIN 2u

uint32_t component_flash_unit(void) {
  return component_port.flash_write_bytes > RECORD_BYTES ? FLASH_UNIT_BYTES_MAX : RECORD_BYTES;
}
static uint32_t span_bytes(void) {
  return PORT_FLASH_SECTOR / RECORD_BYTES * component_flash_unit();
}
static uint32_t stride_bytes(void) {
  uint32_t sector = component_port.flash_sector_bytes;
  return sector > span_bytes() ? sector : span_bytes();
}
static uint32_t all_sectors(void) {
  return component_port.flash_bytes / stride_bytes();
}
static uint32_t place_of(uint32_t offset) {
  return offset / PORT_FLASH_SECTOR * stride_bytes() +
         offset % PORT_FLASH_SECTOR / RECORD_BYTES * component_flash_unit();
}

uint32_t port_journal_bytes(void) {
  return all_sectors() * PORT_FLASH_SECTOR;
}

uint32_t component_lent_sectors(void) {
  bool has_room = all_sectors() >= OWN_SECTORS_MIN + SMALL_STORAGE_SECTORS;
  return APP_USES_STORAGE && !component_port.data_flash && has_room ? SMALL_STORAGE_SECTORS : 0;
}
uint32_t component_lent_place(uint32_t offset) {
  uint32_t sector = all_sectors() - SMALL_STORAGE_SECTORS + offset / PORT_FLASH_SECTOR;
  return sector * stride_bytes() + offset % PORT_FLASH_SECTOR;
}

static bool answers_elsewhere(void) {
  uint8_t bytes[RECORD_BYTES] __attribute__((aligned(8)));
  for (uint32_t sector = 0; sector < all_sectors(); sector += 1)
    if (component_port.flash_read(sector * stride_bytes(), bytes) == 0) return true;
  return false;
}

void component_flash_read(uint32_t offset, uint8_t bytes[16]) {
  uint32_t own_failures = 0;
  for (int attempt = 0; attempt < FLASH_READ_ATTEMPTS; attempt += 1) {
    if (component_port.flash_read(offset, bytes) == 0) return;
    own_failures += answers_elsewhere();
  }
  /* Flash with ECC cannot read a unit that a power cut has torn. Zeros are neither blank nor a record. */
  memset(bytes, 0, RECORD_BYTES);
  if (own_failures == FLASH_READ_ATTEMPTS) return;
  /* Skipping an intact record could bring back an older boot number, so that new readings look like duplicates. */
  port_console("Tardigrade cannot read its flash, and restarts.");
  base_panic(TRAP_MEMORY, offset);
}

static void erase(uint32_t offset, uint32_t bytes) {
  for (uint32_t at = 0; at < bytes; at += component_port.flash_sector_bytes)
    component_port.flash_erase(offset + at);
}
void component_flash_erase(uint32_t offset) {
  erase(offset, PORT_FLASH_SECTOR);
}

const uint8_t* port_journal_record(uint32_t offset) {
  static uint8_t record[RECORD_BYTES] __attribute__((aligned(4)));
  component_flash_read(place_of(offset), record);
  return record;
}

/* The journal reads back what it writes, and so notices when these two fail. */

void port_journal_erase(uint32_t offset) {
  erase(place_of(offset), span_bytes());
}
void port_journal_program(uint32_t offset, const uint8_t bytes[16]) {
  uint8_t unit[FLASH_UNIT_BYTES_MAX] __attribute__((aligned(8)));
  memset(unit, 0xff, sizeof unit);
  memcpy(unit, bytes, RECORD_BYTES);
  component_port.flash_program(place_of(offset), unit);
}

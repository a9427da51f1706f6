/**
 * The key-value storage (area 0) and the backlog (area 1) on the port's flash for data. The storage always
 * has the first sectors, so that no data moves when a later app begins to use it. A port without that flash has no
 * backlog, and its storage is in two sectors that the journal lends (flash.c).
 */
#include <string.h>

#include "component.h"
#include "port.h"
#include "traps.h"

#define STORAGE_SECTORS 16u
#define BACKLOG_SECTORS_MIN 2u
/** With fewer sectors, the storage is the small one. */
#define SECTORS_FOR_FULL_STORAGE 20u
#define UNIT_BYTES_MIN 4u

static bool is_power_of_two_or_zero(uint32_t number) {
  return (number & (number - 1)) == 0;
}
static bool is_unit(uint32_t bytes) {
  return is_power_of_two_or_zero(bytes) && bytes <= FLASH_UNIT_BYTES_MAX;
}
/** Of a larger sector, only the first 4096 bytes are used. */
static uint32_t stride_of(const tardi_port_t* port) {
  return port->data_sector_bytes > PORT_FLASH_SECTOR ? port->data_sector_bytes : PORT_FLASH_SECTOR;
}

const char* component_flash_problem(const tardi_port_t* port) {
  if (!is_unit(port->flash_write_bytes) || !is_unit(port->data_write_bytes))
    return "The port's flash_write_bytes and data_write_bytes must be 0, 1, 2, 4, 8, 16 or 32.";
  if (port->flash_write_bytes == FLASH_UNIT_BYTES_MAX && (TARDI_HAS_RECORD || port->flash_bytes < 16384))
    return "Flash that writes 32 bytes at a time needs a journal of 16 KB, and cannot hold app updates or an enrolment.";
  const tardi_data_flash_t* flash = port->data_flash;
  if (!flash || (flash->read && flash->program && flash->erase && is_power_of_two_or_zero(port->data_sector_bytes) &&
                 flash->bytes % stride_of(port) == 0 &&
                 flash->bytes / stride_of(port) >= SMALL_STORAGE_SECTORS + BACKLOG_SECTORS_MIN))
    return 0;
  return "The flash for data needs its three functions, and at least four sectors and 16 KB, in whole blocks of 4 KB.";
}

static uint32_t all_sectors(void) {
  return component_port.data_flash->bytes / stride_of(&component_port);
}
static uint32_t storage_sectors(void) {
  return all_sectors() >= SECTORS_FOR_FULL_STORAGE ? STORAGE_SECTORS : SMALL_STORAGE_SECTORS;
}
static uint32_t place_of(uint32_t area, uint32_t offset) {
  uint32_t sector = area * storage_sectors() + offset / PORT_FLASH_SECTOR;
  return sector * stride_of(&component_port) + offset % PORT_FLASH_SECTOR;
}

uint32_t component_data_bytes(uint32_t area) {
  if (!component_port.data_flash) return area == 0 ? component_lent_sectors() * PORT_FLASH_SECTOR : 0;
  return (area == 0 ? storage_sectors() : all_sectors() - storage_sectors()) * PORT_FLASH_SECTOR;
}

/** The system has the small storage only in the format for flash that is written once, which NOR flash takes too. */
uint32_t hal_data_unit(void) {
  if (!component_port.data_flash) return component_flash_unit();
  uint32_t bytes = component_port.data_write_bytes;
  if (bytes == 0 && storage_sectors() == STORAGE_SECTORS) return 0;
  return bytes > UNIT_BYTES_MIN ? bytes : UNIT_BYTES_MIN;
}

static bool answers_elsewhere(void) {
  uint8_t bytes[UNIT_BYTES_MIN];
  for (uint32_t sector = 0; sector < all_sectors(); sector += 1)
    if (component_port.data_flash->read(sector * stride_of(&component_port), bytes, sizeof bytes) == 0) return true;
  return false;
}

/** The range lies in one unit, unless the flash is NOR flash. */
static void read_patiently(uint32_t place, uint8_t* to, uint32_t length) {
  uint32_t own_failures = 0;
  for (int attempt = 0; attempt < FLASH_READ_ATTEMPTS; attempt += 1) {
    if (component_port.data_flash->read(place, to, length) == 0) return;
    own_failures += component_port.data_write_bytes != 0 && answers_elsewhere();
  }
  /* Flash with ECC cannot read a unit that a power cut has torn. */
  memset(to, 0, length);
  /* The system takes zeros for a damaged record, and gives that record up. */
  if (own_failures < FLASH_READ_ATTEMPTS) base_panic(TRAP_MEMORY, place);
}

void hal_data_read(uint32_t area, uint32_t offset, uint32_t to, uint32_t length) {
  const tardi_data_flash_t* flash = component_port.data_flash;
  uint8_t* into = system_arena + to;
  uint32_t place = flash ? place_of(area, offset) : component_lent_place(offset);
  if (flash && flash->read(place, into, length) == 0) return;
  uint8_t block[16] __attribute__((aligned(8)));
  uint32_t step = !flash ? sizeof block : hal_data_unit() != 0 ? hal_data_unit() : PORT_FLASH_SECTOR;
  for (uint32_t count; length > 0; place += count, into += count, length -= count) {
    uint32_t skipped = place % step;
    count = length < step - skipped ? length : step - skipped;
    if (flash) read_patiently(place, into, count);
    else {
      component_flash_read(place - skipped, block);
      memcpy(into, block + skipped, count);
    }
  }
}

/* The system reads back what it writes, and so notices when these two fail. */

void hal_data_program(uint32_t area, uint32_t offset, uint32_t from, uint32_t length) {
  const tardi_data_flash_t* flash = component_port.data_flash;
  if (flash) flash->program(place_of(area, offset), system_arena + from, length);
  else component_port.flash_program(component_lent_place(offset), system_arena + from);
}
void hal_data_erase(uint32_t area, uint32_t offset) {
  const tardi_data_flash_t* flash = component_port.data_flash;
  uint32_t step = component_port.data_sector_bytes != 0 ? component_port.data_sector_bytes : PORT_FLASH_SECTOR;
  if (!flash) component_flash_erase(component_lent_place(offset));
  else
    for (uint32_t at = 0; at < PORT_FLASH_SECTOR; at += step) flash->erase(place_of(area, offset) + at);
}

void hal_feed_watchdog(void) {
  if (component_port.feed_watchdog) component_port.feed_watchdog();
}

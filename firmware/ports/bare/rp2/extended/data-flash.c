/**
 * The flash of the key-value storage (area 0) and of the backlog (area 1). The backlog has two parts, because
 * the images of a board that takes updates lie between them. The toolchain answers hal_data_bytes().
 */
#include <string.h>

#include "../../common/port.h"
#include "hal.h"
#include "system.h"

static const uint8_t* data_at(uint32_t area, uint32_t offset) {
  if (area == 0) return (const uint8_t*)VALUES_ADDRESS + offset;
  if (offset < BACKLOG_0_BYTES) return (const uint8_t*)BACKLOG_0_ADDRESS + offset;
  return (const uint8_t*)BACKLOG_1_ADDRESS + (offset - BACKLOG_0_BYTES);
}

void hal_data_read(uint32_t area, uint32_t offset, uint32_t to, uint32_t length) {
  memcpy(system_arena + to, data_at(area, offset), length);
}

void hal_data_erase(uint32_t area, uint32_t offset) {
  port_flash_erase(data_at(area, offset));
}

/** The boot ROM programs whole pages. Ones leave the other bytes of a page as they are. */
void hal_data_program(uint32_t area, uint32_t offset, uint32_t from, uint32_t length) {
  static uint8_t page[PORT_FLASH_PAGE];
  while (length > 0) {
    uint32_t skipped = offset % PORT_FLASH_PAGE;
    uint32_t count = length < PORT_FLASH_PAGE - skipped ? length : PORT_FLASH_PAGE - skipped;
    memset(page, 0xff, sizeof page);
    memcpy(page + skipped, system_arena + from, count);
    port_flash_program(data_at(area, offset - skipped), page);
    offset += count;
    from += count;
    length -= count;
  }
}

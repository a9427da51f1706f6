/**
 * The key-value storage (area 0) and the backlog (area 1) on the port's flash for data. The storage always
 * has the first 64 KB, so that no data moves when a later app begins to use it.
 */
#include "component.h"
#include "port.h"
#include "traps.h"

#define VALUES_BYTES (16 * PORT_FLASH_SECTOR)
#define BACKLOG_BYTES_MIN (4 * PORT_FLASH_SECTOR)
#define READ_ATTEMPTS 3

const char* component_data_problem(const tardi_data_flash_t* flash) {
  if (!flash || (flash->read && flash->program && flash->erase && flash->bytes % PORT_FLASH_SECTOR == 0 &&
                 flash->bytes >= VALUES_BYTES + BACKLOG_BYTES_MIN))
    return 0;
  return "The flash for data needs its three functions, and 20 or more whole sectors of 4096 bytes.";
}

uint32_t component_data_bytes(uint32_t area) {
  const tardi_data_flash_t* flash = component_port.data_flash;
  return !flash ? 0 : area == 0 ? VALUES_BYTES : flash->bytes - VALUES_BYTES;
}

void hal_data_read(uint32_t area, uint32_t offset, uint32_t to, uint32_t length) {
  for (int attempt = 0; attempt < READ_ATTEMPTS; attempt += 1)
    if (component_port.data_flash->read(area * VALUES_BYTES + offset, system_arena + to, length) == 0) return;
  /* The system would take what is in the buffer for a damaged record, and give that record up. */
  base_panic(TRAP_MEMORY, offset);
}

/* The system reads back what it writes, and so notices when these two fail. */

void hal_data_program(uint32_t area, uint32_t offset, uint32_t from, uint32_t length) {
  component_port.data_flash->program(area * VALUES_BYTES + offset, system_arena + from, length);
}
void hal_data_erase(uint32_t area, uint32_t offset) {
  component_port.data_flash->erase(area * VALUES_BYTES + offset);
}

void hal_feed_watchdog(void) {
  if (component_port.feed_watchdog) component_port.feed_watchdog();
}

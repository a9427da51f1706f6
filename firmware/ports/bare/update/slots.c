/** The HAL of updates, in a base behind the loader. The toolchain answers hal_slot_bytes(). */
#include <string.h>

#include "hal.h"
#include "record.h"
#include "system.h"

#define RESET_SOFTWARE 1u

#define SLOT_BYTES (SLOT_1_ADDRESS - SLOT_0_ADDRESS)
_Static_assert(SLOT_2_ADDRESS - SLOT_1_ADDRESS == SLOT_BYTES, "the slots follow each other");

/** Slot 2 is the spare one, which the loader does not know. Slot 3 is the sector behind it. */
__attribute__((noinline)) static const uint8_t* place(uint32_t slot, uint32_t offset) {
  return (const uint8_t*)SLOT_0_ADDRESS + slot * SLOT_BYTES + offset;
}

void hal_slot_read(uint32_t slot, uint32_t offset, uint32_t to) {
  memcpy(system_arena + to, place(slot, offset), PORT_FLASH_PAGE);
}
void hal_slot_erase(uint32_t slot, uint32_t offset) {
  port_flash_erase(place(slot, offset));
}
void hal_slot_program(uint32_t slot, uint32_t offset, uint32_t from) {
  port_flash_program(place(slot, offset), system_arena + from);
}
/** The loader has just found one. */
void hal_record_read(uint32_t to) {
  memcpy(system_arena + to, record_current(), sizeof(struct boot_record));
}
void hal_record_write(uint32_t from) {
  record_write((struct boot_record*)(void*)(system_arena + from));
}
void hal_restart(void) {
  port_restart(RESET_SOFTWARE);
}

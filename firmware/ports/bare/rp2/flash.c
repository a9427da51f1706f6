/**
 * The journal's area of the flash, and the flash's own number. While flash erases, programs or answers a
 * command, nothing can be read from it: the code here runs from RAM, masks the interrupts that are in flash,
 * and calls the boot ROM's routines as the datasheet's section 2.8.3 documents them.
 */
#include <string.h>

#include "../common/port.h"
#include "board.h"
#include "variant.h"

#define PAGE 256u
#define NVIC_WORDS ((IRQS + 31) / 32)
#define CODE(a, b) ((uint32_t)(b) << 8 | (a))

uint32_t board_irqs_in_ram;

typedef void (*plain_function)(void);
typedef void (*erase_function)(uint32_t address, uint32_t bytes, uint32_t block_bytes, uint32_t block_command);
typedef void (*program_function)(uint32_t address, const uint8_t* bytes, uint32_t length);

struct rom {
  plain_function connect, leave_xip, flush;
  erase_function erase;
  program_function program;
};
/** Codes of the functions in struct rom, in the order of its members. */
static const uint16_t CODES[] = {CODE('I', 'F'), CODE('E', 'X'), CODE('F', 'C'), CODE('R', 'E'), CODE('R', 'P')};
#define FUNCTIONS (sizeof CODES / sizeof CODES[0])
_Static_assert(sizeof(struct rom) == FUNCTIONS * sizeof(void*), "a code for each function");

#ifdef RP2350
/** Erases a sector, or programs a page if there is one. It returns 0: the chip's number is not in flash. */
IN_RAM static uint64_t change(const struct rom* rom, uint32_t address, const uint8_t* page) {
  /* The ROM's functions leave the slowest way of reading flash in place of the one that it chose at boot. */
  uint32_t timing = REGISTER(QMI_M0_TIMING), format = REGISTER(QMI_M0_RFMT), command = REGISTER(QMI_M0_RCMD);
  rom->connect();
  rom->leave_xip();
  if (page == 0) rom->erase(address, PORT_FLASH_SECTOR, 65536, 0xd8);
  else rom->program(address, page, PAGE);
  rom->flush();
  REGISTER(QMI_M0_TIMING) = timing;
  REGISTER(QMI_M0_RFMT) = format;
  REGISTER(QMI_M0_RCMD) = command;
  __asm__ volatile("dsb\n isb" ::: "memory");
  return 0;
}
#else
/** Where the boot ROM has put boot2, the last 256 bytes of RAM; bit 0 is Thumb's. */
#define BOOT2 0x20041f01u
/** In place of an address: boot2 is there, which nobody changes. */
#define CHIP_ID 0u
/**
 * "Read Unique ID" as pico-sdk's hardware_flash/flash.c has it: the command, four bytes that say nothing, and
 * eight of the number.
 */
#define CHIP_ID_COMMAND 0x4bu
#define CHIP_ID_BYTES 13

/** Erases a sector, programs a page when there is one, or reads the chip's number. */
IN_RAM static uint64_t change(const struct rom* rom, uint32_t address, const uint8_t* page) {
  uint64_t id = 0;
  rom->connect();
  rom->leave_xip();
  if (address == CHIP_ID) {
    REGISTER(QSPI_SS_CTRL) = QSPI_SS_LOW;
    /* Reading it back waits until the write has crossed to the pins' clock, as the ROM does. */
    (void)REGISTER(QSPI_SS_CTRL);
    for (int byte = 0; byte < CHIP_ID_BYTES; byte += 1) {
      REGISTER(SSI_DR0) = CHIP_ID_COMMAND;
      while ((REGISTER(SSI_SR) & SSI_SR_RX_NOT_EMPTY) == 0) continue;
      id = id << 8 | REGISTER(SSI_DR0);
    }
  } else if (page == 0) rom->erase(address, PORT_FLASH_SECTOR, 65536, 0xd8);
  else rom->program(address, page, PAGE);
  /* It gives the chip select back, too. */
  rom->flush();
  ((plain_function)BOOT2)();
  return id;
}
#endif

/** Through a pointer, because a branch from flash does not reach RAM. */
static uint64_t (*volatile const change_in_ram)(const struct rom*, uint32_t, const uint8_t*) = change;

static uint64_t with_rom(uint32_t address, const uint8_t* page) {
  void* functions[FUNCTIONS];
  for (uint32_t at = 0; at < FUNCTIONS; at += 1) functions[at] = rom_function(CODES[at]);
  uint32_t masked[NVIC_WORDS];
  for (uint32_t word = 0; word < NVIC_WORDS; word += 1) {
    masked[word] = REGISTER(NVIC_ISER + 4 * word) & ~(word == 0 ? board_irqs_in_ram : 0);
    REGISTER(NVIC_ICER + 4 * word) = masked[word];
  }
  __asm__ volatile("dsb\n isb" ::: "memory");
  uint64_t id = change_in_ram((const struct rom*)(const void*)functions, address, page);
  for (uint32_t word = 0; word < NVIC_WORDS; word += 1) REGISTER(NVIC_ISER + 4 * word) = masked[word];
  return id;
}

uint64_t port_chip_id(void) {
#ifdef RP2350
  return (uint64_t)REGISTER(OTP_CHIP_ID + 4) << 32 | REGISTER(OTP_CHIP_ID);
#else
  return with_rom(CHIP_ID, 0);
#endif
}

uint32_t port_journal_bytes(void) {
  return JOURNAL_BYTES;
}
const uint8_t* port_journal_data(void) {
  return (const uint8_t*)JOURNAL_ADDRESS;
}
void port_journal_erase(uint32_t offset) {
  with_rom(JOURNAL_ADDRESS - XIP_BASE + offset, 0);
}
void port_journal_program(uint32_t offset, const uint8_t bytes[16]) {
  uint8_t page[PAGE];
  memset(page, 0xff, PAGE);
  memcpy(page + offset % PAGE, bytes, 16);
  with_rom(JOURNAL_ADDRESS - XIP_BASE + (offset & ~(PAGE - 1)), page);
}

void port_flash_erase(const void* at) {
  with_rom((uintptr_t)at - XIP_BASE, 0);
}
void port_flash_program(const void* at, const uint8_t* page) {
  with_rom((uintptr_t)at - XIP_BASE, page);
}

/**
 * The flash behind the journal, and the boot record in it. A board that only enrols has just the records.
 *
 *   │ record │ record │ the spare's record │ slot 0 │ slot 1 │ spare slot │
 *
 * In the record, an image of 0 bytes stands for the app that is linked into the program. So does an image
 * that has a base, which is a whole firmware (firmware.c). A firmware without an app has first-app.c instead.
 */
#pragma once
#include "component.h"

#define SLOTS_AT (3 * PORT_FLASH_SECTOR)
#define SPARE_RECORD_AT (2 * PORT_FLASH_SECTOR)
#define SLOT_BYTES ((component_port.slots_bytes - SLOTS_AT) / (3 * PORT_FLASH_SECTOR) * PORT_FLASH_SECTOR)
#define SLOT_0_ADDRESS ((const uint8_t*)component_port.slots_data + SLOTS_AT)
#define SLOT_1_ADDRESS (SLOT_0_ADDRESS + SLOT_BYTES)
#include "next-boot.h"

/** The firmware partition under which an image runs. Only a Pico's loader counts repairs in this byte. */
#define PARTITION_OF(image) ((image).repairs_in_a_row)
/** An ESP32's component always updates the firmware. Any other does if its port says how. */
#define UPDATES_FIRMWARE (TARDI_UPDATES_FIRMWARE || (MAY_UPDATE_PROGRAM && component_port.firmware))
#define RUNNING_PARTITION (UPDATES_FIRMWARE ? component_partition : 0)
#define LINKED_APP ((struct slot_image){.is_filled = 1u | RUNNING_PARTITION << 8})

#define ENROLMENT_BYTES 48u

/** What a base finds behind itself. */
struct first_app {
  /** The CRC covers all that follows it, including the image. */
  uint32_t magic, crc, image_bytes;
  /** Identifies the app in the boot record. Each flash by cable writes another number. */
  uint32_t origin_crc;
  uint32_t has_key, has_seed, unused[2];
  uint8_t key[32], seed[ENROLMENT_BYTES];
  /** `tardi release` looks for this. */
  char label[144];
};
extern const struct first_app* component_first_app;
/* These two return why the base cannot run, or 0. */
const char* component_first_app_open(void);
const char* component_first_app_load(void);

/** It is the record that the flash holds. */
extern struct boot_record component_record;
/** Returns false if the flash does not hold the record afterwards. */
bool component_record_save(struct boot_record* next);
/** Returns the offset of a copy of the record that is intact. */
uint32_t component_record_offset(void);

/* A write that fails is noticed later, by a record's CRC or by an image's digest. */

void component_page_read(uint32_t offset, void* page);
void component_page_program(uint32_t offset, const void* page);
void component_sector_erase(uint32_t offset);

/** The partition of the running firmware. If the boot loader swaps, the number goes with the firmware. */
extern uint32_t component_partition;
/** Returns why the port's firmware is of no use, or 0. */
const char* component_firmware_open(void);
/** Returns what a record says of the firmware that writes it. component_firmware_find() takes that of the last record. */
uint32_t component_firmware_mark(void);
void component_firmware_find(uint32_t mark);
/** Returns the board's name. */
const char* component_firmware_name(void);
/**
 * Restarts into the other firmware if the record asks for that. Returns true if the running firmware is on
 * trial, in which case the other one has counted this boot.
 */
bool component_firmware_choose(void);
/** Completes a record that the system is about to save. */
void component_firmware_note(struct boot_record* next);
/** These return true if they have done the job. Otherwise they make `offset` an offset into the app slot. */
bool component_firmware_read(uint32_t slot, uint32_t* offset, uint8_t* page);
bool component_firmware_program(uint32_t slot, uint32_t* offset, const uint8_t* page);
bool component_firmware_erase(uint32_t slot, uint32_t* offset);

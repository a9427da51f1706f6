/** What the files of the shared layer have in common. */
#pragma once
#include "image.h"
#include "tardigrade.h"

#define PORT_COPIES_FLASH
#define PORT_HAS_PROGRAM
#define PORT_SENDS_MESSAGES TARDI_USES_MQTT
#define STACK_LIMIT app_stack_floor
#define PORT_BEFORE_BOOT() (TARDI_USES_POWER ? component_restore_time() : (void)0)
#define PORT_BEFORE_CALL() component_budget_begin()
#define PORT_BEFORE_SETUP() component_before_setup()
#define system_arena (tardi_memory.bytes)

#ifndef TARDI_APP_RAM_BYTES
#define TARDI_APP_RAM_BYTES APP_RAM_BYTES_DEFAULT
#endif
#if TARDI_APP_RAM_BYTES < APP_ARENA_BYTES
#error "TARDI_APP_RAM_BYTES is less than the linked app needs. See APP_ARENA_BYTES in settings.h."
#endif

/** The program's port. It is all zeros until the app is started. */
extern tardi_port_t component_port;
/** The app of this boot: the linked one, or an update. */
extern const struct app_image* component_app;
/** The port's time at the boot. It changes under the port's lock when a guest restarts. */
extern uint64_t component_started_us;
/** An app that recurses traps when its stack gets below this address. */
extern uintptr_t app_stack_floor;

/** Runs `work`, which calls the system, for a program that polls. Returns its status, or why it could not run or end. */
int component_call(int (*work)(void* argument), void* argument);
/** Resets the chip, even for a guest. port_restart() restarts only the component of a guest, and is for our own task. */
_Noreturn void component_reset_chip(uint32_t reason);
/** Returns true if the next boot runs another firmware. Only slots.c has it. */
bool component_needs_reset(void);
void component_before_setup(void);
/** Notes that the task is at work, and feeds the watchdog now and then. It takes the port's time. */
void component_show_life(uint32_t now_us);

/* A guest restarts without a reset. These forget what a reset would clear. */
void component_outputs_reset(void);
void component_link_reset(void);
void component_power_reset(void);

/** Starts the time budget of a call into the app. */
void component_budget_begin(void);
/** Returns how many steps the app may take before it asks again, or 0 if its time is used up. */
uint32_t component_grant_steps(void);

/** Prepares the link. Returns why the port is of no use for it, or 0. */
const char* component_link_problem(const tardi_port_t* port);
/** Serves the link around one call of `poll_base`. Both return the latest time for the next call. */
uint64_t component_poll_link(uint64_t (*poll_base)(void));
/* A sleeping board closes its link. Closing goes on during the next polls. */
void component_link_close(void);
bool component_link_is_closed(void);
void component_link_open(void);
bool component_link_is_connecting(void);
/** Returns true while the board must stay awake for a change of its settings. Only mqtt.c has it. */
bool component_link_is_needed(void);
/** Releases the pins that were in use before a reset, and forgets them. */
void component_release_pins(const tardi_port_t* port);

/** Returns why the port is of no use for the program's own metrics, states and commands, or 0. */
const char* component_program_problem(const tardi_port_t* port);
/** Begins to take the program's calls, and gives it its settings. The journal must be open. */
void component_program_open(void* unused);
/** Passes on what the program has queued or set. Returns the latest time for the next call. */
uint64_t component_program_poll(void);
/** Puts all that the program has queued into the outbox. */
void component_program_flush(void);
/** Notes what a poll has done to the app. */
void component_calls_after_poll(void);
/** Reads the app's memory for the system, or the program's bytes at the addresses of program.h. */
uint32_t component_read(uint32_t address, uint32_t to, uint32_t length);

#define HAS_EDGES (TARDI_APP_USES_EDGES || TARDI_APP_USES_UART)
/* The caller of these three holds the port's lock. */
void component_edge_put(uint32_t pin, bool level, uint64_t at_us);
/** Returns the oldest edge, or 0. */
uint64_t component_edge_take(void);
void component_edges_clear(void);

/** The shared layer answers these imports of the app in place of the system. */
uint32_t component_host_call(uint32_t address);
uint32_t component_host_listen(uint32_t address);
uint32_t component_pin_claim(uint32_t pin, uint32_t capability);
#if TARDI_KNOWS_BOARD
uint32_t component_log(uint32_t level, uint32_t address, uint32_t length);
#else
#define component_log system_log
#endif

/** Returns why the port's write units or its flash for data are of no use, or 0. */
const char* component_flash_problem(const tardi_port_t* port);
uint32_t component_data_bytes(uint32_t area);
/** The system sees a constant 0 for a storage or a backlog that is not used, and loses the code for it. */
#define DATA_BYTES(area) (((area) != 0 ? TARDI_BACKLOG : APP_USES_STORAGE) ? component_data_bytes(area) : 0)

/** Polls the base, and lets the board sleep when the app asks for that. */
uint64_t component_poll_with_sleep(void);
bool component_leave_link(void);
/** Returns true if the app has ended, and the board waits for its restart. */
bool component_is_powered_down(void);
/** Copies the outbox and the time into the port's kept memory, if it has one. */
void component_keep(void);
/** Brings the outbox back before the system starts. Returns false if none was kept. */
bool component_restore(void);
/** Brings the time back once the system has started. */
void component_restore_time(void);

#define FLASH_UNIT_BYTES_MAX 32u
#define FLASH_READ_ATTEMPTS 3
#define SMALL_STORAGE_SECTORS 2u
/** Returns how many bytes the port's flash_program() takes. */
uint32_t component_flash_unit(void);
/** Returns how many of the journal's last sectors hold the storage, and where an offset of that storage is. */
uint32_t component_lent_sectors(void);
uint32_t component_lent_place(uint32_t offset);
#define JOURNAL_LENT_SECTORS component_lent_sectors()
/** Reads from the port's flash. A torn unit reads as zeros. It restarts the board if the whole flash keeps failing. */
void component_flash_read(uint32_t offset, uint8_t bytes[16]);
/** Erases at least 4096 bytes of the port's flash. */
void component_flash_erase(uint32_t offset);

/** Reads or creates the boot record. Returns why the port is of no use for that, or 0. */
const char* component_record_open(void);
/** Chooses component_app from the app slots. Returns why the port is of no use for updates, or 0. */
const char* component_slots_open(void);
/** Returns the error code that says why this program cannot run an intact image, or 0. */
uint32_t component_image_refusal(const void* data);
/** Prepares an image that the processor reads at `data` and runs at `code`. */
const struct app_image* component_image_load(const void* data, uintptr_t code);

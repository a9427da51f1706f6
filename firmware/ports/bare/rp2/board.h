#pragma once
#include <stdbool.h>
#include <stdint.h>

/** For code that must not wait for flash, or runs while flash cannot be read. */
#define IN_RAM __attribute__((noinline, section(".ramcode")))
#define SYSTEM_HZ 125000000u
/** The longest time that a callback of an app may take. */
#define WATCHDOG_US 4000000u
#define WATCHDOG_RELOAD (WATCHDOG_STEPS_A_US * WATCHDOG_US)

/** What port_signal() sets. */
extern volatile bool board_signalled;
/** Takes the place of WFI where it is set; called with interrupts masked. */
extern void (*board_doze)(void);
/** Bit set of the interrupts whose vector and handler are in RAM: they go on while flash is written. */
extern uint32_t board_irqs_in_ram;

/** A base notes where its app hangs, unless it is the small one. */
#if defined(ABI_ENTRIES) && NOTES_CRASHES
#define NOTES_HANGS 1
#else
#define NOTES_HANGS 0
#endif
/** Takes the registers that an interrupt has pushed, shortly before the watchdog resets the board. */
void board_note_hang(const uintptr_t* frame);

/** Does what reset_blocks() does, as a function that all callers share. */
void chip_reset_blocks(uint32_t bits);
/** Reads why the chip was reset, before anything else changes it. */
void board_note_reset(void);
void board_start(void);
/** Runs the base with its app (slot.c), once the chip is up. */
__attribute__((noreturn)) void board_main(void);

#pragma once
#include <stdbool.h>
#include <stdint.h>

/** For code that must not wait for flash, or runs while flash cannot be read. */
#define IN_RAM __attribute__((noinline, section(".ramcode")))
#define SYSTEM_HZ 125000000u

/** What port_signal() sets. */
extern volatile bool board_signalled;
/** Takes the place of WFI where it is set; called with interrupts masked. */
extern void (*board_doze)(void);
/** Bit set of the interrupts whose vector and handler are in RAM: they go on while flash is written. */
extern uint32_t board_irqs_in_ram;

/** Reads why the chip was reset, before anything else changes it. */
void board_note_reset(void);
void board_start(void);
/**
 * What the chip is for, once it is up: the base with an app (slot.c), or a board among peers
 * (../common/peer.c).
 */
__attribute__((noreturn)) void board_main(void);

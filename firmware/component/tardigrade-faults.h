/**
 * Reports the faults and failed asserts of your program to `tardi crashes`.
 *
 * A fault is noted in tardi_memory, and is sent after the next reset. So tardi_memory must survive a reset. The first
 * fault of a boot counts, and later ones are ignored. Each function may be called from anywhere, also before
 * tardi_start(). The port for Zephyr calls them for you.
 *
 * The gateway finds lines by the build id. Link with -Wl,--build-id, and add this to your linker script:
 *
 *   .note.gnu.build-id : { tardi_build_id = .; KEEP(*(.note.gnu.build-id)) } > FLASH
 */
#pragma once
#include "tardigrade.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef enum {
  /** The watchdog has expired. Note this in its early interrupt, if it has one, to learn where the program hung. */
  TARDI_FAULT_WATCHDOG = 1,
  /** The processor has raised a fault that no other kind describes. */
  TARDI_FAULT_PROCESSOR,
  TARDI_FAULT_MEMORY_PROTECTION,
  TARDI_FAULT_BUS,
  /** A write has failed some instructions before `pc`. */
  TARDI_FAULT_IMPRECISE_BUS,
  TARDI_FAULT_INSTRUCTION,
  TARDI_FAULT_DIVISION,
  TARDI_FAULT_ALIGNMENT,
  TARDI_FAULT_USAGE,
  TARDI_FAULT_STACK,
  TARDI_FAULT_UNHANDLED_INTERRUPT,
  TARDI_FAULT_PANIC,
  TARDI_FAULT_ASSERT,
} tardi_fault_t;

/**
 * Notes a fault, and returns. `from` describes the code that has failed, and not the handler. `pc` is the address of
 * its instruction, and `lr` is its link register. Give 0 for what you do not know.
 */
void tardi_note_fault(tardi_context_t from, tardi_fault_t kind, uintptr_t pc, uintptr_t lr);

/** Notes a failed assert, and returns. `file` may be NULL. `returns_to` is the return address of the assert's handler. */
void tardi_note_assert(tardi_context_t from, const char* file, uint32_t line, uintptr_t returns_to);

/** Notes a failed assert, and resets the board with the port's restart(). Before tardi_start(), it traps instead. */
__attribute__((noreturn)) void tardi_assert_failed(const char* file, uint32_t line);
#define TARDI_ASSERT(condition) ((condition) ? (void)0 : tardi_assert_failed(__FILE__, __LINE__))

#if defined(__ARM_ARCH_PROFILE) && __ARM_ARCH_PROFILE == 'M'
/** Notes the fault, and resets the chip. Put it into the vector table for HardFault, and for each fault that you enable. */
void tardi_cortex_m_fault_handler(void);
/** Only notes the fault, for a handler of your own. `frame` points to the registers that the processor has stacked. */
void tardi_cortex_m_note_fault(const uint32_t* frame);
#endif

#ifdef __cplusplus
}
#endif

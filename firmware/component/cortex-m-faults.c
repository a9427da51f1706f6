/** The fault handler for a Cortex-M, with or without an RTOS. The registers are those of Arm's System Control Block. */
#include "tardigrade-faults.h"

#if defined(__ARM_ARCH_PROFILE) && __ARM_ARCH_PROFILE == 'M'
#define REGISTER(address) (*(volatile uint32_t*)(address))
#define AIRCR REGISTER(0xe000ed0cu)
#define CCR REGISTER(0xe000ed14u)
#define CFSR REGISTER(0xe000ed28u)
#define DCCMVAC REGISTER(0xe000ef68u)

#define AIRCR_RESET 0x05fa0004u
#define CCR_DATA_CACHE (1u << 16)
#define CACHE_LINE_BYTES 32u
#define CFSR_MEMORY 0x3bu
#define CFSR_BUS 0x3f00u
#define CFSR_IMPRECISERR (1u << 10)
#define CFSR_UNDEFINSTR (1u << 16)
#define CFSR_UNALIGNED (1u << 24)
#define CFSR_DIVBYZERO (1u << 25)
/** With MSTKERR, STKERR or STKOF, the processor could not stack the registers. */
#define CFSR_NO_FRAME (1u << 4 | 1u << 12 | 1u << 20)
#define XPSR_EXCEPTION 0x1ffu
/** A Cortex-M0 and a Cortex-M23 have neither status registers for faults nor a cache. */
#define IS_MAINLINE (__ARM_ARCH_ISA_THUMB == 2)

enum { FRAME_LR = 5, FRAME_PC, FRAME_XPSR };

static tardi_fault_t kind_of(uint32_t status) {
  if (status & CFSR_MEMORY) return TARDI_FAULT_MEMORY_PROTECTION;
  if (status & CFSR_IMPRECISERR) return TARDI_FAULT_IMPRECISE_BUS;
  if (status & CFSR_BUS) return TARDI_FAULT_BUS;
  if (status & CFSR_UNDEFINSTR) return TARDI_FAULT_INSTRUCTION;
  if (status & CFSR_UNALIGNED) return TARDI_FAULT_ALIGNMENT;
  if (status & CFSR_DIVBYZERO) return TARDI_FAULT_DIVISION;
  return status != 0 ? TARDI_FAULT_USAGE : TARDI_FAULT_PROCESSOR;
}

void tardi_cortex_m_note_fault(const uint32_t* frame) {
  uint32_t status = IS_MAINLINE ? CFSR : 0;
  if (status & CFSR_NO_FRAME) tardi_note_fault(TARDI_FROM_TASK, TARDI_FAULT_STACK, 0, 0);
  else
    tardi_note_fault(frame[FRAME_XPSR] & XPSR_EXCEPTION ? TARDI_FROM_INTERRUPT : TARDI_FROM_TASK, kind_of(status),
                     frame[FRAME_PC], frame[FRAME_LR]);
  if (!IS_MAINLINE || !(CCR & CCR_DATA_CACHE)) return;
  /* A reset would lose what is only in the cache. */
  __asm__ volatile("dsb" ::: "memory");
  for (uint32_t at = 0; at < sizeof tardi_memory + CACHE_LINE_BYTES; at += CACHE_LINE_BYTES)
    DCCMVAC = (uintptr_t)&tardi_memory + at;
}

/** It resets the chip by itself, because the port's restart() may wait for an RTOS that no longer runs. */
__attribute__((used, noreturn)) void component_fault_and_reset(const uint32_t* frame) {
  tardi_cortex_m_note_fault(frame);
  __asm__ volatile("dsb" ::: "memory");
  for (;;) AIRCR = AIRCR_RESET;
}

/** Bit 2 of the return code in lr says which stack has the frame. A Cortex-M0 has all of these instructions. */
__attribute__((naked)) void tardi_cortex_m_fault_handler(void) {
  __asm__ volatile(
      ".syntax unified\n"
      "  mrs r0, msp\n"
      "  mov r1, lr\n"
      "  lsls r1, r1, #29\n"
      "  bpl 1f\n"
      "  mrs r0, psp\n"
      "1:bl component_fault_and_reset\n");
}
#endif

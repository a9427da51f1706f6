/**
 * WebAssembly may load and store at any address; a Cortex-M0+ takes a HardFault at one that is not aligned.
 * Apps seldom do it, so their code does not ask, and this handler completes the access byte by byte. Every
 * other fault is a panic.
 */
#pragma once
#include <stdbool.h>
#include <string.h>

#include "../../../wasm-runtime/traps.h"

extern uint8_t app_ram_start[], app_ram_end[], slot_a[];

/** What hard_fault() pushes, and above it what the processor has. */
struct fault_frame {
  uint32_t padding, r4_to_r7[4], exception_return;
  uint32_t r0_to_r3[4], r12, lr;
  const uint16_t* pc;
};

static __attribute__((noinline)) uint32_t* saved_register(struct fault_frame* frame, uint32_t number) {
  return (number & 4 ? frame->r4_to_r7 : frame->r0_to_r3) + (number & 3);
}

/**
 * The forms that the compiler emits (ARMv6-M Architecture Reference Manual, A5.2.4); L says load, H halfword:
 *
 *   0101 L0H mmm nnn ttt   [n, m]      0110 L iiiii nnn ttt   word      1000 L iiiii nnn ttt   halfword
 */
static bool completed(struct fault_frame* frame) {
  if ((uintptr_t)frame->pc - (uintptr_t)slot_a >= SLOT_BYTES) return false;
  uint32_t opcode = *frame->pc, form = opcode >> 12;
  uint32_t bytes = form == 6 ? 4 : 2, offset = (opcode >> 6 & 31) * bytes;
  if (form == 5 && (opcode & 0x400) == 0) {
    bytes = opcode & 0x200 ? 2 : 4;
    offset = *saved_register(frame, opcode >> 6);
  } else if (form != 6 && form != 8) {
    return false;
  }
  uint8_t* address = (uint8_t*)(*saved_register(frame, opcode >> 3) + offset);
  if (address < app_ram_start || address > app_ram_end - bytes) return false;
  uint32_t* value = saved_register(frame, opcode);
  if (opcode & 0x800) {
    *value = 0;
    memcpy(value, address, bytes);
  } else {
    memcpy(address, value, bytes);
  }
  return true;
}

static __attribute__((used)) void complete_or_panic(struct fault_frame* frame) {
  if (!completed(frame)) base_panic(TRAP_NONE, (uintptr_t)frame->pc);
  frame->pc += 1;
}

__attribute__((naked)) void hard_fault(void) {
  __asm__ volatile(
      "push {r3-r7, lr}\n"
      "mov r0, sp\n"
      "bl complete_or_panic\n"
      "pop {r3-r7, pc}\n");
}

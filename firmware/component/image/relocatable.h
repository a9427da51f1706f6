/**
 * An app image that runs at any address. boards/toolchain/component/app-image.ts writes it:
 *
 *   │ header │ constants │ code │
 *
 * The host may see the image twice, once as data and once as instructions, as an ESP32-C3 does. The header
 * and the constants are only read through the first view, and the code is only run through the second.
 * Only the code of a Cortex-M0 also reads itself.
 */
#pragma once
#include <stdint.h>

#define RELOCATABLE_MAGIC 0x52445254u /* "TRDR" */
/** It rises when the header, the context or the meaning of an import changes. */
#define RELOCATABLE_ABI 1u
/** The constants of an image that checks its time budget begin with this word. Those of 0.7.0 do not. */
#define RELOCATABLE_TIMED 0x454d4954u /* "TIME" */

/* The numbers and names are those of boards/toolchain/back-end/processors.ts. */
#if defined(__thumb2__) && __ARM_ARCH_PROFILE == 'M' && defined(__ARM_FP)
#define PROCESSOR_ID 2u
#define PROCESSOR_NAME "cortex-m4f"
#elif defined(__thumb2__) && __ARM_ARCH_PROFILE == 'M'
#define PROCESSOR_ID 1u
#define PROCESSOR_NAME "cortex-m3"
#elif defined(__ARM_ARCH_6M__)
#define PROCESSOR_ID 5u
#define PROCESSOR_NAME "cortex-m0"
#elif !defined(__riscv_div) || !defined(__riscv_compressed) || !defined(__riscv_float_abi_soft) || \
    defined(__riscv_32e) || __riscv_xlen != 32
#error "App updates need ARMv6-M, Thumb-2, or RV32IMC with the ABI ilp32. Export the app without --trust."
#elif defined(TARDI_MISALIGNED_ACCESS)
#define PROCESSOR_ID 3u
#define PROCESSOR_NAME "rv32imc"
#else
#define PROCESSOR_ID 4u
#define PROCESSOR_NAME "rv32imc-aligned"
#endif
/** A program that turns on the FPU or misaligned accesses can still run the image that it has. */
#define LESSER_PROCESSOR_ID (PROCESSOR_ID == 2 ? 1u : PROCESSOR_ID == 3 ? 4u : PROCESSOR_ID)

/** ENTRY_INSTANTIATE takes the function that grants steps (boards/toolchain/back-end/time-steps.ts), or 0. */
enum { ENTRY_INSTANTIATE, ENTRY_START, ENTRY_SETUP, ENTRY_TIMER, ENTRY_COMMAND, ENTRY_SHADOW, ENTRIES };

struct relocatable_header {
  uint32_t magic, abi, processor;
  /** The image calls the first so many entries of abi.def. */
  uint32_t import_count;
  uint32_t constant_bytes;
  /** The arena is the last part of the RAM. */
  uint32_t ram_bytes, arena_bytes;
  /** Adding the code's address to one of these gives a function pointer. */
  uint32_t entries[ENTRIES];
  uint32_t capabilities;
  /** They are in UTF-8, and padded with zeros. */
  char name[24], version[24];
};

static inline int relocatable_is_timed(const struct relocatable_header* header) {
  return header->constant_bytes != 0 && *(const uint32_t*)(const void*)(header + 1) == RELOCATABLE_TIMED;
}

/** An import takes and returns a float as an integer with the same bits, whatever the host's ABI is. */
typedef void (*relocatable_import)(void);

/** The host puts this just below the arena. */
struct relocatable_context {
  uintptr_t code;
  const void* constants;
  const relocatable_import* imports;
  /** The app traps before its stack gets below this address. */
  uintptr_t stack_limit;
};

static inline struct relocatable_context* relocatable_context_of(uint8_t* arena) {
  return (struct relocatable_context*)(void*)arena - 1;
}

/** Calls one of the image's functions. The code begins with `enter`, which sets up the app's registers. */
static inline uint32_t relocatable_call(uint8_t* arena, uint32_t entry, uint32_t first, uint32_t second) {
  uintptr_t code = relocatable_context_of(arena)->code;
  /* On Arm, a function pointer has its lowest bit set. */
  uint32_t (*enter)(uint32_t, uint32_t, uint8_t*, uintptr_t) = (__typeof__(enter))(code + (entry & 1));
  return enter(first, second, arena, code + entry);
}

/** Returns where a trap was: the caller's and the check's return address, in halfwords from the start. */
static inline uint32_t relocatable_trap_place(uint8_t* arena, uintptr_t check, uintptr_t caller) {
  uintptr_t code = relocatable_context_of(arena)->code;
  return (caller - code) >> 1 << 16 | (check - code) >> 1;
}

/**
 * What the translated core stands on. Its memory is the object that a call is about, so its addresses are
 * offsets into that object. Accesses are not checked: the core is ours, and it keeps to alignment.
 */
#pragma once
#include "tardigrade-core.h"

/** Only an object that was never initialised can make the core divide by zero. */
#define TRAP(kind) (__builtin_trap(), 0)
#include "numbers.h"

/** The first argument of a function of the core. Each call has one of its own, so calls are re-entrant. */
#define OF(object) (&(w2c_core){.memory = (u8*)(uintptr_t)(object)})

#define FUNC_PROLOGUE u8* const arena = instance->memory
#define FUNC_EPILOGUE

typedef u16 cell16 __attribute__((may_alias));
typedef u32 cell32 __attribute__((may_alias));
typedef u64 cell64 __attribute__((may_alias));
#define CELL(type, address) (*(type*)(void*)(arena + (u32)(address)))

#define i32_load8_u(a) ((u32)CELL(u8, a))
#define i32_load16_u(a) ((u32)CELL(cell16, a))
#define i32_load(a) CELL(cell32, a)
#define i64_load8_u(a) ((u64)CELL(u8, a))
#define i64_load16_u(a) ((u64)CELL(cell16, a))
#define i64_load32_u(a) ((u64)CELL(cell32, a))
#define i64_load(a) CELL(cell64, a)
#define i32_store8(a, v) (CELL(u8, a) = (u8)(v))
#define i32_store16(a, v) (CELL(cell16, a) = (u16)(v))
#define i32_store(a, v) (CELL(cell32, a) = (v))
#define i64_store8(a, v) (CELL(u8, a) = (u8)(v))
#define i64_store16(a, v) (CELL(cell16, a) = (u16)(v))
#define i64_store32(a, v) (CELL(cell32, a) = (u32)(v))
#define i64_store(a, v) (CELL(cell64, a) = (v))
#define memory_copy(to, from, length) memmove(arena + (to), arena + (from), length)
#define memory_fill(to, value, length) memset(arena + (to), (int)(value), length)

/*
 * Atomic accesses are sequentially consistent, as in WebAssembly. A word between two fences needs no library
 * on any processor.
 */

#define FENCE() __atomic_thread_fence(__ATOMIC_SEQ_CST)

static inline u32 atomic_load_word(const volatile cell32* word) {
  FENCE();
  u32 value = *word;
  FENCE();
  return value;
}
static inline void atomic_store_word(volatile cell32* word, u32 value) {
  FENCE();
  *word = value;
  FENCE();
}

#ifdef __ZEPHYR__
#include <zephyr/irq.h>
#define tardi_mask_interrupts irq_lock
#define tardi_restore_interrupts irq_unlock
#endif

#if __GCC_ATOMIC_INT_LOCK_FREE == 2 || SDK_EMULATES_ATOMICS
static inline u32 exchange_if_equal(volatile cell32* word, u32 expected, u32 value) {
  __atomic_compare_exchange_n(word, &expected, value, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
  return expected;
}
#else
static inline u32 exchange_if_equal(volatile cell32* word, u32 expected, u32 value) {
  u32 before = tardi_mask_interrupts();
  u32 found = atomic_load_word(word);
  if (found == expected) atomic_store_word(word, value);
  tardi_restore_interrupts(before);
  return found;
}
#endif

static inline u32 atomic_add_word(volatile cell32* word, u32 amount) {
  for (;;) {
    u32 before = atomic_load_word(word);
    if (exchange_if_equal(word, before, before + amount) == before) return before;
  }
}

/* The stack and the map change pairs of words, for which Cortex-M and RV32 have no atomic instruction. */

#if __GCC_ATOMIC_LLONG_LOCK_FREE == 2 || SDK_EMULATES_ATOMICS
static inline u64 atomic_load_pair(const volatile cell64* pair) {
  return __atomic_load_n(pair, __ATOMIC_SEQ_CST);
}
static inline u64 exchange_pair_if_equal(volatile cell64* pair, u64 expected, u64 value) {
  __atomic_compare_exchange_n(pair, &expected, value, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
  return expected;
}
#else
static inline u64 exchange_pair_if_equal(volatile cell64* pair, u64 expected, u64 value) {
  u32 before = tardi_mask_interrupts();
  FENCE();
  u64 found = *pair;
  if (found == expected) *pair = value;
  FENCE();
  tardi_restore_interrupts(before);
  return found;
}
static inline u64 atomic_load_pair(volatile cell64* pair) {
  return exchange_pair_if_equal(pair, 0, 0);
}
#endif

#define i32_atomic_load(a) atomic_load_word(&CELL(cell32, a))
#define i32_atomic_store(a, v) atomic_store_word(&CELL(cell32, a), v)
#define i32_atomic_rmw_cmpxchg(a, expected, v) exchange_if_equal(&CELL(cell32, a), expected, v)
#define i32_atomic_rmw_add(a, v) atomic_add_word(&CELL(cell32, a), v)
#define i32_atomic_rmw_sub(a, v) atomic_add_word(&CELL(cell32, a), 0u - (v))
#define i64_atomic_load32_u(a) ((u64)i32_atomic_load(a))
#define i64_atomic_store32(a, v) i32_atomic_store(a, (u32)(v))
#define i64_atomic_load(a) atomic_load_pair(&CELL(cell64, a))
#define i64_atomic_rmw_cmpxchg(a, expected, v) exchange_pair_if_equal(&CELL(cell64, a), expected, v)

/**
 * The high-water mark of a stack that grows down from stack_top to stack_bottom, which the linker script
 * names: it is filled with a pattern at reset, and what still has the pattern was never used.
 */
#pragma once
#include "port.h"

#define STACK_PATTERN 0x5354434bu
/** Below a local variable of whoever paints, for the rest of its frame. */
#define STACK_FRAME_BYTES 64u

extern uint32_t stack_bottom[], stack_top[];

/** Before interrupts are enabled. */
static inline void stack_paint(void) {
  volatile uint32_t here = 0;
  uintptr_t end = (uintptr_t)&here - STACK_FRAME_BYTES;
  if (end > (uintptr_t)stack_top) end = (uintptr_t)stack_top;
  for (volatile uint32_t* at = stack_bottom; (uintptr_t)at < end; at += 1) *at = STACK_PATTERN;
}

/** RESOURCE_STACK_USED or RESOURCE_STACK. */
static inline int32_t stack_resource(uint32_t which) {
  const uint32_t* at = stack_bottom;
  while (which == RESOURCE_STACK_USED && *at == STACK_PATTERN) at += 1;
  return (int32_t)((uintptr_t)stack_top - (uintptr_t)at);
}

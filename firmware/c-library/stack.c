/**
 * A stack of items, made of two stacks of slot numbers from assembly/lockfree/stack.ts. One has the free
 * slots, and the other has the filled ones. While a call copies an item, its slot is on neither.
 */
#include "core.h"

struct tardi_stack {
  uint32_t item_bytes;
  /** The size of one stack of numbers. `memory` has the free stack, the filled stack, and then the slots. */
  uint32_t numbers_bytes;
  uint8_t memory[];
};

#define FREE_SLOTS(stack) OF((stack)->memory)
#define FILLED_SLOTS(stack) OF((stack)->memory + (stack)->numbers_bytes)

static uint8_t* item_at(tardi_stack_t* stack, int32_t slot) {
  return stack->memory + 2 * stack->numbers_bytes + (size_t)slot * stack->item_bytes;
}

tardi_stack_t* tardi_stack_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity,
                                uint32_t item_bytes) {
  tardi_stack_t* stack = (tardi_stack_t*)memory;
  uint32_t bytes = core_stackBytes(OF(0), capacity);
  if (!stack || bytes == 0 || item_bytes == 0) return NULL;
  if (memory_bytes < sizeof *stack + 2 * bytes + (uint64_t)capacity * item_bytes) return NULL;
  memset(stack->memory, 0, 2 * bytes);
  stack->item_bytes = item_bytes;
  stack->numbers_bytes = bytes;
  core_stackInit(FREE_SLOTS(stack), 0, capacity, true);
  core_stackInit(FILLED_SLOTS(stack), 0, capacity, false);
  return stack;
}

int tardi_stack_push(tardi_stack_t* stack, const void* item) {
  int32_t slot = core_stackPop(FREE_SLOTS(stack), 0);
  if (slot < 0) return TARDI_FULL;
  memcpy(item_at(stack, slot), item, stack->item_bytes);
  return core_stackPush(FILLED_SLOTS(stack), 0, slot);
}

int tardi_stack_pop(tardi_stack_t* stack, void* item) {
  int32_t slot = core_stackPop(FILLED_SLOTS(stack), 0);
  if (slot < 0) return slot;
  memcpy(item, item_at(stack, slot), stack->item_bytes);
  return core_stackPush(FREE_SLOTS(stack), 0, slot);
}

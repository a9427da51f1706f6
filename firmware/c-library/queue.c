/** The queue of assembly/lockfree/mpmc-queue.ts. */
#include "core.h"

/** Where an item lies in its slot. */
#define ITEM_AT 8

struct tardi_queue {
  uint64_t item_bytes;
  uint8_t memory[];
};

tardi_queue_t* tardi_queue_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity,
                                uint32_t item_bytes) {
  tardi_queue_t* queue = (tardi_queue_t*)memory;
  uint32_t bytes = core_mpmcBytes(OF(0), capacity, item_bytes);
  if (!queue || bytes == 0 || memory_bytes < sizeof *queue + bytes) return NULL;
  memset(queue->memory, 0, bytes);
  queue->item_bytes = item_bytes;
  core_mpmcInit(OF(queue->memory), 0, capacity, item_bytes);
  return queue;
}

int tardi_queue_push(tardi_queue_t* queue, const void* item) {
  int32_t slot = core_mpmcClaim(OF(queue->memory), 0);
  if (slot < 0) return slot;
  memcpy(queue->memory + slot + ITEM_AT, item, (size_t)queue->item_bytes);
  core_mpmcPublish(OF(queue->memory), 0, slot);
  return 0;
}

int tardi_queue_pop(tardi_queue_t* queue, void* item) {
  int32_t slot = core_mpmcTake(OF(queue->memory), 0);
  if (slot < 0) return slot;
  memcpy(item, queue->memory + slot + ITEM_AT, (size_t)queue->item_bytes);
  core_mpmcRelease(OF(queue->memory), 0, slot);
  return 0;
}

/** The ring of assembly/lockfree/spsc-ring.ts. */
#include "core.h"

struct tardi_ring {
  uint64_t item_bytes;
  uint8_t memory[];
};

tardi_ring_t* tardi_ring_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity, uint32_t item_bytes) {
  tardi_ring_t* ring = (tardi_ring_t*)memory;
  uint32_t bytes = core_spscBytes(OF(0), capacity, item_bytes);
  if (!ring || bytes == 0 || memory_bytes < sizeof *ring + bytes) return NULL;
  memset(ring->memory, 0, bytes);
  ring->item_bytes = item_bytes;
  core_spscInit(OF(ring->memory), 0, capacity, item_bytes);
  return ring;
}

uint32_t tardi_ring_write(tardi_ring_t* ring, const void* items, uint32_t count) {
  w2c_core* core = OF(ring->memory);
  size_t bytes = (size_t)ring->item_bytes;
  uint32_t room = core_spscReserve(core, 0, count);
  for (uint32_t index = 0; index < room; index += 1)
    memcpy(ring->memory + core_spscWriteAt(core, 0, index), (const uint8_t*)items + index * bytes, bytes);
  if (room > 0) core_spscPublish(core, 0, room);
  return room;
}

uint32_t tardi_ring_read(tardi_ring_t* ring, void* items, uint32_t count) {
  w2c_core* core = OF(ring->memory);
  size_t bytes = (size_t)ring->item_bytes;
  uint32_t ready = core_spscReady(core, 0, count);
  for (uint32_t index = 0; index < ready; index += 1)
    memcpy((uint8_t*)items + index * bytes, ring->memory + core_spscReadAt(core, 0, index), bytes);
  if (ready > 0) core_spscRelease(core, 0, ready);
  return ready;
}

uint32_t tardi_ring_count(const tardi_ring_t* ring) {
  return core_spscCount(OF(ring->memory), 0);
}

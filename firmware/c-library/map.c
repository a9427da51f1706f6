/**
 * The hash map of assembly/lockfree/hash-map.ts. It has a single table here, so that no interrupt ever has to
 * migrate one. If an interrupted call has claimed a slot but not yet filled it, other calls see the key as
 * absent, and may fill the slot themselves.
 */
#include "core.h"

tardi_map_t* tardi_map_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity) {
  if (!memory || capacity == 0 || (capacity & (capacity - 1)) != 0) return NULL;
  uint32_t bits = (uint32_t)__builtin_ctz(capacity);
  uint32_t bytes = core_mapBytes(OF(0), bits, bits);
  if (bytes == 0 || memory_bytes < bytes) return NULL;
  memset(memory, 0, bytes);
  core_mapInit(OF(memory), 0, bits, bits);
  return (tardi_map_t*)memory;
}

int64_t tardi_map_get(const tardi_map_t* map, uint64_t key) {
  return key == 0 ? TARDI_ARGUMENT : (int64_t)core_mapGet(OF(map), 0, key);
}

int tardi_map_set(tardi_map_t* map, uint64_t key, uint32_t value) {
  return core_mapSet(OF(map), 0, key, value);
}

int tardi_map_add(tardi_map_t* map, uint64_t key, uint32_t value) {
  return core_mapAdd(OF(map), 0, key, value);
}

int tardi_map_compare_and_set(tardi_map_t* map, uint64_t key, uint32_t expected, uint32_t value) {
  return core_mapCompareAndSet(OF(map), 0, key, expected, value);
}

int64_t tardi_map_delete(tardi_map_t* map, uint64_t key) {
  return key == 0 ? TARDI_ARGUMENT : (int64_t)core_mapDelete(OF(map), 0, key);
}

uint32_t tardi_map_count(const tardi_map_t* map) {
  return core_mapCount(OF(map), 0);
}

uint64_t tardi_map_next_key(const tardi_map_t* map, uint32_t* cursor) {
  uint32_t next = core_mapNext(OF(map), 0, 0, *cursor);
  if (next == 0) return 0;
  *cursor = next;
  return core_mapKeyAt(OF(map), 0, 0, next - 1);
}

/**
 * The sequence lock of assembly/lockfree/seqlock.ts. It has two copies, so a reader that interrupts the
 * writer finds the previous value whole. The caller's value lies outside the core's memory, so it is copied
 * here. The fences around each access to the sequence (memory.h) keep that copying between them.
 */
#include "core.h"

struct tardi_seqlock {
  uint64_t value_bytes;
  uint8_t memory[];
};

tardi_seqlock_t* tardi_seqlock_init(uint64_t* memory, size_t memory_bytes, uint32_t value_bytes) {
  tardi_seqlock_t* lock = (tardi_seqlock_t*)memory;
  uint32_t words = (value_bytes + 7) / 8;
  uint32_t bytes = core_seqlockBytes(OF(0), words);
  if (!lock || bytes == 0 || memory_bytes < sizeof *lock + bytes) return NULL;
  memset(lock->memory, 0, bytes);
  lock->value_bytes = value_bytes;
  core_seqlockInit(OF(lock->memory), 0, words);
  return lock;
}

void tardi_seqlock_write(tardi_seqlock_t* lock, const void* value) {
  w2c_core* core = OF(lock->memory);
  uint32_t next = core_seqlockNext(core, 0);
  memcpy(lock->memory + core_seqlockCopyAt(core, 0, next), value, (size_t)lock->value_bytes);
  core_seqlockPublish(core, 0, next);
}

int tardi_seqlock_read(const tardi_seqlock_t* lock, void* value) {
  w2c_core* core = OF(lock->memory);
  for (uint32_t attempt = 0; attempt < TARDI_SEQLOCK_ATTEMPTS; attempt += 1) {
    uint32_t sequence = core_seqlockCount(core, 0);
    if (sequence == 0) return TARDI_EMPTY;
    memcpy(value, lock->memory + core_seqlockCopyAt(core, 0, sequence), (size_t)lock->value_bytes);
    if (core_seqlockCount(core, 0) == sequence) return 0;
  }
  return TARDI_STALLED;
}

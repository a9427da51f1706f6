/** The logical clocks of assembly/clock. */
#include "core.h"

void tardi_hlc_init(tardi_hlc_t* clock, uint32_t drift_ms_max, uint64_t floor) {
  core_hlcInit(OF(clock), 0, drift_ms_max, floor);
}
uint64_t tardi_hlc_tick(tardi_hlc_t* clock, uint64_t wall_ms) {
  return core_hlcTick(OF(clock), 0, wall_ms);
}
int tardi_hlc_receive(tardi_hlc_t* clock, uint64_t wall_ms, uint64_t remote) {
  return core_hlcReceive(OF(clock), 0, wall_ms, remote);
}
uint64_t tardi_hlc_next_limit(const tardi_hlc_t* clock, uint64_t wall_ms, uint32_t ahead_ms) {
  return core_hlcReserve(OF(clock), 0, wall_ms, ahead_ms);
}
void tardi_hlc_set_limit(tardi_hlc_t* clock, uint64_t limit) {
  core_hlcBoundSet(OF(clock), 0, limit);
}

void tardi_lamport_init(tardi_lamport_t* clock, uint64_t last) {
  core_lamportInit(OF(clock), 0, last);
}
uint64_t tardi_lamport_tick(tardi_lamport_t* clock) {
  return core_lamportTick(OF(clock), 0);
}
int tardi_lamport_receive(tardi_lamport_t* clock, uint64_t remote) {
  return core_lamportReceive(OF(clock), 0, remote);
}

void tardi_vector_init(tardi_vector_t* clock) {
  memset(clock, 0, sizeof *clock);
  core_vectorInit(OF(clock), 0, VECTOR_NODES);
}
int tardi_vector_tick(tardi_vector_t* clock, uint64_t node) {
  return node == 0 ? TARDI_ARGUMENT : (int)core_vectorTick(OF(clock), 0, node, 0);
}
uint64_t tardi_vector_get(const tardi_vector_t* clock, uint64_t node) {
  return core_vectorGet(OF(clock), 0, node);
}

/** Another device may have sent these bytes, so their count and their order are not trusted. */
static bool is_vector(const tardi_vector_t* clock) {
  uint32_t count = core_vectorCount(OF(clock), 0);
  if (count > VECTOR_NODES) return false;
  uint64_t before = 0;
  for (uint32_t index = 0; index < count; index += 1) {
    uint64_t node = core_vectorNode(OF(clock), 0, index);
    if (node <= before) return false;
    before = node;
  }
  return true;
}

/* The core sees one object in a call, so these two give it both clocks side by side. */

int tardi_vector_merge(tardi_vector_t* clock, const tardi_vector_t* other) {
  if (!is_vector(other)) return TARDI_ARGUMENT;
  tardi_vector_t both[2] = {*clock, *other};
  int status = core_vectorMerge(OF(both), 0, sizeof *both, 0);
  *clock = both[0];
  return status;
}
int tardi_vector_compare(const tardi_vector_t* clock, const tardi_vector_t* other) {
  if (!is_vector(clock) || !is_vector(other)) return TARDI_ARGUMENT;
  tardi_vector_t both[2] = {*clock, *other};
  return core_vectorCompare(OF(both), 0, sizeof *both);
}

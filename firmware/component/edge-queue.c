/**
 * Edges on their way from an interrupt to the app. The port's lock protects everything here.
 *
 * The first TARDI_EDGES_MAX wait with their exact times. After that, each pin's edges are tallied, in memory that
 * does not grow with their number, and played back to the app later. The app debounces them by a time that
 * only it knows, so a tally follows five debouncers, of 0, 0.1, 1, 5 and 20 ms. Its state is the level that
 * each of them accepted last. An edge is a step from one state to the next, and equal steps share a count.
 *
 * The playback takes every step as often as it was counted, with its mean duration. Each debouncer therefore
 * sees as many pulses as there were, and the last edge has its true time. No step is left over, because the
 * latest step out of each state is kept for the end. That is how one finds an Eulerian path.
 */
#include "component.h"
#include "table.generated.h"

/** The tallies take 3.3 KB of RAM, which a user's own firmware may not have to spare. */
#ifndef TARDI_TALLIES_EDGES
#define TARDI_TALLIES_EDGES TARDI_KNOWS_BOARD
#endif
#define HAS_TALLIES (TARDI_APP_USES_EDGES && TARDI_TALLIES_EDGES)
#define QUEUED_MAX (HAS_EDGES ? TARDI_EDGES_MAX : 1)
/** An edge that finds no room is lost. A clean signal takes a few steps, and noise about 160. */
#define TALLIES_MAX 8u
#define STEPS_MAX 192u
/**
 * Timers wait for earlier edges, so a signal that is too fast for the app would delay them more and more. Its
 * tally is dropped when the playback has gained nothing in this many rounds in a row.
 */
#define SLOW_ROUNDS_MAX 4u
#define ROUND_EDGES 1024u
#define DEBOUNCERS 5
/** firmware/system/edges.ts describes an edge. */
#define EDGE_LOST (1u << 7)
/** An interrupt may run while the flash is busy, so it must use no function or constant there. */
#define INLINED static inline __attribute__((always_inline))

/** The layout is: pin << 10 | debouncers that accepted a low level << 5 | those that accepted a high one. */
typedef uint16_t state_t;

static struct step {
  uint64_t total_us;
  /** It is 0 in a free entry. */
  uint32_t count;
  state_t from;
  /** The layout is: debouncers that accept the level before the edge << 1 | level after it. */
  uint8_t kind;
  bool is_latest;
} steps[STEPS_MAX];

static struct tally {
  /** The edge that the app gets next, or 0 in a free entry. */
  uint64_t next;
  uint64_t recorded_us;
  state_t recorded, played;
  uint32_t recorded_in_round;
  uint16_t played_in_round, slow_rounds;
} tallies[TALLIES_MAX];

_Static_assert((TARDI_EDGES_MAX & (TARDI_EDGES_MAX - 1)) == 0, "TARDI_EDGES_MAX must be a power of two.");
/** Only component_edge_put() names the array, so the linker drops it from a program that never calls tardi_edge(). */
static const uint64_t* edges;
static uint32_t head, tail, lost;
/** The count of tallies in use, and the end of the steps that they have used. */
static uint32_t tally_count, steps_end;

INLINED uint32_t pin_of(state_t state) {
  return state >> 2 * DEBOUNCERS;
}
INLINED state_t state_after(state_t state, uint32_t kind) {
  uint32_t high = kind >> 1, low = high << DEBOUNCERS;
  return (state & ~(high | low)) | (kind & 1 ? low : high);
}

/* Recording */

INLINED bool record_step(struct tally* tally, bool level, uint64_t at_us) {
  uint64_t us = at_us > tally->recorded_us ? at_us - tally->recorded_us : 0;
  uint32_t kind = (us >= 20000) << 5 | (us >= 5000) << 4 | (us >= 1000) << 3 | (us >= 100) << 2 | 2 | level;
  struct step *same = 0, *latest = 0, *unused = steps + steps_end;
  for (struct step* step = steps; step < steps + steps_end; step += 1) {
    if (step->count == 0) unused = step;
    else if (step->from == tally->recorded) {
      if (step->kind == kind) same = step;
      if (step->is_latest) latest = step;
    }
  }
  if (same ? same->count == UINT32_MAX : unused == steps + STEPS_MAX) return false;
  if (!same) {
    same = unused;
    steps_end += unused == steps + steps_end;
    same->total_us = same->count = 0;
    same->from = tally->recorded;
    same->kind = kind;
  }
  if (latest) latest->is_latest = false;
  same->is_latest = true;
  same->count += 1;
  same->total_us += us;
  tally->recorded = state_after(tally->recorded, kind);
  tally->recorded_us += us;
  tally->recorded_in_round += 1;
  return true;
}

RUNS_FROM_RAM void component_edge_put(uint32_t pin, bool level, uint64_t at_us) {
  struct tally *own = 0, *unused = HAS_TALLIES && tally_count == 0 ? tallies : 0;
  for (uint32_t at = 0; HAS_TALLIES && tally_count != 0 && at < TALLIES_MAX; at += 1) {
    if (tallies[at].next == 0) unused = tallies + at;
    else if (pin_of(tallies[at].recorded) == pin) own = tallies + at;
    /* The order of two pins' edges is lost, and a rotary encoder depends on it. */
    else lost = EDGE_LOST;
  }
  uint64_t edge = at_us << 8 | pin << 1 | level;
  if (own) {
    if (!record_step(own, level, at_us)) lost = EDGE_LOST;
  } else if (head - tail < QUEUED_MAX) {
    static uint64_t queued[QUEUED_MAX];
    edges = queued;
    queued[head++ % QUEUED_MAX] = edge | lost;
    lost = 0;
  } else if (unused) {
    unused->next = edge;
    unused->recorded_us = at_us;
    unused->recorded = unused->played = pin << 2 * DEBOUNCERS;
    tally_count += 1;
  } else lost = EDGE_LOST;
}

/* Playback */

static void end_tally(struct tally* tally) {
  for (struct step* step = steps; step < steps + steps_end; step += 1)
    if (pin_of(step->from) == pin_of(tally->played)) step->count = 0;
  *tally = (struct tally){0};
  if (--tally_count == 0) steps_end = 0;
}

static bool keeps_up(struct tally* tally) {
  if (++tally->played_in_round < ROUND_EDGES) return true;
  tally->slow_rounds = tally->recorded_in_round < ROUND_EDGES ? 0 : tally->slow_rounds + 1;
  tally->recorded_in_round = tally->played_in_round = 0;
  return tally->slow_rounds < SLOW_ROUNDS_MAX;
}

static uint64_t play(struct tally* tally) {
  uint64_t edge = tally->next | lost;
  lost = 0;
  struct step* chosen = 0;
  for (struct step* step = steps; step < steps + steps_end; step += 1)
    if (step->count != 0 && step->from == tally->played && (!chosen || chosen->is_latest)) chosen = step;
  if (!chosen || !keeps_up(tally)) {
    end_tally(tally);
    return chosen ? edge | EDGE_LOST : edge;
  }
  uint64_t us = chosen->total_us / chosen->count;
  chosen->total_us -= us;
  chosen->count -= 1;
  tally->played = state_after(tally->played, chosen->kind);
  tally->next = ((edge >> 8) + us) << 8 | pin_of(tally->played) << 1 | (chosen->kind & 1);
  return edge;
}

uint64_t component_edge_take(void) {
  uint64_t first_us = head == tail ? UINT64_MAX : edges[tail % QUEUED_MAX] >> 8;
  struct tally* first = 0;
  for (uint32_t at = 0; HAS_TALLIES && tally_count != 0 && at < TALLIES_MAX; at += 1) {
    if (tallies[at].next == 0 || tallies[at].next >> 8 >= first_us) continue;
    first = tallies + at;
    first_us = first->next >> 8;
  }
  if (first) return play(first);
  return head == tail ? 0 : edges[tail++ % QUEUED_MAX];
}

void component_edges_clear(void) {
  head = tail = lost = 0;
  for (uint32_t at = 0; HAS_TALLIES && at < TALLIES_MAX; at += 1)
    if (tallies[at].next != 0) end_tally(tallies + at);
}

/**
 * Work stealing (Blumofe and Leiserson, 1999) among threads that may be killed at any instruction. Thread 0
 * submits and outlives the others, which run tasks and fork. Each thread owns a row of slots, and a deque for
 * each priority.
 *
 *   +0    threads u32   +4 slots of a thread u32   +8 bytes of a thread u32   +12 slots' address u32
 *   +64   event of thread 0      +128 event of the workers
 *   +192  for each thread: a bit for each of its slots that has news (128 bytes), three deques
 *   slots state u32, cancelled u32, parent i32, priority u32, progress f64, uses u32
 *
 *   FREE ─submit─► QUEUED ─take─► RUNNING + thread ─finish─► DONE ─release─► FREE
 *                    └─recover─► LOST      └─recover─► CRASHED
 *
 * A slot's state is the truth; entries of deques and bits of news are hints, which may be stale. So a task
 * begins once, by an exchange that also says where it runs, and what a dead thread held can be told from the
 * states alone. Input and output lie elsewhere, written plainly before the state that publishes them.
 */
import {
  dequeBytes,
  dequeCount,
  dequeHas,
  dequeInit,
  dequePush,
  dequeRecover,
  dequeSteal,
  dequeTake,
} from "./deque";
import { eventSignal } from "./event";

const SLOTS_EACH: usize = 4;
const THREAD_BYTES: usize = 8;
const SLOTS: usize = 12;
const SUBMITTER: usize = 64;
const WORKERS: usize = 128;
const THREADS: usize = 192;
const NEWS_BYTES: u32 = 128;
const PRIORITIES: u32 = 3;

const SLOT_BYTES: u32 = 64;
const CANCELLED: usize = 4;
const PARENT: usize = 8;
const PRIORITY: usize = 12;
const PROGRESS: usize = 16;
const USES: usize = 24;

const FREE: u32 = 0;
const QUEUED: u32 = 1;
const DONE: u32 = 2;
const LOST: u32 = 3;
const CRASHED: u32 = 4;
const RUNNING: u32 = 8;

/** `slots` of each thread: a power of two up to 1,024. */
export function schedulerBytes(threads: u32, slots: u32): u32 {
  return <u32>THREADS + threads * (threadBytes(slots) + slots * SLOT_BYTES);
}

/** Initializes zeroed memory, before anybody else sees it. */
export function schedulerInit(at: usize, threads: u32, slots: u32): void {
  store<u32>(at, threads);
  store<u32>(at, slots, SLOTS_EACH);
  store<u32>(at, threadBytes(slots), THREAD_BYTES);
  store<u32>(at, <u32>newsAt(at, threads), SLOTS);
  for (let thread: u32 = 0; thread < threads; ++thread)
    for (let priority: u32 = 0; priority < PRIORITIES; ++priority)
      dequeInit(dequeAt(at, thread, priority), slots << 1);
}

/** The owner's. Priority 0 goes first; `parent` is a slot, or -1. */
export function taskSubmit(at: usize, slot: u32, priority: u32, parent: i32): void {
  const task = slotAt(at, slot);
  if (atomic.load<i32>(task, PARENT) != parent) atomic.store<i32>(task, parent, PARENT);
  if (atomic.load<u32>(task, PRIORITY) != priority) atomic.store<u32>(task, priority, PRIORITY);
  if (atomic.load<u32>(task, CANCELLED) != 0) atomic.store<u32>(task, 0, CANCELLED);
  if (atomic.load<u64>(task, PROGRESS) != 0) atomic.store<u64>(task, 0, PROGRESS);
  atomic.add<u32>(task, 1, USES);
  atomic.store<u32>(task, QUEUED);
  if (dequePush(dequeAt(at, ownerOf(at, slot), priority), slot) != 0) giveBack(at, slot);
  eventSignal(at + WORKERS);
}

/**
 * A slot that `thread` now runs, or -1. Within a priority: its newest fork, others' oldest, then new work.
 */
export function taskTake(at: usize, thread: u32): i32 {
  const workers = load<u32>(at) - 1;
  for (let priority: u32 = 0; priority < PRIORITIES; ++priority) {
    for (let step: u32 = 0; step <= workers; ++step) {
      const deque = dequeAt(at, step == workers ? 0 : ((thread - 1 + step) % workers) + 1, priority);
      while (step != 0 || dequeCount(deque) != 0) {
        const slot = <i32>(step == 0 ? dequeTake(deque) : dequeSteal(deque));
        if (slot < 0) break;
        if (atomic.cmpxchg<u32>(slotAt(at, slot), QUEUED, RUNNING + thread) == QUEUED) return slot;
      }
    }
  }
  return -1;
}

export function taskFinish(at: usize, slot: u32): void {
  atomic.store<u32>(slotAt(at, slot), DONE);
  announce(at, slot);
}

export function taskRelease(at: usize, slot: u32): void {
  atomic.store<u32>(slotAt(at, slot), FREE);
}

export function taskState(at: usize, slot: u32): u32 {
  return atomic.load<u32>(slotAt(at, slot));
}

/** Tells a slot's task from its earlier ones. */
export function taskUses(at: usize, slot: u32): u32 {
  return atomic.load<u32>(slotAt(at, slot), USES);
}

export function taskPriority(at: usize, slot: u32): u32 {
  return atomic.load<u32>(slotAt(at, slot), PRIORITY);
}

export function taskCancel(at: usize, slot: u32): void {
  atomic.store<u32>(slotAt(at, slot), 1, CANCELLED);
}

/** It or an ancestor. Forks are cancelled before their parent ends, so no chain leads into a reused slot. */
export function taskIsCancelled(at: usize, slot: i32): bool {
  for (let one = slot; one >= 0; one = atomic.load<i32>(slotAt(at, one), PARENT))
    if (atomic.load<u32>(slotAt(at, one), CANCELLED) != 0) return true;
  return false;
}

/** The bits are rotated, since Binaryen makes a plain load of an atomic one that is only reinterpreted. */
export function taskReport(at: usize, slot: u32, progress: f64): void {
  atomic.store<u64>(slotAt(at, slot), rotl<u64>(reinterpret<u64>(progress), 1), PROGRESS);
  announce(at, slot);
}

export function taskProgress(at: usize, slot: u32): f64 {
  return reinterpret<f64>(rotr<u64>(atomic.load<u64>(slotAt(at, slot), PROGRESS), 1));
}

/** The first of a thread's words of news, from `word` on, that has any; or -1. */
export function schedulerFindNews(at: usize, thread: u32, word: u32): i32 {
  for (; word << 5 < load<u32>(at, SLOTS_EACH); ++word)
    if (atomic.load<u32>(newsAt(at, thread) + (word << 2)) != 0) return word;
  return -1;
}

/** Takes the bits of 32 slots. */
export function schedulerTakeNews(at: usize, thread: u32, word: u32): u32 {
  return atomic.xchg<u32>(newsAt(at, thread) + (word << 2), 0);
}

export function schedulerHasWork(at: usize): bool {
  for (let thread: u32 = 0; thread < load<u32>(at); ++thread)
    for (let priority: u32 = 0; priority < PRIORITIES; ++priority)
      if (dequeCount(dequeAt(at, thread, priority)) != 0) return true;
  return false;
}

/** Thread 0's, when `dead` has ended and before another takes its number. The others go on meanwhile. */
export function schedulerRecover(at: usize, dead: u32): void {
  const each = load<u32>(at, SLOTS_EACH);
  for (let priority: u32 = 0; priority < PRIORITIES; ++priority) dequeRecover(dequeAt(at, dead, priority));
  for (let slot = dead * each; slot < (dead + 1) * each; ++slot) taskCancel(at, slot);
  for (let slot: u32 = 0; slot < load<u32>(at) * each; ++slot) {
    const state = taskState(at, slot);
    if (state == QUEUED) {
      // It may have died with the entry in its hand. If a living thread holds it, one of the two wins.
      if (!dequeHas(dequeAt(at, ownerOf(at, slot), taskPriority(at, slot)), slot)) giveBack(at, slot);
    } else if (state == RUNNING + dead) {
      atomic.store<u32>(slotAt(at, slot), CRASHED);
      announce(at, slot);
    } else if (state != FREE && state < RUNNING) announce(at, slot);
  }
  eventSignal(at + WORKERS);
}

function giveBack(at: usize, slot: u32): void {
  if (atomic.cmpxchg<u32>(slotAt(at, slot), QUEUED, LOST) == QUEUED) announce(at, slot);
}

function announce(at: usize, slot: u32): void {
  const owner = ownerOf(at, slot);
  const index = slot & (load<u32>(at, SLOTS_EACH) - 1);
  atomic.or<u32>(newsAt(at, owner) + ((index >> 5) << 2), 1 << (index & 31));
  eventSignal(at + (owner == 0 ? SUBMITTER : WORKERS));
}

/** Deques have twice the slots, for stale entries. */
function threadBytes(slots: u32): u32 {
  return NEWS_BYTES + PRIORITIES * dequeBytes(slots << 1);
}

function ownerOf(at: usize, slot: u32): u32 {
  return slot / load<u32>(at, SLOTS_EACH);
}

function newsAt(at: usize, thread: u32): usize {
  return at + THREADS + <usize>(thread * load<u32>(at, THREAD_BYTES));
}

function dequeAt(at: usize, thread: u32, priority: u32): usize {
  return newsAt(at, thread) + <usize>(NEWS_BYTES + priority * dequeBytes(load<u32>(at, SLOTS_EACH) << 1));
}

function slotAt(at: usize, slot: u32): usize {
  return <usize>(load<u32>(at, SLOTS) + slot * SLOT_BYTES);
}

/**
 * The shared half of transactional memory; host/library/stm/engine.ts has the half that each thread keeps
 * for itself. One word orders all commits, as in NOrec (Dalessandro, Spear and Scott, 2010). It is no lock,
 * though: a commit publishes its redo log there, and whoever finds it unfinished finishes it, as in OneFile
 * (Ramalhete, Correia, Felber and Cohen, 2019). So a thread may be killed at any instruction. TL2's locks
 * would stay taken.
 *
 *   +0    logs' address u32   +4 bytes of a log u32
 *   +64   state u64: commits << 8 | number of the log that is being applied, or 0
 *   +128  next ticket u32     +132 ticket being served u32
 *   +192  event of commits    +256 event of turns
 *   +320  cells: the two halves of an f64, each a u64 of changes << 32 | half
 *   logs  owner u32, count u32, then from +16 entries: cell u32, unused u32, value u64
 *
 * A helper may be late by any time. It reads entry and half, sees that the commit is still being applied, and
 * only then exchanges the half, which fails if that has changed since (unless just 2^32 times). All accesses
 * are atomic, a log's too, since its next owner may write while a late helper reads.
 */
import { eventSignal, eventWake } from "./event";

const LOG_BYTES: usize = 4;
const STATE: usize = 64;
const NEXT: usize = 128;
const SERVING: usize = 132;
const COMMITS: usize = 192;
const TURNS: usize = 256;
const CELLS: usize = 320;
const COUNT: usize = 4;
const VALUE: usize = 8;
const LOGS_MAX: u32 = 255;
/** A state crosses to JavaScript as an f64. */
const STATE_MASK: u64 = 0xf_ffff_ffff_ffff;

export function stmBytes(cells: u32, writesMax: u32): u32 {
  return <u32>CELLS + (cells << 4) + LOGS_MAX * ((writesMax + 1) << 4);
}

/** Initializes zeroed memory, before anybody else sees it. */
export function stmInit(at: usize, cells: u32, writesMax: u32): void {
  store<u32>(at, <u32>cellAt(at, cells));
  store<u32>(at, (writesMax + 1) << 4, LOG_BYTES);
}

/** A state in which no commit is half applied. */
export function stmSnapshot(at: usize): f64 {
  const state = atomic.load<u64>(at, STATE);
  if (state != settled(state)) apply(at, state);
  return <f64>(<i64>settled(state));
}

/** The cell's value at the snapshot; NaN also when something was committed since. */
export function stmRead(at: usize, cell: u32, snapshot: f64): f64 {
  const low = atomic.load<u64>(cellAt(at, cell));
  const high = atomic.load<u64>(cellAt(at, cell), 8);
  if (atomic.load<u64>(at, STATE) != <u64>(<i64>snapshot)) return NaN;
  return reinterpret<f64>((high << 32) | <u64>(<u32>low));
}

/** Takes a log for one commit of `thread` (from 1). Its number; 0 when all are taken. */
export function stmTakeLog(at: usize, thread: u32, count: u32): u32 {
  for (let tried: u32 = 0; tried < LOGS_MAX; ++tried) {
    const log = ((thread - 1 + tried) % LOGS_MAX) + 1;
    if (atomic.cmpxchg<u32>(logAt(at, log), 0, thread) != 0) continue;
    update(logAt(at, log) + COUNT, count);
    return log;
  }
  return 0;
}

/** A cell may stand in a log once. */
export function stmLog(at: usize, log: u32, index: u32, cell: u32, value: f64): void {
  const entry = entryAt(logAt(at, log), index);
  update(entry, cell);
  atomic.store<u64>(entry, reinterpret<u64>(value), VALUE);
}

/** Commits unless another has since the snapshot. Gives the log back either way. */
export function stmCommit(at: usize, log: u32, snapshot: f64): bool {
  const before = <u64>(<i64>snapshot);
  const state = ((before + 256) & STATE_MASK) | <u64>log;
  const isWon = atomic.cmpxchg<u64>(at, before, state, STATE) == before;
  if (isWon) {
    apply(at, state);
    eventSignal(at + COMMITS);
  }
  atomic.store<u32>(logAt(at, log), 0);
  return isWon;
}

/** After a thread's end: finishes its commit, frees its log and wakes those whom it did not. */
export function stmAbandon(at: usize, thread: u32): void {
  stmSnapshot(at);
  for (let log: u32 = 1; log <= LOGS_MAX; ++log)
    if (atomic.load<u32>(logAt(at, log)) == thread) atomic.store<u32>(logAt(at, log), 0);
  eventWake(at + COMMITS);
}

// Turns are for fairness only: nothing above depends on them, so one that lasts too long can be ended.

export function stmTicket(at: usize): u32 {
  return atomic.add<u32>(at, 1, NEXT);
}

export function stmServing(at: usize): u32 {
  return atomic.load<u32>(at, SERVING);
}

export function stmIsReserved(at: usize): bool {
  return stmServing(at) != atomic.load<u32>(at, NEXT);
}

/** Ends the ticket's turn, if that is now. */
export function stmEndTurn(at: usize, ticket: u32): void {
  if (atomic.cmpxchg<u32>(at, ticket, ticket + 1, SERVING) == ticket) eventSignal(at + TURNS);
}

function apply(at: usize, state: u64): void {
  const log = logAt(at, <u32>state & LOGS_MAX);
  const count = atomic.load<u32>(log, COUNT);
  for (let index: u32 = 0; index < count; ++index) {
    const cell = cellAt(at, atomic.load<u32>(entryAt(log, index)));
    const value = atomic.load<u64>(entryAt(log, index), VALUE);
    const low = atomic.load<u64>(cell);
    const high = atomic.load<u64>(cell, 8);
    if (atomic.load<u64>(at, STATE) != state) return;
    exchange(cell, low, <u32>value);
    exchange(cell + 8, high, <u32>(value >> 32));
  }
  atomic.cmpxchg<u64>(at, state, settled(state), STATE);
}

function exchange(address: usize, old: u64, half: u32): void {
  if (<u32>old != half) atomic.cmpxchg<u64>(address, old, (((old >> 32) + 1) << 32) | <u64>half);
}

/** An atomic store costs twenty loads, and a thread often commits the same cells again. */
function update(address: usize, word: u32): void {
  if (atomic.load<u32>(address) != word) atomic.store<u32>(address, word);
}

function settled(state: u64): u64 {
  return (state >> 8) << 8;
}

function cellAt(at: usize, cell: u32): usize {
  return at + CELLS + ((<usize>cell) << 4);
}

function logAt(at: usize, log: u32): usize {
  return <usize>(load<u32>(at) + (log - 1) * load<u32>(at, LOG_BYTES));
}

function entryAt(log: usize, index: u32): usize {
  return log + ((<usize>(index + 1)) << 4);
}

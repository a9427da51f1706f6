/**
 * Rate limiters of every kind behind one set of calls, for who chooses the kind when it runs. The kinds and
 * what sets them apart:
 *
 *   0 token bucket     a rate, and what was saved up at once
 *   1 GCRA             the same decisions, and a queue's wait
 *   2 fixed window     at most limit a window, twice that around a boundary
 *   3 sliding counter  an estimate over the last period
 *   4 sliding log      at most limit in any period, exactly
 *   5 grouped log      at most limit in any period, in 256 bytes at most
 *
 * The kinds keep a period in 32 bits, which is 71 minutes of microseconds. With IN_MILLISECONDS added to the
 * kind, the period is given in milliseconds, and can last 49 days. The kind then sees the time in whole
 * milliseconds too, while callers still give and get microseconds.
 *
 *   +0 kind u16   +2 isInMilliseconds u16   +4 granted u32   +8 refused u32 (they wrap around)   +12 limit u32
 *   +16 the kind's own struct
 */
import { ARGUMENT, RATE_LIMITED } from "../errors/codes.generated";
import { GCRA_BYTES, gcraInit, gcraRemaining, gcraReserve, gcraResetUs, gcraTake, gcraWaitUs } from "./gcra";
import {
  groupedLogInit,
  logInit,
  logMove,
  logRemaining,
  logResetUs,
  logTake,
  logWaitUs,
} from "./sliding-log";
import { bucketInit, bucketTake, bucketTokens, bucketWaitUs } from "./token-bucket";
import {
  fixedRemaining,
  fixedResetUs,
  fixedTake,
  fixedWaitUs,
  slidingRemaining,
  slidingResetUs,
  slidingTake,
  slidingWaitUs,
  windowInit,
} from "./window";

const HEADER_BYTES: usize = 16;
export const LIMITER_BYTES: usize = HEADER_BYTES + GCRA_BYTES;

export const TOKEN_BUCKET: u32 = 0;
export const GCRA: u32 = 1;
export const FIXED_WINDOW: u32 = 2;
export const SLIDING_COUNTER: u32 = 3;
export const SLIDING_LOG: u32 = 4;
export const GROUPED_LOG: u32 = 5;
export const IN_MILLISECONDS: u32 = 0x1_0000;

const US_PER_MS: u64 = 1000;

function kindOf(at: usize): u32 {
  return load<u16>(at);
}

/** Converts a time to the unit of the period. */
function ticksOf(at: usize, nowUs: u64): u64 {
  return load<u16>(at, 2) == 0 ? nowUs : nowUs / US_PER_MS;
}

/** Converts a wait in the unit of the period to microseconds from now. It ends at 2^63 - 1. */
function waitUsOf(at: usize, ticks: u64, nowUs: u64): u64 {
  if (load<u16>(at, 2) == 0 || ticks == 0) return ticks;
  return min<u64>(ticks, <u64>i64.MAX_VALUE / US_PER_MS) * US_PER_MS - (nowUs % US_PER_MS);
}

/** What a bucket or GCRA may hold at once; the limit of the others. */
function most(at: usize): u32 {
  return load<u32>(at, 12);
}

/**
 * `burst` counts for kinds 0 and 1. `entries` has limit * 8 bytes for kind 4, and at most 256 of them for
 * kind 5. 0, or -ARGUMENT.
 */
export function limiterInit(
  at: usize,
  kindAndUnit: u32,
  limit: u32,
  period: u32,
  burst: u32,
  entries: usize,
  nowUs: u64,
): i32 {
  const own = at + HEADER_BYTES;
  const kind = kindAndUnit & ~IN_MILLISECONDS;
  store<u32>(at, kindAndUnit);
  const now = ticksOf(at, nowUs);
  store<u64>(at, 0, 4);
  store<u32>(at, kind <= GCRA ? burst : limit, 12);
  if (kind == TOKEN_BUCKET) return bucketInit(own, limit, period, burst, now);
  if (kind == GCRA) return gcraInit(own, limit, period, burst);
  if (kind == FIXED_WINDOW || kind == SLIDING_COUNTER) return windowInit(own, limit, period, now);
  if (kind == GROUPED_LOG) return groupedLogInit(own, limit, period, entries);
  return kind == SLIDING_LOG ? logInit(own, limit, period, entries) : -ARGUMENT;
}

/** Says where the entries of a sliding log are now, after their owner has moved them. */
export function limiterMoveEntries(at: usize, entries: usize): void {
  if (kindOf(at) >= SLIDING_LOG) logMove(at + HEADER_BYTES, entries);
}

function take(at: usize, tokens: u32, nowUs: u64): i32 {
  const own = at + HEADER_BYTES;
  const kind = kindOf(at);
  const now = ticksOf(at, nowUs);
  if (kind == TOKEN_BUCKET) return bucketTake(own, tokens, now);
  if (kind == GCRA) return gcraTake(own, tokens, now);
  if (kind == FIXED_WINDOW) return fixedTake(own, tokens, now);
  return kind == SLIDING_COUNTER ? slidingTake(own, tokens, now) : logTake(own, tokens, now);
}

function counted(at: usize, status: i32, tokens: u32): void {
  if (status >= 0) store<u32>(at, load<u32>(at, 4) + tokens, 4);
  else if (status == -RATE_LIMITED) store<u32>(at, load<u32>(at, 8) + 1, 8);
}

/** Takes `tokens` at once. 0, -RATE_LIMITED, or -ARGUMENT for more than it can ever give. */
export function limiterTake(at: usize, tokens: u32, nowUs: u64): i32 {
  const status = take(at, tokens, nowUs);
  counted(at, status, tokens);
  return status;
}

/** GCRA only: a place in the queue, and the microseconds to wait for it. The negative of a code else. */
export function limiterReserve(at: usize, tokens: u32, nowUs: u64): i64 {
  if (kindOf(at) != GCRA) return -ARGUMENT;
  const wait = gcraReserve(at + HEADER_BYTES, tokens, ticksOf(at, nowUs));
  counted(at, wait < 0 ? <i32>wait : 0, tokens);
  return wait < 0 ? wait : <i64>waitUsOf(at, <u64>wait, nowUs);
}

/** Tokens that could be taken at once now. */
export function limiterRemaining(at: usize, nowUs: u64): u32 {
  const own = at + HEADER_BYTES;
  const kind = kindOf(at);
  const now = ticksOf(at, nowUs);
  if (kind == TOKEN_BUCKET) return bucketTokens(own, now);
  if (kind == GCRA) return gcraRemaining(own, now);
  if (kind == FIXED_WINDOW) return fixedRemaining(own, now);
  return kind == SLIDING_COUNTER ? slidingRemaining(own, now) : logRemaining(own, now);
}

/** Microseconds until it is as if nothing had been taken. */
export function limiterResetUs(at: usize, nowUs: u64): u64 {
  return waitUsOf(at, resetTicks(at, ticksOf(at, nowUs)), nowUs);
}

function resetTicks(at: usize, now: u64): u64 {
  const own = at + HEADER_BYTES;
  const kind = kindOf(at);
  if (kind == TOKEN_BUCKET) return bucketWaitUs(own, most(at), now);
  if (kind == GCRA) return gcraResetUs(own, now);
  if (kind == FIXED_WINDOW) return fixedResetUs(own, now);
  return kind == SLIDING_COUNTER ? slidingResetUs(own, now) : logResetUs(own, now);
}

/** Microseconds until `tokens` could be taken; u64.MAX_VALUE for more than it can ever give at once. */
export function limiterWaitUs(at: usize, tokens: u32, nowUs: u64): u64 {
  if (tokens > most(at)) return u64.MAX_VALUE;
  return waitUsOf(at, waitTicks(at, tokens, ticksOf(at, nowUs)), nowUs);
}

function waitTicks(at: usize, tokens: u32, now: u64): u64 {
  const own = at + HEADER_BYTES;
  const kind = kindOf(at);
  if (kind == TOKEN_BUCKET) return bucketWaitUs(own, tokens, now);
  if (kind == GCRA) return gcraWaitUs(own, tokens, now);
  if (kind == FIXED_WINDOW) return fixedWaitUs(own, tokens, now);
  return kind == SLIDING_COUNTER ? slidingWaitUs(own, tokens, now) : logWaitUs(own, tokens, now);
}

/**
 * Sliding log: at most `limit` in any span of `periodUs`, exactly, at the price of remembering when each was:
 * 8 bytes a token. What the windows estimate it knows; for small limits where a wrong answer costs something.
 *
 * A grouped log holds any limit in GROUPS_MAX entries. Each entry stands for `grain` successive tokens, and has
 * the time of the last of them. So it never grants more than the limit, but it may refuse when fewer than
 * `grain` tokens are left. Up to a limit of GROUPS_MAX the grain is 1, and it is exact.
 *
 *   +0 entries u32 (address of 8 bytes a group)   +4 limit u32   +8 periodUs u32   +12 first u32 (oldest)
 *   +16 count u32 (tokens)   +20 grain u32
 *   entries: a ring of times (u64), oldest first; a token taken at t counts until t + period
 */
import { ARGUMENT, RATE_LIMITED } from "../errors/codes.generated";

export const LOG_BYTES: usize = 24;
/** Half a megabyte of times. */
export const LOG_LIMIT_MAX: u32 = 65536;
/** A board keeps the entries through a power-down, in little more than 1 KB for everything. */
export const GROUPS_MAX: u32 = 32;

const ENTRIES: usize = 0;
const LIMIT: usize = 4;
const PERIOD_US: usize = 8;
const FIRST: usize = 12;
const COUNT: usize = 16;
const GRAIN: usize = 20;

/** `entries` has room for `limit` u64. 0, or -ARGUMENT. */
export function logInit(at: usize, limit: u32, periodUs: u32, entries: usize): i32 {
  return limit > LOG_LIMIT_MAX ? -ARGUMENT : init(at, limit, periodUs, entries, 1);
}

/** `entries` has room for `limit` u64, or for GROUPS_MAX if that is less. 0, or -ARGUMENT. */
export function groupedLogInit(at: usize, limit: u32, periodUs: u32, entries: usize): i32 {
  return init(at, limit, periodUs, entries, (limit - 1) / GROUPS_MAX + 1);
}

function init(at: usize, limit: u32, periodUs: u32, entries: usize, grain: u32): i32 {
  if (limit == 0 || periodUs == 0 || entries == 0) return -ARGUMENT;
  store<u32>(at, grain, GRAIN);
  store<u32>(at, <u32>entries, ENTRIES);
  store<u32>(at, limit, LIMIT);
  store<u32>(at, periodUs, PERIOD_US);
  store<u32>(at, 0, FIRST);
  store<u32>(at, 0, COUNT);
  return 0;
}

/** Says where the entries are now, after their owner has moved them. */
export function logMove(at: usize, entries: usize): void {
  store<u32>(at, <u32>entries, ENTRIES);
}

/** Returns the group of the n-th token from the oldest. Only the newest group can be incomplete. */
function groupOf(at: usize, token: u32): u32 {
  const grain = load<u32>(at, GRAIN);
  return grain == 1 ? token : token / grain;
}

function placeOf(at: usize, group: u32): u32 {
  const last = groupOf(at, load<u32>(at, LIMIT) - 1);
  const place = load<u32>(at, FIRST) + group;
  return place > last ? place - last - 1 : place;
}

function entry(at: usize, group: u32): usize {
  const place = placeOf(at, group);
  return <usize>load<u32>(at, ENTRIES) + ((<usize>place) << 3);
}

/** Forgets what counts no more. */
function expire(at: usize, nowUs: u64): void {
  const period = <u64>load<u32>(at, PERIOD_US);
  while (load<u32>(at, COUNT) > 0 && load<u64>(entry(at, 0)) + period <= nowUs) {
    const count = load<u32>(at, COUNT);
    store<u32>(at, placeOf(at, 1), FIRST);
    store<u32>(at, count - min<u32>(count, load<u32>(at, GRAIN)), COUNT);
  }
}

export function logTake(at: usize, tokens: u32, nowUs: u64): i32 {
  const limit = load<u32>(at, LIMIT);
  if (tokens > limit) return -ARGUMENT;
  expire(at, nowUs);
  const count = load<u32>(at, COUNT);
  if (tokens > limit - count) return -RATE_LIMITED;
  if (tokens == 0) return 0;
  // A clock that goes back must not put a time before the ones that are there.
  const lastUs = count == 0 ? 0 : load<u64>(entry(at, groupOf(at, count - 1)));
  const newest = groupOf(at, count + tokens - 1);
  for (let group = groupOf(at, count); group <= newest; ++group)
    store<u64>(entry(at, group), max<u64>(nowUs, lastUs));
  store<u32>(at, count + tokens, COUNT);
  return 0;
}

export function logRemaining(at: usize, nowUs: u64): u32 {
  expire(at, nowUs);
  return load<u32>(at, LIMIT) - load<u32>(at, COUNT);
}

/** Microseconds until the n-th token from the oldest expires. */
function untilExpired(at: usize, index: u32, nowUs: u64): u64 {
  return load<u64>(entry(at, groupOf(at, index))) + <u64>load<u32>(at, PERIOD_US) - nowUs;
}

export function logResetUs(at: usize, nowUs: u64): u64 {
  expire(at, nowUs);
  const count = load<u32>(at, COUNT);
  return count == 0 ? 0 : untilExpired(at, count - 1, nowUs);
}

export function logWaitUs(at: usize, tokens: u32, nowUs: u64): u64 {
  const remaining = logRemaining(at, nowUs);
  if (tokens <= remaining) return 0;
  return untilExpired(at, min<u32>(tokens - remaining, load<u32>(at, COUNT)) - 1, nowUs);
}

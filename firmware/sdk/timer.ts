/** Periodic timers, the clock and random numbers. */
import { TIMERS_MAX } from "../../assembly/codec/limits.generated";
import * as tardi from "./tardi";

/** Callback ids between those of the eighth and the ninth timer. */
export const CALLBACK_ALARM: i32 = 8;
export const CALLBACK_EDGE: i32 = 9;
/** The ids after those of all timers. */
export const CALLBACK_HOST: i32 = TIMERS_MAX + 2;
export const CALLBACK_TOPICS: i32 = TIMERS_MAX + 3;
/** The system chooses the indexes. The smallest form has no header here, so no access may be checked. */
const callbacks =
  isDefined(IS_SMALLEST) && IS_SMALLEST
    ? changetype<StaticArray<() => void>>(memory.data(4 * (TIMERS_MAX + 4), 4))
    : new StaticArray<() => void>(TIMERS_MAX + 4);

/**
 * Calls `callback` every `periodMs` (1 ms to 7 days), starting one period from now. Call this in setup()
 * only, for at most 16 timers. Returns the timer's id, or a negative error code. Inside the callback,
 * `now()` is the time at which it was due.
 */
export function every(periodMs: u32, callback: () => void): i32 {
  const id = tardi.every(<u64>periodMs * 1000);
  if (id >= 0) setCallback(id, callback);
  return id;
}

/**
 * Works like `every()`, for periods from 100 microseconds. A call can be late by the time of other callbacks
 * and of the link's work. If it is late by two periods or more, calls are skipped, which `now()` shows.
 */
export function everyMicroseconds(periodUs: u32, callback: () => void): i32 {
  const id = tardi.every(periodUs);
  if (id >= 0) setCallback(id, callback);
  return id;
}

/** Returns the time at which the running callback was due, in microseconds since boot. */
export function now(): u64 {
  return tardi.now_us();
}

/** Returns the actual time in microseconds since boot. Use it to measure how long something takes. */
export function exactNow(): u64 {
  return tardi.exact_us();
}

/**
 * Waits for at least `us` microseconds without returning, for example to time a short pulse. A Pico waits up
 * to two microseconds longer, or more if an interrupt comes. Nothing else runs meanwhile, so use `after()`
 * for waits of a millisecond or more.
 */
export function waitMicroseconds(us: u32): void {
  const endUs = tardi.exact_us() + us;
  // The first look may have come at the very end of its microsecond.
  while (tardi.exact_us() <= endUs);
}

/** Returns 32 random bits. */
export function random(): u32 {
  return tardi.random();
}

export function setCallback(id: i32, callback: () => void): void {
  unchecked((callbacks[id] = callback));
}

export function callTimer(id: u32): void {
  unchecked(callbacks[id])();
}

/** Periodic timers, the clock and random numbers. */
import * as tardi from "./tardi";

/** Callback ids that follow those of the eight timers. */
export const CALLBACK_ALARM: i32 = 8;
export const CALLBACK_EDGE: i32 = 9;
const callbacks = new StaticArray<() => void>(CALLBACK_EDGE + 1);

/**
 * Calls `callback` every `periodMs` (1 ms to 7 days), starting one period from now. Call this in setup()
 * only, for at most eight timers. Returns the timer's id, or a negative error code. Inside the callback,
 * `now()` is the time at which it was due.
 */
export function every(periodMs: u32, callback: () => void): i32 {
  const id = tardi.every(<u64>periodMs * 1000);
  if (id >= 0) callbacks[id] = callback;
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

/** Returns 32 random bits. */
export function random(): u32 {
  return tardi.random();
}

export function setCallback(id: i32, callback: () => void): void {
  callbacks[id] = callback;
}

export function callTimer(id: u32): void {
  callbacks[id]();
}

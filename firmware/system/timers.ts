/**
 * Timers of the app. A callback runs with the time of its deadline, not of the moment it got the processor,
 * so the same app computes the same on every board. A deadline that lies more than a period back (the board
 * slept, or a callback took too long) is skipped forward: a backlog of calls would only add to the overload.
 */
import { TIMERS_MAX } from "../../assembly/codec/schema.generated";
import { POOL_FULL } from "../../assembly/errors/codes.generated";
import { appFigureAdd, MISSED_TIMER_CALLS } from "./app-figures";
import { reserve } from "./memory";

/** Ids of the app's `on_timer`. Apps in the field count on them, so the timers' ids leave them out. */
const CALLBACK_ALARM: u32 = 8;
export const CALLBACK_EDGE: u32 = 9;
/** The ids after those of all timers. */
export const CALLBACK_HOST: u32 = TIMERS_MAX + 2;
export const CALLBACK_TOPICS: u32 = TIMERS_MAX + 3;
export const NEVER: u64 = u64.MAX_VALUE;
/** A chain of alarms that takes longer than it waits falls behind, and all else waits for it: so far only. */
const ALARM_LAG_US_MAX: u64 = 500_000;

/** Each timer: +0 period u64, +8 deadline u64. */
const table: usize = reserve(<usize>TIMERS_MAX * 16);
let count: u32 = 0;
let alarmAt: u64 = NEVER;
let isPaused: bool = false;

export function timerAdd(periodUs: u64, now: u64): i32 {
  if (count == <u32>TIMERS_MAX) return -POOL_FULL;
  const at = table + <usize>count * 16;
  store<u64>(at, periodUs);
  store<u64>(at, now + periodUs, 8);
  count += 1;
  return <i32>idOf(count - 1);
}

function idOf(index: u32): u32 {
  return index < CALLBACK_ALARM ? index : index + 2;
}
function entryOf(id: u32): usize {
  return table + <usize>(id < CALLBACK_ALARM ? id : id - 2) * 16;
}

/** Forgets all timers: the app starts again. */
export function timersClear(): void {
  count = 0;
  alarmAt = NEVER;
}

/** Sets the one alarm, on which the SDK keeps all of its own; NEVER for none. */
export function timerAlarm(at: u64, now: u64): void {
  alarmAt = now > ALARM_LAG_US_MAX ? max(at, now - ALARM_LAG_US_MAX) : at;
}

/** Periodic timers rest; the alarm goes on. */
export function timersPause(): void {
  isPaused = true;
}
/** Each is due one period from now. */
export function timersResume(now: u64): void {
  isPaused = false;
  for (let at = table; at < table + <usize>count * 16; at += 16) store<u64>(at, now + load<u64>(at), 8);
}

/** Id of the timer that is due first. Of equals it is the lowest, and the alarm last. */
export function timerFirst(): u32 {
  let first = CALLBACK_ALARM;
  for (let index = isPaused ? -1 : <i32>count - 1; index >= 0; index -= 1)
    if (timerDeadline(idOf(index)) <= timerDeadline(first)) first = idOf(index);
  return first;
}

export function timerDeadline(id: u32): u64 {
  return id == CALLBACK_ALARM ? alarmAt : load<u64>(entryOf(id), 8);
}

/** Returns the period in milliseconds, or 0 for the alarm. */
export function timerPeriodMs(id: u32): u32 {
  return id == CALLBACK_ALARM ? 0 : <u32>max<u64>(load<u64>(entryOf(id)) / 1000, 1);
}

/** Sets the next deadline of a timer that is due. */
export function timerTake(id: u32, now: u64): void {
  if (id == CALLBACK_ALARM) return timerAlarm(NEVER, now);
  const at = entryOf(id);
  const period = load<u64>(at);
  const deadline = load<u64>(at, 8);
  let next = deadline + period;
  if (next + period <= now) {
    appFigureAdd(MISSED_TIMER_CALLS, <u32>((now - deadline) / period));
    next = now + period;
  }
  store<u64>(at, next, 8);
}

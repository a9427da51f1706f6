/**
 * `setTimeout`, `setInterval` and `sleep`. All their timers wait in one list and share one timer of the SDK.
 */

import { exactNow, now } from "tardigrade/firmware";
import { clearAlarm, reportMissedCalls, setAlarm } from "./primitives";
import { newPromise, type PromiseObject, resolvePromise, runJobs } from "./promise.ts";

const I32_MAX = 2 ** 31 - 1;
/** This is 139 years, whose microseconds are still exact in a double. It stands for any longer delay. */
const DELAY_MS_MAX = 2 ** 42;

type Callback = (...values: unknown[]) => void;

class Timer {
  next: Timer | undefined = undefined;
  dueUs = 0;

  constructor(
    readonly id: number,
    readonly callback: (() => void) | PromiseObject,
    /** This is 0 for a timer that runs once. */
    readonly periodMs: number,
  ) {}
}

let first: Timer | undefined;
let lastId = 0;
/** The part of a period that intervals have lost, and that does not yet add up to a missed call. */
let lostPeriods = 0;

export function setTimeout(callback: Callback, ms?: unknown): number {
  return start(callback, now() + delayOf(ms) * 1000, 0);
}
export function setInterval(callback: Callback, ms?: unknown): number {
  const periodMs = delayOf(ms);
  return start(callback, now() + periodMs * 1000, periodMs);
}
export function setTimeoutWithMore(callback: Callback, ms?: unknown, ...values: unknown[]): number {
  return setTimeout(bound(callback, values), ms);
}
export function setIntervalWithMore(callback: Callback, ms?: unknown, ...values: unknown[]): number {
  return setInterval(bound(callback, values), ms);
}

/**
 * Other timers count from the time at which the running callback was due. This one counts from the actual
 * time, because a driver relies on the whole pause after its last transfer.
 */
export function sleep(ms: number): PromiseObject {
  const wholeMs = Math.min(Math.ceil(ms), DELAY_MS_MAX);
  const promise = newPromise();
  start(promise, exactNow() + (wholeMs >= 1 ? wholeMs : 1) * 1000, 0);
  return promise;
}

/** Works like `setTimeout`, but counts from the actual time and never ends early, as `sleep` does. */
export function callAfter(ms: number, callback: () => void): number {
  return start(callback, exactNow() + Math.max(Math.ceil(ms * 1000), 1000), 0);
}

export function clearTimeout(given: unknown): void {
  const id = typeof given === "string" ? +given : given;
  let before: Timer | undefined;
  for (let timer = first; timer !== undefined; timer = timer.next) {
    if (timer.id !== id) before = timer;
    else if (before === undefined) first = timer.next;
    else before.next = timer.next;
  }
}
export function clearInterval(id: unknown): void {
  clearTimeout(id);
}

/** Node makes 1 ms of a delay above 2³¹ - 1, and warns. A board keeps that delay, because its timers switch loads. @exact */
function delayOf(given: unknown): number {
  const ms = +(given as never);
  if (ms >= 1 && ms <= I32_MAX) return ms | 0;
  return ms > I32_MAX ? (ms < DELAY_MS_MAX ? ms : DELAY_MS_MAX) : 1;
}

function bound(callback: Callback, values: unknown[]): () => void {
  return () => callback(...values);
}

function start(callback: Timer["callback"], dueUs: number, periodMs: number): number {
  lastId = (lastId % I32_MAX) + 1;
  insert(new Timer(lastId, callback, periodMs), dueUs);
  arm();
  return lastId;
}

function insert(timer: Timer, dueUs: number): void {
  timer.dueUs = dueUs;
  let before: Timer | undefined;
  for (let other = first; other !== undefined && other.dueUs <= timer.dueUs; other = other.next)
    before = other;
  timer.next = before === undefined ? first : before.next;
  if (before === undefined) first = timer;
  else before.next = timer;
}

function arm(): void {
  if (first === undefined) clearAlarm();
  else setAlarm(first.dueUs, ring);
}

function ring(): void {
  const nowUs = now();
  for (let timer = first; timer !== undefined && timer.dueUs <= nowUs; timer = first) {
    first = timer.next;
    const { callback, periodMs } = timer;
    if (periodMs > 0) {
      if (timer.dueUs < nowUs) noteLateness((nowUs - timer.dueUs) / (periodMs * 1000));
      insert(timer, nowUs + periodMs * 1000);
    }
    if (typeof callback === "function") callback();
    else resolvePromise(callback, undefined);
    runJobs();
  }
  arm();
}

/** The system moves `now()` forward when the board is far behind, and an interval then loses calls. */
function noteLateness(periods: number): void {
  lostPeriods += periods;
  const count = lostPeriods | 0;
  lostPeriods -= count;
  reportMissedCalls(count);
}

/**
 * `setTimeout`, `setInterval` and `sleep`. All their timers wait in one list and share one timer of the SDK.
 */
import { after, cancel, exactNow, now } from "tardigrade/firmware";
import { heapFreeBytes, stop } from "./primitives";
import { newPromise, type PromiseObject, resolvePromise, runJobs } from "./promise.ts";

/** Node treats a longer delay as 1 ms. */
const DELAY_MS_MAX = 2 ** 31 - 1;

class Timer {
  next: Timer | undefined = undefined;
  dueUs = 0;
  /** For `sleep`, the actual time before which it must not end. */
  readyUs = 0;

  constructor(
    readonly id: number,
    readonly callback: (() => void) | PromiseObject,
    /** This is 0 for a timer that runs once. */
    readonly periodMs: number,
  ) {}
}

let first: Timer | undefined;
let lastId = 0;
let alarm = 0;

export function setTimeout(callback: () => void, ms?: number): number {
  return start(callback, delayOf(ms), 0).id;
}
export function setInterval(callback: () => void, ms?: number): number {
  return start(callback, delayOf(ms), delayOf(ms)).id;
}
export function sleep(ms: number): PromiseObject {
  const promise = newPromise();
  if (ms > DELAY_MS_MAX) stop("sleep() can wait for at most 2,147,483,647 ms");
  // A driver counts on the whole time after its last transfer, but timers count from the start of the
  // callback.
  const wholeMs = delayOf(Math.ceil(ms));
  start(promise, wholeMs, 0).readyUs = exactNow() + wholeMs * 1000;
  return promise;
}

export function clearTimeout(id: number | undefined): void {
  let before: Timer | undefined;
  for (let timer = first; timer !== undefined; timer = timer.next) {
    if (timer.id !== id) before = timer;
    else if (before === undefined) first = timer.next;
    else before.next = timer.next;
  }
}
export function clearInterval(id: number | undefined): void {
  clearTimeout(id);
}

function delayOf(ms: number | undefined): number {
  return ms !== undefined && ms >= 1 && ms <= DELAY_MS_MAX ? ms | 0 : 1;
}

function start(callback: Timer["callback"], ms: number, periodMs: number): Timer {
  lastId = (lastId % DELAY_MS_MAX) + 1;
  const timer = new Timer(lastId, callback, periodMs);
  insert(timer, ms);
  arm();
  return timer;
}

function insert(timer: Timer, ms: number): void {
  timer.dueUs = now() + ms * 1000;
  let before: Timer | undefined;
  for (let other = first; other !== undefined && other.dueUs <= timer.dueUs; other = other.next)
    before = other;
  timer.next = before === undefined ? first : before.next;
  if (before === undefined) first = timer;
  else before.next = timer;
}

function arm(): void {
  cancel(alarm);
  if (first !== undefined) alarm = after(Math.ceil((first.dueUs - now()) / 1000), ring);
  if (alarm < 0) stop("setTimeout needs one of the 16 timers of after(), and all are in use");
}

function ring(): void {
  const freeBytes = heapFreeBytes();
  for (let timer = first; timer !== undefined && timer.dueUs <= now(); timer = first) {
    first = timer.next;
    if (timer.periodMs > 0) insert(timer, timer.periodMs);
    const { callback, readyUs } = timer;
    while (readyUs > 0 && exactNow() < readyUs);
    if (typeof callback === "function") callback();
    else resolvePromise(callback, undefined);
    runJobs();
    // The other timers wait a millisecond, so that the collector can run before them.
    if (heapFreeBytes() < freeBytes - (freeBytes >> 3)) break;
  }
  arm();
}

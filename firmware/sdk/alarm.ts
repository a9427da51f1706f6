/** One-shot timers. They wait in one list, earliest first, which shares the system's single alarm. */
import { POOL_FULL } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";
import { CALLBACK_ALARM, setCallback } from "./timer";

const AFTER_MAX: i32 = 16;
const NEVER: u64 = u64.MAX_VALUE;

/** An object that an Alarm calls. It is needed because a method cannot be passed as a callback. */
export interface AlarmListener {
  onAlarm(): void;
}

class Entry {
  dueUs: u64 = 0;
  next: Entry | null = null;
  listener: AlarmListener | null = null;
  callback: (() => void) | null = null;
  id: i32 = 0;
}

let first: Entry | null = null;
let lastId: i32 = 0;

/** A one-shot timer that calls an object. Unlike with `after()`, any number of them can be pending. */
export class Alarm {
  private readonly entry: Entry = new Entry();

  /**
   * Calls `listener.onAlarm()` `ms` milliseconds after `now()`. This replaces any time that was set before.
   */
  set(ms: u32, listener: AlarmListener): void {
    remove(this.entry);
    this.entry.listener = listener;
    insert(this.entry, ms);
  }
  /** Works like `set()`, for waits from 100 microseconds. */
  setMicroseconds(us: u32, listener: AlarmListener): void {
    remove(this.entry);
    this.entry.listener = listener;
    insertAfter(this.entry, max<u32>(us, 100));
  }
  cancel(): void {
    remove(this.entry);
  }
  get isSet(): bool {
    return this.entry.listener !== null;
  }
}

/**
 * Calls `callback` once, `ms` milliseconds (1 ms to 49 days) after `now()`. You can also call it from
 * callbacks. Returns an id above 0 for `cancel()`, or -POOL_FULL if 16 timers are already pending.
 */
export function after(ms: u32, callback: () => void): i32 {
  const pool = memory.data(AFTER_MAX * offsetof<Entry>());
  for (let index = 0; index < AFTER_MAX; index += 1) {
    const entry = changetype<Entry>(pool + index * offsetof<Entry>());
    if (entry.callback !== null) continue;
    lastId = lastId == i32.MAX_VALUE ? 1 : lastId + 1;
    entry.id = lastId;
    entry.callback = callback;
    insert(entry, ms);
    return lastId;
  }
  return -POOL_FULL;
}

/** Cancels a timer of `after()`. Returns false if the timer has already run or was already cancelled. */
export function cancel(id: i32): bool {
  let entry = first;
  while (entry !== null && entry.id != id) entry = entry.next;
  if (entry === null || id <= 0) return false;
  remove(entry);
  return true;
}

/** Sets or clears the one timer that `setTimeout` and `sleep` share in an app in TypeScript. */
export function callAt(dueUs: u64, callback: (() => void) | null): void {
  const entry = changetype<Entry>(memory.data(offsetof<Entry>(), 8));
  remove(entry);
  entry.callback = callback;
  if (callback !== null) insertAfter(entry, dueUs - min(dueUs, tardi.now_us()));
}

function insert(entry: Entry, ms: u32): void {
  // Even 0 takes time: a callback that asks for itself must not keep all later ones waiting.
  insertAfter(entry, <u64>max<u32>(ms, 1) * 1000);
}

function insertAfter(entry: Entry, us: u64): void {
  setCallback(CALLBACK_ALARM, ring);
  entry.dueUs = tardi.now_us() + us;
  let before: Entry | null = null;
  let behind = first;
  while (behind !== null && behind.dueUs <= entry.dueUs) {
    before = behind;
    behind = behind.next;
  }
  entry.next = behind;
  if (before === null) setFirst(entry);
  else before.next = entry;
}

function remove(entry: Entry): void {
  if (first === entry) setFirst(entry.next);
  let before = first;
  while (before !== null && before.next !== entry) before = before.next;
  if (before !== null) before.next = entry.next;
  entry.listener = null;
  entry.callback = null;
}

function setFirst(entry: Entry | null): void {
  first = entry;
  tardi.alarm(entry === null ? NEVER : entry.dueUs);
}

function ring(): void {
  const entry = first;
  if (entry === null) return;
  const listener = entry.listener;
  const callback = entry.callback;
  remove(entry);
  if (listener !== null) listener.onAlarm();
  else if (callback !== null) callback();
}

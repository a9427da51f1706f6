/** Numbers that survive a power failure. Each has a budget of writes to flash. */

import { STORED_MAX } from "../../assembly/codec/limits.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import { Alarm, AlarmListener } from "./alarm";
import { announce, USES_WRITES_A_DAY } from "./announce";
import { noteStored } from "./kept-states";
import { askForLargeTables, HAS_LARGE_TABLES } from "./large-tables";
import { commitPiece, declarePiece, digestOfBytes, lastingUs, RETAINS, TOTAL, wasRestored } from "./retained";
import { poweredBeforeBootMs } from "./sleep";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";

/** As in firmware/system/app.ts. */
const LATEST_SLOT: u32 = 0x202;
const ENTRY_SLOT: u32 = 0x203;
const DAY_MS: u32 = 86_400_000;
/** How many writes may follow each other without delay, such as when somebody turns a knob. */
const BURST: i64 = 10;
/** In an app that powers down, what is added waits this long for its write to flash, or one period if that is longer. */
const UNSAVED_MS: i64 = 21_600_000;
/** A power-down of unknown length counts as this part of that time. */
const UNKNOWN_SHARE: i64 = 16;

/** What a number keeps through a power-down. Its times are those of `lastingUs()`. */
@unmanaged
class Unsaved {
  current: f64 = 0;
  /** If the flash has another value, it is the newer one. */
  written: f64 = 0;
  spentUntilMs: i64 = 0;
  /** When `current` must be written, if it differs from `written`. */
  dueMs: i64 = 0;
}

/**
 * A number that is kept in flash. A power failure during a write leaves either the old value or the new one.
 * `status` is 0 or -CAPABILITY_DENIED, or -ARGUMENT if the name is used twice or `writesADay` is 0.
 */
export class Stored implements AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  private current: f64;
  private written: f64;
  /** Uptime up to which the budget is spent. */
  private spentUntilMs: i64 = 0;

  constructor(
    private readonly index: i32,
    initial: f64,
    private readonly periodMs: u32,
  ) {
    const value = tardi.stored_read(index, initial);
    this.current = value;
    this.written = value;
  }
  get status(): i32 {
    return min(this.index, 0);
  }
  get value(): f64 {
    return this.current;
  }
  /**
   * The value in flash, which survives a reset or power failure. A meter that reports this never runs
   * backwards.
   */
  get saved(): f64 {
    return this.written;
  }
  /** Sets the value and calls `save()`. */
  set(value: f64): i32 {
    this.change(value);
    return this.save();
  }
  /**
   * Adds to the value in RAM. It is written within one day divided by `writesADay`, and before a planned restart. An app in
   * TypeScript keeps it through power-downs, and writes it every six hours.
   */
  add(amount: f64): void {
    this.change(this.current + amount);
    if (!this.alarm.isSet) this.alarm.set(this.periodMs, this);
  }
  /**
   * Writes the value to flash, and returns 0. Up to ten writes can come in a burst. Beyond that it returns 1,
   * and writes as soon as `writesADay` allows. Returns -JOURNAL_FAILED if the flash is worn out.
   */
  save(): i32 {
    if (!RETAINS) return this.write();
    const status = this.write();
    this.noteUnsaved(status == 0 ? UNSAVED_MS : 0, status == 0);
    return status;
  }
  /** @internal */
  onAlarm(): void {
    this.save();
  }
  /**
   * Goes on from the last power-down. `digest` is that of the number's name.
   * @internal
   */
  resume(digest: u32): void {
    if (this.index < 0) return;
    const bytes = offsetof<Unsaved>();
    const at = declarePiece(TOTAL, digest, memory.data(offsetof<Unsaved>(), 8), bytes, this.index);
    store<usize>(unsavedPieces() + 4 * this.index, at);
    const last = changetype<Unsaved>(at);
    if (!wasRestored || reinterpret<u64>(last.written) != reinterpret<u64>(this.written)) {
      if (at != 0) memory.fill(at, 0, bytes);
      return this.noteUnsaved(0, true);
    }
    if (poweredBeforeBootMs(true) != 0) this.spentUntilMs = last.spentUntilMs;
    else last.dueMs -= max<i64>(UNSAVED_MS, this.periodMs) / UNKNOWN_SHARE;
    if (reinterpret<u64>(last.current) == reinterpret<u64>(this.written)) return;
    this.change(last.current);
    if (last.dueMs <= <i64>(lastingUs() / 1000)) this.save();
    else this.alarm.set(this.periodMs, this);
  }

  /** Updates what survives a power-down. A value that is not in flash must be written within `waitMs`. */
  private noteUnsaved(waitMs: i64, survivesCrash: bool): void {
    const at = this.index < 0 ? 0 : load<usize>(unsavedPieces() + 4 * this.index);
    if (at == 0) return;
    const last = changetype<Unsaved>(at);
    const dueMs = <i64>(lastingUs() / 1000) + waitMs;
    const wasSaved = reinterpret<u64>(last.current) == reinterpret<u64>(last.written);
    last.dueMs = wasSaved ? dueMs : min(dueMs, last.dueMs);
    last.current = this.current;
    last.written = this.written;
    last.spentUntilMs = this.spentUntilMs;
    if (survivesCrash) commitPiece(at);
  }

  private write(): i32 {
    this.alarm.cancel();
    if (this.index < 0 || reinterpret<u64>(this.current) == reinterpret<u64>(this.written))
      return this.status;
    const nowMs = <i64>(lastingUs() / 1000);
    const waitMs = this.spentUntilMs - nowMs - (BURST - 1) * this.periodMs;
    if (waitMs > 0) {
      this.alarm.set(<u32>waitMs, this);
      return 1;
    }
    this.spentUntilMs = max(this.spentUntilMs, nowMs) + this.periodMs;
    const status = tardi.stored_write(this.index, this.current);
    if (status == 0) this.written = this.current;
    else this.alarm.set(this.periodMs, this);
    return status;
  }

  private change(value: f64): void {
    this.current = value;
    if (this.index >= 0) store<u64>(latestValues() + 8 * this.index, ~reinterpret<u64>(value));
    if (RETAINS) this.noteUnsaved(max<i64>(UNSAVED_MS, this.periodMs), false);
  }
}

/** Names the one entry of the key-value storage that the system writes from the app's memory before a planned restart. */
export function saveAtStop(key: usize, keyLength: u32, value: usize, length: u32): void {
  const entry = memory.data(16, 4);
  store<u32>(entry, key);
  store<u32>(entry, keyLength, 4);
  store<u32>(entry, value, 8);
  store<u32>(entry, length, 12);
  tardi.stored_write(ENTRY_SLOT, <f64>entry);
}

/**
 * The system saves these values before an update, a restart by command and a power-down. Each has its bits inverted, so that 0 stands
 * for a number that has not changed.
 */
function latestValues(): usize {
  return memory.data(8 * STORED_MAX, 8);
}

/** Returns the table with the address of each number's `Unsaved`, or 0. */
function unsavedPieces(): usize {
  return memory.data(4 * STORED_MAX, 4);
}

/**
 * Declares a number that is kept in flash. It needs the capability `storage`. Call this in setup() only.
 * Later versions of the app find the number by its name. The build rejects more than 16 numbers, or more than
 * 10,000 `writesADay` in total, which is the rate at which the flash lasts ten years.
 */
export function stored(name: string, initial: f64, writesADay: u32 = 288): Stored {
  textStart();
  textAppend(name);
  announce(USES_WRITES_A_DAY, writesADay);
  const index = writesADay == 0 ? -ARGUMENT : tardi.stored_declare(textPtr(), textLength(), writesADay);
  noteStored(tardi.stored_read(index, NaN));
  tardi.stored_write(LATEST_SLOT, <f64>latestValues());
  const number = new Stored(index, initial, DAY_MS / max<u32>(writesADay, 1));
  if (RETAINS) number.resume(digestOfBytes(0, textPtr(), textLength()));
  return number;
}

/**
 * Returns the number that an earlier version of the app has stored, or NaN. It takes one of the 16 names,
 * unless the app has large tables.
 * `name` is the address of a string, because `tardigrade/app` calls this as a primitive.
 */
export function readStored(name: usize): f64 {
  if (HAS_LARGE_TABLES) askForLargeTables();
  textStart();
  textAppend(changetype<string>(name));
  return tardi.stored_read(tardi.stored_declare(textPtr(), textLength(), 0), NaN);
}

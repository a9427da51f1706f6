/** Numbers that survive a power failure. Each has a budget of writes to flash. */

import { STORED_MAX } from "../../assembly/codec/limits.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import { Alarm, AlarmListener } from "./alarm";
import { announce, USES_WRITES_A_DAY } from "./announce";
import { noteStored } from "./kept-states";
import { askForLargeTables, HAS_LARGE_TABLES } from "./large-tables";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";

/** As in firmware/system/app.ts. */
const LATEST_SLOT: u32 = 0x202;
const ENTRY_SLOT: u32 = 0x203;
const DAY_MS: u32 = 86_400_000;
/** How many writes may follow each other without delay, such as when somebody turns a knob. */
const BURST: i64 = 10;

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
  /** Adds to the value in RAM. It is written within one day divided by `writesADay`, and before a planned restart. */
  add(amount: f64): void {
    this.change(this.current + amount);
    if (!this.alarm.isSet) this.alarm.set(this.periodMs, this);
  }
  /**
   * Writes the value to flash, and returns 0. Up to ten writes can come in a burst. Beyond that it returns 1,
   * and writes as soon as `writesADay` allows. Returns -JOURNAL_FAILED if the flash is worn out.
   */
  save(): i32 {
    this.alarm.cancel();
    if (this.index < 0 || reinterpret<u64>(this.current) == reinterpret<u64>(this.written))
      return this.status;
    const nowMs = <i64>(tardi.now_us() / 1000);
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
  /** @internal */
  onAlarm(): void {
    this.save();
  }

  private change(value: f64): void {
    this.current = value;
    if (this.index >= 0) store<u64>(latestValues() + 8 * this.index, ~reinterpret<u64>(value));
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
  return new Stored(index, initial, DAY_MS / max<u32>(writesADay, 1));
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

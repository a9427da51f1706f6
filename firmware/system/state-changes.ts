/**
 * Puts each change of a state into the outbox, so that it reaches the history at its own time after an outage.
 *
 * A report (shadow.ts) has only the present values, and nothing acknowledges it. A board can also take many seconds to
 * notice an outage. So a change becomes a numbered message whether the link seems to be up or not, and the gateway
 * uses those that its reports have missed.
 *
 * A state that changes all the time must not push the readings out of the backlog. Each state therefore has a
 * leaky bucket (the generic cell rate algorithm of ITU-T I.371). While that is full, only the newest value
 * waits. Its message then says how many changes it stands for, and since when. Only the gateway can tell
 * whether the reports have carried those.
 */
import { crc32Update } from "../../assembly/codec/crc32";
import { TelemetryKey } from "../../assembly/codec/keys.generated";
import { KIND_TELEMETRY } from "../../assembly/codec/schema.generated";
import { now_us } from "./app";
import { buildList, buildUint, VALUE_NUMBER, VALUE_TEXT } from "./build";
import { clockStamp } from "./clock";
import { hal_now_us, hal_power_ms } from "./hal";
import { outboxIsHalfFull } from "./outbox";
import { sessionIsOpen } from "./session";
import {
  buildEntry,
  EMPTY_AT,
  firstLive,
  SLOT_BYTES,
  shadowSlots,
  shadowSlotsEnd,
  TYPE,
  UNKEPT,
  WAITING_COUNT,
  WAITING_SINCE,
} from "./shadow";
import { IS_COMPONENT } from "./sizes";
import { sleepIsQuiet } from "./sleep";
import { STATES_AT_POWER_DOWN } from "./sleep-notes";
import { appStarts } from "./supervisor";
import { sequencedPush, sequencedStart } from "./telemetry";
import { NEVER } from "./timers";

/** A tick has 2 ** 20 microseconds, which is about a second and needs no division. */
const TICK_BITS: u64 = 20;
/** A state may change this often at once. After that, it keeps one change in each of the two intervals below. */
const BURST: u32 = 32;
const NUMBER_TICKS: u32 = 57;
const OTHER_TICKS: u32 = 4;
/** The values with which an app starts are kept only if no session opens within this time, or before it sleeps. */
const START_TICKS: u32 = 10;
/** UNKEPT says that a slot has a new change, the value from the app's start, or a change that is counted. */
const CHANGED: u8 = 1;
const INITIAL: u8 = 2;
const COUNTED: u8 = 3;

let starts: u32 = 0;
let initialAt: u32 = 0;
/** The checksum of the states when the board powered down, or 0. */
let lastChecksum: u32 = 0;

/** Call it at boot, before any reading. */
export function stateChangesOpen(): void {
  if (hal_power_ms(1) != 0) lastChecksum = load<u32>(STATES_AT_POWER_DOWN);
}
/** Lets the next boot see that it starts with the same values, which it then need not keep again. */
export function stateChangesPowerDown(): void {
  store<u32>(STATES_AT_POWER_DOWN, checksumOfStates());
}
function checksumOfStates(): u32 {
  let sum: u32 = 0;
  for (let slot = shadowSlots(); slot < shadowSlotsEnd(); slot += SLOT_BYTES)
    sum =
      load<u8>(slot, TYPE) == VALUE_TEXT
        ? crc32Update(sum, load<u32>(slot), load<i32>(slot, 4))
        : crc32Update(sum, slot, 8);
  return sum | 1;
}

/** Keeps the changes that are due, or with `isEnding` all that have room. Returns when to call again. */
export function stateChangesPoll(now: u64, isEnding: bool): u64 {
  const tick = <u32>(now >> TICK_BITS);
  const isStart = starts != appStarts();
  starts = appStarts();
  const isKept = isStart && starts == 1 && hal_power_ms(1) != 0 && checksumOfStates() == lastChecksum;
  if (isStart) initialAt = tick + START_TICKS;
  let next = u32.MAX_VALUE;
  for (
    let slot = IS_COMPONENT && !isEnding ? firstLive() : shadowSlots();
    slot < shadowSlotsEnd();
    slot += SLOT_BYTES
  ) {
    if (isStart) store<u32>(slot, isKept ? 0 : INITIAL, UNKEPT);
    if (load<u8>(slot, UNKEPT) == CHANGED) countChange(slot, tick);
    const isInitial = load<u8>(slot, UNKEPT) == INITIAL;
    if (isInitial && sessionIsOpen()) store<u8>(slot, 0, UNKEPT);
    if (load<u8>(slot, UNKEPT) == 0) continue;
    const ticks = load<u8>(slot, TYPE) == VALUE_NUMBER ? NUMBER_TICKS : OTHER_TICKS;
    const emptyAt = max(load<u32>(slot, EMPTY_AT), tick) + ticks;
    let due = max(emptyAt, BURST * ticks) - BURST * ticks;
    if (isEnding) due = 0;
    if (isInitial && !sleepIsQuiet()) due = initialAt;
    // The gateway or the backlog makes room first.
    if (outboxIsHalfFull()) due = tick + 1;
    if (due > tick) next = min(next, due);
    else {
      store<u32>(slot, emptyAt, EMPTY_AT);
      keep(slot, tick, due);
    }
  }
  return next == u32.MAX_VALUE ? NEVER : (<u64>next) << TICK_BITS;
}

/** Keeps the changes that wait, because the app is about to end. */
export function stateChangesFlush(): void {
  stateChangesPoll(hal_now_us(), true);
}

function countChange(slot: usize, tick: u32): void {
  const count = load<u8>(slot, WAITING_COUNT);
  if (count == 0) store<u16>(slot, tick, WAITING_SINCE);
  if (count < u8.MAX_VALUE) store<u8>(slot, count + 1, WAITING_COUNT);
  store<u8>(slot, COUNTED, UNKEPT);
}

function keep(slot: usize, tick: u32, due: u32): void {
  const count = load<u8>(slot, WAITING_COUNT);
  const sinceUs = (<u64>(tick - <u16>(tick - load<u16>(slot, WAITING_SINCE)))) << TICK_BITS;
  // This also clears the count and its tick.
  store<u32>(slot, 0, UNKEPT);
  // A change has the time of its callback, as a reading has. One that waited alone has the end of its tick.
  const uptimeUs = max(now_us(), (<u64>due) << TICK_BITS);
  sequencedStart(KIND_TELEMETRY, count == 1 ? min(uptimeUs, sinceUs + (1 << TICK_BITS)) : uptimeUs);
  buildList(TelemetryKey.readings, 0);
  buildEntry(TelemetryKey.state, slot);
  clockStamp();
  if (count > 1) {
    buildUint(TelemetryKey.stateChanges, count);
    buildUint(TelemetryKey.stateSinceUs, sinceUs);
  }
  sequencedPush(0);
}

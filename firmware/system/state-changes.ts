/**
 * Puts each change of a state into the outbox, so that it reaches the history at its own time after an outage.
 *
 * A report (shadow.ts) has only the present values, and nothing acknowledges it. A board can also take many seconds to
 * notice an outage. So a change becomes a numbered message whether the link seems to be up or not, and the gateway
 * uses those that its reports have missed.
 *
 * A state that changes all the time must not push the readings out of the backlog. Each state therefore has a leaky
 * bucket (the generic cell rate algorithm of ITU-T I.371). While that is full, only the newest value waits.
 */
import { TelemetryKey } from "../../assembly/codec/keys.generated";
import { KIND_TELEMETRY } from "../../assembly/codec/schema.generated";
import { now_us } from "./app";
import { buildList, VALUE_NUMBER } from "./build";
import { outboxIsHalfFull } from "./outbox";
import { sessionIsOpen } from "./session";
import { buildEntry, EMPTY_AT, SLOT_BYTES, shadowSlots, shadowSlotsEnd, TYPE, UNKEPT } from "./shadow";
import { sleepIsQuiet } from "./sleep";
import { appStarts } from "./supervisor";
import { sequencedEnd, sequencedStart } from "./telemetry";
import { NEVER } from "./timers";

/** A tick has 2 ** 20 microseconds, which is about a second and needs no division. */
const TICK_BITS: u64 = 20;
/** A state may change this often at once. After that, it keeps one change in each of the two intervals below. */
const BURST: u32 = 32;
const NUMBER_TICKS: u32 = 57;
const OTHER_TICKS: u32 = 4;
/** The values with which an app starts are kept only if no session opens within this time, or before it sleeps. */
const START_TICKS: u32 = 10;
/** A slot has this in UNKEPT while it has the value from the app's start. */
const INITIAL: u8 = 2;

let starts: u32 = 0;
let initialAt: u32 = 0;

/** Keeps the changes that are due. Returns when to call again. */
export function stateChangesPoll(now: u64): u64 {
  const tick = <u32>(now >> TICK_BITS);
  const isStart = starts != appStarts();
  starts = appStarts();
  if (isStart) initialAt = tick + START_TICKS;
  let next = u32.MAX_VALUE;
  for (let slot = shadowSlots(); slot < shadowSlotsEnd(); slot += SLOT_BYTES) {
    if (isStart) store<u8>(slot, INITIAL, UNKEPT);
    const isInitial = load<u8>(slot, UNKEPT) == INITIAL;
    if (isInitial && sessionIsOpen()) store<u8>(slot, 0, UNKEPT);
    if (load<u8>(slot, UNKEPT) == 0) continue;
    const ticks = load<u8>(slot, TYPE) == VALUE_NUMBER ? NUMBER_TICKS : OTHER_TICKS;
    const emptyAt = max(load<u32>(slot, EMPTY_AT), tick) + ticks;
    let due = max(emptyAt, BURST * ticks) - BURST * ticks;
    if (isInitial && !sleepIsQuiet()) due = initialAt;
    // The gateway or the backlog makes room first.
    if (outboxIsHalfFull()) due = tick + 1;
    if (due > tick) next = min(next, due);
    // A change has the time of its callback, as a reading has, unless it had to wait.
    else keep(slot, emptyAt, max(now_us(), (<u64>due) << TICK_BITS));
  }
  return next == u32.MAX_VALUE ? NEVER : (<u64>next) << TICK_BITS;
}

function keep(slot: usize, emptyAt: u32, uptimeUs: u64): void {
  store<u8>(slot, 0, UNKEPT);
  store<u32>(slot, emptyAt, EMPTY_AT);
  sequencedStart(KIND_TELEMETRY, uptimeUs);
  buildList(TelemetryKey.readings, 0);
  buildEntry(TelemetryKey.state, slot);
  sequencedEnd(0);
}

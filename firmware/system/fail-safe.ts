/**
 * Fail-safe levels of outputs, and how long they may be on. They lie in RAM that survives a warm reset: the
 * base drives a declared level again before the app runs, and an app that starts again has won its pump no
 * new time.
 *
 * The time on of an output runs up while it is on, and back while it is off, as an overload relay warms and
 * cools; at its limit the output trips. Back it runs an eighth faster: an app that lets an output rest for as
 * long as it was on never meets the limit by rounding.
 *
 *   slot   +0 check u16: CRC-32 of the next six bytes, begun with that of the app's name and version
 *          +2 pin u8, from 1: 0 for an empty slot
 *          +3 bits u8   +4 time on u32
 *          +8 limit u32, 0: nothing declared since the app's start, NONE: a level alone; in ticks of 64 us
 *
 * A pin expander has a slot too. Its pin is EXPANDER plus its address, its bits are IS_EXPANDER, and in place of the
 * time it has the pins of its bus and the message that releases its outputs (app-peripherals.ts).
 *
 * The empty slot behind the others has a bit for each of the pins 0 to 63 from +4 on, which its check covers too. The bit
 * says that the pin belongs to a bus that is idle when it is high.
 */
import { crc32Update } from "../../assembly/codec/crc32";
import { ARGUMENT, OUTPUT_TRIPPED, POOL_FULL } from "../../assembly/errors/codes.generated";
import { buildSpare } from "./build";
import { hasProgramFault } from "./crash-note";
import { hal_identity, hal_now_us, hal_reset_reason } from "./hal";
import { FAIL_SAFE, FAIL_SAFE_BYTES } from "./outbox";
import { NEVER } from "./timers";

/** Levels at which what hangs on a pin is off, but for low. */
const HIGH: u32 = 1;
/** Low, and without its app the pin floats: a plain output. */
export const RELEASED: u32 = 2;
export const NO_OUTPUT: u32 = 3;
const MAX_ON_MS: u32 = 24 * 3600 * 1000;

const IS_HIGH: u32 = 1;
const IS_DRIVEN: u32 = 2;
const IS_ON: u32 = 4;
const IS_TRIPPED: u32 = 8;
const IS_EXPANDER: u32 = 16;
const EXPANDER: u32 = 0x80;

const SLOT_BYTES: usize = 12;
/** The place behind the slots: a slot that is always empty, for pins that have none. */
const NO_SLOT: usize = FAIL_SAFE + FAIL_SAFE_BYTES - SLOT_BYTES;
const BUS_BITS: usize = NO_SLOT + 4;
const BUS_PINS: u32 = 64;
const NONE: u32 = u32.MAX_VALUE;
const TICK_BITS: u64 = 6;
const SECOND: u32 = 1_000_000 >> 6;
/** What a watchdog lets an app hang for: nobody counted it. */
const HANG: u32 = 4 * SECOND;
const REASON_WATCHDOG: u32 = 2;
const IDENTITY_BYTES: i32 = 24;

/** Ticks of the clock when the times on were last brought up to date. */
let settled: u32 = 0;
/** Ticks until the first output trips, NONE while none is on that may not stay so. */
let next: u32 = NONE;
let identity: u32 = 0;
/** End of the slots in use, so that an app of plain outputs searches none. */
let top: usize = FAIL_SAFE;

function find(pin: u32): usize {
  for (let slot = FAIL_SAFE; slot < top; slot += SLOT_BYTES)
    if (load<u8>(slot, 2) == <u8>(pin + 1)) return slot;
  return NO_SLOT;
}
function bitsOf(slot: usize): u32 {
  return load<u8>(slot, 3);
}
function check(slot: usize): u16 {
  return <u16>crc32Update(identity, slot + 2, slot == NO_SLOT ? 10 : 6);
}
function set(slot: usize, bits: u32, ticks: u32): void {
  store<u8>(slot, <u8>bits, 3);
  store<u32>(slot, ticks, 4);
  store<u16>(slot, check(slot));
}

/** Takes over what a warm reset left of the same app. */
export function failSafeOpen(kept: bool): void {
  const text = buildSpare();
  for (let which = 1; which < 3; which += 1)
    identity = crc32Update(identity, text, hal_identity(which, text, IDENTITY_BYTES));
  for (let slot = FAIL_SAFE; slot <= NO_SLOT; slot += SLOT_BYTES) {
    if (!kept || load<u16>(slot) != check(slot)) memory.fill(slot, 0, SLOT_BYTES);
    if (load<u8>(slot, 2) != 0) top = slot + SLOT_BYTES;
    if ((bitsOf(slot) & IS_ON) != 0)
      set(
        slot,
        bitsOf(slot) & ~IS_ON,
        load<u32>(slot, 4) + (hal_reset_reason() == REASON_WATCHDOG || hasProgramFault() ? HANG : 0),
      );
  }
}
/** The app starts anew, and declares its outputs again; until it does, their levels hold. */
export function failSafeRestart(): void {
  for (let slot = FAIL_SAFE; slot < NO_SLOT; slot += SLOT_BYTES) store<u32>(slot, 0, 8);
}

/** The first declaration of a pin since the app's start counts. */
export function failSafeDeclare(pin: u32, off: u32, maxOnMs: u32): i32 {
  if (maxOnMs > MAX_ON_MS) return -ARGUMENT;
  const isPlain = off >= RELEASED && maxOnMs == 0;
  let slot = find(pin);
  if (slot == NO_SLOT) {
    if (isPlain) return 0;
    if (top == NO_SLOT) return -POOL_FULL;
    slot = top;
    top += SLOT_BYTES;
    store<u8>(slot, <u8>(pin + 1), 2);
  }
  if (load<u32>(slot, 8) != 0) return isPlain && off == RELEASED ? 0 : -ARGUMENT;
  // Two ticks more: an app that switches off at the limit itself is not too late.
  if (!isPlain) store<u32>(slot, maxOnMs == 0 ? NONE : <u32>((<u64>maxOnMs * 1000) >> TICK_BITS) + 2, 8);
  const level: u32 = off >= RELEASED ? 0 : off == HIGH ? IS_DRIVEN | IS_HIGH : IS_DRIVEN;
  set(slot, (bitsOf(slot) & IS_TRIPPED) | level, load<u32>(slot, 4));
  return 0;
}
/** Notes a pin expander, unless it is known already. */
export function failSafeDeclareExpander(address: u32, facts: u32): i32 {
  for (let slot = FAIL_SAFE; slot < top; slot += SLOT_BYTES)
    if (load<u8>(slot, 2) == EXPANDER + address && load<u32>(slot, 4) == facts) return 0;
  if (top == NO_SLOT) return -POOL_FULL;
  store<u8>(top, <u8>(EXPANDER + address), 2);
  set(top, IS_EXPANDER, facts);
  top += SLOT_BYTES;
  return 0;
}
/** Returns the slot of the first expander behind this one, or 0. The slot 0 lies before all. */
export function failSafeNextExpander(after: usize): usize {
  for (let slot = max(after + SLOT_BYTES, FAIL_SAFE); slot < top; slot += SLOT_BYTES)
    if (bitsOf(slot) == IS_EXPANDER) return slot;
  return 0;
}
export function expanderAddress(slot: usize): u32 {
  return load<u8>(slot, 2) - EXPANDER;
}
export function expanderFacts(slot: usize): u32 {
  return load<u32>(slot, 4);
}

/** Notes whether a pin must be pulled up without its app. */
export function failSafeDeclareBus(pin: u32, isBus: bool): void {
  if (pin >= BUS_PINS || isBus == failSafeIsBus(pin)) return;
  const at = BUS_BITS + (pin >> 3);
  store<u8>(at, <u8>(<u32>load<u8>(at) ^ (1 << (pin & 7))));
  store<u16>(NO_SLOT, check(NO_SLOT));
}
export function failSafeIsBus(pin: u32): bool {
  return pin < BUS_PINS && ((<u32>load<u8>(BUS_BITS + (pin >> 3)) >> (pin & 7)) & 1) != 0;
}

/** Whether the pin is driven without its app. */
export function failSafeIsDriven(pin: u32): bool {
  return (bitsOf(find(pin)) & IS_DRIVEN) != 0;
}
/** Whether the output is off when it is high. */
export function failSafeIsHigh(pin: u32): bool {
  return (bitsOf(find(pin)) & IS_HIGH) != 0;
}

/** Returns how long an output that was just switched may stay on, or NEVER if it is off or has no limit. */
export function output_left_us(pin: u32): u64 {
  const slot = find(pin);
  const ticks = <i32>(load<u32>(slot, 8) - load<u32>(slot, 4));
  return (bitsOf(slot) & IS_ON) == 0 ? NEVER : (<u64>max(ticks, 0)) << TICK_BITS;
}
/** Works like failSafeIsHigh(), for a port whose interrupt enforces the limits. */
export function output_is_off_high(pin: u32): u32 {
  return bitsOf(find(pin)) & IS_HIGH;
}

/** Switches an output: 0, or -OUTPUT_TRIPPED when it may not be on. Switching off ends a trip. */
export function failSafeSwitch(pin: u32, on: bool): i32 {
  const slot = find(pin);
  if (slot == NO_SLOT) return 0;
  failSafeSettle();
  const bits = bitsOf(slot);
  const time = load<u32>(slot, 4);
  const limit = load<u32>(slot, 8);
  if (!on) set(slot, bits & ~(IS_ON | IS_TRIPPED), time);
  else if ((bits & IS_TRIPPED) != 0) return -OUTPUT_TRIPPED;
  else if (limit - 1 < NONE - 1 && (bits & IS_ON) == 0) {
    set(slot, bits | IS_ON, time);
    // Counted as on, it trips at the next poll, which tells of it; the pin stays off.
    if (time >= limit) return -OUTPUT_TRIPPED;
  }
  return 0;
}
/** The base switches it off: for good, if its time is up. */
export function failSafeStop(pin: u32): void {
  const slot = find(pin);
  if ((bitsOf(slot) & IS_ON) == 0) return;
  failSafeSettle();
  const time = load<u32>(slot, 4);
  set(slot, (bitsOf(slot) & ~IS_ON) | (time < load<u32>(slot, 8) ? 0 : IS_TRIPPED), time);
}

/** Brings the times on up to date. A pin that has been on for as long as it may, or -1. */
export function failSafeSettle(): i32 {
  const ticks = <u32>(hal_now_us() >> TICK_BITS);
  const past = ticks - settled;
  const rest = past + (past >> 3);
  let over = -1;
  next = NONE;
  settled = ticks;
  for (let slot = FAIL_SAFE; slot < top; slot += SLOT_BYTES) {
    let time = load<u32>(slot, 4);
    if ((bitsOf(slot) & IS_ON) != 0) {
      time += past;
      const left = load<u32>(slot, 8) - time;
      if (<i32>left <= 0) over = <i32>load<u8>(slot, 2) - 1;
      next = min(next, left);
    } else if (time == 0 || bitsOf(slot) == IS_EXPANDER) continue;
    else time = time > rest ? time - rest : 0;
    set(slot, bitsOf(slot), time);
  }
  return over;
}
/**
 * When to settle next: within a second while an output is on, so that a reset forgets no more of its time.
 */
export function failSafeDeadline(now: u64): u64 {
  return next == NONE ? NEVER : now + ((<u64>min(next, SECOND)) << TICK_BITS);
}

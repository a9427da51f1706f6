/**
 * Pins and ADC of the app, and the pin status message: sent when something changed, at most once a second.
 * Whatever ends the app puts its pins back as they are at power-on, or at the level that it declared
 * (fail-safe.ts). The pins of a bus keep their pull-up, because a low TX pin can jam an RS-485 pair for all boards, and a
 * low chip select selects its part.
 */
import { PinStatusKey, PinStatusPinsKey } from "../../assembly/codec/keys.generated";
import { CAPABILITY_PULSES, KIND_PIN_STATUS } from "../../assembly/codec/schema.generated";
import {
  ARGUMENT,
  OUTPUT_TRIPPED,
  PIN_INVALID,
  POOL_FULL,
  SEVERITY_ERROR,
} from "../../assembly/errors/codes.generated";
import { bootNumber } from "./boot";
import { buildElement, buildEnd, buildList, buildStart, buildUint, built } from "./build";
import { LINE_RELEASED } from "./buses/line";
import { isSumming, unlessSumming } from "./checksum";
import { SYSTEM, SYSTEM_BYTES } from "./crash-log";
import {
  failSafeDeclare,
  failSafeDeclareBus,
  failSafeIsBus,
  failSafeIsDriven,
  failSafeIsHigh,
  failSafeOpen,
  failSafeSettle,
  failSafeStop,
  failSafeSwitch,
  NO_OUTPUT,
  RELEASED,
} from "./fail-safe";
import {
  hal_adc_microvolts,
  hal_adc_read,
  hal_line,
  hal_peripherals_reset,
  hal_pin_mode,
  hal_pin_read,
  hal_pin_write,
} from "./hal";
import { linkSend } from "./link";
import { reserve } from "./memory";
import { PINS_MAX } from "./sizes";
import { errorAdd } from "./telemetry";
import { NEVER } from "./timers";

const STATUS_US: u64 = 1_000_000;
const MODE_OFF: u32 = 0;
const MODE_INPUT: u32 = 1;
const MODE_OUTPUT: u32 = 2;
const MODE_PWM: u32 = 3;
const MODE_ANALOG: u32 = 4;
/** Added to a mode for the board: the output begins high, without having been low; an input is pulled up. */
const BEGINS_HIGH: u32 = 4;
const MODE_PULLED_UP: u32 = MODE_INPUT + BEGINS_HIGH;
const MODE_OUTPUT_HIGH: u32 = MODE_OUTPUT + BEGINS_HIGH;
const FULL: u32 = 65535;
/** Pin numbers of ADC channels in the status, apart from the digital ones. */
const ANALOG_BASE: u32 = 128;

/** Each pin in use: +0 pin u8, +1 mode u8, +2 value u16. */
const table: usize = reserve(<usize>PINS_MAX * 4);
/** For each entry the number of the capability whose bus has the pin, else 0. */
const claims: usize = reserve(PINS_MAX);
let count: u32 = 0;
let changed: bool = false;
let statusAt: u64 = 0;

function entry(index: u32): usize {
  return table + <usize>index * 4;
}
function find(pin: u32): usize {
  for (let index: u32 = 0; index < count; index += 1) if (load<u8>(entry(index)) == pin) return entry(index);
  return 0;
}
function claimOf(at: usize): usize {
  return claims + ((at - table) >> 2);
}
function note(at: usize, value: u32): void {
  if (load<u16>(at, 2) == value) return;
  store<u16>(at, <u16>value, 2);
  changed = true;
}
function use(pin: u32, mode: u32, value: u32): i32 {
  let at = find(pin);
  if (at == 0) {
    at = entry(count);
    count += 1;
    store<u8>(at, <u8>pin);
  }
  store<u8>(at, <u8>mode, 1);
  store<u16>(at, <u16>value, 2);
  changed = true;
  return 0;
}

/** What an output's value is while it is off; an input's is that of its pull. */
function offValue(pin: u32, mode: u32): u32 {
  if (mode > BEGINS_HIGH) return 1;
  if (mode < MODE_OUTPUT || !failSafeIsHigh(pin)) return 0;
  return mode == MODE_PWM ? FULL : 1;
}
/** An output begins off. */
function setMode(pin: u32, mode: u32): i32 {
  if (count == PINS_MAX && find(pin) == 0) return -POOL_FULL;
  const value = offValue(pin, mode);
  const idlesHigh = mode == MODE_OFF && failSafeIsBus(pin);
  const status = hal_pin_mode(pin, idlesHigh ? MODE_PULLED_UP : value == 0 ? mode : mode | BEGINS_HIGH);
  if (status != 0) return status;
  failSafeStop(pin);
  return use(pin, mode & MODE_PWM, value);
}

/** Restores the levels that the app had declared before a reset, first of all at boot. */
export function pinsOpen(kept: bool): void {
  failSafeOpen(kept);
  for (let pin: u32 = 0; pin < ANALOG_BASE; pin += 1)
    if (failSafeIsDriven(pin) || failSafeIsBus(pin)) release(pin);
}
/** The app is gone: its pins are as at power-on, idle if they were a bus's, or off at the level that it declared. */
export function pinsRelease(): void {
  // Outputs are off before their PWM stops, and a UART stops before it loses its pins.
  releaseUnclaimed();
  hal_peripherals_reset();
  memory.fill(claims, 0, PINS_MAX);
  releaseUnclaimed();
}
function releaseUnclaimed(): void {
  for (let index: u32 = 0; index < count; index += 1) {
    if (load<u8>(claims + index) != 0) continue;
    const pin = <u32>load<u8>(entry(index));
    if (pin >= ANALOG_BASE) use(pin, MODE_OFF, 0);
    else release(pin);
  }
}
function release(pin: u32): void {
  setMode(pin, failSafeIsDriven(pin) ? MODE_OUTPUT : MODE_OFF);
}
/** Holds every output at the level at which it is off. */
export function pinsSwitchOff(): void {
  for (let index: u32 = 0; index < count; index += 1)
    if (drives(load<u8>(entry(index), 1))) setMode(load<u8>(entry(index)), MODE_OUTPUT);
}
/** Switches off what has been on for as long as it may. */
export function pinsTrip(now: u64): void {
  for (let pin = failSafeSettle(); pin >= 0; pin = failSafeSettle()) {
    setMode(pin, load<u8>(find(pin), 1));
    errorAdd(OUTPUT_TRIPPED, SEVERITY_ERROR, SYSTEM, SYSTEM_BYTES, pin, now);
  }
}
export function pinsAnnounce(): void {
  changed = true;
}

export function pinMode(pin: u32, mode: u32): i32 {
  return declare(pin, mode, drives(mode) ? RELEASED : NO_OUTPUT, 0);
}
/** `off`: level at which it is off, or RELEASED. `maxOnMs`: how long it may be on, 0 for ever. */
export function pinOutput(pin: u32, mode: u32, off: u32, maxOnMs: u32): i32 {
  return !drives(mode) || off > RELEASED ? -ARGUMENT : declare(pin, mode, off, maxOnMs);
}
function drives(mode: u32): bool {
  return mode == MODE_OUTPUT || mode == MODE_PWM;
}
function declare(pin: u32, mode: u32, off: u32, maxOnMs: u32): i32 {
  if (pin >= ANALOG_BASE || mode == MODE_ANALOG || mode > MODE_OUTPUT_HIGH) return -ARGUMENT;
  const at = find(pin);
  if (at != 0 && load<u8>(claimOf(at)) != 0) return -PIN_INVALID;
  const status = failSafeDeclare(pin, off, maxOnMs);
  if (status != 0) return status;
  failSafeDeclareBus(pin, false);
  return setMode(pin, mode);
}

/** Gives a free pin to a kind of bus. Buses of one kind may share it, as parts share SPI's clock. */
export function pinClaim(pin: u32, capability: u32): i32 {
  if (pinIsClaimed(pin, capability)) return 0;
  const at = find(pin);
  if (at != 0 && load<u8>(at, 1) != MODE_OFF) return -PIN_INVALID;
  let status = pinMode(pin, MODE_PULLED_UP);
  if (status < 0) return status;
  status = hal_line(pin, LINE_RELEASED, 0);
  if (status < 0) {
    setMode(pin, MODE_OFF);
    return status;
  }
  store<u8>(claimOf(find(pin)), <u8>ctz(capability));
  // A strip of pixels is idle when its pin is low.
  failSafeDeclareBus(pin, capability != CAPABILITY_PULSES);
  return 0;
}
export function pinIsClaimed(pin: u32, capability: u32): bool {
  const at = find(pin);
  return at != 0 && (<u32>1) << load<u8>(claimOf(at)) == capability;
}
export function pinsHaveOutput(): bool {
  for (let index: u32 = 0; index < count; index += 1) if (drives(load<u8>(entry(index), 1))) return true;
  return false;
}
export function pinIsInput(pin: u32): bool {
  const at = find(pin);
  return at != 0 && load<u8>(at, 1) == MODE_INPUT && load<u8>(claimOf(at)) == 0;
}

/** Level 0 or 1; with MODE_PWM a share of full scale, 0 to 65535. */
export function pinWrite(pin: u32, value: u32): i32 {
  const at = find(pin);
  const mode: u32 = at == 0 ? MODE_OFF : load<u8>(at, 1);
  if (mode < MODE_OUTPUT || value > FULL) return -ARGUMENT;
  if (mode == MODE_OUTPUT && value > 1) value = 1;
  let status = failSafeSwitch(pin, value != offValue(pin, mode));
  if (status == 0) status = hal_pin_write(pin, value);
  if (status == 0) note(at, value);
  return status;
}

export function pinRead(pin: u32): i32 {
  const at = find(pin);
  if (at == 0) return -ARGUMENT;
  const level = hal_pin_read(pin);
  if (level >= 0 && load<u8>(at, 1) < MODE_OUTPUT) note(at, <u32>level);
  return level;
}

/**
 * Reads the ADC, in microvolts if ANALOG_BASE is added to the channel. The status leaves the value out, because
 * noise would send a status a second.
 */
export function adcRead(request: u32): i32 {
  if (request >= 2 * ANALOG_BASE) return -ARGUMENT;
  const pin = request | ANALOG_BASE;
  const at = find(pin);
  if (at == 0 ? count < <u32>PINS_MAX : load<u8>(at, 1) == MODE_OFF) use(pin, MODE_ANALOG, 0);
  return request < ANALOG_BASE ? hal_adc_read(request) : hal_adc_microvolts(request - ANALOG_BASE);
}

export function pinsDeadline(): u64 {
  return changed && count > 0 ? statusAt : NEVER;
}

export function pinsSend(now: u64): void {
  if (!changed || count == 0 || (now < statusAt && !isSumming())) return;
  buildStart(KIND_PIN_STATUS);
  buildUint(PinStatusKey.boot, unlessSumming(bootNumber()));
  buildUint(PinStatusKey.uptimeUs, unlessSumming(now));
  buildList(PinStatusKey.pins, count);
  for (let index: u32 = 0; index < count; index += 1) {
    buildElement();
    buildUint(PinStatusPinsKey.pin, load<u8>(entry(index)));
    buildUint(PinStatusPinsKey.mode, load<u8>(entry(index), 1));
    buildUint(PinStatusPinsKey.value, load<u16>(entry(index), 2));
  }
  const length = buildEnd();
  if (length < 0 || linkSend(built(), length) == 0) changed = false;
  if (!isSumming()) statusAt = now + STATUS_US;
}

/**
 * Packs consecutive messages of one boot into a record of the backlog, and unpacks them again. A batch of
 * readings keeps every time and every value exactly, in about a fifth of its bytes. It loses its logical
 * timestamp and its trace. Other messages are kept as they are. So is a batch with a metric beyond the first 16,
 * which the firmware from before a rollback could not unpack.
 *
 *   record    sequence number of the first message, then the messages
 *   message   count of readings u8, then the readings; or 0, a length, and the encoded message
 *   reading   metric << 4 | form << 1 | has a step, u8; the step of time, if it has one; the value
 *
 * Numbers are LEB128, and signed ones are zigzag-encoded. Without a step, the first reading of a message
 * repeats the last step, and any other reading has the time of the one before.
 */

import {
  CommonKey,
  DropKey,
  TelemetryKey,
  TelemetryReadingsKey,
} from "../../../assembly/codec/keys.generated";
import { KIND_DROP, KIND_TELEMETRY, METRICS_MAX } from "../../../assembly/codec/schema.generated";
import { buildElement, buildEnd, buildFloat, buildList, buildStart, buildUint, built } from "../build";
import {
  flashMemory,
  messageMemory,
  PAYLOAD_BYTES_MAX,
  PREVIOUS_VALUES,
  UNPACKED,
  WRITTEN,
} from "../flash-area";
import { parse, parseBits, parseFind, parseLength, parseUint } from "../parse";
import { divide } from "./divide";
import { FlashLog } from "./log";

/** Forms 0 to 3 have that many decimals, and store the difference to the metric's previous value. */
const FORM_FLOAT32: u32 = 4;
/** Forms 5 to 7 store the lowest 6 to 8 bytes of a double, whose other bytes are the previous value's. */
const FORM_FLOAT64: u32 = 7;
const DECIMAL_MAX: f64 = 1e12;
const TOKENS_A_READING: i32 = 4;
/** A reading's head, a step and a value. */
const READING_BYTES_MAX: u32 = 1 + 9 + 8;

let at: usize = 0;
let end: usize = 0;
let sequence: u32 = 0;
let timeUs: u64 = 0;
let stepUs: i64 = 0;

export function packStart(firstSequence: u32): void {
  start(flashMemory(WRITTEN), PAYLOAD_BYTES_MAX);
  putNumber(firstSequence);
}
export function packedBytes(): u32 {
  return <u32>(at - flashMemory(WRITTEN));
}

/** Adds the next message, and leaves it parsed. Returns false if the record may have no room for it. */
export function pack(message: usize, length: u32): bool {
  let count = readingsIn(parse(message, length));
  for (let index: u32 = 0; index < count; index += 1)
    if (<i32>parseBits(readingToken(index)) >= METRICS_MAX) count = 0;
  if (at + 3 + (count == 0 ? length : count * READING_BYTES_MAX) > end) return false;
  putBytes(count, 1);
  if (count == 0) {
    putNumber(length);
    memory.copy(at, message, length);
    at += length;
  }
  for (let index: u32 = 0; index < count; index += 1) {
    const token = readingToken(index);
    const metric = <u32>parseBits(token);
    const step = <i64>(parseUint(TelemetryKey.uptimeUs) + parseBits(token + 1) - timeUs);
    const hasStep = step != (index == 0 ? stepUs : 0);
    const head = at;
    at += 1;
    if (hasStep) putStep(step);
    timeUs += step;
    store<u8>(head, <u8>((metric << 4) | (putValue(metric, parseBits(token + 2)) << 1) | u32(hasStep)));
  }
  return true;
}

export function unpackStart(log: FlashLog, record: u32): void {
  start(flashMemory(UNPACKED), log.read(record, flashMemory(UNPACKED), PAYLOAD_BYTES_MAX));
  sequence = <u32>takeNumber();
}

/** Encodes the next message at messageMemory, and returns its length. Returns 0 after the last message. */
export function unpack(boot: u32): u32 {
  if (at >= end) return 0;
  const count = <u32>takeBytes(1);
  const length = count == 0 ? <u32>takeNumber() : <u32>max(unpackReadings(boot, count), 0);
  memory.copy(messageMemory(), count == 0 ? at : built(), length);
  if (count == 0) at += length;
  sequence += 1;
  return length;
}

/** Returns how many readings the parsed message holds, or reports as dropped. */
export function readingsStoodFor(kind: i32): u32 {
  return kind == <i32>KIND_DROP ? <u32>parseUint(DropKey.readings) : readingsIn(kind);
}
/** Returns the latest uptime in the parsed message. A drop record may have the uptime of a later boot. */
export function latestUptimeUs(kind: i32): u64 {
  if (kind == <i32>KIND_DROP) return 0;
  const count = readingsIn(kind);
  return parseUint(CommonKey.uptimeUs) + (count == 0 ? 0 : parseBits(readingToken(count - 1) + 1));
}

function readingsIn(kind: i32): u32 {
  return kind == <i32>KIND_TELEMETRY ? parseLength(parseFind(TelemetryKey.readings)) : 0;
}
/** Returns the token of a reading's metric. Its offset and its value follow. */
function readingToken(index: u32): i32 {
  return parseFind(TelemetryKey.readings) + 2 + <i32>index * TOKENS_A_READING;
}

function start(buffer: usize, length: u32): void {
  at = buffer;
  end = buffer + length;
  timeUs = 0;
  stepUs = 0;
  memory.fill(flashMemory(PREVIOUS_VALUES), 0, METRICS_MAX * 8);
}

function unpackReadings(boot: u32, count: u32): i32 {
  let startUs: u64 = 0;
  for (let index: u32 = 0; index < count; index += 1) {
    const head = <u32>takeBytes(1);
    if ((head & 1) != 0) takeStep();
    if ((head & 1) != 0 || index == 0) timeUs += stepUs;
    if (index == 0) {
      startUs = timeUs;
      buildStart(KIND_TELEMETRY);
      buildUint(TelemetryKey.boot, boot);
      buildUint(TelemetryKey.seq, sequence);
      buildUint(TelemetryKey.uptimeUs, startUs);
      buildList(TelemetryKey.readings, count);
    }
    buildElement();
    buildUint(TelemetryReadingsKey.metric, head >> 4);
    buildUint(TelemetryReadingsKey.offsetUs, timeUs - startUs);
    buildFloat(TelemetryReadingsKey.value, takeValue(head >> 4, (head >> 1) & 7));
  }
  return buildEnd();
}

/** Stores the difference to the last step. Its lowest bit says that it counts microseconds, not ms. */
function putStep(step: i64): void {
  const change = step - stepUs;
  const changeMs = divide(change, 1000);
  putSigned(changeMs * 1000 == change ? changeMs << 1 : (change << 1) | 1);
  stepUs = step;
}
function takeStep(): void {
  const change = takeSigned();
  stepUs += (change >> 1) * ((change & 1) == 0 ? 1000 : 1);
}

/** Returns the form in which it has stored the value. */
function putValue(metric: u32, bits: u64): u32 {
  const slot = flashMemory(PREVIOUS_VALUES) + metric * 8;
  const previous = load<f64>(slot);
  const value = reinterpret<f64>(bits);
  store<u64>(slot, bits);
  for (let decimals: u32 = 0; decimals < FORM_FLOAT32; decimals += 1) {
    const whole = scaled(value, decimals);
    if (reinterpret<u64>(<f64>whole / scaleOf(decimals)) != bits) continue;
    putSigned(whole - scaled(previous, decimals));
    return decimals;
  }
  if (<f64>(<f32>value) == value) {
    putBytes(reinterpret<u32>(<f32>value), 4);
    return FORM_FLOAT32;
  }
  const changed = <u32>((bits ^ reinterpret<u64>(previous)) >> 48);
  const form = FORM_FLOAT64 - u32(changed <= 0xff) - u32(changed == 0);
  putBytes(bits, form + 1);
  return form;
}
function takeValue(metric: u32, form: u32): f64 {
  const slot = flashMemory(PREVIOUS_VALUES) + metric * 8;
  if (form < FORM_FLOAT32)
    store<f64>(slot, <f64>(scaled(load<f64>(slot), form) + takeSigned()) / scaleOf(form));
  else if (form == FORM_FLOAT32) store<f64>(slot, <f64>reinterpret<f32>(<u32>takeBytes(4)));
  else {
    memory.copy(slot, at, form + 1);
    at += form + 1;
  }
  return load<f64>(slot);
}

function scaleOf(decimals: u32): f64 {
  let scale: u32 = 1;
  for (let left = decimals; left > 0; left -= 1) scale *= 10;
  return <f64>scale;
}
/** Returns 0 for a value that is too large, or not a number. */
function scaled(value: f64, decimals: u32): i64 {
  return abs(value) < DECIMAL_MAX ? <i64>(value * scaleOf(decimals) + (value < 0 ? -0.5 : 0.5)) : 0;
}

function putSigned(value: i64): void {
  putNumber(<u64>((value << 1) ^ (value >> 63)));
}
function takeSigned(): i64 {
  const number = takeNumber();
  return <i64>(number >> 1) ^ -(<i64>(number & 1));
}
function putNumber(value: u64): void {
  let rest = value;
  for (; rest > 0x7f; rest >>= 7) putBytes(rest | 0x80, 1);
  putBytes(rest, 1);
}
function takeNumber(): u64 {
  let value: u64 = 0;
  let byte: u64 = 0x80;
  for (let shift: u64 = 0; byte > 0x7f; shift += 7) {
    byte = takeBytes(1);
    value |= (byte & 0x7f) << shift;
  }
  return value;
}
function putBytes(value: u64, count: u32): void {
  let rest = value;
  for (const last = at + count; at < last; at += 1) {
    store<u8>(at, <u8>rest);
    rest >>= 8;
  }
}
/** Takes up to four bytes. */
function takeBytes(count: u32): u32 {
  let value: u32 = 0;
  for (let index: u32 = 0; index < count; index += 1) value |= (<u32>load<u8>(at + index)) << (8 * index);
  at += count;
  return value;
}

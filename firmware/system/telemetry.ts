/**
 * Numbered messages to the gateway: the batch of readings, events, log lines, error records. A message gets
 * its number when it enters the outbox; from then on it is acknowledged, or stated as dropped.
 */

import { crc32, crc32Update } from "../../assembly/codec/crc32";
import {
  CommonKey,
  ErrorKey,
  EventKey,
  HelloKey,
  HelloMetricsKey,
  LogKey,
  TelemetryKey,
  TelemetryReadingsKey,
} from "../../assembly/codec/keys.generated";
import {
  HISTOGRAM_BYTES_MAX,
  KIND_ERROR,
  KIND_EVENT,
  KIND_LOG,
  KIND_TELEMETRY,
  LARGE_METRICS_MAX,
  LOG_BYTES_MAX,
  METRIC_NAME_BYTES_MAX,
  NAME_BYTES_MAX,
  UNIT_BYTES_MAX,
} from "../../assembly/codec/schema.generated";
import {
  APP_EXCEPTION,
  APP_OUT_OF_MEMORY,
  APP_TRAP,
  ARGUMENT,
  POOL_FULL,
} from "../../assembly/errors/codes.generated";
import { monitorRate, monitorRecord } from "../../assembly/resilience/error-monitor";
import { bootNumber, bootReserve } from "./boot";
import {
  buildAppBytes,
  buildElement,
  buildEnd,
  buildFloat,
  buildInt,
  buildList,
  buildSpare,
  buildStart,
  buildText,
  buildUint,
  buildValue,
  built,
  VALUE_NONE,
} from "./build";
import { clockStamp } from "./clock";
import { buildDueNote, hasNotes, noteAnnouncement, noteMessage, noteTrap, operationAt } from "./crash-note";
import { hal_app_read, hal_has_app_data, hal_now_us } from "./hal";
import { hasLargeTables, tablesByte, tablesString } from "./large-tables";
import { linkSend } from "./link";
import { reserve } from "./memory";
import { BATCH, MONITOR, outboxNextSequence, outboxPush } from "./outbox";
import { PROGRAM_METRICS, programCount, sharedName } from "./program";
import { IS_COMPACT, IS_LARGE, METRICS_MAX, READINGS_MAX } from "./sizes";
import { traceIsSampled, traceSpans } from "./trace";

/** Each metric: +0 name length u8, +1 unit length u8, +2 name, +26 unit. */
const METRIC_BYTES: usize = 34;
const metrics: usize = reserve(<usize>(IS_LARGE ? LARGE_METRICS_MAX : METRICS_MAX) * METRIC_BYTES);
let metricCount: u32 = 0;

/**
 * The open batch lies in the retained region: +0 count u32, +4 its complement, +8 sequence number it is being
 * closed under, 0 before, +16 start u64, +24 from then until the first reading u32, +32 readings of 16 bytes:
 * +0 value f64, +8 metric u32, +12 offset u32. The count is written last, so a reset anywhere leaves whole
 * readings; a batch whose number the outbox has given out already is in the outbox. sleep-notes.ts uses +12 and +28, and +24 during a power-down.
 */
const READING_BYTES: usize = 16;
const readings: usize = BATCH + 32;
let produced: u64 = 0;
/** A gateway that cannot store readings wants to see each batch at once, for its interlocks and alarms. */
let isShown: bool = false;

function batchCount(): u32 {
  return load<u32>(BATCH);
}
function setBatchCount(count: u32): void {
  store<u32>(BATCH, count);
  store<u32>(BATCH, ~count, 4);
}

/** Errors of one code and component that are all reported within the monitor's window of some 67 s. */
const ERRORS_A_WINDOW: u32 = 8;
/** Each crash gets its record, because the supervisor stops an app before it has so many. */
const CRASHES_A_WINDOW: u32 = 32;

/** The smallest form and the small base have no room for this, and the compiler then leaves it out. */
function mayShow(): bool {
  return !IS_COMPACT && hal_has_app_data() != 0;
}

export function showBatches(isWanted: bool): void {
  if (mayShow()) isShown = isWanted;
}

export function telemetryClear(): void {
  metricCount = programCount(PROGRAM_METRICS);
  setBatchCount(0);
}
export function sharedMetricName(): u32 {
  return sharedName(metrics, METRIC_BYTES, 2, programCount(PROGRAM_METRICS), metricCount);
}
export function readingsProduced(): u64 {
  return produced;
}
export function readingsBatched(): u32 {
  return batchCount();
}

/**
 * After a reset, before the boot's number rises: what the boot before had gathered becomes its last message.
 */
export function batchRecover(): void {
  const count = batchCount();
  if (count != ~load<u32>(BATCH, 4) || count > <u32>READINGS_MAX) return setBatchCount(0);
  const closing = load<u32>(BATCH, 8);
  if (closing != 0 && closing < outboxNextSequence()) return setBatchCount(0);
  batchClose();
}

/** Index of a new metric, or the negative of a code. */
export function metricAdd(name: usize, nameLength: i32, unit: usize, unitLength: i32): i32 {
  if (nameLength < 1 || nameLength > METRIC_NAME_BYTES_MAX || unitLength < 0 || unitLength > UNIT_BYTES_MAX)
    return -ARGUMENT;
  if (metricCount == (hasLargeTables() ? LARGE_METRICS_MAX : METRICS_MAX)) return -POOL_FULL;
  const at = metrics + <usize>metricCount * METRIC_BYTES;
  let status = hal_app_read(name, at + 2, nameLength);
  if (status == 0) status = hal_app_read(unit, at + 26, unitLength);
  if (status != 0) return status;
  store<u8>(at, <u8>nameLength);
  store<u8>(at, <u8>unitLength, 1);
  metricCount += 1;
  return <i32>(metricCount - 1);
}

export function metricsCrc(): u32 {
  return crc32(metrics, metricCount * <u32>METRIC_BYTES);
}

/** Writes each metric's name and unit, each after its length. Returns the count of bytes. */
export function metricNames(to: usize): u32 {
  if (hasLargeTables()) return namesChecksum(to);
  let end = to;
  for (let part: u32 = 0; part < 2 * metricCount; part += 1) {
    const at = metrics + <usize>(part >> 1) * METRIC_BYTES;
    const length = load<u8>(at + (part & 1));
    store<u8>(end, length);
    memory.copy(end + 1, at + ((part & 1) == 0 ? 2 : 26), length);
    end += 1 + <usize>length;
  }
  return <u32>(end - to);
}

/**
 * Writes the bytes 0 and 4, and a checksum in place of names that would fit no message. A gateway keeps each list of
 * names under the CRC-32 of its JSON, which is [["name","unit"],...]. `to` has room for the JSON of one string.
 */
function namesChecksum(to: usize): u32 {
  let crc: u32 = 0;
  let end = put(to, 0x5b);
  for (let part: u32 = 0; part < 2 * metricCount; part += 1) {
    const at = metrics + <usize>(part >> 1) * METRIC_BYTES;
    if (part > 0) end = put(end, 0x2c);
    if ((part & 1) == 0) end = putQuoted(put(end, 0x5b), at + 2, load<u8>(at));
    else end = put(putQuoted(end, at + 26, load<u8>(at, 1)), 0x5d);
    crc = crc32Update(crc, to, <u32>(end - to));
    end = to;
  }
  crc = crc32Update(crc, to, <u32>(put(end, 0x5d) - to));
  end = put(put(to, 0), 4);
  for (let shift: u32 = 0; shift < 32; shift += 8) end = put(end, crc >> shift);
  return <u32>(end - to);
}
function putQuoted(to: usize, text: usize, length: u32): usize {
  let end = put(to, 0x22);
  for (let at = text; at < text + length; at += 1) {
    const byte = load<u8>(at);
    end = put(byte == 0x22 || byte == 0x5c ? put(end, 0x5c) : end, byte);
  }
  return put(end, 0x22);
}
function put(to: usize, byte: u32): usize {
  store<u8>(to, byte);
  return to + 1;
}

export function metricsTable(): void {
  tablesByte(metricCount);
  for (let at = metrics; at < metrics + <usize>metricCount * METRIC_BYTES; at += METRIC_BYTES) {
    tablesString(at + 2, load<u8>(at));
    tablesString(at + 26, load<u8>(at, 1));
  }
}

export function helloMetrics(): void {
  buildList(HelloKey.metrics, metricCount);
  for (let index: u32 = 0; index < metricCount; index += 1) {
    const at = metrics + <usize>index * METRIC_BYTES;
    buildElement();
    buildText(HelloMetricsKey.name, at + 2, load<u8>(at));
    buildText(HelloMetricsKey.unit, at + 26, load<u8>(at, 1));
  }
}

/** Adds a reading to the batch; a full batch is closed first. */
export function readingAdd(metric: u32, value: f64, now: u64): i32 {
  if (metric >= metricCount) return -ARGUMENT;
  if (batchCount() == READINGS_MAX || (batchCount() > 0 && now - load<u64>(BATCH, 16) > u32.MAX_VALUE)) {
    const status = batchClose();
    if (status < 0) return status;
  }
  const count = batchCount();
  if (count == 0) {
    store<u32>(BATCH, 0, 8);
    store<u64>(BATCH, now, 16);
    store<u32>(BATCH, <u32>(hal_now_us() - now), 24);
  }
  const at = readings + <usize>count * READING_BYTES;
  store<f64>(at, value);
  store<u32>(at, metric, 8);
  store<u32>(at, <u32>(now - load<u64>(BATCH, 16)), 12);
  setBatchCount(count + 1);
  produced += 1;
  return 0;
}

/** Begins a message of the sequence. */
export function sequencedStart(kind: u32, uptimeUs: u64): void {
  bootReserve();
  buildStart(kind);
  buildUint(CommonKey.boot, bootNumber());
  buildUint(CommonKey.seq, outboxNextSequence());
  buildUint(CommonKey.uptimeUs, uptimeUs);
}

/** Ends it: the number of messages dropped to make room, or the negative of a code. */
export function sequencedEnd(readings: u32): i32 {
  clockStamp();
  buildDueNote();
  return sequencedPush(readings);
}
/** Does the same for a message that has its stamp already. */
export function sequencedPush(readings: u32): i32 {
  const length = buildEnd();
  return length < 0 ? length : outboxPush(built(), <u32>length, readings);
}

/** Puts the batch into the outbox. */
export function batchClose(): i32 {
  const count = batchCount();
  if (count == 0) return 0;
  sequencedStart(KIND_TELEMETRY, load<u64>(BATCH, 16));
  buildList(TelemetryKey.readings, count);
  for (let index: u32 = 0; index < count; index += 1) {
    const at = readings + <usize>index * READING_BYTES;
    buildElement();
    buildUint(TelemetryReadingsKey.metric, load<u32>(at, 8));
    buildUint(TelemetryReadingsKey.offsetUs, load<u32>(at, 12));
    buildFloat(TelemetryReadingsKey.value, load<f64>(at));
  }
  if (traceIsSampled(bootNumber(), outboxNextSequence()))
    traceSpans(load<u32>(BATCH, 24), hal_now_us() - load<u64>(BATCH, 16));
  store<u32>(BATCH, outboxNextSequence(), 8);
  const status = sequencedEnd(count);
  setBatchCount(0);
  // The outbox has its copy, so a link that is busy loses nothing.
  if (mayShow() && isShown && status >= 0) linkSend(built(), buildEnd());
  return status;
}

/** A histogram's bytes, which lie in the app's arena; the gateway reads them. */
export function histogramAdd(metric: u32, ptr: usize, length: i32, now: u64): i32 {
  if (metric >= metricCount || length < 1 || length > HISTOGRAM_BYTES_MAX) return -ARGUMENT;
  sequencedStart(KIND_TELEMETRY, now);
  buildList(TelemetryKey.readings, 0);
  buildUint(TelemetryKey.histogramMetric, metric);
  const status = buildAppBytes(TelemetryKey.histogram, ptr, length);
  return status != 0 ? status : sequencedEnd(0);
}

export function eventAdd(name: usize, length: i32, severity: u32, type: u32, value: f64, now: u64): i32 {
  if (length < 1 || length > NAME_BYTES_MAX || severity > 4) return -ARGUMENT;
  const status = hal_app_read(name, buildSpare(), length);
  if (status != 0) return status;
  sequencedStart(KIND_EVENT, now);
  buildText(EventKey.name, buildSpare(), length);
  buildUint(EventKey.severity, severity);
  if (type != VALUE_NONE) buildValue(EventKey.value, type, value);
  return sequencedEnd(0);
}

export function logAdd(level: u32, ptr: usize, length: i32, now: u64): i32 {
  if (length < 0 || length > LOG_BYTES_MAX || level > 5) return -ARGUMENT;
  const status = hal_app_read(ptr, buildSpare(), length);
  if (status != 0) return status;
  noteMessage(buildSpare(), length);
  sequencedStart(KIND_LOG, now);
  buildUint(LogKey.level, level);
  buildText(LogKey.text, buildSpare(), length);
  return sequencedEnd(0);
}

/** An error record of the app; the component's name is in the app's arena. */
export function errorAddOfApp(
  code: u32,
  severity: u32,
  name: usize,
  length: i32,
  detail: i64,
  now: u64,
): i32 {
  if (length < 1 || length > NAME_BYTES_MAX || severity > 4 || code > 65535) return -ARGUMENT;
  const status = hal_app_read(name, buildSpare(), length);
  if (status != 0) return status;
  const isCrash = hasNotes() && (code == APP_EXCEPTION || code == APP_OUT_OF_MEMORY);
  if (isCrash) noteAnnouncement(code, buildSpare(), length);
  return add(code, severity, buildSpare(), length, detail, now, isCrash ? CRASHES_A_WINDOW : ERRORS_A_WINDOW);
}

/** Takes what the app is doing while it runs, and 0 when it does not: length u8, then the text. */
export function errorOperation(doing: usize): void {
  store<usize>(operationAt(), doing);
}

export function buildOperation(): void {
  const operation = load<usize>(operationAt());
  if (operation != 0) buildText(ErrorKey.operation, operation + 1, load<u8>(operation));
}

/**
 * Counts an error and tells of it. Of a pair of code and component that has many, each power of two is told:
 * the record says the count, and a flood of errors does not push the readings out of the ring.
 */
export function errorAdd(code: u32, severity: u32, name: usize, length: i32, detail: i64, now: u64): i32 {
  return add(
    code,
    severity,
    name,
    length,
    detail,
    now,
    hasNotes() && code == APP_TRAP ? CRASHES_A_WINDOW : ERRORS_A_WINDOW,
  );
}
/** Reports errors caused from outside, only each power of two of their count. */
export function errorSeldom(code: u32, severity: u32, name: usize, length: i32, detail: i64, now: u64): i32 {
  return add(code, severity, name, length, detail, now, 0);
}
function add(code: u32, severity: u32, name: usize, length: i32, detail: i64, now: u64, rateMax: u32): i32 {
  const count = monitorRecord(MONITOR, code, severity, name, length, detail, now);
  if ((count & (count - 1)) != 0 && monitorRate(MONITOR, code, name, length, now) > rateMax) return 0;
  sequencedStart(KIND_ERROR, now);
  buildUint(ErrorKey.code, code);
  buildUint(ErrorKey.severity, severity);
  buildText(ErrorKey.component, name, length);
  buildOperation();
  if (detail != 0) buildInt(ErrorKey.detail, detail);
  buildUint(ErrorKey.count, count);
  if (hasNotes() && code == APP_TRAP) noteTrap(detail, now);
  return sequencedEnd(0);
}

/**
 * The records of the gateway's segment log. Each has a head, and a body that depends on its type
 * (record-body.ts). A record with a context (record-context.ts) has the compact format.
 * All numbers are little-endian.
 *
 * ```
 *   byte     0        1     2         3      4..11  12..
 *   plain    1 or 2   type  id bytes  flags  stamp  wallMs f64, device id, [origin], body
 *   compact  3 or 4   type  id bytes  flags  stamp  device id, [origin], context, body
 * ```
 * Versions 2 and 4 are copies of what another node wrote. Their origin is that node's run f64 and place f64.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import { CompactReader, CompactWriter } from "./compact-bytes.ts";
import { writeGap, writeHello } from "./hello-bytes.ts";
import {
  AFTER_HOLE,
  CARRIED_TYPE,
  CLOCK_TYPE,
  DEVICE_TYPE,
  fixedBytes,
  MESSAGE_TYPE,
  type RecordBody,
  readBody,
  tailOf,
  typeNumber,
} from "./record-body.ts";
import { isPackable, type RecordContext, readContext, writeContext } from "./record-context.ts";
import { recordMemory } from "./record-memory.ts";

export { type BootOrigin, GAP_REASONS, type Gap, type GapReason } from "./hello-bytes.ts";

export type { DeviceEdit, RecordBody } from "./record-body.ts";

export const RECORD_VERSION = 1;
const COPY_VERSION = 2;
export const COMPACT_VERSION = 3;
const COMPACT_COPY_VERSION = 4;
const ORIGIN_BYTES = 16;

/** Where a record was written first. */
export interface Origin {
  /** A random number for each start of a gateway, because a crash can make it reuse offsets. */
  readonly run: number;
  /** Offset in that gateway's log. */
  readonly place: number;
}

export interface LogRecord {
  /** Empty for what concerns the gateway itself. */
  readonly device: string;
  /** Hybrid logical clock. */
  readonly stamp: bigint;
  /** When it was received, by the gateway's wall clock. */
  readonly wallMs: number;
  readonly body: RecordBody;
  /** Absent for what this gateway wrote itself. */
  readonly origin?: Origin | undefined;
  /** Hellos, numbered messages and reported states have one, unless they were stored in the format of 0.3.0. */
  readonly context?: RecordContext | undefined;
}

/** A hybrid logical timestamp and its source. It is a decimal string, because JSON has no 64-bit integers. */
export interface ShownStamp {
  readonly hlc: string;
  readonly hlcFrom: "device" | "gateway";
}

/**
 * Returns the device's own timestamp if the gateway has accepted it, and otherwise the record's. An accepted
 * one is always lower than the record's, which is taken after it.
 */
export function shownStamp(own: bigint | undefined, ofRecord: bigint): ShownStamp {
  return own !== undefined && own < ofRecord
    ? { hlc: String(own), hlcFrom: "device" }
    : { hlc: String(ofRecord), hlcFrom: "gateway" };
}

const HEAD_BYTES = 20;
export const COMPACT_HEAD_BYTES = 12;
const NOTHING = new Uint8Array(0);
const writer = new CompactWriter();
const decoder = new TextDecoder("utf-8", { fatal: true });

/** `raw` is the message as it came. It is stored unchanged, so that fields of later versions are kept. */
export function encodeRecord(record: LogRecord, raw?: Uint8Array): Uint8Array<ArrayBuffer> {
  const { device, body, context, wallMs } = record;
  const mayPack = context !== undefined && raw === undefined && body.type === "message";
  const packed = mayPack && isPackable(body.message) ? body.message : undefined;
  const tail = packed === undefined ? (raw ?? tailOf(body)) : NOTHING;
  writer.start();
  const flags = context === undefined ? 0 : writeContext(writer, { wallMs, context, packed });
  const contextBytes = writer.take();
  const head = context === undefined ? HEAD_BYTES : COMPACT_HEAD_BYTES;
  const [at, fixed] = [head + device.length + contextBytes.length, fixedBytes(body)];
  const bytes = recordMemory(at + fixed + tail.length);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  bytes[0] = context === undefined ? RECORD_VERSION : COMPACT_VERSION;
  bytes[1] = typeNumber(body, raw !== undefined);
  bytes[2] = device.length;
  bytes[3] = body.type === "run" && body.isAfterHole === true ? AFTER_HOLE : flags;
  view.setBigUint64(4, record.stamp, true);
  if (context === undefined) view.setFloat64(12, wallMs, true);
  // A device id is ASCII by its pattern.
  for (let index = 0; index < device.length; index += 1) bytes[head + index] = device.charCodeAt(index);
  bytes.set(contextBytes, head + device.length);
  if (body.type === "hello") writeHello(view, at, body);
  else if (body.type === "gap") writeGap(view, at, body.gap);
  bytes.set(tail, at + fixed);
  return bytes;
}

/**
 * Returns the bytes that the device sent, from a record of the type message or later. The protocol allows
 * only one encoding of a message, so a packed one gives the same bytes again.
 */
export function rawMessage(record: Uint8Array): Uint8Array {
  if (!isCompact(record)) return record.subarray(bodyStart(record));
  const view = new DataView(record.buffer, record.byteOffset, record.length);
  const reader = new CompactReader(view, bodyStart(record));
  const { packed } = readContext(reader, view.getUint8(3));
  return packed === undefined ? record.subarray(reader.at) : encodeMessage(packed);
}

export function deviceOf(record: Uint8Array): string {
  const at = headBytes(record);
  return decoder.decode(record.subarray(at, at + (record[2] ?? 0)));
}

export function isOfKnownVersion(record: Uint8Array): boolean {
  return record[0] === RECORD_VERSION || record[0] === COPY_VERSION || isCompact(record);
}

export function isMessage(record: Uint8Array): boolean {
  return record[1] === MESSAGE_TYPE;
}

export function isOfClock(record: Uint8Array): boolean {
  return record[1] === CLOCK_TYPE;
}

export function isOwnIntroduction(record: Uint8Array): boolean {
  return record[0] === RECORD_VERSION && record[1] === DEVICE_TYPE;
}

export function isCopiedIntroduction(record: Uint8Array): boolean {
  return record[0] === COPY_VERSION && record[1] === DEVICE_TYPE;
}

export function isCarried(record: Uint8Array): boolean {
  return record[0] === RECORD_VERSION && record[1] === CARRIED_TYPE;
}

function isCompact(record: Uint8Array): boolean {
  return record[0] === COMPACT_VERSION || record[0] === COMPACT_COPY_VERSION;
}

function isCopy(record: Uint8Array): boolean {
  return record[0] === COPY_VERSION || record[0] === COMPACT_COPY_VERSION;
}

function headBytes(record: Uint8Array): number {
  return isCompact(record) ? COMPACT_HEAD_BYTES : HEAD_BYTES;
}

/** Returns where the body begins, or the context if there is one. */
function bodyStart(record: Uint8Array): number {
  return headBytes(record) + (record[2] ?? 0) + (isCopy(record) ? ORIGIN_BYTES : 0);
}

/** Returns the record as another node stores it. A copy stays as it is. */
export function copyOf(record: Uint8Array, { run, place }: Origin): Uint8Array {
  if (isCopy(record)) return record;
  const at = bodyStart(record);
  const copy = recordMemory(record.length + ORIGIN_BYTES);
  copy.set(record.subarray(0, at));
  copy.set(record.subarray(at), at + ORIGIN_BYTES);
  copy[0] = isCompact(record) ? COMPACT_COPY_VERSION : COPY_VERSION;
  const view = new DataView(copy.buffer, copy.byteOffset, copy.length);
  view.setFloat64(at, run, true);
  view.setFloat64(at + 8, place, true);
  return copy;
}

/** Returns the origin of a copy, without decoding the rest. */
export function originOf(record: Uint8Array): Origin | undefined {
  if (!isCopy(record)) return undefined;
  const view = new DataView(record.buffer, record.byteOffset, record.byteLength);
  const at = bodyStart(record) - ORIGIN_BYTES;
  return { run: view.getFloat64(at, true), place: view.getFloat64(at + 8, true) };
}

/** Gives a record that is encoded already another stamp. */
export function restamp(record: Uint8Array, stamp: bigint): void {
  new DataView(record.buffer, record.byteOffset, record.byteLength).setBigUint64(4, stamp, true);
}

/**
 * Throws FORMAT_VERSION for a record of another version, LOG_CORRUPT for one whose checksum held but whose
 * content does not.
 */
export function decodeRecord(bytes: Uint8Array): LogRecord {
  if (!isOfKnownVersion(bytes)) {
    throw new TardigradeError(
      "FORMAT_VERSION",
      `A log record has version ${bytes[0]}, but this program reads only versions ${RECORD_VERSION} to ${COMPACT_COPY_VERSION}. Start the version of Tardigrade that wrote it.`,
    );
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  try {
    const reader = new CompactReader(view, bodyStart(bytes));
    const part = isCompact(bytes) ? readContext(reader, view.getUint8(3)) : undefined;
    return {
      device: deviceOf(bytes),
      stamp: view.getBigUint64(4, true),
      wallMs: part?.wallMs ?? view.getFloat64(12, true),
      body: part?.packed ? { type: "message", message: part.packed } : readBody(bytes, view, reader.at),
      origin: originOf(bytes),
      context: part?.context,
    };
  } catch (cause) {
    throw new TardigradeError(
      "LOG_CORRUPT",
      "A log record cannot be read although its checksum is correct. Report this as a bug, and include the log.",
      { cause, context: { component: "record", type: bytes[1] } },
    );
  }
}

/** Turns a log record into a JSON message for the uplink, and splits messages that are too large. */

import { hexOf, jsonBytes } from "../../../../protocols/bytes.ts";
import { crc32 } from "../../../../protocols/crc.ts";
import type { Telemetry } from "../../../../protocols/messages.generated.ts";
import { BRIDGE } from "../../../../protocols/topic.ts";
import { CompactWriter } from "../../data/ingest/compact-bytes.ts";
import { isTaken } from "../../data/ingest/message-kinds.ts";
import { type LogRecord, rawMessage } from "../../data/ingest/record.ts";
import type { Numbered } from "../../data/ingest/session.ts";
import { eventOf } from "../../data/state/apply-message.ts";
import { type BootClock, timeOf } from "../../data/state/boot-clocks.ts";
import { type DeviceRow, entriesOf, readingsOf, reportOriginOf } from "../../data/state/device-row.ts";
import type { Interpreter } from "../../data/state/interpreter.ts";
import { lifeAt } from "../../data/state/lives.ts";
import { editFields } from "./edit-message.ts";

const writer = new CompactWriter();

/** A record of the log, both decoded and as bytes. */
export interface StoredRecord {
  readonly offset: number;
  readonly record: LogRecord;
  /** The run that wrote it, where several gateways of a site keep the history. */
  readonly source?: string | undefined;
  readonly bytes: Uint8Array;
}

/** What is needed to turn a record into a message. */
export interface MessageParts {
  readonly row: (device: string) => DeviceRow | undefined;
  readonly interpreter: Interpreter;
  /** The receiver moves times that it has stored, so messages name their clock, and corrections are sent. */
  readonly takesCorrections?: boolean;
  /** The receiver may have the message from a record in the log's other format, so it gets that id too. */
  readonly isResent?: boolean;
  /** The settings keep states off the uplink. */
  readonly withoutStates?: boolean;
}

/** A message for the upstream broker, before a format puts it on a topic. */
export interface UplinkMessage {
  readonly type: string;
  /** It is absent in messages about the site. */
  readonly device?: string | undefined;
  readonly json: string;
}

export function uplinkMessage(body: {
  readonly type: string;
  readonly device?: string;
  readonly [field: string]: unknown;
}): UplinkMessage {
  return { type: body.type, device: body.device, json: JSON.stringify(body) };
}

/** Returns the message for a record, or undefined if the record only concerns the gateway. */
export function forwardedMessage(parts: MessageParts, stored: StoredRecord): UplinkMessage | undefined {
  const { interpreter, takesCorrections } = parts;
  const { offset, record, bytes, source } = stored;
  const { stamp, body, context, wallMs } = record;
  const device = record.device || BRIDGE;
  const correction = interpreter.correctionOf(record);
  const clock = takesCorrections ? correction : undefined;
  const stamped = (type: string, fields: object): UplinkMessage =>
    uplinkMessage({ type, device, ...fields, clock, offset, id: `${device}/${type}/${stamp}` });
  const move = body.type === "clock" && takesCorrections ? interpreter.moves.at(offset) : undefined;
  if (move !== undefined) return stamped("clock", { stepMs: move.stepMs, clocks: move.clocks });
  const row = parts.row(record.device);
  if (row === undefined) return undefined;
  // A fleet server needs this time to tell whether a reading is from before the replacement of its range.
  const storedMs = takesCorrections && row.edited ? Math.floor(wallMs) : undefined;
  if (body.type === "history")
    return uplinkMessage({
      ...editFields(device, body.edit, correction?.correctionMs),
      clock,
      storedMs,
      offset,
    });
  if (body.type === "gap") return stamped("gap", body.gap);
  if (body.type === "hello") return body.gaps.length === 0 ? undefined : stamped("gap", { gaps: body.gaps });
  if (body.type !== "message" && body.type !== "later") return undefined;
  const { message } = body;
  if (message.kind === "shadow") {
    const timeMs = Math.round(wallMs + (correction?.correctionMs ?? 0));
    return stamped("state", { timeMs, reported: entriesOf(message.entries) });
  }
  if (message.kind !== "later" && !isTaken(message, "numbered")) return undefined;
  const { kind: type, boot, seq } = message;
  const id = idOf(stored, message, context?.life);
  const otherId = parts.isResent
    ? idOf(stored, message, context ? undefined : lifeAt(row, wallMs))
    : undefined;
  const numbered = (fields: object): UplinkMessage =>
    uplinkMessage({ type, device, boot, seq, ...fields, offset, id, otherId });
  if (message.kind === "later") return numbered({ kind: message.number, cbor: hexOf(rawMessage(bytes)) });
  if (message.kind === "drop") return numbered({ from: message.from, readings: message.readings });
  const start = interpreter.bootOf(row, message, { context, source });
  const time = { clock, isTimeEstimated: context?.isEstimated || undefined };
  return message.kind === "telemetry"
    ? numbered({
        readings: readingsOf(row, start, message),
        ...forwardedHistogram(row, message, start),
        change: context?.isBacklog && !parts.withoutStates ? lateChange(message, start) : undefined,
        ...time,
        storedMs,
      })
    : numbered({ ...eventOf(message, stamp), timeMs: timeOf(start, message), ...time });
}

/**
 * Returns an id that is the same however the message was carried. The checksum keeps messages apart even if a
 * board was erased unnoticed. A record in the format of 0.3.0 has no life. It keeps the id that that version
 * gave it, so that a receiver recognises it after an upgrade.
 */
function idOf(
  { record: { device }, bytes }: StoredRecord,
  message: Numbered,
  life: number | undefined,
): string {
  const hasReadings = life !== undefined && message.kind === "telemetry" && message.readings.length > 0;
  const checksum = crc32(hasReadings ? readingBytes(message) : rawMessage(bytes)).toString(36);
  return `${device}/${message.boot}/${message.seq}/${checksum}${life ? `.${life.toString(36)}` : ""}`;
}

/**
 * Returns only what a board's flash keeps of a message: the metric, the uptime and the value of each reading.
 */
function readingBytes({ uptimeUs, readings }: Telemetry): Uint8Array {
  writer.start();
  for (const { metric, offsetUs, value } of readings) {
    writer.count(metric);
    writer.count(uptimeUs + offsetUs);
    // Processors differ in the bits of NaN.
    if (!Number.isNaN(value)) writer.number(value);
  }
  return writer.take();
}

/** Returns the change of a state that a board has kept through an outage. No report has told of it. */
function lateChange(message: Telemetry, clock: BootClock): object | undefined {
  const { state, stateValue: value } = message;
  return state === undefined ? undefined : { state, value, timeMs: timeOf(clock, message) };
}

/** Returns a device's histogram in hexadecimal, for histogramFromBytes() from tardigrade/stats. */
function forwardedHistogram(
  row: DeviceRow,
  message: Telemetry,
  clock: BootClock,
): { readonly histogram?: unknown } {
  const { histogram, histogramMetric } = message;
  if (histogram === undefined || histogramMetric === undefined) return {};
  const { metric, unit, timeMs } = reportOriginOf(row, message, { metric: histogramMetric, clock });
  return { histogram: { metric, unit, timeMs, bytes: hexOf(histogram) } };
}

interface Forwarded {
  readonly type: string;
  /** It is absent in a packet that an earlier version has stored. */
  readonly id?: string;
  readonly readings?: readonly unknown[];
  readonly histogram?: unknown;
  readonly edit?: { readonly hours: readonly unknown[] };
  /** In a piece: index of its first reading, and how many the message has. */
  readonly part?: { readonly first: number; readonly of: number };
}

/**
 * Splits telemetry into messages that have the field `part`. A histogram becomes a piece of its own. It
 * returns undefined if splitting cannot help. If no piece fits but the limit is only a guess, it halves the
 * message.
 */
export function splitMessage(
  payload: Uint8Array,
  { payloadBytesMax, isKnown }: { readonly payloadBytesMax: number; readonly isKnown: boolean },
): Uint8Array[] | undefined {
  const message = JSON.parse(new TextDecoder().decode(payload)) as Forwarded;
  const { readings, histogram, part, ...rest } = message;
  if (rest.type !== "telemetry" || readings === undefined) return undefined;
  if (rest.edit?.hours.length) return splitHours(message, rest.edit.hours);
  const { first, of } = part ?? { first: 0, of: readings.length };
  const partAt = (at: number): object => ({
    id: rest.id?.replace(/(\+\d+)?$/, `+${at}`),
    part: { first: at, of },
  });
  const piece = (from: number, to: number): Uint8Array =>
    jsonBytes({ ...rest, readings: readings.slice(from, to), ...partAt(first + from) });
  const last =
    histogram === undefined ? [] : [jsonBytes({ ...rest, readings: [], histogram, ...partAt(of) })];
  const pieces = [...piecesOf(readings, piece, payloadBytesMax), ...last];
  if (pieces.length < 2) return undefined;
  if (pieces.some(({ length }) => length <= payloadBytesMax)) return pieces;
  if (isKnown) return undefined;
  const half = Math.ceil(readings.length / 2);
  return readings.length < 2 ? pieces : [piece(0, half), piece(half, readings.length), ...last];
}

/** Separates an edit's hours from its readings, or halves them. */
function splitHours(message: Forwarded, hours: readonly unknown[]): Uint8Array[] | undefined {
  const { id, edit, readings = [] } = message;
  if (readings.length + hours.length < 2) return undefined;
  const count = readings.length > 0 ? 0 : Math.ceil(hours.length / 2);
  return [
    jsonBytes({ ...message, id: `${id}a`, edit: { ...edit, hours: hours.slice(0, count) } }),
    jsonBytes({ ...message, id: `${id}b`, edit: { ...edit, hours: hours.slice(count) }, readings: [] }),
  ];
}

/** Returns the fewest pieces that fit into the limit. */
function piecesOf(
  readings: readonly unknown[],
  piece: (from: number, to: number) => Uint8Array,
  bytesMax: number,
): Uint8Array[] {
  // The index of the first reading has the most digits in the last piece.
  const frame = piece(readings.length, readings.length).length;
  const pieces: Uint8Array[] = [];
  let [from, bytes] = [0, frame];
  for (const [at, reading] of readings.entries()) {
    const more = jsonBytes(reading).length + ",".length;
    if (at > from && bytes + more > bytesMax) {
      pieces.push(piece(from, at));
      [from, bytes] = [at, frame];
    }
    bytes += more;
  }
  if (readings.length > from) pieces.push(piece(from, readings.length));
  return pieces;
}

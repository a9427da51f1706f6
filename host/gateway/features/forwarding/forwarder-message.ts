/**
 * What is forwarded of a log record, as JSON; and a telemetry message in pieces, for a receiver that takes no
 * larger ones.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import type { Telemetry } from "../../../../protocols/messages.generated.ts";
import { isTaken, type MessageOf, type NumberedKind } from "../../ingest/message-kinds.ts";
import { type LogRecord, rawMessage } from "../../ingest/record.ts";
import { eventOf } from "../../state/apply-message.ts";
import { timeOf } from "../../state/boot-clocks.ts";
import { type DeviceRow, entriesOf, readingsOf, reportOriginOf } from "../../state/device-row.ts";
import type { Place } from "../../state/stored-numbers.ts";

/** A record of the log, read and as it is there. */
export interface StoredRecord {
  readonly offset: number;
  readonly record: LogRecord;
  /** The run that wrote it, where several gateways of a site keep the history. */
  readonly source?: string | undefined;
  readonly bytes: Uint8Array;
}

type Shown<Kind extends NumberedKind> = (
  row: DeviceRow,
  message: MessageOf<Kind>,
  from: { readonly stamp: bigint; readonly source: string | undefined },
) => Readonly<Record<string, unknown>>;

const SHOWN: { readonly [Kind in NumberedKind]: Shown<Kind> } = {
  telemetry: (row, message, { source }) => ({
    readings: readingsOf(row, message, source),
    ...forwardedHistogram(row, message, source),
  }),
  drop: (_row, { from, readings }) => ({ from, readings }),
  event: shownWords,
  log: shownWords,
  error: shownWords,
};

function shownWords(
  row: DeviceRow,
  message: MessageOf<"event" | "log" | "error">,
  { stamp, source }: { readonly stamp: bigint; readonly source: string | undefined },
) {
  return { ...eventOf(message, stamp), timeMs: timeOf(row, message, source) };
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
export function forwardedMessage(
  row: DeviceRow,
  { offset, record, bytes, source }: StoredRecord,
): UplinkMessage | undefined {
  const { device, stamp, body } = record;
  const stamped = (type: string, fields: object): UplinkMessage =>
    uplinkMessage({ type, device, ...fields, offset, id: `${device}/${type}/${stamp}` });
  if (body.type === "gap") return stamped("gap", body.gap);
  if (body.type === "hello") return body.gaps.length === 0 ? undefined : stamped("gap", { gaps: body.gaps });
  // A board that replaces another counts its boots from 1 again. The checksum keeps their messages apart.
  const numbered = (type: string, { boot, seq }: Place, fields: object): UplinkMessage => {
    const id = `${device}/${boot}/${seq}/${crc32(rawMessage(bytes)).toString(36)}`;
    return uplinkMessage({ type, device, boot, seq, ...fields, offset, id });
  };
  if (body.type === "later")
    return numbered("later", body.message, { kind: body.message.number, cbor: hexOf(rawMessage(bytes)) });
  if (body.type !== "message") return undefined;
  const { message } = body;
  if (message.kind === "shadow")
    return stamped("state", { timeMs: Math.round(record.wallMs), reported: entriesOf(message.entries) });
  if (!isTaken(message, "numbered")) return undefined;
  return numbered(message.kind, message, SHOWN[message.kind](row, message as never, { stamp, source }));
}

/**
 * A device's histogram as it came, for a program with tardigrade/stats: histogramFromBytes(Buffer.from(bytes,
 * "hex")).
 */
function forwardedHistogram(
  row: DeviceRow,
  message: Telemetry,
  source: string | undefined,
): { readonly histogram?: unknown } {
  const { histogram, histogramMetric } = message;
  if (histogram === undefined || histogramMetric === undefined) return {};
  const { metric, unit, timeMs } = reportOriginOf(row, message, { metric: histogramMetric, source });
  return { histogram: { metric, unit, timeMs, bytes: hexOf(histogram) } };
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

interface Forwarded {
  readonly type: string;
  /** It is absent in a packet that an earlier version has stored. */
  readonly id?: string;
  readonly readings?: readonly unknown[];
  readonly histogram?: unknown;
  /** In a piece: index of its first reading, and how many the message has. */
  readonly part?: { readonly first: number; readonly of: number };
}

/**
 * Telemetry in pieces of at most so many bytes, each a message of its own with `part`; a histogram is a piece
 * apart. Undefined where nothing is gained: it is no telemetry, has one reading, or no piece would fit. By
 * guess it is halved in that case.
 */
export function splitMessage(
  payload: Uint8Array,
  { payloadBytesMax, isKnown }: { readonly payloadBytesMax: number; readonly isKnown: boolean },
): Uint8Array[] | undefined {
  const { readings, histogram, part, ...rest } = JSON.parse(new TextDecoder().decode(payload)) as Forwarded;
  if (rest.type !== "telemetry" || readings === undefined) return undefined;
  const { first, of } = part ?? { first: 0, of: readings.length };
  const partAt = (at: number): object => ({
    id: rest.id?.replace(/(\+\d+)?$/, `+${at}`),
    part: { first: at, of },
  });
  const piece = (from: number, to: number): Uint8Array =>
    encode({ ...rest, readings: readings.slice(from, to), ...partAt(first + from) });
  const last = histogram === undefined ? [] : [encode({ ...rest, readings: [], histogram, ...partAt(of) })];
  const pieces = [...piecesOf(readings, piece, payloadBytesMax), ...last];
  if (pieces.length < 2) return undefined;
  if (pieces.some(({ length }) => length <= payloadBytesMax)) return pieces;
  if (isKnown) return undefined;
  const half = Math.ceil(readings.length / 2);
  return readings.length < 2 ? pieces : [piece(0, half), piece(half, readings.length), ...last];
}

/** As few as fit. */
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
    const more = encode(reading).length + ",".length;
    if (at > from && bytes + more > bytesMax) {
      pieces.push(piece(from, at));
      [from, bytes] = [at, frame];
    }
    bytes += more;
  }
  if (readings.length > from) pieces.push(piece(from, readings.length));
  return pieces;
}

function encode(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

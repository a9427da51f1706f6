/**
 * The types of log records, and the bytes of their bodies. record.ts has the head that stands before each.
 *
 * ```
 *   type        body
 *   message     A CBOR message of protocols/. So are desired, command and commandEnd.
 *   hello       boot u32 and seq u32 of the new watermark, flags u8, count u8, the gaps, [origins], CBOR.
 *               Flag 1 marks a replaced board. Flag 2 adds the origins: count u8, then boot u32 and time f64.
 *   gap         boot, from, toBoot and to as u32, reason u8.
 *   clock       The step of the wall clock in milliseconds, as f64. It is empty at a start.
 *   run         The number of the run that begins, as f64, and the node's name. Flag 1 in the head says that
 *               earlier records of the run are missing (copies/log-pass.ts).
 *   joined      It is empty, and says that this log has caught up with the other nodes once.
 *   receipt     The digests of an external broker's message and of a device in it, as u32 (state/receipts.ts).
 *               The type openReceipts has the digests of the messages whose receipts still count.
 *
 *   type        what its JSON holds
 *   alert       An alert of this gateway.
 *   device      A device's row, before its first record in a segment (state/introductions.ts).
 *   edit        A user's change to a device's label, tags or place, or its removal.
 *   commandKey  A command with its idempotency key (state/kept-commands.ts).
 *   description A discovery message and its topic (state/descriptions.ts).
 *   forward     The packets that the site's forwarder has begun and completed (state/forwarded.ts).
 *   history     An import into a metric's history, or the replacement of a range (history-edit.ts).
 *   line        A line of the gateway's own log (features/own-log.ts).
 *   model       The meaning of a third-party device's values. It follows each hello of the adapter.
 *   reported    A device's states, if they are too large for a message of the protocol.
 *   longDesired The same for its desired values.
 *   longHello   The hello of an app with large tables. The JSON takes the place of the CBOR in `hello`.
 * ```
 */

import type { WholeHello } from "../../../../protocols/large-tables.ts";
import {
  decodeLater,
  decodeMessage,
  encodeMessage,
  type LaterMessage,
} from "../../../../protocols/message.ts";
import type { Command, CommandResult, Message, Shadow } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { Absence, Lapses } from "../../../model/absence.ts";
import type { StoredAppData } from "../../../model/app-data/stored.ts";
import type { Outputs } from "../../../model/arbiter/decisions.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import type { Formulas } from "../../../model/service/automations.ts";
import type { Correction } from "../../../model/service/consumption.ts";
import type { GatewayLine } from "../../../model/service/log-search.ts";
import type { AlertView } from "../../../model/service/service.ts";
import type { ValueDoubts } from "../../../model/value-doubts.ts";
import type { VariableEdit } from "../../../model/variable-values.ts";
import { type BootOrigin, GAP_BYTES, type Gap, helloBytes, readGap, readHello } from "./hello-bytes.ts";
import type { HistoryEdit } from "./history-edit.ts";

/** A user's change to a device. Absent fields stay as they are. */
export interface DeviceEdit {
  /** An empty label restores the device's own. */
  readonly label?: string;
  readonly tags?: readonly string[];
  /** It comes only with `tags`. */
  readonly openTo?: readonly string[];
  readonly place?: string;
  readonly isOutOfService?: boolean;
  readonly valueLabels?: Readonly<Record<string, string>>;
  readonly correction?: Correction;
  readonly isRemoved?: true;
  /** The desired shadow as a CRDT (state/desired-replica.ts). */
  readonly replica?: { readonly table: string; readonly horizon: number; readonly version: number };
  /** The parts of its outputs that have changed. */
  readonly outputs?: Outputs;
  /** Forms, tables or totals of the device's app, or what a replacement has left to do. */
  readonly appData?: StoredAppData;
  /** An edit that has this field has no other. */
  readonly variables?: VariableEdit;
  /** The settings of a computed metric. An edit that has this field has no other. */
  readonly formulas?: Formulas;
  /** All its values that are in doubt. An edit that has this field has no other. */
  readonly doubts?: ValueDoubts;
  /** When it could not be heard. An edit that has this field has no other. */
  readonly absences?: readonly Absence[];
  /** An edit that has this field has no other. */
  readonly lapses?: Lapses;
}

interface ModelRecord {
  /** The readings of this boot name their metrics by their places in the model. */
  readonly boot: number;
  readonly model: DeviceModel;
}

/** The content of a record, without its device and its time. */
export type RecordBody =
  | { readonly type: "message"; readonly message: Message }
  /** A message of newer firmware. It is stored unchanged, for a version that understands it. */
  | { readonly type: "later"; readonly message: LaterMessage }
  | {
      readonly type: "hello";
      readonly hello: WholeHello;
      /** The watermark from which the device goes on. */
      readonly boot: number;
      readonly seq: number;
      /**
       * The device's boot counter went back: its journal was erased, so it counts as a new device under the
       * old name.
       */
      readonly replaced: boolean;
      readonly gaps: readonly Gap[];
      /**
       * The starts of the boots whose messages may follow, so that all nodes give them the same times.
       * Without it, the boot began at the hello's arrival minus its uptime.
       */
      readonly origins?: readonly BootOrigin[];
    }
  | ({ readonly type: "model" } & ModelRecord)
  | { readonly type: "gap"; readonly gap: Gap }
  | { readonly type: "desired"; readonly shadow: Shadow }
  | { readonly type: "command"; readonly command: Command }
  | { readonly type: "commandEnd"; readonly result: CommandResult }
  | { readonly type: "commandKey"; readonly json: string }
  | { readonly type: "edit"; readonly edit: DeviceEdit }
  | { readonly type: "alert"; readonly alert: AlertView }
  | { readonly type: "device"; readonly json: string }
  | { readonly type: "clock"; readonly stepMs?: number }
  | { readonly type: "forward"; readonly json: string }
  | { readonly type: "run"; readonly run: number; readonly gateway: string; readonly isAfterHole?: boolean }
  | { readonly type: "joined" }
  | { readonly type: "receipt"; readonly numbers: readonly number[] }
  | { readonly type: "openReceipts"; readonly numbers: readonly number[] }
  | { readonly type: "description"; readonly json: string }
  | { readonly type: "history"; readonly edit: HistoryEdit }
  | { readonly type: "line"; readonly line: GatewayLine }
  /** A type of a later version: kept and copied as bytes, and applied to nothing. */
  | { readonly type: "unknown"; readonly number: number; readonly bytes: Uint8Array };

const TYPES = [
  "",
  "message",
  "hello",
  "gap",
  "desired",
  "command",
  "commandEnd",
  "alert",
  "device",
  "clock",
  "commandKey",
  "edit",
  "run",
  "forward",
  "joined",
  "line",
  "model",
  "reported",
  "history",
  "longHello",
  "longDesired",
  "receipt",
  "openReceipts",
  "description",
] as const;
export const MESSAGE_TYPE = 1;
export const CLOCK_TYPE = TYPES.indexOf("clock");
export const DEVICE_TYPE = TYPES.indexOf("device");
/** Records of the broker's journal (carried-journal.ts). Every other reader takes the type for unknown. */
export const CARRIED_TYPE = 255;
const REPORTED_TYPE = TYPES.indexOf("reported");
export const AFTER_HOLE = 1;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true });

/** `isRaw` says that the record holds a message as the device has sent it. */
export function typeNumber(body: RecordBody, isRaw = false): number {
  if (body.type === "unknown") return body.number;
  if (body.type === "message" && !isRaw && isLargeShadow(body.message)) return REPORTED_TYPE;
  if (body.type === "desired" && isLargeShadow(body.shadow)) return TYPES.indexOf("longDesired");
  if (body.type === "hello" && body.hello.tables) return TYPES.indexOf("longHello");
  // A later version may understand the message, so it gets the ordinary type.
  return body.type === "later" ? MESSAGE_TYPE : TYPES.indexOf(body.type);
}

/** Returns whether a shadow exceeds the limits of a message, so that it needs a record type with JSON. */
function isLargeShadow(message: Message): boolean {
  if (message.kind !== "shadow") return false;
  const isLong = ({ value }: Shadow["entries"][number]): boolean =>
    typeof value === "string" && encoder.encode(value).length > LIMITS.TEXT_VALUE_BYTES_MAX;
  return (
    message.entries.length > LIMITS.SHADOW_ENTRIES_MAX || message.entries.some(isLong) || isCrowded(message)
  );
}

/** Returns whether a board's report has so many strings that their names would make the message too long. */
function isCrowded({ entries, role }: Shadow): boolean {
  return (
    role === 1 &&
    entries.filter(({ value }) => typeof value === "string").length > 2 * LIMITS.SHADOW_TEXTS_MAX
  );
}

/** The bytes of `descriptions` are stored as a list of numbers, under the name `described`. */
function shadowJson({ kind, role, version, entries, descriptions }: Shadow): Uint8Array {
  return encoder.encode(
    JSON.stringify({ kind, role, version, entries, described: descriptions && [...descriptions] }),
  );
}

function readShadowJson(bytes: Uint8Array): Shadow {
  const { described, ...shadow } = JSON.parse(decoder.decode(bytes)) as Shadow & { described?: number[] };
  // JSON has null for a number that is not finite.
  const entries = shadow.entries.map(({ key, value }) => ({ key, value: value ?? Number.NaN }));
  return { ...shadow, entries, ...(described && { descriptions: Uint8Array.from(described) }) };
}

export function fixedBytes(body: RecordBody): number {
  if (body.type === "hello") return helloBytes(body);
  return body.type === "gap" ? GAP_BYTES : 0;
}

export function tailOf(body: RecordBody): Uint8Array {
  switch (body.type) {
    case "message":
      return isLargeShadow(body.message) ? shadowJson(body.message as Shadow) : encodeMessage(body.message);
    case "model":
      return encoder.encode(JSON.stringify({ boot: body.boot, model: body.model }));
    case "hello":
      if (body.hello.tables === undefined) return encodeMessage(body.hello);
      return encoder.encode(
        JSON.stringify({
          ...body.hello,
          chipId: body.hello.chipId?.toString(),
          programCalls: body.hello.programCalls?.toHex(),
        }),
      );
    case "gap":
    case "joined":
      return new Uint8Array(0);
    case "unknown":
      return body.bytes;
    case "later":
      throw new TypeError(
        "A message of an unknown kind can be written to the log only with its original bytes.",
      );
    case "desired":
      return isLargeShadow(body.shadow) ? shadowJson(body.shadow) : encodeMessage(body.shadow);
    case "command":
      return encodeMessage(body.command);
    case "commandEnd":
      return encodeMessage(body.result);
    case "alert":
      return encoder.encode(JSON.stringify(body.alert));
    case "line":
      return encoder.encode(JSON.stringify(body.line));
    case "history":
    case "edit":
      return encoder.encode(JSON.stringify(body.edit));
    case "device":
    case "commandKey":
    case "description":
    case "forward":
      return encoder.encode(body.json);
    case "receipt":
    case "openReceipts":
      return wordBytes(body.numbers);
    case "clock":
      return body.stepMs === undefined ? new Uint8Array(0) : numberBytes(body.stepMs);
    case "run":
      return new Uint8Array([...numberBytes(body.run), ...encoder.encode(body.gateway)]);
  }
}

function numberBytes(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, value, true);
  return bytes;
}

function wordBytes(numbers: readonly number[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(4 * numbers.length));
  for (const [at, number] of numbers.entries()) view.setUint32(4 * at, number, true);
  return new Uint8Array(view.buffer);
}

export function readBody(bytes: Uint8Array, view: DataView, at: number): RecordBody {
  const type = TYPES[view.getUint8(1)];
  switch (type) {
    case "message": {
      const decoded = decodeMessage(bytes.subarray(at));
      if (decoded.ok) return { type, message: decoded.message };
      const later = decodeLater(bytes.subarray(at));
      if (later === undefined) throw new RangeError(`${decoded.code} at byte ${decoded.at}.`);
      return { type: "later", message: later };
    }
    case "hello": {
      const { bytes: fixed, ...told } = readHello(view, at);
      return { type, ...told, hello: only(readMessage(bytes.subarray(at + fixed)), "hello") };
    }
    case "reported":
      return { type: "message", message: readShadowJson(bytes.subarray(at)) };
    case "longDesired":
      return { type: "desired", shadow: readShadowJson(bytes.subarray(at)) };
    case "longHello": {
      const { bytes: fixed, ...told } = readHello(view, at);
      const { chipId, programCalls, ...hello } = JSON.parse(
        decoder.decode(bytes.subarray(at + fixed)),
      ) as Omit<WholeHello, "programCalls"> & { readonly programCalls?: string };
      return {
        type: "hello",
        ...told,
        hello: {
          ...hello,
          ...(chipId !== undefined && { chipId: BigInt(chipId) }),
          ...(programCalls !== undefined && { programCalls: Uint8Array.fromHex(programCalls) }),
        },
      };
    }
    case "model":
      return { type, ...(JSON.parse(decoder.decode(bytes.subarray(at))) as ModelRecord) };
    case "gap":
      return { type, gap: readGap(view, at) };
    case "desired":
      return { type, shadow: only(readMessage(bytes.subarray(at)), "shadow") };
    case "command":
      return { type, command: only(readMessage(bytes.subarray(at)), "command") };
    case "commandEnd":
      return { type, result: only(readMessage(bytes.subarray(at)), "commandResult") };
    case "alert":
      return { type, alert: JSON.parse(decoder.decode(bytes.subarray(at))) as AlertView };
    case "line":
      return { type, line: JSON.parse(decoder.decode(bytes.subarray(at))) as GatewayLine };
    case "history":
      return { type, edit: JSON.parse(decoder.decode(bytes.subarray(at))) as HistoryEdit };
    case "edit":
      return { type, edit: JSON.parse(decoder.decode(bytes.subarray(at))) as DeviceEdit };
    case "device":
    case "commandKey":
    case "description":
    case "forward":
      return { type, json: decoder.decode(bytes.subarray(at)) };
    case "receipt":
    case "openReceipts": {
      const length = (bytes.length - at) >> 2;
      return { type, numbers: Array.from({ length }, (_, word) => view.getUint32(at + 4 * word, true)) };
    }
    case "clock":
      return at === bytes.length ? { type } : { type, stepMs: view.getFloat64(at, true) };
    case "joined":
      return { type };
    case "run":
      return {
        type,
        run: view.getFloat64(at, true),
        gateway: decoder.decode(bytes.subarray(at + 8)),
        ...((view.getUint8(3) & AFTER_HOLE) === 0 ? {} : { isAfterHole: true }),
      };
    case undefined:
      return { type: "unknown", number: view.getUint8(1), bytes: bytes.subarray(at) };
    default:
      throw new RangeError(`Record type ${bytes[1]}.`);
  }
}

function readMessage(bytes: Uint8Array): Message {
  const decoded = decodeMessage(bytes);
  if (!decoded.ok) throw new RangeError(`${decoded.code} at byte ${decoded.at}.`);
  return decoded.message;
}

function only<K extends Message["kind"]>(message: Message, kind: K): Extract<Message, { kind: K }> {
  if (message.kind !== kind) throw new RangeError(`A ${message.kind} where a ${kind} belongs.`);
  return message as Extract<Message, { kind: K }>;
}

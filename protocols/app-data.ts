/**
 * The message `appData` and the field `facts` of a report. The app's side is firmware/typescript/app/app-data.ts.
 *
 * The facts say what the app has. The gateway compares them with what it has, and asks for the difference until both
 * agree, so nothing here needs an acknowledgement. All numbers are little-endian.
 *
 * ```
 *   facts   u16 the entries that began with a value from flash, or with a declared one that stands
 *           u16 the entries that are about to change, such as a switch that must still rest
 *           u32 the digest of the app's forms, or 0 if it has none
 *           u32 the digest of the zone that the app has, 1 if it has none yet, or 0 if it needs none
 *           with large tables, the two u16 again for each further 16 entries
 *
 *   from the gateway                          from the app
 *   1, index   asks for a form                1, index, count of forms, items
 *   5, entry   asks for a table               2, entry, JSON
 *   2, entry, JSON                            3, items: a refusal
 *   4, 0, offsets
 *   6, entry, one of SWITCH_REQUESTS          (the status of a switch is in state-descriptions.ts)
 *   7, 0, id, one of CLOCK_QUALITIES, time    7, id, time: has the board's time, and asks for the gateway's
 *   8, 0       asks the board of a group to hand its duty over
 *   9, mode, u32 ticket, u32 key, f64         9, index, count of totals, total: also a minute after a start or a change
 *   10, 0, one of START_ANSWERS               10, amounts: asks whether it may drive its loads
 *   11, 0, index, u32 ticket, f64             adds what a replaced board has given today to one of those amounts
 *   12, 0      says that they have been       12: asks whether its unfit saved values have been set again
 *   16 and 17 are for the system (large-tables.ts, recording.ts)
 *
 *   time    u48 milliseconds since 1970
 *   total   u8 1 added to, 2 set; u32 its last ticket; f64 value; f64 initial; name and unit, each after its length
 *   mode    0 asks for the total whose index is the key. 1 adds an old board's total, and 2 sets it, unless the board
 *           has that ticket already. Their key is the digest of the name and the unit.
 *   offset  u32 the minute since 1970 from which it applies, u16 minutes ahead of UTC plus 1440
 *   item    a letter, and then a length with UTF-8, or 0xfc for false, 0xfd for true, or 0xfe with an f64
 *   form    C, L or R: the name of a command, a list or a record. Each f begins a field with its name. It has t type,
 *           l label, u unit, n min, x max, b maxBytes, d default, o isOptional, and c for each choice.
 *   amounts A begins a daily amount with its name. It has u unit, and t the last ticket that it has taken.
 *   refusal C or S: the name of a command or a setting, w the reason, v the refused value, and k the kept one.
 *           If a setting could not be saved, e is the error code.
 * ```
 *
 * A digest is FNV-1a with 32 bits. The shadow has a table as a text that names it, such as "list of 4 (3fa2c1d0)".
 */
import type { Shadow, Value } from "./messages.generated.ts";
import { LIMITS } from "./table.ts";
import { unsavedReason } from "./unsaved-settings.ts";

export const APP_DATA = {
  form: 1,
  table: 2,
  refusal: 3,
  zone: 4,
  tableRequest: 5,
  switch: 6,
  time: 7,
  handOver: 8,
  totals: 9,
  start: 10,
  amount: 11,
  unfit: 12,
} as const;
export const SWITCH_REQUESTS = { release: 0, holdOff: 1, holdOn: 2, reset: 4 } as const;
/** After "once", a new board asks again at its next start. */
const START_ANSWERS = { start: 1, wait: 2, once: 3 } as const;
const CLOCK_QUALITIES = ["unknown", "synchronised", "unsynchronised"] as const;
/** Says whether a time server keeps a gateway's clock right. An unsynchronised clock is still waiting for one. */
export type ClockQuality = (typeof CLOCK_QUALITIES)[number];
const TIME_BYTES = 6;
/** A total has this many bytes before its name. */
const TOTAL_HEAD_BYTES = 24;
const TOTAL_REQUEST_BYTES = 18;
const AMOUNT_BYTES = 15;
/** An entry has this before the desired text, until the table has arrived. */
export const RECEIVING = "receiving ";

/** An argument of a command, or a column of a table. */
export interface FormField {
  readonly name: string;
  /** It is "number", "boolean", "string", or "time" for a time of day such as "08:30". */
  readonly type: string;
  readonly label?: string;
  readonly unit?: string;
  readonly min?: number;
  readonly max?: number;
  readonly maxBytes?: number;
  readonly default?: Value;
  readonly isOptional?: boolean;
  readonly choices?: readonly string[];
}

/** The fields of a command, or of a setting that is a list or a record. */
export interface Form {
  readonly kind: "command" | "list" | "record";
  readonly name: string;
  readonly fields: readonly FormField[];
}

export type TableRow = Readonly<Record<string, Value>>;
/** The value of a setting that is a list or a record. */
export type Table = TableRow | readonly TableRow[];

export interface Refusal {
  readonly type: "refusal";
  readonly of: "command" | "setting";
  readonly name: string;
  readonly reason: string;
  readonly refused: Value | undefined;
  readonly kept: Value | undefined;
}

export type AppAnswer =
  | { readonly type: "form"; readonly index: number; readonly count: number; readonly form: Form }
  | { readonly type: "table"; readonly text: string; readonly json: string }
  | Refusal;

export interface TimeQuestion {
  readonly id: number;
  readonly boardMs: number;
}

/** A number of `stored()`. */
export interface Total {
  readonly name: string;
  /** It is empty if the app names none. */
  readonly unit: string;
  readonly value: number;
  readonly initial: number;
  /** The app has called `add()` or `set()`. */
  readonly wasAddedTo: boolean;
  readonly wasSet: boolean;
  /** Names the last value that the board has taken over from another, or is 0. */
  readonly ticket: number;
}

export interface AskedAmount {
  readonly name: string;
  readonly unit: string;
  readonly ticket: number;
}

export interface Facts {
  readonly kept: ReadonlySet<string>;
  readonly waiting: ReadonlySet<string>;
  readonly formsDigest: number;
  readonly zoneDigest: number;
}

const KINDS: Readonly<Record<string, Form["kind"]>> = { C: "command", L: "list", R: "record" };
const PROPERTIES: Readonly<Record<string, readonly [name: keyof FormField, type: string]>> = {
  t: ["type", "string"],
  l: ["label", "string"],
  u: ["unit", "string"],
  n: ["min", "number"],
  x: ["max", "number"],
  b: ["maxBytes", "number"],
  o: ["isOptional", "boolean"],
};
const [FALSE, TRUE, NUMBER] = [0xfc, 0xfd, 0xfe];
const decoder = new TextDecoder();
const encoder = new TextEncoder();

export function factsIn({ entries, facts }: Shadow): Facts | undefined {
  if (facts === undefined || facts.length < LIMITS.APP_FACTS_BYTES) return undefined;
  const view = new DataView(facts.buffer, facts.byteOffset);
  const isSet = (at: number, index: number): boolean => {
    const word = index < 16 ? 0 : 8 + 4 * (index >> 4);
    return (((facts[word + at + ((index >> 3) & 1)] ?? 0) >> (index & 7)) & 1) === 1;
  };
  const namesAt = (at: number): ReadonlySet<string> =>
    new Set(entries.flatMap(({ key }, index) => (isSet(at, index) ? key : [])));
  return {
    kept: namesAt(0),
    waiting: namesAt(2),
    formsDigest: view.getUint32(4, true),
    zoneDigest: view.getUint32(8, true),
  };
}

/** Returns undefined for what is damaged, or of a later version. */
export function readAppAnswer(bytes: Uint8Array): AppAnswer | undefined {
  const [type, index = 0, count = 0] = bytes;
  if (type === APP_DATA.table) {
    const json = decoder.decode(bytes.subarray(2));
    const text = textOfTable(json);
    return text === undefined ? undefined : { type: "table", text, json };
  }
  if (type === APP_DATA.form) {
    const form = formOf(itemsIn(bytes.subarray(3)));
    return form && { type: "form", index, count, form };
  }
  if (type !== APP_DATA.refusal) return undefined;
  const items = new Map(itemsIn(bytes.subarray(1)));
  const [name, reason] = [items.get("C") ?? items.get("S"), unsavedReason(items.get("e")) ?? items.get("w")];
  if (typeof name !== "string" || typeof reason !== "string") return undefined;
  const of = items.has("C") ? "command" : "setting";
  return { type: "refusal", of, name, reason, refused: items.get("v"), kept: items.get("k") };
}

/** Returns undefined for any other message. */
export function readTimeQuestion(bytes: Uint8Array): TimeQuestion | undefined {
  const [type, id = 0] = bytes;
  if (type !== APP_DATA.time || bytes.length < 2 + TIME_BYTES) return undefined;
  return { id, boardMs: bytes.subarray(2, 2 + TIME_BYTES).reduceRight((sum, byte) => 256 * sum + byte, 0) };
}

export function encodeTimeAnswer(id: number, quality: ClockQuality, wallMs: number): Uint8Array {
  const time = Array.from({ length: TIME_BYTES }, (_, at) => Math.floor(wallMs / 256 ** at) % 256);
  return Uint8Array.of(APP_DATA.time, 0, id, CLOCK_QUALITIES.indexOf(quality), ...time);
}

/** Returns undefined for any other message, and for one that is damaged. */
export function readTotal(
  bytes: Uint8Array,
): { readonly index: number; readonly count: number; readonly total: Total } | undefined {
  const [type, index = 0, count = 0, uses = 0] = bytes;
  const nameAt = TOTAL_HEAD_BYTES + 1;
  const unitAt = nameAt + (bytes[nameAt - 1] ?? 0) + 1;
  const end = unitAt + (bytes[unitAt - 1] ?? 0);
  if (type !== APP_DATA.totals || end > bytes.length || index >= count || count > LIMITS.STORED_MAX)
    return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const total = {
    name: decoder.decode(bytes.subarray(nameAt, unitAt - 1)),
    unit: decoder.decode(bytes.subarray(unitAt, end)),
    value: view.getFloat64(8, true),
    initial: view.getFloat64(16, true),
    wasAddedTo: (uses & 1) !== 0,
    wasSet: (uses & 2) !== 0,
    ticket: view.getUint32(4, true),
  };
  return { index, count, total };
}

export function encodeTotalQuestion(index: number): Uint8Array {
  return totalRequest(0, { ticket: 0, key: index, value: 0 });
}

/** Gives a board the old board's value for one of its totals. With `isAdded`, it keeps what it has counted itself. */
export function encodeTotal(
  { name, unit }: Pick<Total, "name" | "unit">,
  { ticket, value, isAdded }: { readonly ticket: number; readonly value: number; readonly isAdded: boolean },
): Uint8Array {
  return totalRequest(isAdded ? 1 : 2, { ticket, key: digestOf(encoder.encode(name + unit)), value });
}

/** Returns the daily amounts of a board that asks whether it may drive its loads, or undefined for any other message. */
export function readStartQuestion(bytes: Uint8Array): readonly AskedAmount[] | undefined {
  if (bytes[0] !== APP_DATA.start) return undefined;
  const items = itemsIn(bytes.subarray(1));
  return items.flatMap(([letter, name], at) =>
    letter === "A"
      ? { name: String(name), unit: String(items[at + 1]?.[1]), ticket: Number(items[at + 2]?.[1]) }
      : [],
  );
}

export function encodeStartAnswer(answer: keyof typeof START_ANSWERS): Uint8Array {
  return Uint8Array.of(APP_DATA.start, 0, START_ANSWERS[answer]);
}

export function encodeAmount(index: number, ticket: number, value: number): Uint8Array {
  const bytes = new Uint8Array(AMOUNT_BYTES);
  bytes.set([APP_DATA.amount, 0, index]);
  const view = new DataView(bytes.buffer);
  view.setUint32(3, ticket, true);
  view.setFloat64(7, value, true);
  return bytes;
}

/** Returns the text that names a table in the shadow, or undefined if the JSON is neither a list nor a record. */
export function textOfTable(json: string): string | undefined {
  try {
    const table: unknown = JSON.parse(json);
    const isRow = (row: unknown): boolean => typeof row === "object" && row !== null && !Array.isArray(row);
    if (!(Array.isArray(table) ? table.every(isRow) : isRow(table))) return undefined;
    const kind = Array.isArray(table) ? `list of ${table.length}` : "record";
    return `${kind} (${digestOf(encoder.encode(json)).toString(16)})`;
  } catch {
    return undefined;
  }
}

/** Returns the offsets of a zone as the app gets them. Each has its first minute since 1970, and its minutes. */
export function encodeOffsets(
  offsets: readonly (readonly [fromMinute: number, minutes: number])[],
): Uint8Array {
  const view = new DataView(new ArrayBuffer(6 * offsets.length));
  for (const [at, [fromMinute, minutes]] of offsets.entries()) {
    view.setUint32(6 * at, fromMinute, true);
    view.setUint16(6 * at + 4, minutes + 1440, true);
  }
  return new Uint8Array(view.buffer);
}

export function digestOf(bytes: Uint8Array): number {
  return bytes.reduce((digest, byte) => Math.imul(digest ^ byte, 0x01000193), 0x811c9dc5) >>> 0;
}

function totalRequest(
  mode: number,
  { ticket, key, value }: Record<"ticket" | "key" | "value", number>,
): Uint8Array {
  const view = new DataView(new ArrayBuffer(TOTAL_REQUEST_BYTES));
  view.setUint8(0, APP_DATA.totals);
  view.setUint8(1, mode);
  view.setUint32(2, ticket, true);
  view.setUint32(6, key, true);
  view.setFloat64(10, value, true);
  return new Uint8Array(view.buffer);
}

function formOf([head, ...items]: readonly (readonly [string, Value])[]): Form | undefined {
  const [letter = "", name] = head ?? [];
  const fields: Record<string, unknown>[] = [];
  for (const [key, value] of items) {
    const field = fields.at(-1) ?? {};
    const [property, type] = PROPERTIES[key] ?? [];
    if (key === "f") fields.push({ name: String(value), type: "string" });
    else if (key === "c") field.choices = [...((field.choices as string[]) ?? []), String(value)];
    else if (key === "d") field.default = value;
    else if (property !== undefined && typeof value === type) field[property] = value;
  }
  const kind = KINDS[letter];
  return kind && typeof name === "string"
    ? { kind, name, fields: fields as unknown as FormField[] }
    : undefined;
}

/** An item that is cut short ends the list. A number that JSON cannot hold, such as an infinite limit, is left out. */
function itemsIn(bytes: Uint8Array): (readonly [letter: string, value: Value])[] {
  const items: [string, Value][] = [];
  for (let at = 0; at + 2 <= bytes.length;) {
    const [letter = 0, head = 0] = bytes.subarray(at, at + 2);
    const length = head === NUMBER ? 8 : head >= FALSE ? 0 : head;
    const contents = bytes.subarray(at + 2, at + 2 + length);
    if (contents.length < length) break;
    const number = head === NUMBER && new DataView(contents.buffer, contents.byteOffset).getFloat64(0, true);
    const value = number !== false ? number : head >= FALSE ? head === TRUE : decoder.decode(contents);
    if (number === false || Number.isFinite(number)) items.push([String.fromCharCode(letter), value]);
    at += 2 + length;
  }
  return items;
}

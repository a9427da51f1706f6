/**
 * Messages to bytes and back, driven by the schema in table.ts.
 *
 * Decoding returns a result and never throws: whatever arrives is a message or a code. Encoding throws a
 * TardigradeError, since what it is given comes from this program: a wrong message is a bug or an unchecked
 * input upstream.
 */
import { MAJOR, Reader, Writer } from "./cbor.ts";
import { TardigradeError } from "./error.ts";
import type { Message, Value } from "./messages.generated.ts";
import { type ErrorCode, type Field, LIMITS, MESSAGES, type MessageRow } from "./table.ts";

export type Decoded =
  | { readonly ok: true; readonly message: Message }
  | { readonly ok: false; readonly code: ErrorCode; readonly at: number };

type Fields = Record<string, unknown>;

interface Shape {
  readonly name: string;
  readonly kind: number;
  /** Fields by key: the schema's keys are dense and small. */
  readonly byKey: readonly (Field | undefined)[];
  readonly required: readonly string[];
}

const shapeOf = (name: string, kind: number, fields: readonly Field[]): Shape => {
  const byKey: (Field | undefined)[] = [];
  for (const field of fields) byKey[field.key] = field;
  return {
    name,
    kind,
    byKey,
    required: fields.filter((field) => !field.optional).map((field) => field.name),
  };
};

const rows: readonly MessageRow[] = MESSAGES;
const SHAPES = new Map(rows.map((row) => [row.kind, shapeOf(row.name, row.kind, row.fields)]));
const ROWS_BY_NAME = new Map(rows.map((row) => [row.name, row]));
const ELEMENT_SHAPES = new Map<readonly Field[], Shape>();
for (const field of rows.flatMap((row) => row.fields)) {
  if (field.of) ELEMENT_SHAPES.set(field.of, shapeOf(field.name, -1, field.of));
}

export function decodeMessage(bytes: Uint8Array): Decoded {
  if (bytes.length > LIMITS.MESSAGE_BYTES_MAX) return { ok: false, code: "MESSAGE_OVERSIZE", at: 0 };
  const reader = new Reader(bytes);
  const message = readMessage(reader);
  if (reader.ok && reader.remaining > 0) reader.fail("CBOR_TRAILING");
  return reader.error === undefined
    ? { ok: true, message: message as unknown as Message }
    : { ok: false, code: reader.error, at: reader.at };
}

/** A message that this version does not understand: one of a later version, as a rule. */
export interface LaterMessage {
  readonly kind: "later";
  /** Its kind's number. */
  readonly number: number;
  /** All three are 0 when it is not numbered. */
  readonly boot: number;
  readonly seq: number;
  readonly uptimeUs: number;
}

/**
 * What every numbered message begins with, whatever its kind and whatever follows: boot, seq and uptimeUs
 * under 1 to 3. Undefined for what is not whole, and for what is wrong of a kind that is known to have no
 * number.
 */
export function decodeLater(bytes: Uint8Array): LaterMessage | undefined {
  if (bytes.length > LIMITS.MESSAGE_BYTES_MAX || !isWholeMap(bytes)) return undefined;
  const reader = new Reader(bytes);
  reader.count(MAJOR.map, Number.POSITIVE_INFINITY);
  const fields = { number: 0, boot: 0, seq: 0, uptimeUs: 0 };
  for (const [key, name] of (["number", "boot", "seq", "uptimeUs"] as const).entries()) {
    if (reader.key(key - 1) !== key) reader.fail("MESSAGE_FIELD");
    if (reader.ok) fields[name] = reader.uint(Number.MAX_SAFE_INTEGER);
  }
  const { number, boot, seq, uptimeUs } = fields;
  const isNumbered = reader.ok && seq > 0 && Math.max(boot, seq) <= 0xffff_ffff;
  const shape = SHAPES.get(number);
  if (shape !== undefined && !(isNumbered && shape.byKey[2]?.name === "seq")) return undefined;
  return isNumbered
    ? { kind: "later", number, boot, seq, uptimeUs }
    : { kind: "later", number, boot: 0, seq: 0, uptimeUs: 0 };
}

/** Whether it is one map with a kind, and nothing else. */
function isWholeMap(bytes: Uint8Array): boolean {
  const reader = new Reader(bytes);
  const pairs = reader.count(MAJOR.map, Number.POSITIVE_INFINITY);
  let key = -1;
  for (let pair = 0; pair < pairs && reader.ok; pair += 1) {
    key = reader.key(key);
    if (pair === 0 && (key !== 0 || (bytes[reader.at] ?? 0xff) >> 5 !== MAJOR.uint)) return false;
    reader.skip();
  }
  return reader.ok && reader.remaining === 0 && pairs > 0;
}

function readMessage(reader: Reader): Fields {
  const pairs = reader.count(MAJOR.map, Number.POSITIVE_INFINITY);
  const key = reader.ok && pairs > 0 ? reader.key(-1) : -1;
  if (key !== 0) {
    reader.fail("MESSAGE_FIELD");
    return {};
  }
  const kind = reader.uint(Number.MAX_SAFE_INTEGER);
  const shape = SHAPES.get(kind);
  if (shape !== undefined && reader.ok) return readFields(reader, shape, pairs - 1, 0);
  reader.fail("MESSAGE_KIND");
  return {};
}

function readFields(reader: Reader, shape: Shape, pairs: number, firstKey: number): Fields {
  const fields: Fields = shape.kind < 0 ? {} : { kind: shape.name };
  let key = shape.kind < 0 ? -1 : firstKey;
  for (let pair = 0; pair < pairs && reader.ok; pair += 1) {
    key = reader.key(key);
    if (key < 0) break;
    const field = shape.byKey[key];
    if (field === undefined) reader.skip();
    else fields[field.name] = readField(reader, field);
  }
  for (const name of shape.required) {
    if (fields[name] === undefined) reader.fail("MESSAGE_FIELD");
  }
  return fields;
}

function readField(reader: Reader, field: Field): unknown {
  const max = field.gatewayMax ?? field.max ?? Number.MAX_SAFE_INTEGER;
  switch (field.type) {
    case "uint":
      return reader.uint(max);
    case "int":
      return reader.int();
    case "u64":
      return reader.u64();
    case "float":
      return reader.float();
    case "bool":
      return reader.bool();
    case "text":
      return reader.text(max);
    case "bytes":
      return reader.byteString(max);
    case "value":
      return reader.value();
    case "list":
      return readList(reader, field, max);
  }
}

function readList(reader: Reader, field: Field, max: number): Fields[] {
  const count = reader.count(MAJOR.array, max);
  const shape = ELEMENT_SHAPES.get(field.of ?? []);
  const elements: Fields[] = [];
  for (let index = 0; index < count && reader.ok && shape; index += 1) {
    const pairs = reader.count(MAJOR.map, Number.POSITIVE_INFINITY);
    if (reader.ok) elements.push(readFields(reader, shape, pairs, -1));
  }
  return elements;
}

const writer = new Writer(LIMITS.MESSAGE_BYTES_MAX);

/** Encodes a message as CBOR. Throws CBOR_RANGE, CBOR_TYPE, CBOR_UTF8, MESSAGE_FIELD or MESSAGE_OVERSIZE. */
export function encodeMessage(message: Message): Uint8Array<ArrayBuffer> {
  const row = ROWS_BY_NAME.get(message.kind);
  if (row === undefined)
    throw new TardigradeError("MESSAGE_KIND", `There is no message type "${message.kind}".`);
  writer.reset();
  const fields = message as unknown as Fields;
  writer.head(MAJOR.map, 1 + presentCount(fields, row.fields));
  writer.head(MAJOR.uint, 0);
  writer.head(MAJOR.uint, row.kind);
  writeFields(fields, row.fields, row.name);
  return writer.take();
}

function presentCount(fields: Fields, schema: readonly Field[]): number {
  let count = 0;
  for (const field of schema) if (fields[field.name] !== undefined) count += 1;
  return count;
}

function writeFields(fields: Fields, schema: readonly Field[], path: string): void {
  for (const field of schema) {
    const value = fields[field.name];
    if (value === undefined) {
      if (!field.optional) throw invalid("MESSAGE_FIELD", `${path}.${field.name}`, "is required");
      continue;
    }
    writer.head(MAJOR.uint, field.key);
    writeField(value, field, path);
  }
}

function invalid(code: ErrorCode, path: string, problem: string): TardigradeError {
  return new TardigradeError(code, `${path} ${problem}.`, { context: { component: "codec", field: path } });
}

function writeField(value: unknown, field: Field, parent: string): void {
  const max = field.gatewayMax ?? field.max ?? Number.MAX_SAFE_INTEGER;
  // Nearly all fields are valid numbers, which need no path for an error message.
  if (typeof value === "number") {
    if (field.type === "float") return writer.float(value);
    if (field.type === "uint" && Number.isSafeInteger(value) && value >= 0 && value <= max)
      return writer.head(MAJOR.uint, value);
  }
  const path = `${parent}.${field.name}`;
  switch (field.type) {
    case "uint":
      if (!Number.isSafeInteger(value)) throw invalid("CBOR_TYPE", path, "must be an integer");
      throw invalid("CBOR_RANGE", path, `must be 0 to ${max}`);
    case "int":
      if (!Number.isSafeInteger(value))
        throw invalid("CBOR_TYPE", path, "must be an integer within 2^53 - 1");
      return writer.int(value as number);
    case "u64":
      if (typeof value !== "bigint") throw invalid("CBOR_TYPE", path, "must be a bigint");
      if (value < 0n || value >= 1n << 64n) throw invalid("CBOR_RANGE", path, "must be 0 to 2^64 - 1");
      return writer.u64(value);
    case "float":
      throw invalid("CBOR_TYPE", path, "must be a number");
    case "bool":
      if (typeof value !== "boolean") throw invalid("CBOR_TYPE", path, "must be a boolean");
      return writer.bool(value);
    case "text":
      checkText(value, max, path);
      return writer.text(value as string);
    case "bytes":
      if (!(value instanceof Uint8Array)) throw invalid("CBOR_TYPE", path, "must be bytes");
      if (value.length > max) throw invalid("CBOR_RANGE", path, `must be at most ${max} bytes`);
      return writer.bytes(value);
    case "value":
      return writeValue(value, path);
    case "list":
      return writeList(value, field, path, max);
  }
}

function writeValue(value: unknown, path: string): void {
  if (typeof value === "string") checkText(value, LIMITS.TEXT_VALUE_BYTES_MAX, path);
  else if (typeof value !== "boolean" && typeof value !== "number") {
    throw invalid("CBOR_TYPE", path, "must be a boolean, a number or a text");
  }
  writer.value(value as Value);
}

function writeList(value: unknown, field: Field, path: string, max: number): void {
  if (!Array.isArray(value)) throw invalid("CBOR_TYPE", path, "must be a list");
  if (value.length > max) throw invalid("CBOR_RANGE", path, `must have at most ${max} elements`);
  const schema = field.of ?? [];
  writer.head(MAJOR.array, value.length);
  value.forEach((element: Fields, index) => {
    writer.head(MAJOR.map, presentCount(element, schema));
    writeFields(element, schema, `${path}[${index}]`);
  });
}

function checkText(value: unknown, max: number, path: string): void {
  if (typeof value !== "string") throw invalid("CBOR_TYPE", path, "must be a text");
  if (!value.isWellFormed()) throw invalid("CBOR_UTF8", path, "must be well-formed Unicode");
  if (utf8Length(value) > max) throw invalid("CBOR_RANGE", path, `must be at most ${max} bytes of UTF-8`);
}

function utf8Length(text: string): number {
  let length = 0;
  for (const character of text) {
    const point = character.codePointAt(0) ?? 0;
    length += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x1_0000 ? 3 : 4;
  }
  return length;
}

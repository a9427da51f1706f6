/**
 * `tardigrade/plugin` without a component around it. Its answers are read from memory as the component
 * model's canonical ABI lays out protocols/wit/plugin.wit. host/io/plugin-worker.test.ts runs whole plugins.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { packageRoot } from "../../boards/package-files.ts";
import { compile } from "../../boards/toolchain/assemblyscript/compile.ts";

const ENTRY = `
import * as kit from "tardigrade/plugin";
import * as abi from "tardigrade/plugin/abi";
import * as everything from "./test/fixtures/plugins/everything";
export { realloc, release } from "tardigrade/plugin/abi";

function answer(topic: string, payload: Uint8Array): kit.Decoded | null {
  const kind = kit.level(topic, 0), path = kit.level(topic, 1), text = kit.textOf(payload);
  if (kind == "refuse") return kit.Decoded.refused(text);
  if (kind == "time") return new kit.Decoded("").at(kit.isoTime(text));
  if (kind == "base64") return new kit.Decoded(kit.base64Text(kit.base64(text)));
  if (kind != "json") return everything.decode(topic, payload);
  const found = kit.jsonAt(text, path);
  return found === null ? null : new kit.Decoded(found).reading("number", "", kit.jsonNumber(text, path));
}
export function decode(topic: usize, units: usize, payload: usize, bytes: usize): usize {
  return abi.lowerDecoded(answer(abi.liftText(topic, units), abi.liftBytes(payload, bytes)));
}
export function encode(state: usize, units: usize, kind: u32, word: u64, length: u32): usize {
  return abi.lowerPublish(everything.encode("d", abi.liftText(state, units), abi.liftValue(kind, word, length)));
}`;

const entry = join(packageRoot(), "plugin-entry.ts");
const flags = ["--runtime", "incremental", "--use", "abort="];
const built = await compile({ entry, root: packageRoot(), virtual: new Map([[entry, ENTRY]]), flags });
assert.deepEqual(built.diagnostics, []);
const { exports } = (await WebAssembly.instantiate(built.wasm)).instance;

const call = (name: string, ...values: unknown[]) =>
  (exports[name] as (...all: unknown[]) => number)(...values);
const memory = () => Buffer.from((exports.memory as WebAssembly.Memory).buffer);
const word = (at: number) => memory().readUInt32LE(at);
const flag = (at: number) => memory()[at] === 1;
const float = (at: number) => memory().readDoubleLE(at);
const text = (at: number) => memory().toString("utf16le", word(at), word(at) + 2 * word(at + 4));
const table = (at: number, read: (row: number) => unknown): Record<string, unknown> =>
  Object.fromEntries(
    Array.from({ length: word(at + 4) }, (_, row) => word(at) + 24 * row).map((row) => [
      text(row),
      read(row),
    ]),
  );

function put(bytes: Uint8Array): number {
  const at = call("realloc", 0, 0, 2, bytes.length);
  memory().set(bytes, at);
  return at;
}
const putText = (value: string) => [put(Buffer.from(value, "utf16le")), value.length] as const;

/** Reads a `result<option<Value>, string>`, and throws its error. */
function resultAt<Value>(at: number, read: (at: number) => Value): Value | undefined {
  try {
    if (flag(at)) throw new Error(text(at + 4));
    return flag(at + 4) ? read(at + 8) : undefined;
  } finally {
    call("release");
  }
}

function decode(topic: string, payload: string | Uint8Array = "") {
  const bytes = Buffer.from(payload);
  return resultAt(call("decode", ...putText(topic), put(bytes), bytes.length), (at) => ({
    device: text(at),
    version: flag(at + 8) ? text(at + 12) : undefined,
    readings: table(at + 20, (row) => float(row + 16)),
    states: table(at + 28, (row) => [flag, float, text][memory().readUInt8(row + 8)]?.(row + 16)),
    presence: flag(at + 36) ? flag(at + 37) : undefined,
  }));
}

function encode(state: string, kind: number, bits: number | bigint, length = 0) {
  return resultAt(
    call("encode", ...putText(state), kind, BigInt(bits), length),
    (at) => `${text(at)} ${memory().toString("utf8", word(at + 8), word(at + 8) + word(at + 12))}`,
  );
}

const timeOf = (written: string) => decode("time", written)?.readings["measured-at"];

test("a Reader reads what a Buffer reads, and 0 beyond the end", () => {
  const bytes = Buffer.from(Array.from({ length: 25 }, (_, index) => 255 - 3 * index));
  expect(decode("e/é😀/numbers", bytes)).toEqual({
    device: "é😀",
    version: "1.2 é",
    readings: {
      u8: bytes.readUInt8(0),
      i8: bytes.readInt8(1),
      u16: bytes.readUInt16BE(2),
      i16: bytes.readInt16BE(4),
      u24: bytes.readUIntBE(6, 3),
      u32: bytes.readUInt32BE(9),
      i32: bytes.readInt32BE(13),
      u16le: bytes.readUInt16LE(17),
      i16le: bytes.readInt16LE(19),
      u32le: bytes.readUInt32LE(21),
      left: 0,
      beyond: 0,
    },
    states: { short: true, number: -0.5, text: "naïve 😀" },
    presence: true,
  });
});

test("a decoder can answer with nothing, with empty lists, or with a reason", () => {
  expect(decode("")).toBeUndefined();
  expect(decode("e/d/gone")).toEqual({ device: "", readings: {}, states: {}, presence: false });
  expect(() => decode("refuse", "too short")).toThrow("too short");
  expect(() => decode("refuse")).toThrow("no reason given");
});

test("an encoder gets each kind of value, and can decline or refuse", () => {
  expect(encode("s", 0, 1)).toBe("e/d boolean true");
  expect(encode("s", 1, 0xc004_0000_0000_0000n)).toBe("e/d number -2.5");
  expect(encode("s", 2, ...putText("é😀"))).toBe("e/d text é😀");
  expect(encode("none", 0, 0)).toBeUndefined();
  expect(() => encode("refused", 0, 0)).toThrow("no reason given");
});

test("realloc keeps the bytes, and calls leave no memory behind", () => {
  const at = call("realloc", put(Buffer.from("abcd")), 4, 1, 400);
  expect(memory().toString("latin1", at, at + 4)).toBe("abcd");
  const before = memory().length;
  for (let round = 0; round < 600; round += 1) decode("e/d/numbers", new Uint8Array(200));
  expect(memory().length - before).toBeLessThanOrEqual(65_536);
});

test("jsonAt finds what JSON.parse finds, behind any other value", () => {
  const texts = fc.string({ unit: fc.constantFrom(...'a"\\/\n\t\r\b\f\u0001é😀,:[]{} ') });
  fc.assert(
    fc.property(fc.jsonValue(), texts, fc.integer(), fc.nat(2), (other, wanted, number, indent) => {
      const json = JSON.stringify({ other, list: [other, { wanted, number }] }, null, indent);
      assert.equal(decode("json/list.1.wanted", json)?.device, wanted);
      assert.equal(decode("json/list.1.number", json)?.readings.number, number);
      assert.equal(JSON.parse(`${decode("json/list", json)?.device}`).length, 2);
      for (const path of ["absent", "list.2", "list.1.number.0"])
        assert.equal(decode(`json/${path}`, json), undefined);
    }),
  );
});

test("jsonNumber reads a whole number from a string, or none", () => {
  const read = (a: string) => decode("json/a", JSON.stringify({ a }))?.readings.number ?? Number.NaN;
  expect(["21.5", " -3.5 °C", "5m3", "1e3", "2.5e-1"].map(read)).toEqual([21.5, -3.5, 5, 1000, 0.25]);
  for (const text of ["21,5", "-1.234,5", "1 234", "1\u00a0234", "12:30", "1.2.3", "2026-01-02", "0x1f"])
    expect(read(text), text).toBeNaN();
});

test("a message that was cut off gives the whole value or none", () => {
  const json = '{"a": {"text": "2\\"15", "list": [1, 2], "number": 2150}}';
  for (const [key, whole] of Object.entries({ text: '2"15', list: "[1, 2]", number: "2150" })) {
    const found = [...json].map((_, length) => decode(`json/a.${key}`, json.slice(0, length))?.device);
    expect([...new Set(found)]).toEqual([undefined, whole]);
  }
});

test("base64 reads both alphabets, and is written as Node writes it", () => {
  fc.assert(
    fc.property(fc.uint8Array(), fc.constantFrom("base64", "base64url"), (array, alphabet) => {
      const bytes = Buffer.from(array);
      assert.equal(decode("base64", `${bytes.toString(alphabet)}\r\n`)?.device, bytes.toString("base64"));
    }),
  );
});

test("isoTime agrees with Date.parse", () => {
  const dates = fc.date({ min: new Date("0001-01-01"), max: new Date("9999-01-01"), noInvalidDate: true });
  const ends = fc.constantFrom("Z", "z", "999999Z", "+05:45", "-0330");
  fc.assert(
    fc.property(dates, ends, (date, end) => {
      const written = date.toISOString().replace("Z", end);
      assert.equal(timeOf(written), Date.parse(written));
    }),
  );
});

test.each([
  ["2000-02-29T12:00:00", "2000-02-29T12:00:00Z"],
  ["2024-02-29 12:00:00 UTC", "2024-02-29T12:00:00Z"],
  ["2024-12-31T12:00:00+02\n", "2024-12-31T10:00:00Z"],
  ["2024-06-01T12:00:00,5+02:00", "2024-06-01T10:00:00.500Z"],
  ["2024-06-01 12:00:00 +0200 CEST", "2024-06-01T10:00:00Z"],
  ["2024-06-01T12:00:00+02:00[Europe/Paris]", "2024-06-01T10:00:00Z"],
  ["2024-06-01T12:30+02:00", "2024-06-01T10:30:00Z"],
  ["2024-06-01T24:00:00Z", "2024-06-02T00:00:00Z"],
  ["2016-12-31T23:59:60Z", "2017-01-01T00:00:00Z"],
])("isoTime reads %j as %s", (written, utc) => {
  expect(timeOf(written)).toBe(Date.parse(utc));
});

test.each([
  "",
  "1717243200000",
  "0000-00-00T00:00:00",
  "YYYY-MM-DDThh:mm:ss",
  "2024-13-01T12:00:00Z",
  "2024-04-31T12:00:00Z",
  "2100-02-29T12:00:00Z",
  "2024-06-01T24:00:01Z",
  "2024-06-01T12:60:00Z",
  "2024-06-01T12:00:0",
  "2024-06-01 02:00:00 PM",
  "2024-06-01 12:00:00 CEST",
  "2024-06-01T12:00:00+2:00",
  "2024-06-01T12:00:00+05:3",
])("%j gives the readings no time", (written) => {
  expect(timeOf(written)).toBeUndefined();
});

/** Register maps: their addresses, the values that they give, their batches, and their mistakes. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { loadConfig, loadDocument } from "../../../../../host/config/load.ts";
import { fenceFor, planBatches } from "../../../../../host/gateway/devices/modbus/batches.ts";
import { MapFile } from "../../../../../host/gateway/devices/modbus/config.ts";
import { stateOf } from "../../../../../host/gateway/devices/modbus/description.ts";
import { type Register, registersOf } from "../../../../../host/gateway/devices/modbus/register-map.ts";
import { decodeValue, encodeValue } from "../../../../../host/gateway/devices/modbus/values.ts";
import { requireShared } from "../../../../../host/server/site/settings/versions.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";

const USUAL = "numbering: from-0\ntable: holding\nwordOrder: high-first";

function mapOf(entries: readonly string[], head = USUAL) {
  const text = `${head}\nregisters:\n${entries.map((entry, at) => `  - { name: v${at}, ${entry} }\n`).join("")}`;
  const map = loadDocument(MapFile, text, "map.yaml", (read, add) => registersOf(read, [], add));
  return { map, registers: registersOf(map, [], () => {}) };
}
const one = (entry: string, head?: string): Register => mapOf([entry], head).registers[0] as Register;

test.for([
  ["from-0", "table: input, address: 30775", "input", 30_775],
  ["from-1", "table: holding, address: 1", "holding", 0],
  ["modicon", "address: 40001", "holding", 0],
  ["modicon", "address: 49999", "holding", 9998],
  ["modicon", "address: 465536", "holding", 65_535],
  ["modicon", "address: 300001", "input", 0],
  ["modicon", "address: 10017", "discrete", 16],
  ["modicon", "table: coil, address: 00017", "coil", 16],
] as const)("with numbering %s, { %s } is sent as %s %i", ([numbering, place, table, start]) => {
  const type = table === "coil" || table === "discrete" ? "bit" : "uint16";
  expect(one(`${place}, type: ${type}`, `numbering: ${numbering}`)).toMatchObject({ table, start });
});

test.for([
  ["scale: 0.1, min: 5, max: 30", { min: 5, max: 30, step: 0.1 }],
  ["enum: { stop: 0, auto: 1 }", { choices: ["stop", "auto"] }],
] as const)("a writable register with %s offers that to controls", ([entry, accepts]) => {
  expect(stateOf(one(`address: 0, type: int16, writable: true, ${entry}`)).accepts).toEqual(accepts);
});

test("the guide's map file loads", () => {
  const guide = readFileSync(new URL("../../../../../docs/guides/modbus.md", import.meta.url), "utf8");
  const text = /```yml\n([^`]*)```/.exec(guide)?.[1] ?? "";
  const map = loadDocument(MapFile, text, "meter.yaml", (read, add) => registersOf(read, [], add));
  expect(registersOf(map, [], () => {}).map(({ start }) => start)).toEqual([0, 12, 72]);
});

describe("values", () => {
  test.for<readonly [string, readonly number[], Value]>([
    ["type: int16", [0xffff], -1],
    ["type: uint16, scale: 0.1", [3], 0.3],
    ["type: uint16, scale: 0.1, offset: -273.15", [2731], -0.05],
    ["type: int16, scale: -0.5", [0], 0],
    ["type: uint32, scale: 0.001", [0xffff, 0xffff], 4_294_967.295],
    ["type: int32, wordOrder: low-first", [0xfffe, 0xffff], -2],
    ["type: uint32, byteOrder: low-first", [0x3412, 0x7856], 0x1234_5678],
    ["type: int64", [0xffff, 0xffff, 0xffff, 0xfffb], -5],
    ["type: uint64", [0x001f, 0xffff, 0xffff, 0xffff], Number.MAX_SAFE_INTEGER],
    ["type: float32", [0x4366, 0x199a], 230.1],
    ["type: float32, scale: 1000", [0x3f8c, 0xcccd], 1100],
    ["type: float64, wordOrder: low-first", [0, 0, 0, 0x3ff8], 1.5],
    ["type: bit, bit: 0, byteOrder: low-first", [0x0100], true],
    ["type: int16, enum: { fault: -1, on: 0x10 }", [0xffff], "fault"],
  ])("{ %s } reads and writes %j as %j", ([entry, words, value]) => {
    const register = one(`address: 0, ${entry}`);
    expect([decodeValue(register, words), encodeValue(register, value)]).toEqual([value, words]);
  });

  test.for<readonly [string, readonly number[], Value | undefined]>([
    ["type: uint16, enum: { off: 0 }", [9], 9],
    ["type: string, length: 3, wordOrder: low-first", [0x4142, 0x4320, 0x0058], "ABC"],
    ["type: string, length: 1, byteOrder: low-first", [0x4241], "AB"],
    ["type: uint16, exponentAt: 2", [2301, 0, 0xffff], 230.1],
    ["type: uint16, exponentAt: 1", [5, 0x8000], undefined],
    ["type: int16, noValue: [0x8000]", [0x8000], undefined],
    ["type: int16, noValue: [-9999]", [0xd8f1], undefined],
    ["type: uint64, noValue: [0xFFFFFFFFFFFFFFFF]", [0xffff, 0xffff, 0xffff, 0xffff], undefined],
    ["type: float32", [0x7f80, 0], undefined],
  ])("{ %s } reads %j as %j", ([entry, words, value]) => {
    expect(decodeValue(one(`address: 0, ${entry}`), words)).toBe(value);
  });

  test("limitsMeanNoValue takes each type's own limit, and leaves -1 alone", () => {
    const read = (type: string, word: number) =>
      decodeValue(one(`address: 0, type: ${type}`, `${USUAL}\nlimitsMeanNoValue: true`), [word]);
    expect([read("uint16", 0xffff), read("int16", 0x8000)]).toEqual([undefined, undefined]);
    expect([read("int16", 0xffff), read("uint16", 0x8000)]).toEqual([-1, 32_768]);
  });

  test.for<readonly [string, Value, string]>([
    ["type: uint16", -1, "within the range of its type uint16"],
    ["type: int16, scale: 0.1", 3276.8, "within the range of its type int16"],
    ["type: float32", 1e39, "within the range"],
    ["type: int16, scale: 0.5", 20.2, "a value that the register can hold, such as 20"],
    ["type: uint16, min: 5", 4, "at least 5"],
    ["type: uint16", "5", "a number"],
    ["type: uint16, noValue: [0xFFFF]", 65_535, 'does not mean "no value"'],
    ["type: uint16, enum: { off: 0, on: 1 }", "On", "one of off, on"],
    ["table: coil", 1, "true or false"],
  ])("{ %s } refuses %j", ([entry, value, message]) => {
    expect(() => encodeValue(one(`address: 0, writable: true, ${entry}`), value)).toThrow(message);
  });
});

describe("batches", () => {
  const spans = (entries: readonly string[], more = ""): readonly string[] => {
    const { map, registers } = mapOf(entries, `${USUAL}\n${more}`);
    return planBatches(registers, map).map(({ table, start, count }) => `${table} ${start}+${count}`);
  };

  test("a request has at most 125 registers, and no value is cut in two", () => {
    const floats = Array.from({ length: 70 }, (_, at) => `address: ${2 * at}, type: float32`);
    expect(spans(floats)).toEqual(["holding 0+124", "holding 124+16"]);
    expect(spans(floats.slice(0, 5), "readMax: 5")).toEqual(["holding 0+4", "holding 4+4", "holding 8+2"]);
  });

  test("unlisted registers are read only up to gapMax, and an exponent is read with its value", () => {
    const entries = [
      "address: 9, type: int16",
      "address: 0, type: int16, exponentAt: 4",
      "table: coil, address: 5",
    ];
    expect(spans(entries)).toEqual(["holding 0+5", "holding 9+1", "coil 5+1"]);
    expect(spans(entries, "gapMax: 4")).toEqual(["holding 0+10", "coil 5+1"]);
  });

  test("the fence's answer has a length of its own, also among coils", () => {
    const fence = (entries: readonly string[]) => fenceFor(planBatches(mapOf(entries).registers, {}));
    expect(fence(["address: 0, type: float32", "address: 2, type: float32"]).count).toBe(2);
    expect(fence(["address: 0, type: float32", "address: 9, type: int16"]).count).toBe(3);
    expect(fence(["table: coil, address: 0", "table: coil, address: 1"]).count).toBe(9);
  });
});

describe("mistakes", () => {
  test.for([
    ["table: holding", "address: 1, type: int16", "numbering is missing (How the addresses count"],
    ["numbering: from-0", "address: 40001, type: int16", "map.yaml:3:5: registers[0] (v0): it needs a table"],
    ["numbering: modicon", "address: 12, type: int16", "12 is not a modicon address"],
    ["numbering: modicon", "address: 40000, type: int16", "40000 is not a modicon address"],
    ["numbering: modicon", "address: 30001, table: holding, type: int16", "in the table input, not holding"],
    ["numbering: from-1", "address: 0, table: input, type: int16", "there is no address 0"],
    ["numbering: modicon", "address: 40001, type: float32", "a float32 needs the map's wordOrder"],
    [USUAL, "address: 400001, type: int16", "use numbering: modicon"],
    [USUAL, "address: 65535, type: int32", "beyond the last address"],
    [USUAL, "address: 0", "it needs a type"],
    [USUAL, "address: 0, type: bit", "the type bit needs bit"],
    [USUAL, "address: 0, type: int16, enum: { 0: off }", "enum gives each name its number"],
    [USUAL, "address: 0, type: int16, enum: [off, on]", "such as { off: 0, auto: 1 }"],
    [USUAL, "address: 0, type: int16, enum: { off: 0 }, scale: 2", "scale has no effect"],
    [USUAL, "address: 0, type: int16, table: input, writable: true", "input cannot be written"],
    [USUAL, "address: 0, type: int16, writable: yes", "must be true or false"],
    [USUAL, "address: 0, type: int16, max: 5", "need writable"],
    [USUAL, "address: 0, type: int16, exponentAt: 200", "needs 201 registers in one request"],
    [USUAL, "address: 0, type: int16, writeOnly: true", "needs a register that can be read"],
  ] as const)("%j with { %s }", ([head, entry, message]) => {
    expect(() => one(entry, head)).toThrow(message);
  });

  test("ports, devices and units are configured once, and every map exists", () => {
    const text = `serial: [{ port: /dev/ttyUSB0, device: a }]
modbus:
  serial:
    - port: /dev/ttyUSB0
      devices:
        - { device: a, unitId: 0, map: m.yaml }
        - { device: b, unitId: 0, map: meter }`;
    for (const message of [
      "the port /dev/ttyUSB0 is configured twice",
      "the device a is configured twice",
      "the unit 0 at /dev/ttyUSB0 is configured twice",
      "unitId must be 1 to 247",
      '"meter" is neither in modbus.maps nor a .yaml file',
    ])
      expect(() => loadConfig(text, "tardigrade.yaml")).toThrow(message);
  });

  test("a site can share TCP devices, but not serial lines", () => {
    requireShared("modbus.tcp", []);
    expect(() => requireShared("modbus.serial", [])).toThrow("specific to one node");
  });
});

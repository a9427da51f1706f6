/**
 * The routines that stand in for WebAssembly's instructions on a Cortex-M0+ (firmware/wasm-runtime/runtime.ts),
 * run as WebAssembly and compared with JavaScript. thumb.test.ts checks their machine code.
 */
import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { buildOwn } from "../../../boards/toolchain/build.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { seedOr } from "../../support/tier.ts";

type Bits = number | bigint;
const ARENA = { address: 1000, bytes: 100 };
const F32 = {
  name: "f32",
  round: Math.fround,
  bits: (value: number): Bits => new Int32Array(Float32Array.of(value).buffer)[0] as number,
  value: (bits: Bits) => new Float32Array(Int32Array.of(Number(bits)).buffer)[0] as number,
};
const F64 = {
  name: "f64",
  round: Number,
  bits: (value: number): Bits => new BigInt64Array(Float64Array.of(value).buffer)[0] as bigint,
  value: (bits: Bits) => new Float64Array(BigInt64Array.of(BigInt(bits)).buffer)[0] as number,
};

const moves: number[][] = [];
const base: WebAssembly.ModuleImports = {
  trap: (kind: number) => assert.fail(`trap ${kind}`),
  arena_address: () => ARENA.address,
  arena_bytes: () => ARENA.bytes,
  memset: (...values: number[]) => moves.push(values),
  memmove: (...values: number[]) => moves.push(values),
};
for (const [letter, { bits, value }] of Object.entries({ f: F32, d: F64 })) {
  base[`__aeabi_${letter}mul`] = (x: Bits, y: Bits) => bits(value(x) * value(y));
  base[`__aeabi_${letter}add`] = (x: Bits, y: Bits) => bits(value(x) + value(y));
  base[`__aeabi_${letter}div`] = (x: Bits, y: Bits) => bits(value(x) / value(y));
  for (const sign of ["", "u"]) {
    base[`__aeabi_${letter}2${sign}iz`] = value;
    base[`__aeabi_${letter}2${sign}lz`] = (x: Bits) => BigInt(Math.trunc(value(x)));
  }
}
const { instance } = await WebAssembly.instantiate((await buildOwn("runtime")).wasm, { runtime: base });
const call = (name: string, ...values: Bits[]) =>
  (instance.exports[name] as (...all: Bits[]) => Bits)(...values);

const random = seededRandom(seedOr(1));
const MAGNITUDES = [
  ...[0, 0.5, 1.5, 2.5, 2 ** 31 + 1, Number.MAX_VALUE, Number.POSITIVE_INFINITY, Number.NaN],
  // Each power of two comes with its neighbours in both formats.
  ...[-1074, -1022, -149, -126, 0, 23, 31, 32, 52, 63, 64, 127].flatMap((power) =>
    [0, 2 ** -52, -(2 ** -53), 2 ** -23, -(2 ** -24)].map((step) => 2 ** power * (1 + step)),
  ),
  ...Array.from({ length: 12 }, () => random.u32() / random.u32()),
];

function nearestEven(x: number): number {
  return Math.abs(x % 1) === 0.5 ? 2 * Math.round(x / 2) : Math.round(x);
}

describe.each([F32, F64])("$name", ({ name, round, bits, value }) => {
  const values = [...new Set(MAGNITUDES.map(round))].flatMap((x) => [x, -x]);

  test("arithmetic, minima, maxima and comparisons are those of IEEE 754", () => {
    for (const x of values)
      for (const y of values) {
        const operands = [bits(x), bits(y)];
        const of = (operation: string) => call(`${name}_${operation}`, ...operands);
        const expected = [round(x * y), Math.min(x, y), Math.max(x, y)];
        assert.deepEqual([x, y, ...["mul", "min", "max"].map(of).map(value)], [x, y, ...expected]);
        if (name === "f64")
          assert.deepEqual([x, y, ...["add", "sub", "div"].map(of).map(value)], [x, y, x + y, x - y, x / y]);
        assert.deepEqual([x, y, ...["eq", "lt", "le"].map(of)], [x, y, x === y, x < y, x <= y].map(Number));
      }
  });

  test.each(["trunc", "floor", "ceil", "sqrt", "nearest"] as const)("%s is exact", (operation) => {
    const takesBits = name === "f64" && operation !== "nearest";
    const routine = `${name}_${operation}`;
    const results = values.map((x) => (takesBits ? value(call(routine, bits(x))) : call(routine, x)));
    expect(results).toEqual(values.map(operation === "nearest" ? nearestEven : Math[operation]).map(round));
  });

  test.each([32, 64])("a conversion to %i bits traps exactly if the whole part does not fit", (width) => {
    for (const [sign, wrap] of Object.entries({ s: BigInt.asIntN, u: BigInt.asUintN }))
      for (const x of values) {
        const convert = () => wrap(width, BigInt(call(`i${width}_trunc_${name}_${sign}`, bits(x))));
        const whole = Number.isFinite(x) ? BigInt(Math.trunc(x)) : undefined;
        if (whole !== undefined && wrap(width, whole) === whole) assert.equal(convert(), whole);
        else assert.throws(convert, /trap 5/, `${x}`);
      }
  });
});

test.each([32, 64])("the zeros and ones of every run of ones in %i bits are counted", (width) => {
  const counts = (x: bigint) =>
    ["clz", "ctz", "popcnt"].map((name) => Number(call(`i${width}_${name}`, width === 32 ? Number(x) : x)));
  expect(counts(0n)).toEqual([width, width, 0]);
  for (let ones = 1; ones <= width; ones += 1)
    for (let shift = 0; ones + shift <= width; shift += 1)
      assert.deepEqual(counts((2n ** BigInt(ones) - 1n) << BigInt(shift)), [
        width - ones - shift,
        shift,
        ones,
      ]);
});

test("an integer becomes the same double", () => {
  const integers = [0, 1, -1, 3, 65_537, 2 ** 31 - 1, -(2 ** 31), random.u32() | 0];
  expect(integers.map((x) => F64.value(call("f64_convert_i32_s", x)))).toEqual(integers);
});

test("a long product keeps every carry", () => {
  const words = [0, 1, 0xffff, 0x1_0000, 0xffff_0000, 0xffff_ffff, random.u32(), random.u32()];
  for (const x of words)
    for (const y of words)
      expect(call("multiply_long", x, y, 7)).toBe(BigInt.asIntN(64, BigInt(x) * BigInt(y) + (7n << 32n)));
});

test.each(["memory_fill", "memory_copy"])("%s reaches the arena's last byte, and no further", (name) => {
  call(name, 90, 5, 10);
  expect(() => call(name, 91, 5, 10)).toThrow("trap 2");
  expect(() => call(name, 0, 0, 101)).toThrow("trap 2");
  expect(() => call(name, 0xffff_ffff, 5, 2)).toThrow("trap 2");
  if (name === "memory_copy") expect(() => call(name, 0, 91, 10)).toThrow("trap 2");
  expect(moves.splice(0)).toEqual([[1090, name === "memory_copy" ? 1005 : 5, 10]]);
});

// @module-tag slow
/** The passes that an app in TypeScript asks for, on the emulated Cortex-M0+. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import type { ThumbOptions } from "../../../boards/toolchain/back-end/thumb/compile.ts";
import { loadModule, M0_PLUS, M33 } from "../../support/compiler/cortex-m0plus.ts";
import { floatDifferences } from "../../support/compiler/random-floats.ts";
import { tuned } from "../../support/compiler/tuned.ts";
import { wasmOf } from "../../support/compiler/wat.ts";
import { byTier, seedOr } from "../../support/tier.ts";

const ARENA_BYTES = 1000;
const WINDOW = { below: 8, bytes: 65_536 + 128 };
const EDGES = [0, 1, 2, 7, 300, 2 ** 30, 2 ** 31 - 2, 2 ** 31 - 1].flatMap((x) => [x, ~x]);
const [X, Y] = ["(local.get 0)", "(local.get 1)"];

function loaded(body: string, freeRamBytes = WINDOW.below + WINDOW.bytes, on = M0_PLUS) {
  const wasm = wasmOf(`(module (memory 1) (global (mut i64) (i64.const 0))
    (func (export "f") (param i32 i32) (result i32) (local i32) ${body}))`);
  const { arena, call } = loadModule(tuned(wasm), ARENA_BYTES, Infinity, {
    ...on,
    compile: (options: ThumbOptions) => on.compile({ ...options, freeRamBytes, hasDivider: true }),
  });
  const v8 = new WebAssembly.Instance(new WebAssembly.Module(wasm)).exports.f as (
    x: number,
    y: number,
  ) => number;
  const ours = (x: number, y = 0): number | string => {
    const result = call("f", [x >>> 0, y >>> 0]);
    return typeof result === "string" ? result : (result[0] as number) | 0;
  };
  return { arena, ours, v8 };
}

test.each([0, 4, 112, 120, 200, 70_000, 2 ** 32 - 16])(
  "no store with offset %i leaves the window",
  (offset) => {
    for (const on of [M0_PLUS, M33])
      for (const added of [0, -8, -12, 64]) {
        const { arena, ours } = loaded(
          `(i64.store offset=${offset} (i32.add ${X} (i32.const ${added})) (i64.const -1)) ${X}`,
          2 * WINDOW.bytes,
          on,
        );
        const ram = new Uint8Array(arena.buffer, arena.byteOffset - 1024).fill(0);
        for (const address of [0, 4, 996, 65_532, 65_536, 100_000, 2 ** 30, -4, -512])
          expect(ours(address)).toBe(address);
        expect(ram.indexOf(255) - 1024).toBeGreaterThanOrEqual(-WINDOW.below);
        expect(ram.lastIndexOf(255) - 1024).toBeLessThan(WINDOW.bytes);
      }
  },
);

test("a board without room for the window checks each access", () => {
  const { ours } = loaded(`(i32.load ${X})`, WINDOW.below + WINDOW.bytes - 1);
  expect([ours(996), ours(1000)]).toEqual([0, "memory"]);
});

test("a negative index reaches the bytes before a table", () => {
  const { arena, ours } = loaded(`(i32.load8_u (i32.add ${X} (i32.const 16)))`);
  arena[13] = 7;
  expect(ours(-3)).toBe(7);
});

test.each([Y, ...[1, -1, 300, -(2 ** 31)].map((y) => `(i32.const ${y})`)])(
  "the overflow of a sum and a difference with %s is found exactly",
  (y) => {
    const result = "(local.get 2)";
    for (const [op, signs] of [
      ["add", `(i32.xor ${result} ${X}) (i32.xor ${result} ${y})`],
      ["sub", `(i32.xor ${X} ${y}) (i32.xor ${X} ${result})`],
    ]) {
      const { ours, v8 } = loaded(`(local.set 2 (i32.${op} ${X} ${y}))
        (if (result i32) (i32.ge_s (i32.and ${signs}) (i32.const 0)) (then ${result}) (else (i32.const 77)))`);
      for (const a of EDGES) for (const b of EDGES) assert.equal(ours(a, b), v8(a, b), `${a} ${op} ${b}`);
    }
  },
);

test.each([3, 7, 10, 100, 1000, 4097])("every 16-bit number is divided exactly by %i", (divisor) => {
  const part = (op: string, mask: number): string =>
    `(i32.${op} (i32.and ${X} (i32.const ${mask})) (i32.const ${divisor}))`;
  const { ours, v8 } = loaded(`(loop
    (local.set 1 (i32.add ${Y} (i32.xor ${part("div_u", 65_535)} ${part("rem_u", 4095)})))
    (br_if 0 (local.tee 0 (i32.sub ${X} (i32.const 1))))) ${Y}`);
  expect(ours(65_535)).toBe(v8(65_535, 0));
});

test.each(["div_s", "div_u", "rem_s", "rem_u"])("the chip's divider computes %s", (op) => {
  const { ours, v8 } = loaded(`(i32.${op} ${X} ${Y})`);
  for (const a of EDGES)
    for (const b of EDGES.slice(a === -(2 ** 31) && op === "div_s" ? 2 : 1))
      assert.equal(ours(a, b), v8(a, b), `${a} ${b}`);
});

test("a copy is right for every overlap, alignment and length", () => {
  const { arena, ours } = loaded(`(memory.copy ${X} (i32.const 64) ${Y}) ${X}`);
  for (let to = 24; to < 110; to += 1)
    for (const length of [0, 3, 16, 20, 32, 41]) {
      arena.set(arena.map((_, at) => at));
      const expected = arena.slice().copyWithin(to, 64, 64 + length);
      ours(to, length);
      assert.deepEqual(arena.slice(), expected);
    }
});

test("the quick routines for doubles round as V8 does", { timeout: 600_000 }, () => {
  const rounds = byTier({ short: 300, hunt: 6000 });
  expect(
    floatDifferences((wasm, arenaBytes) => loadModule(tuned(wasm), arenaBytes), rounds, seedOr(0)),
  ).toEqual([]);
});

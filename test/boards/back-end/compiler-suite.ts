/** The compiler at its edges, and against V8 on random modules. */

import { expect, test } from "vitest";
import type { LoadModule } from "../../support/compiler/loaded.ts";
import { floatDifferences } from "../../support/compiler/random-floats.ts";
import { compareRandomModule } from "../../support/compiler/random-modules.ts";
import { tunedWithRareArms } from "../../support/compiler/tuned.ts";
import { wasmOf } from "../../support/compiler/wat.ts";
import { byTier, seedOr } from "../../support/tier.ts";

const MODULES = byTier({ short: 4, hunt: 150 });
const FIRST_SEED = seedOr(0);
const ARENA_BYTES = 1000;

/** A function that holds `tooManyWords` at once is a little too large for the processor. */
export function compilerSuite(loadModule: LoadModule, tooManyWords: number, { hasFloats = true } = {}): void {
  /** A function of one parameter; gives its result or its trap. */
  function compiled(body: string, others = "") {
    const wat = `(module ${others} (memory 1) (func $f (export "f") (param i32) (result i32) ${body}))`;
    const loaded = loadModule(wasmOf(wat), ARENA_BYTES);
    return (argument: number) => {
      const got = loaded.call("f", [argument >>> 0]);
      return typeof got === "string" ? got : got[0];
    };
  }

  test("random modules compute, store and trap as in V8", () => {
    const results = Array.from({ length: MODULES }, (_, at) =>
      compareRandomModule(loadModule, FIRST_SEED + at),
    );
    expect(results.find(({ difference }) => difference !== undefined)?.difference).toBeUndefined();
    expect(results.reduce((sum, { returned }) => sum + returned, 0)).toBeGreaterThan(6 * MODULES);
  }, 600_000);

  test("random modules do the same when they are tuned", () => {
    for (let seed = FIRST_SEED + MODULES; seed < FIRST_SEED + 1.5 * MODULES; seed += 1)
      expect(compareRandomModule(loadModule, seed, tunedWithRareArms).difference).toBeUndefined();
  }, 600_000);

  test.each([
    ["store8", 1],
    ["store16", 2],
    ["store32", 4],
    ["store", 8],
  ])("i64.%s reaches the arena's last byte and no other, and no offset wraps", (store, bytes) => {
    for (const offset of [0, 1, 8, 200]) {
      const f = compiled(
        `(i64.${store} offset=${offset} (local.get 0) (i64.const -1)) (i32.load8_u (i32.const 999))`,
      );
      const last = ARENA_BYTES - offset - bytes;
      expect([last + 1, -1, -offset - 1, last - 1, last].map(f)).toEqual([
        "memory",
        "memory",
        "memory",
        0,
        255,
      ]);
    }
  });

  test("a field that is read on one way only is checked on that way only", () => {
    const f = compiled(`(drop (i32.load8_u offset=1 (local.get 0)))
    (if (i32.and (local.get 0) (i32.const 1)) (then (drop (i32.load offset=20 (local.get 0)))))
    (i32.load offset=8 (local.get 0))`);
    expect([975, 977, 988, 990].map(f)).toEqual([0, "memory", 0, "memory"]);
  });

  test.each([
    [0, 1000, 1000],
    [0, 1001, "memory"],
    [-1, 10, "memory"],
  ])("a loop over the bytes from %i to %i gives %s", (from, to, wanted) => {
    const f = compiled(`(local.set 0 (i32.const ${from}))
    (loop (if (i32.lt_s (local.get 0) (i32.const ${to})) (then (i32.store8 (local.get 0) (i32.const 1))
      (local.set 0 (i32.add (local.get 0) (i32.const 1))) (br 1)))) (local.get 0)`);
    expect(f(0)).toBe(wanted);
  });

  test("a recursion through the table ends at the stack's limit", () => {
    const f = compiled(
      `(if (result i32) (local.get 0) (then (i32.add (i32.const 2)
      (call_indirect (param i32) (result i32) (i32.sub (local.get 0) (i32.const 1)) (i32.const 0))))
      (else (i32.const 0)))`,
      "(table funcref (elem $f))",
    );
    expect([100, 1e6].map(f)).toEqual([200, "stack"]);
  });

  test("branches and literals reach across a long function", () => {
    const terms = Array.from({ length: 700 }, (_, index) => 0x1234_5601 + 2 * index);
    const sum = terms.map((term) => `i32.const ${term} i32.add`).join(" ");
    const f = compiled(
      `(if (result i32) (local.get 0) (then (i32.load (local.get 0)) ${sum}) (else (i32.const 7)))`,
    );
    expect([0, 4, 1000].map(f)).toEqual([7, terms.reduce((a, b) => a + b) >>> 0, "memory"]);
  });

  test("a large frame works, and one beyond the processor's reach is refused", () => {
    const holding = (words: number) =>
      compiled(`(i32.store (i32.const 0) (local.get 0))
    ${"(i32.load (i32.const 0))".repeat(words)} ${"i32.add ".repeat(words - 1)}`);
    expect(holding(150)(3)).toBe(450);
    expect(holding(tooManyWords - 30)(1)).toBe(tooManyWords - 30);
    expect(() => holding(tooManyWords)).toThrow(/holds \d+ bytes of variables at once.*StaticArray/);
  });

  test("what no board has is refused by name", () => {
    expect(() => compiled("(call 0)", '(import "tardi" "tea" (func (result i32)))')).toThrow(
      /imports tardi_tea/,
    );
    expect(() => compiled("(local v128) (local.get 0)")).toThrow(/vectors/);
    expect(() => compiled("(i64.const 0)")).toThrow(/not valid WebAssembly/);
  });

  test("comparisons of 64 bits hold at the edges of both words, as values and as branches", () => {
    const words = [0, 1, 2 ** 31, 2 ** 32 - 1];
    const numbers = words.flatMap((low) =>
      words.map((high) => ({ low, high, whole: (BigInt(high) << 32n) | BigInt(low) })),
    );
    const [x, y] = ["(local.get 0)", "(local.get 1)"];
    const narrow = `(i64.extend_i32_u (i32.wrap_i64 ${y}))`;
    const mix = (value: string) => `(local.set 2 (i32.add (i32.mul (local.get 2) (i32.const 31)) ${value}))`;
    const steps = "eq ne lt_s lt_u gt_s gt_u le_s le_u ge_s ge_u"
      .split(" ")
      .flatMap((op) =>
        [x + y, x + narrow, narrow + x, `${x} (i64.const -1)`].map((both) => `(i64.${op} ${both})`),
      )
      .map((holds) => `${mix(holds)} (if ${holds} (then ${mix("(i32.const 5)")}))`);
    const wasm = wasmOf(
      `(module (func (export "f") (param i64 i64) (result i32) (local i32) ${steps.join("")} (local.get 2)))`,
    );
    const v8 = new WebAssembly.Instance(new WebAssembly.Module(wasm)).exports.f as (
      a: bigint,
      b: bigint,
    ) => number;
    const ours = loadModule(wasm, 0);
    for (const a of numbers)
      for (const b of numbers)
        expect(ours.call("f", [a.low, a.high, b.low, b.high])[0], `${a.whole} ${b.whole}`).toBe(
          v8(a.whole, b.whole) >>> 0,
        );
  });

  test("globals beyond the reach of one instruction keep their values", () => {
    const indices = [...new Array(600).keys()];
    const f = compiled(
      `(global.set 0 (local.get 0)) (i32.load8_u (i32.const 1)) ${indices.map((index) => `global.get ${index} i32.add`).join(" ")}`,
      `${indices.map((index) => `(global (mut i32) (i32.const ${-index}))`).join("")} (data (i32.const 0) "abc")`,
    );
    expect(f(1_000_000)).toBe(1_000_000 + 98 - (599 * 600) / 2);
  });

  if (!hasFloats) return;
  test("floats are rounded as in V8, also where operands differ much in size or nearly cancel", () => {
    expect(floatDifferences(loadModule, 20 * MODULES, FIRST_SEED)).toEqual([]);
  }, 600_000);
}

/** Code for a module that asks to be short, as an app in its smallest form does. */
import { expect, test } from "vitest";
import type { LoadModule } from "../../support/compiler/loaded.ts";
import { shortened } from "../../support/compiler/tuned.ts";
import { wasmOf } from "../../support/compiler/wat.ts";
import { compilerSuite } from "./compiler-suite.ts";

const UNUSED = { from: 40, to: 128, lastBytes: 32 };

export function shortCodeSuite(loadModule: LoadModule, tooManyWords: number): void {
  compilerSuite((wasm, arenaBytes) => loadModule(shortened(wasm), arenaBytes), tooManyWords);

  function compiled(body: string, others = "", arenaBytes = 1000) {
    const wat = `(module ${others} (memory 1) (func (export "f") (param i32) (result i32) ${body}))`;
    const loaded = loadModule(shortened(wasmOf(wat), UNUSED), arenaBytes);
    return (argument: number) => {
      const got = loaded.call("f", [argument >>> 0]);
      return typeof got === "string" ? got : got[0];
    };
  }

  test.each([0, 24, 25, 200])("a store at offset %i stays inside an arena whose end is unused", (offset) => {
    const f = compiled(`(i64.store offset=${offset} (local.get 0) (i64.const -1)) (i32.const 7)`);
    const last = 1000 - offset - 8;
    expect([last - UNUSED.lastBytes, last + 1, -1].map(f)).toEqual([7, "memory", "memory"]);
  });

  test.each([1000, 64])("globals keep their values in and beside an arena of %i bytes", (arenaBytes) => {
    const indexes = [...new Array(30).keys()];
    const f = compiled(
      `(global.set 9 (local.get 0)) (global.set $unread (local.get 0)) (i32.load (i32.const 36))
      ${indexes.map((index) => `global.get ${index} i32.add`).join(" ")}`,
      `${"(global (mut i32) (i32.const 1))".repeat(30)} (global $unread (mut i32) (i32.const 5))`,
      arenaBytes,
    );
    expect(f(100)).toBe(129);
  });

  test("a word is loaded again after a store or a call may have changed it", () => {
    const word = "(i32.load (i32.const 200))";
    const f = compiled(
      `${word} (i32.store (local.get 0) (i32.const 1)) ${word} i32.add (call $count) ${word} i32.add`,
      `(func $count (i32.store (i32.const 200) (i32.add (i32.mul ${word} (i32.const 8)) (i32.const 2))))`,
    );
    expect(f(200)).toBe(11);
  });

  test("the only function of a table is called by its own index alone", () => {
    const f = compiled(
      "(call_indirect (result i32) (local.get 0))",
      "(table 3 funcref) (elem (i32.const 1) $seven) (func $seven (result i32) (i32.const 7))",
    );
    expect([0, 1, 2].map(f)).toEqual(["call-indirect", 7, "call-indirect"]);
  });
}

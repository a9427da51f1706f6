/** What the code for a component does about its time budget, on any processor. */
import { expect, test } from "vitest";
import type { LoadTimed } from "../../support/compiler/qemu-processor.ts";
import { shortened } from "../../support/compiler/tuned.ts";
import { wasmOf } from "../../support/compiler/wat.ts";

export function timeSuite(load: LoadTimed): void {
  test("loops and recursion end when the host grants no more time, and keep their values until then", () => {
    const locals = Array.from({ length: 14 }, (_, at) => at + 1);
    const mixed = locals.map(
      (at) => `(local.set ${at} (i32.add (i32.rotl (local.get ${at}) (i32.const 3)) (local.get ${at - 1})))`,
    );
    const plain = wasmOf(`(module
        (func $tree (export "tree") (param i32) (result i32) (if (result i32) (local.get 0)
          (then (i32.add (call $tree (i32.sub (local.get 0) (i32.const 1))) (call $tree (i32.sub (local.get 0) (i32.const 1)))))
          (else (i32.const 1))))
        (func (export "empty") (param i32) (result i32) (loop (br_if 0 (local.get 0))) (i32.const 0))
        (func (export "mix") (param i32) (result i32) (local ${"i32 ".repeat(14)})
          (loop (loop ${mixed.join(" ")} (br_if 0 (i32.and (local.tee 0 (i32.sub (local.get 0) (i32.const 1))) (i32.const 7))))
            (br_if 0 (local.get 0)))
          (local.get 14)))`);
    const { mix } = new WebAssembly.Instance(new WebAssembly.Module(plain)).exports;
    const sum = (mix as (rounds: number) => number)(2000) >>> 0;
    for (const wasm of [plain, shortened(plain)]) {
      const run = (name: string, word: number, grants: number) => load(wasm, 0, grants).call(name, [word]);
      expect([run("mix", 2000, 10_000)[0], run("mix", 2000, 0)[0], run("tree", 10, 0)[0]]).toEqual([
        sum,
        sum,
        1024,
      ]);
      expect([run("mix", 2000, 5), run("empty", 1, 20), run("tree", 40, 20)]).toEqual([
        "time",
        "time",
        "time",
      ]);
    }
  });
}

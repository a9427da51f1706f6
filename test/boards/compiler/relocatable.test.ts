// @needs arm-gcc qemu-arm qemu-riscv riscv-gcc
/** The back ends for a host's slot, in QEMU. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PROCESSOR_NAMES } from "../../../boards/toolchain/compiler/processors.ts";
import type { LoadModule } from "../../support/compiler/loaded.ts";
import { qemuProcessor } from "../../support/compiler/qemu-processor.ts";
import { shortened } from "../../support/compiler/tuned.ts";
import { wasmOf } from "../../support/compiler/wat.ts";
import { compilerSuite } from "./compiler-suite.ts";
import { wasmCoreSuite } from "./wasm-core-suite.ts";

describe.each(PROCESSOR_NAMES)("%s", (processor) => {
  let qemu: Awaited<ReturnType<typeof qemuProcessor>>;
  beforeAll(async () => {
    qemu = await qemuProcessor(processor);
  });
  afterAll(() => qemu[Symbol.dispose]());
  const loadModule: LoadModule = (wasm, arenaBytes) => qemu.load(wasm, arenaBytes);

  const frameWords = processor === "cortex-m0" ? 270 : 400;
  compilerSuite(loadModule, frameWords);
  wasmCoreSuite(loadModule);
  describe("with shortened code", () => {
    compilerSuite((wasm, arenaBytes) => loadModule(shortened(wasm), arenaBytes), frameWords);
  });

  test("a C function finds arguments of 32 and 64 bits, in registers and on the stack", () => {
    const wide = [1, 2, 3, 4, 5].map((high) => `(i64.const ${high * 2 ** 32 + 10 ** high})`).join(" ");
    const wasm =
      wasmOf(`(module (import "tardi" "log" (func (param i32 i64 i64 i64 i64 i64 i32) (result i64)))
      (func (export "f") (result i64) (call 0 (i32.const 1) ${wide} (i32.const 1000000))))`);
    expect(loadModule(wasm, 0).call("f", [])).toEqual([7_654_321, 70]);
  });
});

// @needs arm-gcc qemu-arm qemu-riscv riscv-gcc
/** The back ends for a host's slot, in QEMU. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PROCESSOR_NAMES } from "../../../boards/toolchain/back-end/processor-names.ts";
import type { LoadModule } from "../../support/compiler/loaded.ts";
import { MISALIGNED_RESULT, MISALIGNED_WASM } from "../../support/compiler/misaligned.ts";
import { qemuProcessor } from "../../support/compiler/qemu-processor.ts";
import { shortened } from "../../support/compiler/tuned.ts";
import { wasmOf } from "../../support/compiler/wat.ts";
import { byTier, drawVariants, IS_HUNT } from "../../support/tier.ts";
import { compilerSuite } from "./compiler-suite.ts";
import { shortCodeSuite } from "./short-code-suite.ts";
import { timeSuite } from "./time-suite.ts";
import { wasmCoreSuite } from "./wasm-core-suite.ts";

// thumb.test.ts always runs both back ends for Arm, on our own emulator.
describe.each(byTier({ short: ["cortex-m0", "rv32imc"], hunt: drawVariants(PROCESSOR_NAMES, 2) }))(
  "%s",
  (processor) => {
    let qemu: Awaited<ReturnType<typeof qemuProcessor>>;
    beforeAll(async () => {
      qemu = await qemuProcessor(processor);
    });
    afterAll(() => qemu[Symbol.dispose]());
    const loadModule: LoadModule = (wasm, arenaBytes) => qemu.load(wasm, arenaBytes);

    const frameWords = processor === "cortex-m0" ? 270 : 400;
    wasmCoreSuite(loadModule);
    describe.runIf(IS_HUNT || processor === "rv32imc")("with random modules", () => {
      compilerSuite(loadModule, frameWords);
      describe.runIf(IS_HUNT)("and shortened code", () => shortCodeSuite(loadModule, frameWords));
    });

    // QEMU completes the misaligned accesses of the other processors.
    if (processor === "cortex-m0")
      test("loads and stores work at every alignment", () => {
        for (const wasm of [MISALIGNED_WASM, shortened(MISALIGNED_WASM)])
          expect(loadModule(wasm, 1024).call("f", [])[0]).toBe(MISALIGNED_RESULT >>> 0);
      });

    test("many subroutines that end with the same call all reach it", () => {
      const steps = Array.from(
        { length: 240 },
        (_, at) => `i32.const ${3 + 2 * (at % 40)} i32.mul i32.const ${1 + (at % 40)} i32.add
        f32.convert_i32_s i32.reinterpret_f32`,
      );
      const wasm = wasmOf(
        `(module (func (export "f") (param i32) (result i32) local.get 0 ${steps.join(" ")}))`,
      );
      const { f } = new WebAssembly.Instance(new WebAssembly.Module(wasm)).exports;
      expect(loadModule(shortened(wasm), 0).call("f", [7])[0]).toBe((f as (x: number) => number)(7) >>> 0);
    });

    timeSuite((wasm, arenaBytes, grants) => qemu.load(wasm, arenaBytes, grants));

    test("a C function finds arguments of 32 and 64 bits, in registers and on the stack", () => {
      const wide = [1, 2, 3, 4, 5].map((high) => `(i64.const ${high * 2 ** 32 + 10 ** high})`).join(" ");
      const wasm =
        wasmOf(`(module (import "tardi" "log" (func (param i32 i64 i64 i64 i64 i64 i32) (result i64)))
      (func (export "f") (result i64) (call 0 (i32.const 1) ${wide} (i32.const 1000000))))`);
      expect(loadModule(wasm, 0).call("f", [])).toEqual([7_654_321, 70]);
    });
  },
);

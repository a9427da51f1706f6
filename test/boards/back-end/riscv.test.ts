/** The RISC-V back end on rp2350js's model of the RP2350's core. relocatable.test.ts adds floats, in QEMU. */
import { expect, test } from "vitest";
import { MISALIGNED_RESULT, MISALIGNED_WASM } from "../../support/compiler/misaligned.ts";
import { riscvProcessor } from "../../support/compiler/riscv-processor.ts";
import { compilerSuite } from "./compiler-suite.ts";
import { timeSuite } from "./time-suite.ts";

const loadAligned = await riscvProcessor("rv32imc-aligned");

compilerSuite(loadAligned, 400, { hasFloats: false });
timeSuite(loadAligned);

// QEMU completes misaligned accesses, so only this model can show them.
test("code for rv32imc-aligned makes no misaligned access, where code for rv32imc does", async () => {
  expect(loadAligned(MISALIGNED_WASM, 1024).call("f", [])[0]).toBe(MISALIGNED_RESULT >>> 0);
  const load = await riscvProcessor("rv32imc");
  expect(() => load(MISALIGNED_WASM, 1024).call("f", [])).toThrow("misaligned");
});

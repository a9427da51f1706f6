/**
 * QEMU completes misaligned accesses, so they are counted on rp2350js's model of the RP2350's RISC-V core.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import type { Processor } from "../../../boards/toolchain/back-end/processors.ts";
import { MISALIGNED_RESULT, MISALIGNED_WASM } from "../../support/compiler/misaligned.ts";
import { compileFor } from "../../support/compiler/qemu-processor.ts";
import { unpacked } from "../../support/component/npm-packages.ts";

const [CODE, RETURNED, ARENA, STACK] = [0x1000_0002, 0x1000_0000, 0x2000_1008, 0x2004_0000];

async function resultOn(processor: Processor): Promise<number> {
  const { RP2350 } = await import(pathToFileURL(join(await unpacked("rp2350js"), "dist/esm/index.js")).href);
  const chip = new RP2350({ coreArch: "riscv" });
  chip.logger = { debug() {}, info() {}, warn() {}, error() {} };
  for (const name of ["readUint16", "readUint32", "writeUint16", "writeUint32"]) {
    const access = chip[name].bind(chip);
    chip[name] = (address: number, value: number) => {
      if (address % (name.endsWith("16") ? 2 : 4) !== 0) throw new Error("The access is misaligned.");
      return access(address, value);
    };
  }
  const { bytes, constantBytes, exports } = compileFor(processor, MISALIGNED_WASM, 1024);
  chip.flash.set(bytes.subarray(constantBytes), CODE - RETURNED);
  const [core] = chip.core;
  const { regs } = core.registerSet;
  regs.set([RETURNED, STACK], 1);
  regs.set([ARENA, CODE + (exports.get("f") as number)], 12);
  core.PC = CODE;
  for (let count = 0; core.PC !== RETURNED && count < 1e6; count += 1) core.executeInstruction();
  return regs[10];
}

test("code for rv32imc-aligned makes no misaligned access, where code for rv32imc does", async () => {
  expect(await resultOn("rv32imc-aligned")).toBe(MISALIGNED_RESULT);
  await expect(resultOn("rv32imc")).rejects.toThrow("misaligned");
});

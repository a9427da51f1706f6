/**
 * Runs relocatable RISC-V code on rp2350js, so that `npm test` checks that back end without QEMU or a C compiler.
 * This module plays the host of firmware/component/image/relocatable.h. It has no arithmetic for floats.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { INSTANTIATE } from "../../../boards/toolchain/back-end/units.ts";
import { abiEntries } from "../../../boards/toolchain/slot/module.ts";
import { TRAP_KINDS, type TrapKind } from "../../../protocols/table.ts";
import { unpacked } from "../component/npm-packages.ts";
import type { Loaded } from "./loaded.ts";
import { compileFor, type LoadTimed } from "./qemu-processor.ts";

const FLASH = 0x1000_0000;
/** The host takes over at these addresses. Each import has one word, which holds its own address. */
const RETURNED = FLASH;
const IMPORTS = FLASH + 4;
const CONSTANTS = FLASH + 0x1000;
const RAM = 0x2000_1000;
const STACK_LIMIT = 0x2006_0000;
const STACK = 0x2007_0000;
const [RA, SP, A0] = [1, 2, 10];
const ARGUMENT_REGISTERS = 8;
/** The function that grants steps lies behind the imports. */
const GRANT = "grant";
const STEPS_MAX = 50_000_000;

const signed = (value: bigint): bigint => BigInt.asIntN(64, value);
const ARITHMETIC: Readonly<Record<string, (x: bigint, y: bigint) => bigint>> = {
  __aeabi_uldivmod: (x, y) => x / y,
  __aeabi_ldivmod: (x, y) => signed(x) / signed(y),
  __aeabi_llsl: (x, y) => x << (y & 0xffn),
  __aeabi_llsr: (x, y) => x >> (y & 0xffn),
  __aeabi_lasr: (x, y) => signed(x) >> (y & 0xffn),
};

/** A call throws if the code makes a misaligned access. */
export async function riscvProcessor(processor: "rv32imc" | "rv32imc-aligned"): Promise<LoadTimed> {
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
  const [core] = chip.core;
  const { regs } = core.registerSet;
  const imports = [...abiEntries().map(({ name }) => name), GRANT];
  let grantsLeft = 0;
  const memory = (address: number, length: number): Uint8Array =>
    (address < RAM ? chip.flash : chip.sram).subarray(address & 0xff_ffff).subarray(0, length);
  const store = (address: number, words: readonly number[]): void =>
    memory(address, 4 * words.length).set(new Uint8Array(Uint32Array.from(words).buffer));
  store(
    IMPORTS,
    imports.map((_, at) => IMPORTS + 4 * at),
  );

  function answer(name: string): void {
    const words = Uint32Array.from(regs.slice(A0, A0 + 4));
    const [first = 0, second = 0, length = 0] = words;
    const [x = 0n, y = 0n] = new BigUint64Array(words.buffer);
    const calculate = ARITHMETIC[name];
    if (calculate) regs.set(new Uint32Array(BigUint64Array.of(calculate(x, y)).buffer), A0);
    else if (name === GRANT) regs.set([Number(--grantsLeft > 0), ...new Array<number>(7).fill(-1)], A0);
    else if (name === "memset") memory(first, length).fill(second);
    else if (name === "memcpy" || name === "memmove") memory(first, length).set(memory(second, length));
    else throw new Error(`This host lacks the import ${name}.`);
    core.PC = regs[RA];
  }

  function runUntil(address: number): TrapKind | undefined {
    for (let step = 0; core.PC !== address; step += 1) {
      if (step === STEPS_MAX) throw new Error("The code does not return.");
      const name = core.PC < CONSTANTS ? imports[(core.PC - IMPORTS) / 4] : undefined;
      if (name === "app_trap") return TRAP_KINDS[regs[A0]] as TrapKind;
      if (name === undefined) core.executeInstruction();
      else answer(name);
    }
    return undefined;
  }

  return (wasm, arenaBytes, grants = Number.POSITIVE_INFINITY) => {
    const { bytes, constantBytes, ramBytes, exports } = compileFor(processor, wasm, arenaBytes);
    // Compressed instructions allow code to begin in the middle of a word.
    const code = CONSTANTS + constantBytes + 2;
    const arena = RAM + ramBytes - arenaBytes;
    memory(CONSTANTS, constantBytes).set(bytes.subarray(0, constantBytes));
    memory(code, bytes.length).set(bytes.subarray(constantBytes));
    memory(RAM, ramBytes).fill(0xa5);
    store(arena - 16, [code, CONSTANTS, IMPORTS, STACK_LIMIT]);
    const call: Loaded["call"] = (name, words) => {
      // The code begins with `enter`, which sets up the app's registers, but passes on only two arguments.
      const entry = code + (exports.get(name) as number);
      regs[SP] = STACK + 256;
      regs.set([0, 0, arena, entry], A0);
      core.PC = code;
      runUntil(entry);
      regs[RA] = RETURNED;
      regs[SP] = STACK;
      regs.set(words.slice(0, ARGUMENT_REGISTERS), A0);
      store(STACK, words.slice(ARGUMENT_REGISTERS));
      return runUntil(RETURNED) ?? [regs[A0] >>> 0, regs[A0 + 1] >>> 0];
    };
    grantsLeft = grants;
    call(INSTANTIATE, [grants === 0 ? 0 : IMPORTS + 4 * imports.indexOf(GRANT)]);
    return {
      call,
      readArena: () => memory(arena, arenaBytes).slice(),
      writeArena: (contents) => memory(arena, arenaBytes).set(contents),
    };
  };
}

/**
 * A module on the processor of an emulated Pico or Pico 2, its exports called directly. The Pico's base is in
 * flash for its arithmetic and its HardFault handler, and is not started.
 */

import { RP2040 } from "rp2040js";
import { boardNamed, type NativeDefinition } from "../../../boards/definitions/definition.ts";
import { installBus } from "../../../boards/simulators/pico/bus.ts";
import { installCore, strictLogger } from "../../../boards/simulators/pico/core.ts";
import { extendProcessor } from "../../../boards/simulators/pico/rp2350/processor.ts";
import { createThumb } from "../../../boards/simulators/pico/thumb.ts";
import { FaultSignal, Violations } from "../../../boards/simulators/pico/violation.ts";
import { decode } from "../../../boards/toolchain/back-end/decode.ts";
import { Layout } from "../../../boards/toolchain/back-end/layout.ts";
import { compilePlacedThumb2, type PlacedCode } from "../../../boards/toolchain/back-end/placed-thumb2.ts";
import { compileThumb } from "../../../boards/toolchain/back-end/thumb/compile.ts";
import { INSTANTIATE } from "../../../boards/toolchain/back-end/units.ts";
import { buildOwn } from "../../../boards/toolchain/build.ts";
import { baseImage } from "../../../boards/toolchain/image/image.ts";
import { baseAddresses, placeOf } from "../../../boards/toolchain/slot/slot.ts";
import { TRAP_KINDS, type TrapKind } from "../../../protocols/table.ts";
import { IMAGE_AT } from "../boards/gcc-apps.ts";
import type { Loaded, LoadModule } from "./loaded.ts";

const PICO = boardNamed("pico") as NativeDefinition;
const { slot, symbols } = placeOf(PICO);
const HARD_FAULT = 3;
const CYCLES_MAX = 50_000_000;
/** Breakpoints before the slot, at which a call ends. */
const RETURNED = symbols.SLOT_ADDRESS - 4;
const TRAPPED = symbols.SLOT_ADDRESS - 2;
const BREAKPOINT = 0xbe;
/** All the base's RAM is stack here. */
const STACK_TOP = symbols.RAM_ADDRESS - 4096;
const PRESERVED = [4, 5, 6, 7];

const runtime = (await buildOwn("runtime")).wasm;
const base = new Map([...baseAddresses(PICO), ["app_trap", TRAPPED]]);
const flash = new Uint8Array(PICO.flash.bytes).fill(BREAKPOINT);
flash.set((await baseImage(PICO, "small")).bytes);

const clock = { nanos: 0 };

function processor(isRp2350: boolean) {
  const chip = new RP2040();
  const { core } = chip;
  const violations = new Violations("throw");
  const xip = { open: true, why: "" };
  installBus({
    ...{ chip, violations, xip, rom: new Uint8Array(0), flash: new DataView(flash.buffer) },
    ...{ flashTouched: undefined, held: () => false, peripherals: new Map() },
    rp2350: isRp2350 ? (model) => model : undefined,
    systemControl: { has: () => false, readUint32: () => 0, writeUint32Atomic: () => {} },
  });
  violations.pc = installCore(chip, violations);
  chip.logger = strictLogger(chip, violations);
  core.VTOR = PICO.flash.address + IMAGE_AT;
  if (isRp2350) extendProcessor(chip, violations);
  return {
    chip,
    runMany: createThumb({ chip, flash, xip, clock }),
    compile: isRp2350 ? compilePlacedThumb2 : compileThumb,
  };
}
type Processor = ReturnType<typeof processor>;
export const M0_PLUS = processor(false);
export const M33 = processor(true);

export const loadThumb2: LoadModule = (wasm, arenaBytes) => loadModule(wasm, arenaBytes, undefined, M33);

/** It takes the place of the module before. */
export function loadModule(
  wasm: Uint8Array<ArrayBuffer>,
  arenaBytes: number,
  bytesMax = Number.POSITIVE_INFINITY,
  on = M0_PLUS,
): Loaded & { readonly arena: Uint8Array } {
  const code = on.compile({
    ...{ wasm, runtime, base, arenaBytes, bytesMax, entries: [INSTANTIATE], names: [], locate: () => [] },
    flashAddress: symbols.SLOT_ADDRESS,
    // A whole page fills the RAM for apps, so the globals lie before it.
    ramAddress:
      symbols.RAM_ADDRESS -
      new Layout(decode(wasm), { flashAddress: 0, ramAddress: 0, arenaBytes }).arena.address,
    stackLimit: symbols.app_stack_limit,
  });
  flash.set(code.bytes, slot.offset);
  call(on, { ...code, exports: new Map([[INSTANTIATE, (code.entries[0] as number) - 1]]) }, INSTANTIATE, []);
  const from = code.arena.address - PICO.ram.address;
  const arena = on.chip.sram.subarray(from, from + arenaBytes);
  return {
    arena,
    readArena: () => arena,
    writeArena: (bytes) => arena.set(bytes),
    call: (name, words) => call(on, code, name, words),
  };
}

function call(
  { chip, runMany }: Processor,
  code: PlacedCode,
  name: string,
  words: readonly number[],
): ReturnType<Loaded["call"]> {
  const { core } = chip;
  const { registers } = core;
  registers.fill(0xdead_beef).set(words.slice(0, 4));
  for (const [index, word] of words.slice(4).entries()) chip.writeUint32(STACK_TOP + 4 * index, word);
  for (const [value, { id }] of code.pinned) registers[id] = value;
  const before = registers.slice();
  core.SP = STACK_TOP;
  core.LR = RETURNED + 1;
  core.PC = code.exports.get(name) as number;
  for (clock.nanos = 0; ; clock.nanos += 1) {
    runMany(CYCLES_MAX, 1);
    if (core.PC === TRAPPED) return TRAP_KINDS[registers[0] as number] as TrapKind;
    if (core.PC === RETURNED) break;
    if (clock.nanos >= CYCLES_MAX) throw new Error(`${name} does not end`);
    step(chip);
  }
  if (core.SP !== STACK_TOP || PRESERVED.some((id) => registers[id] !== before[id]))
    throw new Error(`${name} has changed its caller's registers`);
  return [registers[0] as number, registers[1] as number];
}

function step({ core }: RP2040): void {
  try {
    core.executeInstruction();
  } catch (error) {
    if (!(error instanceof FaultSignal)) throw error;
    core.PC = error.pc;
    core.exceptionEntry(HARD_FAULT);
  }
}

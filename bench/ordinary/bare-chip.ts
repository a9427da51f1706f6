/** Builds a peer with gcc -O2 and newlib, and counts its cycles on the processor of the emulated Pico. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { RP2040 } from "rp2040js";
import { armTools } from "../../boards/toolchain/to-c/tools.ts";
import { type Measured, PROGRAMS_FOLDER, ROUNDS } from "./programs.ts";

export const GCC_FLAGS: readonly string[] = ["-mcpu=cortex-m0plus", "-mthumb", "-O2", "-DNDEBUG"];
const FLASH = 0x1000_0000;
const RAM = 0x2000_0000;
const CYCLES_MAX = 1e9;

/** `inputs` are gcc's arguments. They must define what input.h declares. */
export async function measurePeer(folder: string, inputs: readonly string[]): Promise<Measured> {
  const { prefix } = await armTools();
  const elf = join(folder, "peer.elf");
  const layout = `-Wl,-e,start,--gc-sections,-Ttext=${FLASH.toString(16)},-Tdata=${RAM.toString(16)}`;
  const start = join(PROGRAMS_FOLDER, "start.c");
  const libraries = ["-nostartfiles", "--specs=nosys.specs", "-lm"];
  execFileSync(`${prefix}gcc`, [...GCC_FLAGS, start, ...inputs, layout, ...libraries, "-o", elf]);
  const chip = loaded(readFileSync(elf));
  const { core } = chip;
  const ends: number[] = [];
  chip.onBreak = () => ends.push(core.cycles);
  while (ends.length <= ROUNDS) {
    core.executeInstruction();
    if (core.cycles > CYCLES_MAX) throw new Error(`The peer of ${inputs[0]} does not end.`);
  }
  return { cycles: (core.cycles - (ends[0] as number)) / ROUNDS, result: core.registers[0] as number };
}

/** The offsets are those of a 32-bit ELF file and its program headers. */
function loaded(elf: Buffer): RP2040 {
  const chip = new RP2040();
  for (let index = 0; index < elf.readUInt16LE(44); index += 1) {
    const field = (at: number): number => elf.readUInt32LE(elf.readUInt32LE(28) + 32 * index + at);
    const [offset, address, bytes] = [field(4), field(8), field(16)];
    const contents = elf.subarray(offset, offset + bytes);
    if (address >= RAM) chip.sram.set(contents, address - RAM);
    else if (address >= FLASH) chip.flash.set(contents, address - FLASH);
  }
  chip.core.PC = elf.readUInt32LE(24) & ~1;
  chip.core.SP = RAM + chip.sram.length;
  return chip;
}

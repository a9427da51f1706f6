/**
 * The back end for a Cortex-M0 or M0+ in a host's slot. It uses the encoder and the linker of the folder
 * `thumb`, whose branches and literals are relative. So its code reads itself, and must begin at a multiple
 * of four.
 */
import type { Builder, Part, Region } from "../builder.ts";
import { type Code, isRegister, machine, type Operand, type Pair } from "../ir.ts";
import { load, regionOf, WORD } from "../memory.ts";
import { isAligned } from "../relocatable/alignment.ts";
import type { Assembled, AssemblingBackEnd, Hosting } from "../relocatable/back-end.ts";
import { CONTEXT } from "../relocatable/context.ts";
import { routineOf } from "../thumb/compile.ts";
import { type Item, type Linked, link } from "../thumb/link.ts";
import { pinHighRegisters, selectThumb } from "../thumb/select.ts";
import { shorten } from "../thumb/shorten.ts";
import { OFFSET_STEPS, THUMB } from "../thumb/target.ts";
import type { Unit } from "../units.ts";
import { binary } from "../words.ts";
import { ARENA, CODE, entry, Stubs, stackFloor } from "./stubs.ts";

export const THUMB1: AssemblingBackEnd = {
  ...THUMB,
  registers: { ...THUMB.registers, allocatable: [0, 1, 2, 3, 4, 5, 6] },
  origin,
  places,
  select: (one, s) => ("mayBeMisaligned" in one ? s.withRegisters(one) : selectThumb(one, s)),
  pointerTag: 1,
  assemble,
};

function origin(b: Builder, part: Part): Operand {
  return part === "ram" ? machine(ARENA) : (load(b, regionOf(b, "ram"), WORD, CONTEXT[part])[0] as Operand);
}

function places(
  b: Builder,
  region: Region,
  access: { bytes: number; offset: number },
  address: Operand,
): Pair[] {
  if (!isRegister(region.origin)) return THUMB.places(b, region, access, address);
  const width = Math.min(access.bytes, 4);
  return (access.bytes === 8 ? [0, 4] : [0]).map((half) => {
    const index = binary(b, "add", address, (region.address + access.offset + half) >>> 0);
    if (isRegister(index) || index % width !== 0) return [region.origin, index];
    // Neighbours share a base.
    const near = index % (OFFSET_STEPS * width);
    return [binary(b, "add", region.origin, index - near), near];
  });
}

/** Only the app's own accesses can be misaligned, and `places` gives those the arena as their base. */
function markMisaligned(code: Code): void {
  for (const block of code.blocks)
    block.instructions = block.instructions.map((one) =>
      "bytes" in one && one.uses[0] === machine(ARENA) && !isAligned(one, ARENA)
        ? { ...one, mayBeMisaligned: true }
        : one,
    );
}

function assemble(units: readonly Unit[], { isShortened, importOffset }: Hosting): Assembled {
  const codes = units.map(({ code }) => code);
  for (const code of codes) markMisaligned(code);
  const pinned = pinHighRegisters(codes, [8, 9, 10]);
  const stubs = new Stubs(pinned, importOffset);
  const routines = units.map((unit) => routineOf(unit, THUMB1, stubs, stackFloor));
  const appTrap = stubs.baseAddress("app_trap");
  const functions = [...stubs.written(appTrap).map((items) => ({ items, frameBytes: 0 })), ...routines];
  const linked = (items: readonly Item[]): Linked => link([...entry(pinned), ...items], 0);
  const { halfwords, addressOf, sites } = isShortened
    ? shorten(functions, { appTrap, link: linked, codeRegister: CODE })
    : linked(functions.flatMap(({ items }) => items));
  return { halfwords, offsetOf: addressOf, sites, pinned };
}

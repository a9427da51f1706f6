/**
 * Puts relocatable Thumb-2 code into the slot of one of our own boards. The base knows nothing of relocatable
 * code, so the image brings along what a host would otherwise provide:
 *
 *   │ constants │ code │ the way out for traps │ table of imports │ entries │
 */

import { machine } from "./ir.ts";
import { alignUp } from "./layout.ts";
import { PROCESSORS } from "./processors.ts";
import { compileRelocatable } from "./relocatable/compile.ts";
import { CONTEXT } from "./relocatable/context.ts";
import type { MachineCode, ThumbOptions } from "./thumb/compile.ts";
import { bx, IP } from "./thumb/instructions.ts";
import { isLargeSlot, packTrapWord } from "./thumb/trap-word.ts";
import * as arm from "./thumb2/instructions.ts";
import { HEADER_BYTES } from "./tuning/window.ts";
import { INSTANTIATE, importOf } from "./units.ts";

export type PlacedCode = Omit<MachineCode, "routines">;

/** The base's routines for doubles are written for a Cortex-M0+. */
const BACK_END = { ...PROCESSORS["cortex-m3"].backEnd, hasSlowDoubles: true, testsOverflow: true };

const jumpTo = (address: number): number[] => [...arm.constant(IP, address + 1), bx(IP)];

export function compilePlacedThumb2(options: ThumbOptions): PlacedCode {
  const { flashAddress, ramAddress, arenaBytes, base, stackLimit } = options;
  const names = [...base.keys()];
  const compiled = compileRelocatable(BACK_END, { freeRamBytes: 0, ...options, imports: names });
  const code = flashAddress + compiled.constantBytes;
  const arena = ramAddress + compiled.ramBytes - arenaBytes;
  const origin = arena - HEADER_BYTES;
  const exports = new Map([...compiled.exports].map(([name, pointer]) => [name, code + pointer - 1]));

  const added: number[] = [];
  const addedAt = alignUp(compiled.bytes.length, 4);
  /** Adds whole words, and returns their address. */
  const add = (halfwords: readonly number[]): number => {
    const address = flashAddress + addedAt + 2 * added.length;
    added.push(...halfwords, ...(halfwords.length % 2 === 0 ? [] : [0]));
    return address;
  };
  const trap = add([...packTrapWord(isLargeSlot(options.bytesMax)), ...jumpTo(importOf(base, "app_trap"))]);
  const imports = add(
    names
      .slice(0, compiled.importCount)
      .map((name) => (name === "app_trap" ? trap : importOf(base, name)) + 1)
      .flatMap((pointer) => [pointer & 0xffff, pointer >>> 16]),
  );
  const context = { code, constants: flashAddress, imports, stackLimit };
  const writeContext = Object.entries(context).flatMap(([part, value]) => [
    ...arm.constant(3, value),
    ...arm.accessAt({ op: "store", bytes: 4 }, 3, 2, CONTEXT[part as keyof typeof CONTEXT]),
  ]);
  const entries = options.entries.map((name) =>
    add([
      ...arm.constant(2, origin),
      ...(name === INSTANTIATE ? writeContext : []),
      ...arm.constant(3, (exports.get(name) as number) + 1),
      ...jumpTo(code),
    ]),
  );

  const pointers = compiled.isShortened
    ? new Map([
        [origin, machine(arm.SHORT_ARENA)],
        [imports, machine(arm.SHORT_IMPORTS)],
      ])
    : new Map([[origin, machine(arm.ARENA)]]);
  const bytes = Buffer.concat([compiled.bytes], addedAt + 2 * added.length);
  for (const [index, halfword] of added.entries()) bytes.writeUInt16LE(halfword, addedAt + 2 * index);
  return {
    bytes,
    isShortened: false,
    arena: { address: arena, bytes: arenaBytes },
    ram: { address: ramAddress, bytes: compiled.ramBytes },
    entries: entries.map((address) => address + 1),
    exports,
    pinned: new Map([...compiled.pinned, ...pointers]),
    sites: new Map([...compiled.sites].map(([offset, site]) => [code + offset, site])),
    sizes: compiled.sizes,
    functions: compiled.functions.map((one) => ({
      ...one,
      address: code + one.address,
      end: code + one.end,
      loops: one.loops.map(([offset, site]) => [code + offset, site] as const),
    })),
  };
}

/**
 * Loads and stores. An address is compared with the arena's size less offset and width, a constant, so no sum
 * can wrap:
 *
 *   0                          address       + offset   + bytes     arena's bytes
 *   ├─────────────────────────────┼─────────────┼▒▒▒▒▒▒▒▒▒┼─────────────┤
 *   ╰──────── address ≤ limit = arena's bytes − offset − bytes
 *
 * No check is made where the address is known to be that small. Accesses through one address with no call,
 * branch or other trap between them share the strictest check: a trap then comes before stores that
 * WebAssembly would still have made, to memory that the trap discards anyway.
 *
 * Each back end deals with alignment in its own way.
 */

import type { Builder, Part, Region } from "./builder.ts";
import { isRegister, type Operand, type Pair, type Register, type Value, WORD_MAX } from "./ir.ts";
import { type Access, wordsOf } from "./opcodes.ts";
import { placesInWindow } from "./tuning/window.ts";
import { binary, madeBy, signExtend } from "./words.ts";

export interface Arena {
  readonly address: number;
  readonly bytes: number;
}
/** The processor's own addresses, for the runtime, globals and tables. */
export const UNCHECKED: Region = { origin: 0, address: 0, bytes: Number.POSITIVE_INFINITY };
export const WORD = { type: "i32", bytes: 4, isSigned: false, offset: 0 } as const;

type Placed = Access & { readonly offset: number };

/** Returns a part of the program as a region whose accesses are not checked. */
export const regionOf = (b: Builder, part: Part): Region => ({
  ...UNCHECKED,
  origin: b.target.origin(b, part),
});

/** Returns the processor's address for an address of the layout. */
export const pointerTo = (b: Builder, part: Part, address: Operand): Operand =>
  binary(b, "add", isRegister(address) ? address : address >>> 0, b.target.origin(b, part));

export function load(b: Builder, arena: Region, access: Placed, address: Operand): Value {
  const bytes = Math.min(access.bytes, 4);
  const words = places(b, arena, access, address).map((place) => {
    const word = b.code.register(2 ** (8 * bytes) - 1);
    b.emit({ op: "load", bytes, defs: [word], uses: [...place] });
    return access.isSigned ? signExtend(b, word, bytes) : word;
  });
  if (words.length === wordsOf(access.type)) return words;
  return [...words, access.isSigned ? binary(b, "asr", words[0] as Operand, 31) : 0];
}

export function store(b: Builder, arena: Region, access: Placed, address: Operand, value: Value): void {
  for (const [half, place] of places(b, arena, access, address).entries())
    b.emit({
      op: "store",
      bytes: Math.min(access.bytes, 4),
      defs: [],
      uses: [...place, value[half] as Operand],
    });
}

/** Checks the access, and gives base and offset for each of its words. */
function places(b: Builder, arena: Region, { bytes, offset }: Placed, address: Operand): readonly Pair[] {
  const sum = madeBy("add", address);
  if (sum !== undefined && b.max(sum[0]) + sum[1] <= WORD_MAX)
    return places(b, arena, { ...WORD, bytes, offset: offset + sum[1] }, sum[0]);
  const limit = arena.bytes - offset - bytes;
  if (b.max(address) > limit) {
    if (arena.hasWindow && isRegister(address)) return placesInWindow(b, arena, { bytes, offset }, address);
    const checked = Math.min(limit, arena.bytes - (arena.unusedBytes ?? 0));
    if (isRegister(address) && checked >= 0) check(b, arena, address, checked);
    else b.trapIf(1, "memory");
  }
  return b.target.places(b, arena, { bytes, offset }, address);
}

function check(b: Builder, arena: Region, address: Register, limit: number): void {
  const open = b.openChecks.get(address);
  if (open !== undefined) open.uses[1] = open.uses[0] === address ? limit : arena.address + limit;
  else {
    // Where the pointer cannot have wrapped it serves as well, and the address need not keep a register.
    const pointer = b.max(address) <= arena.bytes ? b.computed("add", [address, arena.address]) : undefined;
    const uses = pointer === undefined ? [address, limit] : [pointer, arena.address + limit];
    b.openChecks.set(
      address,
      b.emit({ op: "check", condition: "hi", kind: "memory", site: b.site(), defs: [], uses }),
    );
  }
  b.current.bounds.set(address, limit);
}

/**
 * A sandbox without comparisons. Where a board can give the app a *window* of 64 KB, an address is cut to 16
 * bits, and so cannot leave it. A wrong address then reaches the app's own memory instead of causing a trap.
 *
 *   │ globals │ arena ……………………………… unused │ margin │
 *          ▲  0                          65,536
 *          the pointer for address 0, so that an object's header and its fields share one pointer
 */
import type { Builder, Region } from "../builder.ts";
import type { Operand, Pair, Register } from "../ir.ts";
import { binary, madeBy } from "../words.ts";

const ADDRESS_MAX = 0xffff;
export const HEADER_BYTES = 8;
/** An instruction holds an offset of less than so many times its width. */
const OFFSET_STEPS = 32;
const WINDOW_BYTES = ADDRESS_MAX + 1 + 4 * OFFSET_STEPS;

/** The address of an object must have 16 bits even if only its header lies in the arena. */
export const WINDOW_ARENA_BYTES_MAX: number = ADDRESS_MAX + 1 - HEADER_BYTES;

/** `ram` is all that the board leaves to the app. */
export function fitsWindow(arena: Omit<Region, "origin">, ram: Omit<Region, "origin">): boolean {
  const before = arena.address - ram.address;
  return (
    arena.bytes <= WINDOW_ARENA_BYTES_MAX && before >= HEADER_BYTES && before + WINDOW_BYTES <= ram.bytes
  );
}

/** Returns a base and an offset for each word of an access. */
export function placesInWindow(
  b: Builder,
  arena: Region,
  { bytes, offset }: { readonly bytes: number; readonly offset: number },
  address: Register,
): Pair[] {
  const width = Math.min(bytes, 4);
  const start = binary(b, "add", arena.origin, arena.address - HEADER_BYTES);
  const from = (base: Operand, distance: number): Pair[] | undefined => {
    const at = HEADER_BYTES + distance;
    if (at < 0 || at % width !== 0 || at + bytes > OFFSET_STEPS * width) return undefined;
    const pointer = binary(b, "add", binary(b, "and", base, ADDRESS_MAX), start);
    return (bytes === 8 ? [0, 4] : [0]).map((half) => [pointer, at + half]);
  };
  const [object, added = 0] = madeBy("add", address) ?? [];
  const isInHeader = object !== undefined && -added >>> 0 <= HEADER_BYTES;
  return (
    (isInHeader ? from(object, offset + (added | 0)) : undefined) ??
    from(address, offset) ??
    (from(binary(b, "add", address, offset), 0) as Pair[])
  );
}

/**
 * A trap on one of our own boards has one word to say where it was. The word holds parts of two return
 * addresses. These are their low halves in a slot of up to 64 KB, and the following bits in a larger one:
 *
 *   31                          17 16                           0
 *   │ the call of the function    │ the check that failed       │
 *     address bits 15 to 1          address bits 17 to 1
 *
 * debug/frame-table.ts reads the word, also for stored releases. So another layout needs another kind of table there.
 */
import * as thumb from "./instructions.ts";

export const isLargeSlot = (bytes = 0): boolean => bytes > 2 ** 16;

/** Returns the instructions that make the word in r1, from the check's address in r1 and the call's in r2. */
export function packTrapWord(isLarge: boolean): number[] {
  const cut = isLarge
    ? [thumb.shift("lsl", 1, 1, 14), thumb.shift("lsr", 1, 1, 15), thumb.shift("lsr", 2, 2, 1)]
    : [thumb.twoRegisters("uxth", 1, 1)];
  return [...cut, thumb.shift("lsl", 2, 2, isLarge ? 17 : 16), thumb.twoRegisters("or", 1, 2)];
}

/**
 * Observed-remove set: an element is a key (table.ts), added by a write to its register, and there while one
 * of its cells is not replaced. A removal replaces the cells that it sees, so a concurrent addition wins.
 */
import { POOL_FULL } from "../errors/codes.generated";
import { compareKeys, firstCell, nextCell, tableAppend, tableBegin, tableEnd } from "./table";

export function setRemove(out: usize, capacity: usize, table: usize, change: usize): i32 {
  if (!tableBegin(out, capacity)) return -POOL_FULL;
  for (let cell = firstCell(table); cell < tableEnd(table); cell = nextCell(cell))
    if (!tableAppend(out, capacity, cell, compareKeys(cell, change) == 0)) return -POOL_FULL;
  return 0;
}

/**
 * Map: a register for each key (register.ts). A removal is a write without a value, a tombstone, so that it
 * shows as a conflict beside a concurrent change.
 */
import { POOL_FULL } from "../errors/codes.generated";
import { compareKeys, firstCell, nextCell, tableAppend, tableBegin, tableEnd } from "./table";

/** Drops all cells of the key of `change`. A merge with a replica that still has them brings them back. */
export function mapForget(out: usize, capacity: usize, table: usize, change: usize): i32 {
  if (!tableBegin(out, capacity)) return -POOL_FULL;
  for (let cell = firstCell(table); cell < tableEnd(table); cell = nextCell(cell))
    if (compareKeys(cell, change) != 0 && !tableAppend(out, capacity, cell, false)) return -POOL_FULL;
  return 0;
}

/**
 * Grow-only counters, one for each key (table.ts): a cell's counter is what its node has added. A counter
 * that goes up and down (PN-counter) is the difference of two keys.
 */
import { ARGUMENT } from "../errors/codes.generated";
import {
  COUNTER_MAX,
  cellCounter,
  compareCells,
  firstCell,
  nextCell,
  setCounter,
  tableEnd,
  tablePut,
} from "./table";

/** The counter of `change` is the amount. -ARGUMENT when the node's total would pass COUNTER_MAX. */
export function counterAdd(out: usize, capacity: usize, table: usize, change: usize): i32 {
  let total = cellCounter(change);
  for (let cell = firstCell(table); cell < tableEnd(table); cell = nextCell(cell))
    if (compareCells(cell, change) == 0) total += cellCounter(cell);
  if (total > COUNTER_MAX) return -ARGUMENT;
  setCounter(change, total);
  return tablePut(out, capacity, table, change, false);
}

/**
 * Multi-value register: the cells of one key (table.ts). A write replaces the values that its node has seen;
 * concurrent ones stay side by side. Counters are Lamport times, so who reads the highest has a
 * last-writer-wins register, in which a slow clock never makes a write lose to one that it knew.
 */
import { ARGUMENT } from "../errors/codes.generated";
import {
  COUNTER_MAX,
  cellCounter,
  compareKeys,
  firstCell,
  nextCell,
  setCounter,
  tableEnd,
  tablePut,
} from "./table";

/** The counter of `change` is the writer's time, and is raised where needed. -ARGUMENT above COUNTER_MAX. */
export function registerWrite(out: usize, capacity: usize, table: usize, change: usize): i32 {
  let counter = cellCounter(change);
  for (let cell = firstCell(table); cell < tableEnd(table); cell = nextCell(cell))
    if (compareKeys(cell, change) == 0) counter = max(counter, cellCounter(cell) + 1);
  if (counter > COUNTER_MAX) return -ARGUMENT;
  setCounter(change, counter);
  return tablePut(out, capacity, table, change, true);
}

/**
 * The state of every CRDT here (Shapiro, Preguiça, Baquero, Zawirski, "Conflict-free Replicated Data Types",
 * 2011): a table with one cell for each key and each node that has written it. The cells of a key are its
 * version vector, and those that are not replaced are its values.
 *
 *   table  +0 bytes of all cells u32   +4 cells, by key and then by node, bytewise
 *   cell   +0 counter u64   +8 value bytes u16   +10 key bytes u8   +11 node bytes u8   +12 replaced u8
 *          +13 key, node, value                                  a replaced cell has no value
 *
 * A merge keeps the greater of two cells by one total order, so it is commutative, associative and
 * idempotent, and equal states are equal bytes. No function changes a table: each writes a new one to `out`,
 * which has room for `capacity` bytes, and returns 0 or -POOL_FULL.
 */
import { ARGUMENT, POOL_FULL } from "../errors/codes.generated";

const TABLE_HEAD_BYTES: usize = 4;
const CELL_HEAD_BYTES: usize = 13;
/** JavaScript counts exactly up to here. */
export const COUNTER_MAX: u64 = 0x1f_ffff_ffff_ffff;

export function firstCell(table: usize): usize {
  return table + TABLE_HEAD_BYTES;
}
export function tableEnd(table: usize): usize {
  return firstCell(table) + <usize>load<u32>(table);
}
export function nextCell(cell: usize): usize {
  return valueAt(cell) + valueBytes(cell);
}
export function cellCounter(cell: usize): u64 {
  return load<u64>(cell);
}
export function setCounter(cell: usize, counter: u64): void {
  store<u64>(cell, counter);
}

export function compareKeys(a: usize, b: usize): i32 {
  return compareBytes(a + CELL_HEAD_BYTES, keyBytes(a), b + CELL_HEAD_BYTES, keyBytes(b));
}

/** The order of a table. */
export function compareCells(a: usize, b: usize): i32 {
  const order = compareKeys(a, b);
  return order != 0 ? order : compareBytes(nodeAt(a), nodeBytes(a), nodeAt(b), nodeBytes(b));
}

/** For cells that come from outside; all other functions trust them. 0, or -ARGUMENT. */
export function tableCheck(table: usize): i32 {
  const end = tableEnd(table);
  let before: usize = 0;
  for (let cell = firstCell(table); cell < end; cell = nextCell(cell)) {
    if (end - cell < CELL_HEAD_BYTES || nextCell(cell) > end) return -ARGUMENT;
    if (cellCounter(cell) > COUNTER_MAX || replaced(cell) > 1) return -ARGUMENT;
    if (replaced(cell) == 1 && valueBytes(cell) != 0) return -ARGUMENT;
    if (before != 0 && compareCells(before, cell) >= 0) return -ARGUMENT;
    before = cell;
  }
  return 0;
}

export function tableMerge(out: usize, capacity: usize, one: usize, other: usize): i32 {
  if (!tableBegin(out, capacity)) return -POOL_FULL;
  let a = firstCell(one);
  let b = firstCell(other);
  while (a < tableEnd(one) || b < tableEnd(other)) {
    const order = a == tableEnd(one) ? 1 : b == tableEnd(other) ? -1 : compareCells(a, b);
    const kept = order < 0 || (order == 0 && isGreater(a, b)) ? a : b;
    if (!tableAppend(out, capacity, kept, false)) return -POOL_FULL;
    if (order <= 0) a = nextCell(a);
    if (order >= 0) b = nextCell(b);
  }
  return 0;
}

/** Puts `change` in its place. With `replaces`, the other cells of its key lose their values. */
export function tablePut(out: usize, capacity: usize, table: usize, change: usize, replaces: bool): i32 {
  if (!tableBegin(out, capacity)) return -POOL_FULL;
  let isPut = false;
  for (let cell = firstCell(table); cell < tableEnd(table); cell = nextCell(cell)) {
    const order = compareCells(cell, change);
    if (order >= 0 && !isPut) {
      if (!tableAppend(out, capacity, change, false)) return -POOL_FULL;
      isPut = true;
    }
    const isReplaced = replaces && compareKeys(cell, change) == 0;
    if (order != 0 && !tableAppend(out, capacity, cell, isReplaced)) return -POOL_FULL;
  }
  return isPut || tableAppend(out, capacity, change, false) ? 0 : -POOL_FULL;
}

/** An empty table. False without room. */
export function tableBegin(out: usize, capacity: usize): bool {
  if (capacity < TABLE_HEAD_BYTES) return false;
  store<u32>(out, 0);
  return true;
}

/** False without room. */
export function tableAppend(out: usize, capacity: usize, cell: usize, asReplaced: bool): bool {
  const at = tableEnd(out);
  const bytes = (asReplaced ? valueAt(cell) : nextCell(cell)) - cell;
  if (at - out + bytes > capacity) return false;
  memory.copy(at, cell, bytes);
  if (asReplaced) {
    store<u16>(at, 0, 8);
    store<u8>(at, 1, 12);
  }
  store<u32>(out, load<u32>(out) + <u32>bytes);
  return true;
}

/** Values decide last, so that replicas agree even where a node has lost its state and counts anew. */
function isGreater(a: usize, b: usize): bool {
  if (cellCounter(a) != cellCounter(b)) return cellCounter(a) > cellCounter(b);
  if (replaced(a) != replaced(b)) return replaced(a) == 1;
  return compareBytes(valueAt(a), valueBytes(a), valueAt(b), valueBytes(b)) > 0;
}

function compareBytes(a: usize, aBytes: usize, b: usize, bBytes: usize): i32 {
  const order = memory.compare(a, b, min(aBytes, bBytes));
  return order != 0 ? order : <i32>aBytes - <i32>bBytes;
}

function valueBytes(cell: usize): usize {
  return <usize>load<u16>(cell, 8);
}
function keyBytes(cell: usize): usize {
  return <usize>load<u8>(cell, 10);
}
function nodeBytes(cell: usize): usize {
  return <usize>load<u8>(cell, 11);
}
function replaced(cell: usize): u8 {
  return load<u8>(cell, 12);
}
function nodeAt(cell: usize): usize {
  return cell + CELL_HEAD_BYTES + keyBytes(cell);
}
function valueAt(cell: usize): usize {
  return nodeAt(cell) + nodeBytes(cell);
}

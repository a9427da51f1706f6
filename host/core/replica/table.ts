/**
 * States of CRDTs as immutable bytes, changed and merged by assembly/replica, whose table.ts draws them. The
 * module is loaded at the first call and keeps nothing between two.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { readReplicaBytes } from "../replica-bytes.ts";

/** The cells of a table, without its head. */
export type Table = Uint8Array;
export const EMPTY_TABLE: Table = new Uint8Array(0);

export interface Cell {
  readonly key: string;
  readonly node: string;
  readonly counter: number;
  readonly value: string;
}

export type Operation = "registerWrite" | "mapForget" | "setRemove" | "counterAdd";

type Raw = (out: number, capacity: number, table: number, other: number) => number;
interface ReplicaExports extends Record<Operation | "tableMerge", Raw> {
  readonly memory: WebAssembly.Memory;
  tableCheck(table: number): number;
}

const TABLE_BYTES_MAX = 16 * 1024 * 1024;
const NAME_BYTES_MAX = 0xff;
const VALUE_BYTES_MAX = 0xffff;
const TABLE_HEAD_BYTES = 4;
const CELL_HEAD_BYTES = 13;
const PAGE_BYTES = 65_536;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
let loaded: ReplicaExports | undefined;

/** Throws ARGUMENT, POOL_FULL. */
export function change(table: Table, operation: Operation, cell: Partial<Cell>): Table {
  return call(operation, table, encodeCell(cell));
}

/** `other` may come from anywhere. Throws ARGUMENT, POOL_FULL. */
export function merge(table: Table, other: Uint8Array): Table {
  return call("tableMerge", table, other);
}

/** The cells that are not replaced, by key in the table's order; of each key the last writer's first. */
export function liveCells(table: Table): ReadonlyMap<string, readonly Cell[]> {
  const view = new DataView(table.buffer, table.byteOffset, table.length);
  const keys = new Map<string, Cell[]>();
  let at = 0;
  const text = (bytes: number): string => {
    at += bytes;
    return decoder.decode(table.subarray(at - bytes, at));
  };
  while (at < table.length) {
    const head = at;
    at += CELL_HEAD_BYTES;
    const key = text(view.getUint8(head + 10));
    const node = text(view.getUint8(head + 11));
    const value = text(view.getUint16(head + 8, true));
    if (view.getUint8(head + 12) === 1) continue;
    const cells = keys.get(key) ?? [];
    cells.push({ key, node, value, counter: Number(view.getBigUint64(head, true)) });
    keys.set(key, cells);
  }
  for (const cells of keys.values()) cells.sort((a, b) => b.counter - a.counter);
  return keys;
}

/** Concurrent writes of one value are no conflict. */
export function isConflict(cells: readonly Cell[]): boolean {
  return cells.some(({ value }) => value !== cells[0]?.value);
}

export function refused(message: string): TardigradeError {
  return new TardigradeError("ARGUMENT", message, { context: { component: "replica" } });
}

/** Memory: `table`, `other`, the result; each behind a table's head. */
function call(name: Operation | "tableMerge", table: Table, other: Uint8Array): Table {
  if (other.length > TABLE_BYTES_MAX) throw full();
  loaded ??= new WebAssembly.Instance(new WebAssembly.Module(readReplicaBytes()))
    .exports as unknown as ReplicaExports;
  const { memory } = loaded;
  const second = TABLE_HEAD_BYTES + table.length;
  const out = second + TABLE_HEAD_BYTES + other.length;
  const capacity = TABLE_HEAD_BYTES + Math.min(table.length + other.length, TABLE_BYTES_MAX);
  const missing = out + capacity - memory.buffer.byteLength;
  if (missing > 0) memory.grow(Math.ceil(missing / PAGE_BYTES));
  const [bytes, view] = [new Uint8Array(memory.buffer), new DataView(memory.buffer)];
  view.setUint32(0, table.length, true);
  bytes.set(table, TABLE_HEAD_BYTES);
  view.setUint32(second, other.length, true);
  bytes.set(other, second + TABLE_HEAD_BYTES);
  if (loaded.tableCheck(second) < 0) throw refused("These bytes are not the state of a replica.");
  const status = loaded[name](out, capacity, 0, name === "tableMerge" ? second : second + TABLE_HEAD_BYTES);
  if (status === -ERRORS.POOL_FULL.number) throw full();
  if (status < 0) throw refused("A replica's counter cannot exceed 2^53 - 1.");
  return bytes.slice(out + TABLE_HEAD_BYTES, out + TABLE_HEAD_BYTES + view.getUint32(out, true));
}

function encodeCell({ key = "", node = "", counter = 0, value = "" }: Partial<Cell>): Uint8Array {
  if (!Number.isSafeInteger(counter) || counter < 0)
    throw refused(`${counter} is not a whole number from 0 to 2^53 - 1.`);
  const keyBytes = utf8("A key", key, NAME_BYTES_MAX);
  const nodeBytes = utf8("A node's name", node, NAME_BYTES_MAX);
  const valueBytes = utf8("A value's JSON", value, VALUE_BYTES_MAX);
  const cell = new Uint8Array(CELL_HEAD_BYTES + keyBytes.length + nodeBytes.length + valueBytes.length);
  const view = new DataView(cell.buffer);
  view.setBigUint64(0, BigInt(counter), true);
  view.setUint16(8, valueBytes.length, true);
  cell.set([keyBytes.length, nodeBytes.length], 10);
  cell.set(keyBytes, CELL_HEAD_BYTES);
  cell.set(nodeBytes, CELL_HEAD_BYTES + keyBytes.length);
  cell.set(valueBytes, cell.length - valueBytes.length);
  return cell;
}

function utf8(what: string, text: string, bytesMax: number): Uint8Array {
  const bytes = typeof text === "string" && text.isWellFormed() ? encoder.encode(text) : undefined;
  if (bytes !== undefined && bytes.length <= bytesMax) return bytes;
  throw refused(`${what} must be a string of at most ${bytesMax} bytes of UTF-8.`);
}

function full(): TardigradeError {
  return new TardigradeError("POOL_FULL", "The state of a replica cannot exceed 16 MiB.", {
    context: { component: "replica" },
  });
}

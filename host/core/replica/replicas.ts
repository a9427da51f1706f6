/**
 * Registers, maps, counters and sets for programs: each holds a table (table.ts) and the name of its node.
 */
import { wantedBytes } from "../wanted-bytes.ts";
import {
  type Cell,
  change,
  EMPTY_TABLE,
  isConflict,
  liveCells,
  merge,
  type Operation,
  refused,
} from "./table.ts";

export interface ReplicaOptions {
  /**
   * This replica's unique name, with 1 to 255 bytes. After a restart, first merge its last `bytes()`, or use
   * a new name.
   */
  readonly node: string;
  /**
   * Returns a whole number that ranks concurrent writes, where the highest wins. The default is the wall
   * clock in milliseconds.
   */
  readonly now?: () => number;
}

export interface Replica {
  /**
   * Returns the whole state, of at most 16 MiB, for storing or sending. Replicas that agree return equal
   * bytes.
   */
  bytes(): Uint8Array;
  /**
   * Merges another replica's `bytes()`. The order and number of merges do not matter. Throws ARGUMENT or
   * POOL_FULL.
   */
  merge(bytes: Uint8Array): void;
}

/** One of several concurrent writes. */
export interface Sibling<Value> {
  readonly node: string;
  /** The written value, or undefined for a deletion. */
  readonly value: Value | undefined;
}

export interface ReplicatedRegister<Value> extends Replica {
  /** Returns the value of the last writer. */
  get(): Value | undefined;
  /** Replaces all values that this replica has seen. The value is stored as JSON of at most 65,535 bytes. */
  set(value: Value): void;
  /**
   * Returns the concurrent writes that differ, with the winner first. The list is empty if there is no
   * conflict.
   */
  conflict(): readonly Sibling<Value>[];
}

export interface ReplicatedMap<Value> extends Replica {
  /** Returns the value that the last writer gave the key. */
  get(key: string): Value | undefined;
  /** Sets a key of at most 255 bytes, in the same way as a register is set. */
  set(key: string, value: Value): void;
  /** Deletes a key. This leaves a tombstone in the state. */
  delete(key: string): void;
  /** All keys that have a value. */
  entries(): Map<string, Value>;
  /**
   * Returns the keys that have differing concurrent writes, with the winner first. Writing a key resolves its
   * conflict.
   */
  conflicts(): Map<string, readonly Sibling<Value>[]>;
}

export interface ReplicatedCounter extends Replica {
  /** Returns the sum of all nodes' additions. */
  get(): number;
  /** Adds a whole number, which may be negative. Default 1. */
  add(amount?: number): void;
}

export interface ReplicatedSet extends Replica {
  /** Adds an element of at most 255 bytes. An addition wins over a concurrent deletion. */
  add(element: string): void;
  /** Deletes an element. This leaves a tombstone in the state. */
  delete(element: string): void;
  /** Returns whether the set contains the element. */
  has(element: string): boolean;
  /** Returns the elements in UTF-8 order. */
  values(): string[];
}

export function createRegister<Value>({ node, now }: Required<ReplicaOptions>): ReplicatedRegister<Value> {
  const { replica, apply, cells } = stateOf("register", node);
  const own = (): readonly Cell[] => cells().get("") ?? [];
  return {
    ...replica,
    get: () => parsed(own()[0]),
    set: (value) => apply("registerWrite", { counter: now(), value: jsonOf(value) }),
    conflict: () => (isConflict(own()) ? siblingsOf(own()) : []),
  };
}

export function createMap<Value>({ node, now }: Required<ReplicaOptions>): ReplicatedMap<Value> {
  const { replica, apply, cells } = stateOf("map", node);
  return {
    ...replica,
    get: (key) => parsed(cells().get(key)?.[0]),
    set: (key, value) => apply("registerWrite", { key, counter: now(), value: jsonOf(value) }),
    delete: (key) => apply("registerWrite", { key, counter: now() }),
    entries: () =>
      new Map([...cells()].flatMap(([key, [last]]) => (last?.value ? [[key, parsed(last) as Value]] : []))),
    conflicts: () =>
      new Map([...cells()].flatMap(([key, all]) => (isConflict(all) ? [[key, siblingsOf<Value>(all)]] : []))),
  };
}

export function createCounter(node: string): ReplicatedCounter {
  const { replica, apply, cells } = stateOf("counter", node);
  const sum = (key: string): bigint =>
    (cells().get(key) ?? []).reduce((all, { counter }) => all + BigInt(counter), 0n);
  return {
    ...replica,
    get: () => Number(sum("+") - sum("-")),
    add: (amount = 1) =>
      apply("counterAdd", amount < 0 ? { key: "-", counter: -amount } : { key: "+", counter: amount }),
  };
}

export function createSet(node: string): ReplicatedSet {
  const { replica, apply, cells } = stateOf("set", node);
  return {
    ...replica,
    add: (key) => apply("registerWrite", { key }),
    delete: (key) => apply("setRemove", { key }),
    has: (key) => cells().has(key),
    values: () => [...cells().keys()],
  };
}

/** The first byte of a state, before its table. */
const KINDS = { register: 1, map: 2, counter: 3, set: 4 } as const;

interface State {
  readonly replica: Replica;
  apply(operation: Operation, cell: Partial<Cell>): void;
  cells(): ReadonlyMap<string, readonly Cell[]>;
}

function stateOf(kind: keyof typeof KINDS, node: string): State {
  if (!node) throw refused("A replica needs the name of its node: { node }.");
  let table = EMPTY_TABLE;
  let read: ReadonlyMap<string, readonly Cell[]> | undefined;
  const replica: Replica = {
    bytes: () => {
      const bytes = new Uint8Array(1 + table.length);
      bytes[0] = KINDS[kind];
      bytes.set(table, 1);
      return bytes;
    },
    merge: (bytes) => {
      if (wantedBytes("replica", "A state", bytes)[0] !== KINDS[kind])
        throw refused(`These bytes are not the state of a ${kind}.`);
      const merged = merge(table, bytes.subarray(1));
      read = checkedCells(merged);
      table = merged;
    },
  };
  return {
    replica,
    apply: (operation, cell) => {
      table = change(table, operation, { ...cell, node });
      read = undefined;
    },
    cells: () => {
      read ??= liveCells(table);
      return read;
    },
  };
}

/** A damaged text is refused at the merge, or every later read would throw. */
function checkedCells(table: Uint8Array): ReadonlyMap<string, readonly Cell[]> {
  try {
    const keys = liveCells(table);
    for (const cells of keys.values()) siblingsOf(cells);
    return keys;
  } catch {
    throw refused("These bytes are not the state of a replica: a key or value is damaged.");
  }
}

function jsonOf(value: unknown): string {
  const json: string | undefined = JSON.stringify(value);
  if (json === undefined) throw refused(`JSON cannot hold a value of type ${typeof value}.`);
  return json;
}

function parsed<Value>(cell: Cell | undefined): Value | undefined {
  return cell?.value ? (JSON.parse(cell.value) as Value) : undefined;
}

function siblingsOf<Value>(cells: readonly Cell[]): readonly Sibling<Value>[] {
  return cells.map((cell) => ({ node: cell.node, value: parsed<Value>(cell) }));
}

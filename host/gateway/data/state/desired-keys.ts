/**
 * A desired shadow as a CRDT: a map of registers (assembly/replica) whose nodes are gateways and whose times
 * are shadow versions. Plain JSON, since it lives in records and rows.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import {
  change,
  EMPTY_TABLE,
  isConflict,
  liveCells,
  merge,
  type Table,
} from "../../../core/replica/table.ts";
import type { Patch } from "../../../model/outside-values.ts";
import type { ShadowConflict } from "../../../model/service/shadows.ts";

export interface DesiredKeys {
  /** Base64. */
  readonly table: string;
  /** Removals up to this version are forgotten: an older key that is missing here was removed. */
  readonly horizon: number;
}

export interface DesiredContent {
  readonly entries: Readonly<Record<string, Value>>;
  readonly conflicts: readonly ShadowConflict[];
}

export const NO_KEYS: DesiredKeys = { table: "", horizon: 0 };
/** The node of what no gateway wrote by key. */
export const NOBODY = "";
/** Beyond it the oldest are forgotten, so that a row stays small. */
export const TOMBSTONES_MAX = 32;

const contents = new WeakMap<DesiredKeys, DesiredContent>();

/**
 * A node's higher version replaces its lower ones in silence. So a gateway whose new disk may still lack its
 * own earlier writes is another node, told apart by the time of its start.
 */
export function newcomerNode(gateway: string, startedMs: number): string {
  return `${gateway}~${Math.floor(startedMs).toString(36)}`;
}

export function contentOf(keys: DesiredKeys): DesiredContent {
  const known = contents.get(keys);
  if (known !== undefined) return known;
  const entries: Record<string, Value> = {};
  const conflicts: ShadowConflict[] = [];
  for (const [key, cells] of liveCells(tableOf(keys))) {
    const writes = cells.map(({ node, value }) => ({
      ...(node === NOBODY ? {} : { gateway: node.replace(/~\w+$/, "") }),
      ...(value === "" ? {} : { value: JSON.parse(value) as Value }),
    }));
    if (writes[0]?.value !== undefined) entries[key] = writes[0].value;
    if (isConflict(cells)) conflicts.push({ key, writes });
  }
  contents.set(keys, { entries, conflicts });
  return { entries, conflicts };
}

export function writeKeys(
  keys: DesiredKeys,
  patch: Patch,
  { node, version }: { readonly node: string; readonly version: number },
): DesiredKeys {
  let table = tableOf(keys);
  for (const [key, value] of Object.entries(patch))
    table = change(table, "registerWrite", {
      key,
      node,
      counter: version,
      value: value === null ? "" : JSON.stringify(value),
    });
  const tombstones = [...liveCells(table).values()]
    .flatMap((cells) => (cells.every(({ value }) => value === "") ? cells.slice(0, 1) : []))
    .sort((a, b) => b.counter - a.counter);
  let { horizon } = keys;
  for (const { key, counter } of tombstones.slice(TOMBSTONES_MAX)) {
    table = change(table, "mapForget", { key });
    horizon = Math.max(horizon, counter);
  }
  return keysOf(table, horizon);
}

export function mergeKeys(one: DesiredKeys, other: DesiredKeys): DesiredKeys {
  const table = merge(withoutForgotten(one, other), withoutForgotten(other, one));
  return keysOf(table, Math.max(one.horizon, other.horizon));
}

/**
 * Both sides together may have more keys than a device takes. Those beyond, of the ones that `kept` lacks,
 * get a concurrent removal: they are not desired, and show as conflicts.
 */
export function fitKeys(
  keys: DesiredKeys,
  kept: DesiredContent["entries"],
  version: number,
  keysMax: number = LIMITS.SHADOW_ENTRIES_MAX,
): DesiredKeys {
  const isKept = (key: string): number => Number(Object.hasOwn(kept, key));
  const ranked = Object.keys(contentOf(keys).entries).sort((a, b) => isKept(b) - isKept(a));
  let table = tableOf(keys);
  for (const key of ranked.slice(keysMax)) {
    const counter = Math.max(version, (liveCells(table).get(key)?.[0]?.counter ?? 0) + 1);
    table = merge(table, change(EMPTY_TABLE, "registerWrite", { key, node: NOBODY, counter }));
  }
  return keysOf(table, keys.horizon);
}

function withoutForgotten(keys: DesiredKeys, by: DesiredKeys): Table {
  let table = tableOf(keys);
  if (by.horizon === 0) return table;
  const known = liveCells(tableOf(by));
  for (const [key, cells] of liveCells(table))
    if (!known.has(key) && cells.every(({ counter }) => counter <= by.horizon))
      table = change(table, "mapForget", { key });
  return table;
}

function tableOf({ table }: DesiredKeys): Table {
  const text = atob(table);
  return new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
}

function keysOf(table: Table, horizon: number): DesiredKeys {
  return { table: btoa(table.reduce((text, byte) => text + String.fromCharCode(byte), "")), horizon };
}

/**
 * Events, log lines and errors of devices, kept in the state for search: in the segment log they are few
 * among many readings, and go when those do. Copies from the site's other gateways are indexed alike.
 *
 *   slot/<ring>/<number>       the entry; a full ring overwrites its oldest
 *   head/<ring>                number of the next slot
 *   by//<id>                   its slot, in the order of time
 *   by/<device>/<id>           the same for one device
 *
 * Warnings and worse have their own ring, so that a device's chatter cannot push them out; so have the
 * lines of gateways.
 */

import {
  LEVELS,
  type Level,
  type LogEntry,
  type LogQuery,
  type LogResults,
} from "../../../model/service/log-search.ts";
import { EVERYTHING } from "../../../model/visible.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { OTHER_CLOCK } from "../ingest/record-context.ts";
import type { Tracer } from "../tracing/tracer.ts";
import type { Applied, Positioned } from "./apply-message.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

export const RING_ENTRIES_MAX = { routine: 50_000, problem: 20_000, gateway: 10_000 } as const;
/** Entries that one search looks at, while devices wait. */
export const SCANNED_MAX = 2000;
/** The newest entries of a ring that move when the wall clock is set. */
const MOVED_MAX = 2000;
const ROOT = "gateway/logs/";
const DIGITS = 11;

type Ring = keyof typeof RING_ENTRIES_MAX;

interface Stored extends Omit<LogEntry, "id"> {
  readonly offset: number;
  /** Of the device's message; absent in entries of older versions. */
  readonly boot?: number;
  readonly seq?: number;
  /** First clock of the gateway's run that gave the time (run-clocks.ts). */
  readonly clock: number;
  /** No search finds it any more, because another entry says the same. */
  readonly isRemoved?: true;
}

/** Where the index has the entry of a device's message. */
export interface LogPlace {
  readonly slot: string;
  readonly timeMs: number;
}

/** To be called for each record, right after it was applied. */
export function indexLogs(
  transaction: StateTransaction,
  { body, offset, context }: Pick<Positioned, "body" | "offset" | "context">,
  effects: { readonly applied: readonly Applied[]; readonly clocks: { readonly first: number } },
): LogPlace | undefined {
  if (body.type === "clock" && body.stepMs !== undefined)
    move(transaction, { clock: effects.clocks.first, stepMs: body.stepMs });
  const place = { offset, clock: context?.clock === OTHER_CLOCK ? OTHER_CLOCK : effects.clocks.first };
  if (body.type === "line") add(transaction, "gateway", { ...body.line, type: "gateway", ...place });
  const last = effects.applied.at(-1);
  if (last?.offset !== offset || !("severity" in last)) return undefined;
  const { type, row, timeMs, severity, name, text, value, boot, seq, trace } = last;
  const level = severity === "warn" ? "warning" : (severity as Level);
  const slot = add(transaction, isAtLeast(level, "warning") ? "problem" : "routine", {
    ...{ timeMs, device: row.id, type, level, name, boot, seq, ...place },
    ...(trace && { trace }),
    ...(text === undefined ? {} : { text }),
    // JSON has no NaN, which is what a broken sensor reports.
    ...(value === undefined ? {} : { value: JSON.stringify(value) === "null" ? String(value) : value }),
  });
  return { slot, timeMs };
}

/** The slot may have gone to another device meanwhile. */
export function removeEntry(transaction: StateTransaction, slot: string, device: string): void {
  const entry = read(transaction, slot);
  if (entry?.device === device) write(transaction, slot, { ...entry, isRemoved: true });
}

export function setEntryText(transaction: StateTransaction, slot: string, text: string): void {
  write(transaction, slot, { ...(read(transaction, slot) as Stored), text });
}

function add(transaction: StateTransaction, ring: Ring, entry: Stored): string {
  const head = headOf(transaction, ring);
  write(transaction, `${ring}/${head}`, entry);
  transaction.put(`${ROOT}head/${ring}`, encodeJson((head + 1) % RING_ENTRIES_MAX[ring]));
  return `${ring}/${head}`;
}

export function searchLogs(
  state: StateReader,
  query: LogQuery & { readonly withNumbers?: boolean },
  tracer?: Pick<Tracer, "idOf">,
  visible = EVERYTHING,
): LogResults {
  const { device = "", fromMs = 0, toMs, before = "~", limit } = query;
  const prefix = `${ROOT}by/${device}/`;
  const end = toMs === undefined ? "~" : digitsOf(toMs + 1);
  const [from, to] = [prefix + digitsOf(fromMs), prefix + (before < end ? before : end)];
  const entries: LogEntry[] = [];
  if (from >= to) return { entries };
  const fits = filterOf(query);
  let [scanned, id] = [0, ""];
  for (const [key, slot] of state.range({ from, to, reverse: true, limit: SCANNED_MAX + 1 })) {
    if (scanned === SCANNED_MAX || entries.length >= limit) return { entries, next: id };
    scanned += 1;
    id = key.slice(prefix.length);
    const stored = read(state, decodeJson(slot) as string);
    if (stored === undefined) continue;
    // A line of the gateway may tell of any device.
    if (visible.tags && (stored.type === "gateway" || !visible.has(stored.device))) continue;
    const { offset: _offset, clock: _clock, boot, seq, ...said } = stored;
    const trace =
      boot === undefined || seq === undefined ? undefined : tracer?.idOf(said.device, { boot, seq });
    const entry = { id, ...(trace && { trace }), ...said, ...(query.withNumbers && { boot, seq }) };
    if (fits(entry)) entries.push(entry);
  }
  return { entries };
}

/** By words, level and type. */
export function filterOf(query: Omit<LogQuery, "limit">): (entry: Omit<LogEntry, "id">) => boolean {
  const { text = "", level = "trace", type } = query;
  const words = text.toLowerCase().split(/\s+/);
  return (entry) => {
    if (!isAtLeast(entry.level, level) || (type !== undefined && entry.type !== type)) return false;
    const name = entry.type === "log" ? "" : entry.name;
    const all = `${entry.device} ${name} ${entry.text ?? ""} ${entry.value ?? ""}`.toLowerCase();
    // A trace's id only as a whole: "bad" or "42" would be found in it.
    return words.every((word) => all.includes(word) || word === entry.trace);
  };
}

/** Entries stay beside the readings of their run, which move by the same step. */
function move(transaction: StateTransaction, by: { readonly clock: number; readonly stepMs: number }): void {
  for (const ring of Object.keys(RING_ENTRIES_MAX) as Ring[]) {
    const [head, size] = [headOf(transaction, ring), RING_ENTRIES_MAX[ring]];
    for (let back = 1; back <= MOVED_MAX; back += 1) {
      const slot = `${ring}/${(head - back + size) % size}`;
      const entry = read(transaction, slot);
      if (entry === undefined) break;
      if (entry.clock === by.clock) write(transaction, slot, { ...entry, timeMs: entry.timeMs + by.stepMs });
    }
  }
}

function write(transaction: StateTransaction, slot: string, entry: Stored): void {
  const old = read(transaction, slot);
  if (old !== undefined) for (const key of keysOf(old)) transaction.delete(key);
  transaction.put(`${ROOT}slot/${slot}`, encodeJson(entry));
  const pointer = encodeJson(slot);
  for (const key of keysOf(entry)) transaction.put(key, pointer);
}

function read(state: StateReader, slot: string): Stored | undefined {
  return decodeJson(state.get(`${ROOT}slot/${slot}`)) as Stored | undefined;
}

function headOf(state: StateReader, ring: Ring): number {
  return Number(decodeJson(state.get(`${ROOT}head/${ring}`)) ?? 0);
}

function keysOf({ device, timeMs, offset, isRemoved }: Stored): readonly string[] {
  if (isRemoved) return [];
  const id = digitsOf(timeMs) + digitsOf(offset);
  return [`${ROOT}by//${id}`, `${ROOT}by/${device}/${id}`];
}

function digitsOf(value: number): string {
  return Math.max(0, Math.floor(value)).toString(36).padStart(DIGITS, "0");
}

function isAtLeast(level: Level, lowest: Level): boolean {
  return LEVELS.indexOf(level) >= LEVELS.indexOf(lowest);
}

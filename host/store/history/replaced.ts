/**
 * Remembers which ranges of a series were replaced, so that nothing brings their old readings back. At each
 * time the replacement with the highest version counts, so replacements can be applied in any order.
 *
 *   replaced/<device>/<metric>   JSON: the ranges, sorted and without overlaps
 */

import type { StateReader, StateTransaction } from "../state-store.ts";
import { historyDamaged } from "./damage.ts";
import type { Span } from "./streams.ts";

export const REPLACED_PREFIX = "replaced/";
/** Beyond this number of ranges, a series forgets those with the lowest versions. */
export const REPLACED_MAX = 1000;
const VERSIONS_PER_MS = 1000;

export interface Replaced extends Span {
  /** The microseconds since 1970 at which it was made, or more if that is needed to beat an earlier one. */
  readonly version: number;
}

/** Throws STATE_CORRUPT. */
export function replacedOf(reader: StateReader, series: string): readonly Replaced[] {
  const bytes = reader.get(REPLACED_PREFIX + series);
  try {
    return bytes === undefined ? [] : (JSON.parse(new TextDecoder().decode(bytes)) as Replaced[]);
  } catch {
    throw historyDamaged(`the list of the replaced ranges of ${series} cannot be read`);
  }
}

export function saveReplaced(transaction: StateTransaction, series: string, all: readonly Replaced[]): void {
  transaction.put(REPLACED_PREFIX + series, new TextEncoder().encode(JSON.stringify(all)));
}

/** Returns a version that wins in the span. The random number keeps two writers apart. */
export function nextVersion(known: readonly Replaced[], span: Span, nowMs: number, random: number): number {
  const beaten = known.filter((one) => overlaps(one, span)).map(({ version }) => version + 1);
  return Math.max(Math.floor(nowMs) * VERSIONS_PER_MS, ...beaten) + (random % VERSIONS_PER_MS);
}

/** Returns the version of an ordinary reading. It beats a replacement of the same millisecond. */
export function versionAt(storedMs: number): number {
  return (Math.floor(storedMs) + 1) * VERSIONS_PER_MS;
}

export function madeMsOf({ version }: Replaced): number {
  return Math.floor(version / VERSIONS_PER_MS);
}

/** Returns whether a replacement has overwritten what this version says about that time. */
export function isSuperseded(known: readonly Replaced[], timeMs: number, version: number): boolean {
  return known.some((one) => one.version > version && isIn(one, timeMs));
}

/** Returns the parts of `told` for which `known` has only a lower version, or none. */
export function newsIn(told: readonly Replaced[], known: readonly Replaced[]): Replaced[] {
  const forgotten = known.length < REPLACED_MAX ? -1 : Math.min(...known.map(({ version }) => version));
  return told
    .filter(({ version }) => version > forgotten)
    .flatMap((one) =>
      without(
        one,
        known.filter((other) => other.version >= one.version && overlaps(one, other)),
      ),
    );
}

/** Adds what newsIn() has returned. */
export function withNews(known: readonly Replaced[], news: readonly Replaced[]): Replaced[] {
  const all: Replaced[] = [];
  for (const one of [...known.flatMap((old) => without(old, news)), ...news].sort(
    (a, b) => a.fromMs - b.fromMs,
  )) {
    const last = all.at(-1);
    if (last?.version === one.version && last.toMs === one.fromMs)
      all[all.length - 1] = { ...last, toMs: one.toMs };
    else all.push(one);
  }
  const forgotten = new Set(all.toSorted((a, b) => b.version - a.version).slice(REPLACED_MAX));
  return all.filter((one) => !forgotten.has(one));
}

export function overlaps(a: Span, b: Span): boolean {
  return a.fromMs < b.toMs && b.fromMs < a.toMs;
}

export function isIn({ fromMs, toMs }: Span, timeMs: number): boolean {
  return timeMs >= fromMs && timeMs < toMs;
}

/** Cuts sorted spans out of a range. */
function without(range: Replaced, cuts: readonly Span[]): Replaced[] {
  const { toMs, version } = range;
  const parts: Replaced[] = [];
  let { fromMs } = range;
  for (const cut of cuts.filter((one) => overlaps(one, range))) {
    if (cut.fromMs > fromMs) parts.push({ fromMs, toMs: cut.fromMs, version });
    fromMs = cut.toMs;
  }
  return fromMs < toMs ? [...parts, { fromMs, toMs, version }] : parts;
}

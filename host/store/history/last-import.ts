/**
 * Remembers which readings the last import of each series has added, so that it can be undone without
 * touching the readings between them. Only their times are kept, which takes a few bytes for a regular log.
 *
 *   last-import/<device>/<metric>                   JSON: what the import was
 *   imported/<device>/<metric>/<day>/<first time>   a chunk, whose values count the readings at each time
 */
import type { StateReader, StateTransaction } from "../state-store.ts";
import { encodeChunk, headerOf, type RawEntry, rawEntries } from "./chunk.ts";
import { type Entry, spanOf, type TimesIn } from "./entries.ts";
import { isIn, overlaps } from "./replaced.ts";
import { entriesUnder } from "./series.ts";
import { DAY_MS, digitsOf, type Span } from "./streams.ts";

const LAST_PREFIX = "last-import/";

export interface SeriesImport extends Span {
  readonly importId: string;
  readonly device: string;
  readonly metric: string;
  readonly storedMs: number;
  /** Those that have been deleted since do not count. */
  readonly readings: number;
}

type Origin = Pick<SeriesImport, "importId" | "device" | "metric" | "storedMs">;

/** Takes the sorted entries that a record of an import has added. */
export function noteImported(
  transaction: StateTransaction,
  series: string,
  origin: Origin,
  added: readonly Entry[],
): void {
  const known = lastImportOf(transaction, series);
  const isSame = known?.importId === origin.importId;
  // Another node's copy of an earlier import may come late.
  if (added.length === 0 || (!isSame && origin.storedMs < (known?.storedMs ?? 0))) return;
  if (known && !isSame) for (const { key } of chunksIn(transaction, series, known)) transaction.delete(key);
  let readings = isSame ? known.readings : 0;
  for (const [day, some] of Map.groupBy(added, ([timeMs]) => Math.floor(timeMs / DAY_MS))) {
    const entries = some.map(([timeMs, , summary]) => ({ at: timeMs % DAY_MS, value: summary?.count ?? 1 }));
    let key = prefixOf(series, day) + entries[0]?.at.toString(36);
    while (transaction.get(key) !== undefined) key += ".";
    transaction.put(key, chunkOf(entries));
    readings += countOf(entries);
  }
  const spans = [spanOf(added), ...(isSame ? [known] : [])];
  const fromMs = Math.min(...spans.map((span) => span.fromMs));
  const toMs = Math.max(...spans.map((span) => span.toMs));
  save(transaction, series, { ...origin, fromMs, toMs, readings });
}

/** Call it when a range is emptied, because whatever fills it later is not from the import. */
export function forgetImported(transaction: StateTransaction, series: string, range: Span): void {
  const known = lastImportOf(transaction, series);
  if (known === undefined || !overlaps(known, range)) return;
  let { readings } = known;
  for (const { key, startMs, entries } of chunksIn(transaction, series, range)) {
    const left = entries.filter(({ at }) => !isIn(range, startMs + at));
    readings -= countOf(entries) - countOf(left);
    if (left.length === 0) transaction.delete(key);
    else transaction.put(key, chunkOf(left));
  }
  save(transaction, series, { ...known, readings });
}

/** Returns the times of the imported readings in a range, each with their number. */
export function importedIn(
  reader: StateReader,
  series: string,
  range: Span,
): [timeMs: number, count: number][] {
  return [...chunksIn(reader, series, range)]
    .flatMap(({ startMs, entries }) =>
      entries.map(({ at, value }): [number, number] => [startMs + at, value]),
    )
    .filter(([timeMs]) => isIn(range, timeMs));
}

/** Returns what finds the readings that an import has added so far, if it is the series' last. */
export function addedBy(reader: StateReader, series: string, importId?: string): TimesIn | undefined {
  if (importId === undefined || lastImportOf(reader, series)?.importId !== importId) return undefined;
  return (range) => importedIn(reader, series, range);
}

export function lastImportOf(reader: StateReader, series: string): SeriesImport | undefined {
  const bytes = reader.get(LAST_PREFIX + series);
  return bytes && decode(bytes);
}

/** Returns the series of the newest import, also those that have nothing left of it. */
export function newestImport(reader: StateReader): SeriesImport[] {
  const all = [...entriesUnder(reader, LAST_PREFIX)].flatMap(([, bytes]) => decode(bytes) ?? []);
  const [newest] = all.toSorted((a, b) => b.storedMs - a.storedMs);
  return all.filter(({ importId }) => importId === newest?.importId);
}

function* chunksIn(reader: StateReader, series: string, range: Span) {
  const from = prefixOf(series, Math.floor(range.fromMs / DAY_MS));
  const to = prefixOf(series, Math.ceil(range.toMs / DAY_MS));
  for (const [key, chunk] of [...reader.range({ from, to })]) {
    const startMs = Number.parseInt(key.split("/").at(-2) ?? "", 36) * DAY_MS;
    const { first, last } = headerOf(chunk);
    if (!overlaps(range, { fromMs: startMs + first, toMs: startMs + last + 1 })) continue;
    yield {
      key,
      startMs,
      get entries(): RawEntry[] {
        return rawEntries(chunk);
      },
    };
  }
}

function prefixOf(series: string, day: number): string {
  return `imported/${series}/${digitsOf(day)}/`;
}

function chunkOf(entries: readonly RawEntry[]): Uint8Array {
  return encodeChunk(entries, { clock: 0, burst: 0 });
}

function countOf(entries: readonly RawEntry[]): number {
  return entries.reduce((sum, { value }) => sum + value, 0);
}

function save(transaction: StateTransaction, series: string, last: SeriesImport): void {
  transaction.put(LAST_PREFIX + series, new TextEncoder().encode(JSON.stringify(last)));
}

/** A damaged note only means that its import cannot be undone, so it must not stop the log. */
function decode(bytes: Uint8Array): SeriesImport | undefined {
  try {
    return JSON.parse(new TextDecoder().decode(bytes)) as SeriesImport;
  } catch {
    return undefined;
  }
}

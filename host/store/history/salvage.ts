/**
 * Takes over chunks of a history that was set aside. The state that took its place was built from the log, so
 * it has the newest readings, but not what is older than the log: of each chunk only what is missing is
 * added. Nothing is added to a range that was replaced, because the chunk may be from before that.
 */

import type { StateTransaction } from "../state-store.ts";
import { deviceOfBlock } from "./batches.ts";
import { seriesOfBlocks } from "./block.ts";
import { headerOf, type Rollup, rawEntries, rollupEntries } from "./chunk.ts";
import { ChunkBuilder } from "./chunk-builder.ts";
import { type RawPoint, type RollupPoint, SeriesReader } from "./read.ts";
import { isIn, overlaps, replacedOf } from "./replaced.ts";
import { fullKey, HOURS, type Place, placeOf, type Stream } from "./streams.ts";
import { keepFull, writeSeries } from "./write.ts";

/** What its clock was off is `offMs`. Returns how many readings or roll-ups were missing. */
export function salvageChunk(
  transaction: StateTransaction,
  entry: { readonly key: string; readonly chunk: Uint8Array; readonly offMs: number },
): number {
  const place = placeOf(entry.key);
  if (place === undefined || headerOf(entry.chunk).count === 0) return 0;
  const startMs = place.span * place.stream.spanMs + entry.offMs;
  return place.stream.unitMs === 1
    ? addReadings(transaction, place, { ...entry, startMs })
    : addRollups(transaction, place, { ...entry, startMs });
}

/** Does the same for a block of recent readings. `offMs` has what each clock was off. */
export function salvageBlock(
  transaction: StateTransaction,
  entry: { readonly key: string; readonly block: Uint8Array; readonly offMs: ReadonlyMap<number, number> },
): number {
  let added = 0;
  for (const { metric, clock, points } of seriesOfBlocks([entry.block])) {
    const [series, offMs] = [`${deviceOfBlock(entry.key)}/${metric}`, entry.offMs.get(clock) ?? 0];
    const readings = points.map(({ timeMs, value }) => ({ timeMs: timeMs + offMs, value }));
    const missing = missingOf(transaction, series, readings);
    writeSeries({ transaction, series, clock: 0 }, missing);
    added += missing.length;
  }
  return added;
}

/** The clock that gave a chunk its times. */
export function clockOf(chunk: Uint8Array): number {
  return headerOf(chunk).clock;
}

interface Placed {
  readonly key: string;
  readonly chunk: Uint8Array;
  readonly startMs: number;
}

/** A clock that was never set may have left readings from before 1970. */
function isPlaced({ timeMs }: { readonly timeMs: number }): boolean {
  return timeMs >= 0;
}

function missingOf(transaction: StateTransaction, series: string, all: readonly RawPoint[]): RawPoint[] {
  const replaced = replacedOf(transaction, series);
  const readings = all.filter((one) => isPlaced(one) && !replaced.some((range) => isIn(range, one.timeMs)));
  const span = { fromMs: readings[0]?.timeMs ?? 0, toMs: (readings.at(-1)?.timeMs ?? 0) + 1 };
  const nameOf = ({ timeMs, value }: RawPoint): string => `${timeMs}:${value}`;
  const known = new Set([...new SeriesReader(transaction, series).raw(span)].map(nameOf));
  return readings.filter((reading) => !known.has(nameOf(reading)));
}

function addReadings(transaction: StateTransaction, place: Place, { key, chunk, startMs }: Placed): number {
  const readings = rawEntries(chunk).map(({ at, value }) => ({ timeMs: startMs + at, value }));
  const missing = missingOf(transaction, place.series, readings);
  if (missing.length === 0) return 0;
  // One that grew was not rolled up yet.
  if (key.includes("/open/")) writeSeries({ transaction, series: place.series, clock: 0 }, missing);
  else addTo(transaction, place, missing, (builder, at, { value }) => builder.addRaw({ at, value }, 1));
  return missing.length;
}

function addRollups(transaction: StateTransaction, place: Place, { chunk, startMs }: Placed): number {
  const { stream, series } = place;
  const { unitMs } = stream;
  const rollups = rollupEntries(chunk)
    .map((rollup) => ({ ...rollup, timeMs: startMs + rollup.at * unitMs + rollup.lastMs }))
    .filter(isPlaced);
  const resolution = stream === HOURS ? "hour" : "minute";
  const span = { fromMs: startMs - unitMs, toMs: (rollups.at(-1)?.timeMs ?? 0) + unitMs };
  const known = new Map<number, RollupPoint>();
  for (const point of new SeriesReader(transaction, series).rollups(resolution, span))
    known.set(point.timeMs, point);
  const replaced = replacedOf(transaction, series);
  const missing = rollups.flatMap((rollup) => {
    const counted = { fromMs: rollup.timeMs - rollup.lastMs, toMs: rollup.timeMs + 1 };
    if (replaced.some((range) => overlaps(range, counted))) return [];
    const point = known.get(Math.floor(rollup.timeMs / unitMs) * unitMs);
    const count = rollup.count - (point?.count ?? 0);
    // What is there is a part of it.
    return count > 0 ? [{ ...rollup, count, sum: rollup.sum - (point?.sum ?? 0) }] : [];
  });
  addTo(transaction, place, missing, (builder, at, rollup: Rollup & { readonly timeMs: number }) =>
    builder.addRollup({ ...rollup, at, lastMs: rollup.timeMs % unitMs }),
  );
  return missing.length;
}

function addTo<Entry extends { readonly timeMs: number }>(
  transaction: StateTransaction,
  { stream, series }: { readonly stream: Stream; readonly series: string },
  entries: readonly Entry[],
  add: (builder: ChunkBuilder, at: number, entry: Entry) => void,
): void {
  const builders = new Map<number, ChunkBuilder>();
  for (const entry of entries) {
    const span = Math.floor(entry.timeMs / stream.spanMs);
    const builder = builders.get(span) ?? new ChunkBuilder(0);
    builders.set(span, builder);
    add(builder, Math.floor((entry.timeMs - span * stream.spanMs) / stream.unitMs), entry);
  }
  for (const [span, builder] of builders) keepFull(transaction, fullKey(stream, span, series), builder);
}

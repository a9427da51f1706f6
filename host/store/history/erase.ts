/**
 * Removes a range of one series from its chunks. A minute or hour that the range cuts is added up again from
 * what is left of it. If its readings have expired, it goes or stays with its last reading.
 */

import type { StateReader, StateTransaction } from "../state-store.ts";
import { encodeChunk, headerOf, isChunkIntact, type Rollup, rawEntries, rollupEntries } from "./chunk.ts";
import { Corrections } from "./clocks.ts";
import { historyDamaged } from "./damage.ts";
import { type Entry, entryOf, startOf, totalOf } from "./entries.ts";
import { eraseOld } from "./format1.ts";
import { describePeriod } from "./periods.ts";
import { SeriesReader } from "./read.ts";
import { isIn, overlaps } from "./replaced.ts";
import {
  AS_MINUTES,
  digitsOf,
  endOf,
  fullKey,
  HOUR_MS,
  HOURS,
  MINUTES,
  OPEN_PREFIX,
  openKey,
  placeOf,
  RAW,
  type Span,
  STREAMS,
  type Stream,
} from "./streams.ts";

interface Found extends Span {
  readonly key: string;
  readonly chunk: Uint8Array;
  readonly stream: Stream;
  readonly clock: number;
  /** The true time at which the chunk's span begins. */
  readonly startMs: number;
}

/** What the range takes from some entries, and what it leaves. */
interface Division {
  readonly removed: Entry[];
  readonly kept: Entry[];
}

/** The series must have no recent readings (recent.ts). Throws STATE_CORRUPT before it changes anything. */
export function eraseRange(transaction: StateTransaction, series: string, range: Span): void {
  const wide = { fromMs: range.fromMs - HOUR_MS, toMs: range.toMs + HOUR_MS };
  const all = STREAMS.flatMap((stream) => chunksIn(transaction, series, stream, wide));
  const cut = new Set<string>();
  for (const found of all.filter((one) => overlaps(one, range))) {
    const { key, chunk, stream, clock, startMs } = found;
    const left = isInside(found, range)
      ? []
      : stream.unitMs === 1
        ? rawEntries(chunk).filter(({ at }) => !isIn(range, startMs + at))
        : rollupsLeft(found, all, range, cut);
    if (left.length === 0) transaction.delete(key);
    else transaction.put(key, encodeChunk(left, { clock, burst: 0 }));
  }
  eraseOld(transaction, series, range);
}

/** Several chunks may have parts of one minute or hour. `cut` has those that an earlier chunk has taken. */
function rollupsLeft(found: Found, all: readonly Found[], range: Span, cut: Set<string>): Rollup[] {
  const { stream, clock } = found;
  return rollupEntries(found.chunk).flatMap((rollup) => {
    const fromMs = found.startMs + rollup.at * stream.unitMs;
    const unit = { fromMs, toMs: fromMs + stream.unitMs };
    if (!overlaps(unit, range)) return rollup;
    const name = `${stream.letter} ${clock} ${fromMs}`;
    if (isInside(unit, range) || cut.has(name)) return [];
    cut.add(name);
    const ofClock = all.filter((one) => one.clock === clock && overlaps(one, unit));
    const total = totalOf(divide(ofClock, stream, unit, range).kept);
    return total.count === 0 ? [] : { ...total, at: rollup.at, lastMs: Math.floor(total.lastMs - fromMs) };
  });
}

/** Divides the roll-ups of one minute or hour, by means of the finer entries that they count. */
function divide(chunks: readonly Found[], stream: Stream, unit: Span, range: Span): Division {
  const own = entriesIn(chunks, stream, unit);
  if (own.length === 0 || !overlaps(unit, range) || isInside(unit, range)) return divideByTime(own, range);
  const parts = [divideByTime(entriesIn(chunks, stream === HOURS ? AS_MINUTES : RAW, unit), range)];
  if (stream === HOURS)
    for (const [at, minute] of Map.groupBy(entriesIn(chunks, MINUTES, unit), ([ms]) =>
      startOf(ms - unit.fromMs, MINUTES.unitMs),
    )) {
      const span = { fromMs: unit.fromMs + at, toMs: unit.fromMs + at + MINUTES.unitMs };
      const isCut = overlaps(span, range) && !isInside(span, range);
      parts.push(isCut ? divide(chunks, MINUTES, span, range) : divideByTime(minute, range));
    }
  const finer = { removed: parts.flatMap((one) => one.removed), kept: parts.flatMap((one) => one.kept) };
  const whole = totalOf(own);
  const known = totalOf([...finer.removed, ...finer.kept]);
  if (known.count >= whole.count) return finer;
  // What only the roll-up knows has those extremes that no finer entry explains.
  const count = whole.count - known.count;
  const sum = whole.sum - known.sum;
  const rest = {
    count,
    sum,
    min: whole.min < known.min ? whole.min : sum / count,
    max: whole.max > known.max ? whole.max : sum / count,
    ...(whole.lastMs > known.lastMs
      ? { lastMs: whole.lastMs, last: whole.last }
      : { lastMs: unit.fromMs, last: sum / count }),
  };
  finer[isIn(range, rest.lastMs) ? "removed" : "kept"].push(entryOf(rest, stream.unitMs));
  return finer;
}

function divideByTime(entries: readonly Entry[], range: Span): Division {
  const { removed = [], kept = [] } = Object.groupBy(entries, ([ms]) =>
    isIn(range, ms) ? "removed" : "kept",
  );
  return { removed, kept };
}

function entriesIn(chunks: readonly Found[], stream: Stream, span: Span): Entry[] {
  const { unitMs } = stream;
  return chunks
    .filter((one) => one.stream === stream && overlaps(one, span))
    .flatMap(({ key, chunk, startMs }): Entry[] => {
      if (unitMs > 1)
        return rollupEntries(chunk).map((one) => entryOf(one, unitMs, startMs + one.at * unitMs));
      // No roll-up counts the readings of a growing chunk yet.
      return key.startsWith(OPEN_PREFIX)
        ? []
        : rawEntries(chunk).map(({ at, value }) => [startMs + at, value]);
    })
    .filter(([timeMs]) => isIn(span, timeMs));
}

function chunksIn(reader: StateReader, series: string, stream: Stream, range: Span): Found[] {
  const { unitMs, spanMs, letter } = stream;
  const corrections = new Corrections(reader);
  const prefixes = new Set([openKey(stream, series)]);
  for (const { fromMs, toMs } of new SeriesReader(reader, series).spans(
    unitMs === 1 ? "raw" : stream.keptAs,
    range,
  ))
    for (const offMs of corrections.values)
      for (const timeMs of [fromMs - offMs, toMs - 1 - offMs])
        if (timeMs >= 0) prefixes.add(fullKey(stream, Math.floor(timeMs / spanMs), series));
  return [...prefixes].flatMap((from) =>
    Array.from(reader.range({ from, to: endOf(from) }), ([key, chunk]) => {
      const span = placeOf(key)?.span ?? 0;
      if (!isChunkIntact(chunk))
        throw historyDamaged(
          `the ${describePeriod(`${letter}/${digitsOf(span)}`, series)} fail their checksum`,
        );
      const { clock, first, last } = headerOf(chunk);
      const startMs = span * spanMs + corrections.of(clock);
      return {
        key,
        chunk,
        stream,
        clock,
        startMs,
        fromMs: startMs + first * unitMs,
        toMs: startMs + (last + 1) * unitMs,
      };
    }),
  );
}

function isInside(inner: Span, outer: Span): boolean {
  return inner.fromMs >= outer.fromMs && inner.toMs <= outer.toMs;
}

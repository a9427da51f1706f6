/**
 * History as version 0.1 kept it, which is still read until it is past its time; nothing is added to it.
 *
 *   history/raw/<minute>/<device>/<metric>      history/minute/<minute>/...      history/hour/<hour>/...
 *
 * Each resolution is complete by itself, so what is asked of it is added to what history.ts has of the same
 * time. Values, little-endian: a minute's readings are pairs of milliseconds into it (u16) and value (f64); a
 * roll-up is count (u32), milliseconds of the last into it (u32), min, max, sum and last (f64).
 */

import { viewOf } from "../../../protocols/bytes.ts";
import type { StateReader, StateTransaction } from "../state-store.ts";
import type { Rollup } from "./chunk.ts";
import { HOUR_MS, MINUTE_MS, RESOLUTIONS, type Resolution, type Span } from "./streams.ts";

const BUCKET_DIGITS = 10;
const READING_BYTES = 10;
const ROLLUP_BYTES = 40;

/** Readings of a series, oldest first. */
export function oldReadings(
  reader: StateReader,
  series: string,
  span: Span,
): { readonly timeMs: number; readonly value: number }[] {
  const points: { timeMs: number; value: number }[] = [];
  for (const minute of buckets(reader, "raw", span)) {
    const chunk = reader.get(keyOf("raw", minute, series));
    if (chunk === undefined) continue;
    const view = viewOf(chunk);
    for (let at = 0; at + READING_BYTES <= chunk.length; at += READING_BYTES) {
      const timeMs = minute * MINUTE_MS + view.getUint16(at, true);
      points.push({ timeMs, value: view.getFloat64(at + 2, true) });
    }
  }
  return points;
}

/** Roll-ups of a series, `at` being the minute or hour since 1970. */
export function oldRollups(
  reader: StateReader,
  series: string,
  span: Span & { readonly resolution: "minute" | "hour" },
): Rollup[] {
  const rollups: Rollup[] = [];
  for (const at of buckets(reader, span.resolution, span)) {
    const bytes = reader.get(keyOf(span.resolution, at, series));
    if (bytes === undefined || bytes.length < ROLLUP_BYTES) continue;
    const view = viewOf(bytes);
    const [min, max, sum, last] = [8, 16, 24, 32].map((place) => view.getFloat64(place, true)) as [
      ...[number, number, number, number],
    ];
    const [count, lastMs] = [view.getUint32(0, true), view.getUint32(4, true)];
    rollups.push({ at, count, lastMs, min, max, sum, last });
  }
  return rollups;
}

/** Span of time in which there may be any. */
export function oldBounds(reader: StateReader, resolution: Resolution): Span | undefined {
  const bounds = boundsOf(reader, resolution);
  const bucketMs = bucketMsOf(resolution);
  return bounds && { fromMs: bounds.first * bucketMs, toMs: (bounds.last + 1) * bucketMs };
}

/** Deletes at most `keysMax` entries that ended before the time; returns how many. */
export function expireOld(
  transaction: StateTransaction,
  resolution: Resolution,
  beforeMs: number,
  keysMax: number,
): number {
  const oldest = Math.floor(beforeMs / bucketMsOf(resolution));
  if (oldest <= 0) return 0;
  const entries = transaction.range({
    from: prefixOf(resolution),
    to: prefixOf(resolution) + digitsOf(oldest),
    limit: keysMax,
  });
  let deleted = 0;
  for (const [key] of entries) {
    transaction.delete(key);
    deleted += 1;
  }
  return deleted;
}

/** Deletes the minutes and hours of a series that end in the range. */
export function eraseOld(transaction: StateTransaction, series: string, range: Span): void {
  for (const resolution of RESOLUTIONS)
    for (const bucket of buckets(transaction, resolution, range))
      if ((bucket + 1) * bucketMsOf(resolution) <= range.toMs)
        transaction.delete(keyOf(resolution, bucket, series));
}

/** The numbers of a span's minutes or hours that may exist. */
function* buckets(reader: StateReader, resolution: Resolution, { fromMs, toMs }: Span): Generator<number> {
  const bounds = boundsOf(reader, resolution);
  if (bounds === undefined) return;
  const bucketMs = bucketMsOf(resolution);
  const last = Math.min(Math.ceil(toMs / bucketMs) - 1, bounds.last);
  for (let bucket = Math.max(Math.floor(fromMs / bucketMs), bounds.first); bucket <= last; bucket += 1)
    yield bucket;
}

/** Oldest and newest bucket of any series. */
function boundsOf(reader: StateReader, resolution: Resolution): { first: number; last: number } | undefined {
  const prefix = prefixOf(resolution);
  // The character behind "/" ends the range of keys that begin with the prefix.
  const span = { from: prefix, to: `${prefix.slice(0, -1)}0`, limit: 1 };
  const bucketIn = (key: string): number => Number(key.slice(prefix.length, prefix.length + BUCKET_DIGITS));
  const [first] = reader.range(span);
  const [last] = reader.range({ ...span, reverse: true });
  if (first === undefined || last === undefined) return undefined;
  return { first: bucketIn(first[0]), last: bucketIn(last[0]) };
}

function prefixOf(resolution: Resolution): string {
  return `history/${resolution}/`;
}

function keyOf(resolution: Resolution, bucket: number, series: string): string {
  return `history/${resolution}/${digitsOf(bucket)}/${series}`;
}

function digitsOf(bucket: number): string {
  return String(bucket).padStart(BUCKET_DIGITS, "0");
}

/** Readings stood by minutes. */
function bucketMsOf(resolution: Resolution): number {
  return resolution === "hour" ? HOUR_MS : MINUTE_MS;
}

/**
 * Tells which days of single readings have changed, without reading them. A change of a closed day ends in
 * a new file, so a day is as it was while its files are the same.
 */
import { Corrections } from "../history/clocks.ts";
import { allFiles, periodOf, spanOf } from "../history/periods.ts";
import { DAY_MS, endOf, fullPrefix, READINGS_OF } from "../history/streams.ts";
import type { StateReader } from "../state-store.ts";

/** A silent device's last readings of a day reach the file within this time. */
const SETTLED_MS = 3 * DAY_MS;

export interface FileVersions {
  /** The true start of each file's day, and the file's checksum. */
  readonly files: readonly (readonly [fromMs: number, checksum: number])[];
  /** From this time on, the database has readings too. */
  readonly openMs: number;
}

export function fileVersions(reader: StateReader, nowMs: number): FileVersions {
  const corrections = new Corrections(reader);
  const files = allFiles(reader).flatMap(({ period, root, clocks }) => {
    const { stream, fromMs } = spanOf(period);
    const offsets = stream.unitMs === 1 ? new Set(clocks.map((clock) => corrections.of(clock))) : [];
    return [...offsets].map((offMs) => [fromMs + offMs, root[2]] as const);
  });
  const inDatabase = READINGS_OF.raw
    .map(fullPrefix)
    .flatMap((from) => [...reader.range({ from, to: endOf(from), limit: 1, withoutFiles: true })])
    .flatMap(([key]) => periodOf(key) ?? [])
    .map((period) => spanOf(period).fromMs + Math.min(...corrections.values));
  return { files, openMs: files.length === 0 ? 0 : Math.max(0, Math.min(nowMs - SETTLED_MS, ...inDatabase)) };
}

/** Returns the time before which nothing has changed. Days that end before `sinceMs` may have expired. */
export function unchangedUntil(before: FileVersions, now: FileVersions, sinceMs: number): number {
  const onlyIn = (one: FileVersions, other: FileVersions): number[] => {
    const known = new Set(other.files.map(String));
    return one.files.filter((file) => !known.has(String(file))).map(([fromMs]) => fromMs);
  };
  const changed = [...onlyIn(before, now), ...onlyIn(now, before)].filter(
    (fromMs) => fromMs + DAY_MS > sinceMs,
  );
  return Math.min(before.openMs, now.openMs, ...changed);
}

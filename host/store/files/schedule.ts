/** Decides when a period's file is written, and when it is deleted. */
import { readBatches } from "../history/batches.ts";
import { Corrections } from "../history/clocks.ts";
import { allFiles, fileOf, type PeriodFile, periodsIn, sizeOf, spanOf } from "../history/periods.ts";
import { HOUR_MS, keptMsOf, type Resolution } from "../history/streams.ts";
import type { StateReader } from "../state-store.ts";

/** Late readings wait for each other, so that they cause about 150 MB of writing a day for a period. */
const REWRITE = { msPerByte: 0.6, pauseMsMax: 12 * HOUR_MS };
/** Periods of minutes and hours are long, so their files are written this often before they end. */
const OPEN_WRITES = 4;

/** Yields the periods of which the database has entries that should move to a file now. */
export function* duePeriods(database: StateReader, nowMs: number): Generator<string> {
  // The last chunks of a day are closed by the first merge that brings readings of the next one.
  const mergedMs = Math.min(nowMs, readBatches(database)[0]?.savedMs ?? nowMs);
  for (const period of periodsIn(database)) {
    const { stream, fromMs, toMs } = spanOf(period);
    const file = fileOf(database, period);
    // A clock that was set back must not put the next file off.
    const waitedMs = file === undefined ? nowMs - fromMs : Math.abs(nowMs - file.writtenMs);
    const isDue =
      toMs + HOUR_MS <= mergedMs
        ? waitedMs >= Math.min(sizeOf(file) * REWRITE.msPerByte, REWRITE.pauseMsMax)
        : stream.unitMs > 1 && waitedMs >= stream.spanMs / OPEN_WRITES;
    if (isDue) yield period;
  }
}

/** Returns the files whose whole period is past its retention time, by each clock that has timed it. */
export function expiredFiles(
  reader: StateReader,
  nowMs: number,
  retentionMs: Readonly<Record<Resolution, number>>,
): PeriodFile[] {
  const corrections = new Corrections(reader);
  return allFiles(reader).filter(({ period, clocks }) => {
    const { stream, toMs } = spanOf(period);
    return clocks.every((clock) => toMs + corrections.of(clock) <= nowMs - keptMsOf(stream, retentionMs));
  });
}

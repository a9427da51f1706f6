/**
 * The sources from which a repair restores lost history: a state that is made from the log, and other nodes.
 */

import { decodeRecord } from "../../gateway/data/ingest/record.ts";
import { decodeJson } from "../../gateway/data/state/checkpoint.ts";
import { DerivedState } from "../../gateway/data/state/derived-state.ts";
import { Holes } from "../../gateway/data/state/holes.ts";
import { RUN_PREFIX, type SiteRun } from "../../gateway/data/state/site-runs.ts";
import { systemClock } from "../../io/clock.ts";
import type { Disk } from "../../io/seams.ts";
import { eraseRange } from "../../store/history/erase.ts";
import { type HistorySlice, readSlice } from "../../store/history/exchange.ts";
import { History, TIME_MS_MAX } from "../../store/history/history.ts";
import { mergeAll } from "../../store/history/merge.ts";
import { RecentReadings } from "../../store/history/recent.ts";
import {
  madeMsOf,
  newsIn,
  REPLACED_PREFIX,
  replacedOf,
  saveReplaced,
  withNews,
} from "../../store/history/replaced.ts";
import { entriesUnder, type Series } from "../../store/history/series.ts";
import { HOUR_MS, isStateSeries, RESOLUTIONS, type Span } from "../../store/history/streams.ts";
import { readLogFrom } from "../../store/read-only-log.ts";
import { segmentNames } from "../../store/recovery.ts";
import { baseOfName } from "../../store/segment.ts";
import type { StateReader, StateStore } from "../../store/state-store.ts";
import { inBatches } from "./damaged-state.ts";

const UNSAVED_RECORDS_MAX = 100_000;

export interface Replay {
  /** The data folder. */
  readonly disk: Disk;
  readonly repaired: StateStore;
  /** It is empty at first. */
  readonly replayed: StateStore;
}

/** Returns the offset and the time of the log's first record. An empty log has no time. */
export async function beginningOfLog(
  disk: Disk,
): Promise<{ readonly start: number; readonly sinceMs?: number }> {
  const start = baseOfName(segmentNames(await disk.list("log"))[0] ?? "") ?? Number.POSITIVE_INFINITY;
  for await (const [first] of readLogFrom(disk, "log", 0))
    if (first !== undefined) return { start, sinceMs: decodeRecord(first.payload).wallMs };
  return { start };
}

/** Has a node of a site fetch what it lacks once it runs. Returns a sentence that says so, if it will. */
export async function askOtherNodes(repaired: StateStore): Promise<string[]> {
  if (entriesUnder(repaired, RUN_PREFIX).next().done) return [];
  await repaired.transaction((transaction) => new Holes().save(transaction, { passed: [] }));
  return ["This node fetches the readings that it lacks from the other nodes."];
}

export function derivedState(store: StateStore): DerivedState {
  const recent = new RecentReadings(Number.POSITIVE_INFINITY);
  return new DerivedState({
    store,
    history: new History(),
    recent,
    clock: systemClock(),
    duplicatesOf: () => 0,
    savesInFull: true,
  });
}

/** Applies the log's records below the offset `end`. */
export async function replayLog(
  { disk, repaired, replayed }: Replay,
  { start, end }: { readonly start: number; readonly end: number },
): Promise<void> {
  // The log no longer says who wrote the runs that began before it.
  await inBatches(replayed, entriesUnder(repaired, RUN_PREFIX), (transaction, [key, value]) => {
    if (((decodeJson(value) as SiteRun).marks[0]?.[1] ?? 0) < start) transaction.put(key, value);
  });
  const derived = derivedState(replayed);
  derived.load();
  const save = (): Promise<void> => derived.state.checkpoint().then(() => mergeAll(derived.state));
  for await (const records of readLogFrom(disk, "log", 0)) {
    derived.replay(records.filter(({ offset }) => offset < end));
    if (derived.unsavedRecords >= UNSAVED_RECORDS_MAX) await save();
  }
  if (derived.applied >= 0) await save();
  await takeReplaced({ disk, repaired, replayed });
}

/** Takes the replacements that are older than the log, or that came from another node without a record. */
async function takeReplaced({ disk, repaired, replayed }: Replay): Promise<void> {
  const { sinceMs = 0 } = await beginningOfLog(disk);
  await inBatches(replayed, entriesUnder(repaired, REPLACED_PREFIX), (transaction, [key]) => {
    const series = key.slice(REPLACED_PREFIX.length);
    const known = replacedOf(transaction, series);
    const news = newsIn(replacedOf(repaired, series), known);
    for (const range of news) if (madeMsOf(range) >= sinceMs) eraseRange(transaction, series, range);
    saveReplaced(transaction, series, withNews(known, news));
  });
}

export function* slicesOf(
  state: StateReader,
  all: readonly Series[],
  span: Span = { fromMs: 0, toMs: TIME_MS_MAX },
): Generator<HistorySlice> {
  const firstMs = Math.max(0, span.fromMs - (span.fromMs % HOUR_MS));
  for (const series of all)
    for (const resolution of isStateSeries(series.metric) ? (["raw"] as const) : RESOLUTIONS) {
      const from = (fromMs: number): HistorySlice | undefined =>
        readSlice(state, { ...series, resolution, fromMs });
      for (
        let slice = from(firstMs);
        slice !== undefined && slice.fromMs < span.toMs;
        slice = from(slice.toMs)
      )
        yield slice;
    }
}

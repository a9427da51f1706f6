/**
 * Repairs a gateway's state by building a new database from these sources, the most trusted first:
 *
 *   1. the intact entries of the damaged database;
 *   2. a second state that is made from the log, up to the same record;
 *   3. earlier copies of lost entries in the damaged file;
 *   4. in a site, the other nodes, once the gateway runs (gateway/copies/backfill.ts).
 */
import { decodeRecord } from "../../gateway/ingest/record.ts";
import { APPLIED_KEY, appliedEnd, decodeJson } from "../../gateway/state/checkpoint.ts";
import { DerivedState } from "../../gateway/state/derived-state.ts";
import { Holes } from "../../gateway/state/holes.ts";
import { CLOCK_KEYS, continueClocksAfter } from "../../gateway/state/run-clocks.ts";
import { updateKeysOf } from "../../gateway/state/saved-rows.ts";
import { RUN_PREFIX, type SiteRun } from "../../gateway/state/site-runs.ts";
import { systemClock } from "../../io/clock.ts";
import type { Disk } from "../../io/seams.ts";
import { deviceOfBlock, INDEX_KEY } from "../../store/history/batches.ts";
import { type HistorySlice, mergeSlice, readSlice } from "../../store/history/exchange.ts";
import { History, TIME_MS_MAX } from "../../store/history/history.ts";
import { mergeAll, mergeBlocks } from "../../store/history/merge.ts";
import { RecentReadings } from "../../store/history/recent.ts";
import { clockOf } from "../../store/history/salvage.ts";
import { allSeries, entriesUnder, type Series } from "../../store/history/series.ts";
import { HOUR_MS, isStateSeries } from "../../store/history/streams.ts";
import { ALL_KEYS, type PageEntry } from "../../store/lmdb-pages.ts";
import { readLogFrom } from "../../store/read-only-log.ts";
import { segmentNames } from "../../store/recovery.ts";
import { baseOfName } from "../../store/segment.ts";
import type { StateReader, StateStore } from "../../store/state-store.ts";
import { type DamagedState, inBatches } from "./damaged-state.ts";
import { salvageHistory } from "./salvage.ts";
import {
  CORRECTIONS,
  describeEntry,
  deviceOf,
  isAggregate,
  isBlock,
  isChunk,
  isHistory,
} from "./state-entries.ts";

const UNSAVED_RECORDS_MAX = 100_000;
const NAMED_LOSSES_MAX = 5;

interface Repair {
  /** The data folder. */
  readonly disk: Disk;
  readonly old: DamagedState;
  /** Both stores are empty at first. */
  readonly repaired: StateStore;
  readonly replayed: StateStore;
}

/** Returns sentences that say what is lost. Rejects with STATE_CORRUPT if the result cannot be used. */
export async function repairState(repair: Repair): Promise<string> {
  const { disk, old, repaired } = repair;
  const lastClock = await copyIntact(repair);
  if (!old.hasLosses) return "Nothing is lost.";
  const end = repaired.get(APPLIED_KEY) === undefined ? Number.POSITIVE_INFINITY : appliedEnd(repaired);
  const copies = old
    .copies()
    .filter(({ key }) => key !== INDEX_KEY && (repaired.get(key) === undefined || isHistory(key)));
  const others = copies.filter(({ key }) => !isHistory(key));
  await inBatches(repaired, others, (transaction, { key, read }) => transaction.put(key, read()));
  const start = baseOfName(segmentNames(await disk.list("log"))[0] ?? "");
  const sinceMs = await replay(repair, { start: start ?? 0, end });
  const restored = await restoreEntries(repair, {
    outdated: new Set(others.map(({ key }) => key)),
    takesAll: !Number.isFinite(end),
    hasWholeLog: start === 0,
  });
  await restoreHistory(repair, copies);
  const isInSite = !entriesUnder(repaired, RUN_PREFIX).next().done;
  await repaired.transaction((transaction) => {
    continueClocksAfter(transaction, lastClock);
    if (isInSite) new Holes().save(transaction, { passed: [] });
  });
  derivedState(repaired).load();
  return [
    ...lossesOf(old, { restored, hasWholeLog: start === 0, sinceMs }),
    ...(isInSite ? ["This node fetches the readings that it lacks from the other nodes."] : []),
  ].join(" ");
}

/**
 * Blocks become chunks on the way, because their index may be lost. Returns the highest clock in the history.
 */
async function copyIntact({ old, repaired }: Repair): Promise<number> {
  let lastClock = 0;
  // The keys of blocks sort after those of chunks, so a series' chunks are there when its blocks come.
  await inBatches(repaired, old.intact(), (transaction, [key, value]) => {
    if (isChunk(key)) lastClock = Math.max(lastClock, clockOf(value));
    if (isBlock(key)) mergeBlocks(transaction, deviceOfBlock(key), [value]);
    else if (key !== INDEX_KEY) transaction.put(key, value);
  });
  return lastClock;
}

function derivedState(store: StateStore): DerivedState {
  const recent = new RecentReadings(Number.POSITIVE_INFINITY);
  return new DerivedState({
    store,
    history: new History(),
    recent,
    clock: systemClock(),
    duplicatesOf: () => 0,
  });
}

/** Applies the log's records below the offset `end`. Returns the time of the first one. */
async function replay(
  { disk, repaired, replayed }: Repair,
  { start, end }: { readonly start: number; readonly end: number },
): Promise<number | undefined> {
  // The log no longer says who wrote the runs that began before it.
  await inBatches(replayed, entriesUnder(repaired, RUN_PREFIX), (transaction, [key, value]) => {
    if (((decodeJson(value) as SiteRun).marks[0]?.[1] ?? 0) < start) transaction.put(key, value);
  });
  const derived = derivedState(replayed);
  derived.load();
  derived.savesInFull = true;
  const save = (): Promise<void> => derived.state.checkpoint().then(() => mergeAll(derived.state));
  let sinceMs: number | undefined;
  for await (const records of readLogFrom(disk, "log", 0)) {
    sinceMs ??= records[0] && decodeRecord(records[0].payload).wallMs;
    derived.replay(records.filter(({ offset }) => offset < end));
    if (derived.unsavedRecords >= UNSAVED_RECORDS_MAX) await save();
  }
  if (derived.applied >= 0) await save();
  return sinceMs;
}

/**
 * Takes lost entries other than the history from the replayed state, and returns their keys. If it is unknown
 * how far the old state had applied the log, all of them are taken, so that they match one place in it.
 */
async function restoreEntries(
  { old, repaired, replayed }: Repair,
  {
    outdated,
    takesAll,
    hasWholeLog,
  }: { readonly outdated: ReadonlySet<string>; readonly takesAll: boolean; readonly hasWholeLog: boolean },
): Promise<ReadonlySet<string>> {
  const restored = new Set([INDEX_KEY]);
  const isLost = (key: string): boolean =>
    takesAll || outdated.has(key) || (repaired.get(key) === undefined && old.mayHaveLost(key));
  await inBatches(repaired, entriesUnder(replayed, ""), (transaction, [key, value]) => {
    // A replay that begins later numbers the clocks differently.
    if (isHistory(key) || (!hasWholeLog && (key.startsWith(CORRECTIONS) || CLOCK_KEYS.test(key)))) return;
    const updateKeys = updateKeysOf(key);
    if (!isLost(key) && !updateKeys.some(isLost)) return;
    transaction.put(key, value);
    if (updateKeys[0] !== undefined) transaction.delete(updateKeys[0]);
    for (const one of [key, ...updateKeys]) restored.add(one);
  });
  return restored;
}

async function restoreHistory(
  { old, repaired, replayed }: Repair,
  copies: readonly PageEntry[],
): Promise<void> {
  const devices = new Set([...old.damaged.keys()].filter(isHistory).map(deviceOf));
  const needsAll = old.hasUnknownLosses || old.damaged.has(APPLIED_KEY);
  const wanted = (): Series[] => allSeries(replayed).filter(({ device }) => needsAll || devices.has(device));
  // The log begins in the middle of an hour, whose aggregate needs the earlier readings too.
  const history = new History();
  await inBatches(replayed, wanted(), (transaction, series) => {
    const [{ timeMs: toMs = 0 } = {}] = history.raw(transaction, {
      ...series,
      fromMs: 0,
      toMs: TIME_MS_MAX,
      limit: 1,
    }).points;
    const { points } = history.raw(repaired, { ...series, fromMs: toMs - (toMs % HOUR_MS), toMs });
    history.appendAll(
      transaction,
      points.map((point) => ({ ...series, ...point })),
    );
  });
  const corrections = [...entriesUnder(repaired, CORRECTIONS)].map(([key, value]) => ({
    key,
    read: () => value,
  }));
  // A copy's readings may be in the aggregates already. Those come last, and add only what is still missing.
  for (const isLast of [false, true])
    await salvageHistory(replayed, [
      ...copies.filter(({ key }) => isAggregate(key) === isLast),
      ...corrections,
    ]);
  await inBatches(repaired, slicesOf(replayed, wanted()), mergeSlice);
}

function* slicesOf(state: StateReader, all: readonly Series[]): Generator<HistorySlice> {
  for (const series of all)
    for (const resolution of isStateSeries(series.metric)
      ? (["raw"] as const)
      : (["raw", "minute", "hour"] as const)) {
      const from = (fromMs: number): HistorySlice | undefined =>
        readSlice(state, { ...series, resolution, fromMs });
      for (let slice = from(0); slice !== undefined; slice = from(slice.toMs)) yield slice;
    }
}

function lossesOf(
  old: DamagedState,
  {
    restored,
    hasWholeLog,
    sinceMs,
  }: {
    readonly restored: ReadonlySet<string>;
    readonly hasWholeLog: boolean;
    readonly sinceMs: number | undefined;
  },
): string[] {
  const entries = [...old.damaged.keys()].filter((key) =>
    isHistory(key) ? !hasWholeLog : !restored.has(key),
  );
  const gaps = old.gaps.map(
    ({ from, to }) =>
      `${hasWholeLog ? "lists that the log does not hold" : "entries"} between ${from === ALL_KEYS.from ? "the database's start" : describeEntry(from)} and ${to === ALL_KEYS.to ? "its end" : describeEntry(to)}`,
  );
  const named = [...new Set([...entries.map(describeEntry), ...gaps])];
  if (named.length === 0 && old.hasUnknownLosses && !hasWholeLog)
    named.push("an entry that has been deleted since");
  const more = named.length > NAMED_LOSSES_MAX ? `; and ${named.length - NAMED_LOSSES_MAX} more` : "";
  return [
    ...(sinceMs === undefined
      ? []
      : [
          `The log has restored all readings${hasWholeLog ? "" : ` since ${new Date(sinceMs).toISOString()}`}.`,
        ]),
    named.length === 0
      ? "Nothing is lost."
      : `These may be incomplete: ${named.slice(0, NAMED_LOSSES_MAX).join("; ")}${more}.`,
  ];
}

/**
 * Repairs a gateway's state by building a new database from these sources, the most trusted first:
 *
 *   1. the intact entries of the damaged database;
 *   2. a second state that is made from the log, up to the same record;
 *   3. earlier copies of lost entries in the damaged file;
 *   4. in a site, the other nodes, once the gateway runs (gateway/data/copies/backfill.ts).
 */

import { APPLIED_KEY, appliedEnd } from "../../gateway/data/state/checkpoint.ts";
import { CLOCK_KEYS, continueClocksAfter } from "../../gateway/data/state/run-clocks.ts";
import { updateKeysOf } from "../../gateway/data/state/saved-rows.ts";
import { modelEntriesOf } from "../../gateway/data/state/shared-models.ts";
import type { HistoryFiles } from "../../store/files/history-files.ts";
import { deviceOfBlock, INDEX_KEY } from "../../store/history/batches.ts";
import { mergeSlice } from "../../store/history/exchange.ts";
import { History, TIME_MS_MAX } from "../../store/history/history.ts";
import { mergeBlocks } from "../../store/history/merge.ts";
import { allFiles, describePeriod, FILE_PREFIX } from "../../store/history/periods.ts";
import { clockOf } from "../../store/history/salvage.ts";
import { allSeries, entriesUnder, type Series } from "../../store/history/series.ts";
import { HOUR_MS } from "../../store/history/streams.ts";
import { ALL_KEYS, type PageEntry } from "../../store/lmdb-pages.ts";
import { type DamagedState, inBatches } from "./damaged-state.ts";
import {
  askOtherNodes,
  beginningOfLog,
  derivedState,
  type Replay,
  replayLog,
  slicesOf,
} from "./log-replay.ts";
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

const NAMED_LOSSES_MAX = 5;

interface Repair extends Replay {
  readonly old: DamagedState;
  /** The old files of the history, beneath `repaired`, whose database is empty at first. */
  readonly files: HistoryFiles;
}

/** Returns sentences that say what is lost. Rejects with STATE_CORRUPT if the result cannot be used. */
export async function repairState(repair: Repair): Promise<string> {
  const { disk, old, files, repaired } = repair;
  const lastClock = await copyIntact(repair);
  if (!old.hasLosses) return "Nothing is lost.";
  const end = repaired.get(APPLIED_KEY) === undefined ? Number.POSITIVE_INFINITY : appliedEnd(repaired);
  const copies = old
    .copies()
    .filter(
      ({ key }) =>
        key !== INDEX_KEY &&
        !key.startsWith(FILE_PREFIX) &&
        (repaired.get(key) === undefined || isHistory(key)),
    );
  const others = copies.filter(({ key }) => !isHistory(key));
  await inBatches(repaired, others, (transaction, { key, read }) => transaction.put(key, read()));
  const damagedPeriods: string[] = [];
  for (const file of await files.newest()) if (!(await files.repair(file))) damagedPeriods.push(file.period);
  const { start, sinceMs } = await beginningOfLog(disk);
  await replayLog(repair, { start, end });
  const restored = await restoreEntries(repair, {
    outdated: new Set(others.map(({ key }) => key)),
    takesAll: !Number.isFinite(end),
    hasWholeLog: start === 0,
  });
  await restoreHistory(repair, copies, damagedPeriods.length > 0);
  const clocks = new Set(allFiles(repaired).flatMap((file) => file.clocks));
  await repaired.transaction((transaction) =>
    continueClocksAfter(transaction, Math.max(lastClock, ...clocks)),
  );
  const fetches = await askOtherNodes(repaired);
  derivedState(repaired).load();
  return [...lossesOf(old, { restored, damagedPeriods, hasWholeLog: start === 0, sinceMs }), ...fetches].join(
    " ",
  );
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
    for (const [modelKey, list] of updateKeys.length > 0 ? modelEntriesOf(value) : []) {
      if (restored.has(modelKey) || !isLost(modelKey)) continue;
      transaction.put(modelKey, list);
      restored.add(modelKey);
    }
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
  hasDamagedFiles: boolean,
): Promise<void> {
  const devices = new Set([...old.damaged.keys()].filter(isHistory).map(deviceOf));
  const needsAll = hasDamagedFiles || old.hasUnknownLosses || old.damaged.has(APPLIED_KEY);
  const wanted = (): Series[] =>
    allSeries(replayed, { withStates: true }).filter(({ device }) => needsAll || devices.has(device));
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

function lossesOf(
  old: DamagedState,
  {
    restored,
    damagedPeriods,
    hasWholeLog,
    sinceMs,
  }: {
    readonly restored: ReadonlySet<string>;
    readonly damagedPeriods: readonly string[];
    readonly hasWholeLog: boolean;
    readonly sinceMs: number | undefined;
  },
): string[] {
  const entries = [...old.damaged.keys()].filter((key) =>
    isHistory(key) ? !hasWholeLog : !restored.has(key) && !key.startsWith(FILE_PREFIX),
  );
  const gaps = old.gaps.map(
    ({ from, to }) =>
      `${hasWholeLog ? "lists that the log does not hold" : "entries"} between ${from === ALL_KEYS.from ? "the database's start" : describeEntry(from)} and ${to === ALL_KEYS.to ? "its end" : describeEntry(to)}`,
  );
  const periods = hasWholeLog ? [] : damagedPeriods.map((period) => describePeriod(period));
  const named = [...new Set([...entries.map(describeEntry), ...periods, ...gaps])];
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

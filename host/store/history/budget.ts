/**
 * Keeps the history within a disk budget. While it is too large, its oldest day loses its readings
 * and its minutes. Hours stay. The retention times follow, so that no other node sends that day again.
 */

import type { StateReader, StateTransaction } from "../state-store.ts";
import type { History } from "./history.ts";
import { allFiles, spanOf } from "./periods.ts";
import { AS_MINUTES, DAY_MS, endOf, fullPrefix, MINUTES, placeOf, RAW } from "./streams.ts";

/** It has the time before which the budget has deleted readings. */
const KEY = "history-kept-since";
/** Alert rules and the repair between nodes need the newest readings, whatever the budget. */
export const KEPT_MS_MIN = 2 * DAY_MS;

/** Sets the history's retention times by what the budget has deleted so far. */
export function applyBudget(history: History, reader: StateReader, nowMs: number): void {
  const sinceMs = keptSince(reader);
  if (sinceMs > 0) history.shortenRetention(Math.max(KEPT_MS_MIN, nowMs - sinceMs));
}

/** Returns the time since which readings are kept if one more day goes, unless only the newest are left. */
export function afterOldestDay(reader: StateReader, nowMs: number, givenUpMs: number): number | undefined {
  const streams = [RAW, AS_MINUTES, MINUTES];
  const inDatabase = streams.flatMap((stream) =>
    [
      ...reader.range({
        from: fullPrefix(stream),
        to: endOf(fullPrefix(stream)),
        limit: 1,
        withoutFiles: true,
      }),
    ].map(([key]) => (placeOf(key)?.span ?? 0) * stream.spanMs),
  );
  const inFiles = allFiles(reader)
    .map(({ period }) => spanOf(period))
    .flatMap(({ stream, fromMs }) => (streams.includes(stream) ? fromMs : []));
  const sinceMs = Math.max(keptSince(reader), givenUpMs, Math.min(...inDatabase, ...inFiles)) + DAY_MS;
  return sinceMs > nowMs - KEPT_MS_MIN ? undefined : sinceMs;
}

/** Returns whether giving up days after this time would delete a file. */
export function hasFilesOfDays(reader: StateReader, sinceMs = 0): boolean {
  return allFiles(reader)
    .map(({ period }) => spanOf(period))
    .some(({ stream, toMs }) => stream.keptAs !== "hour" && toMs > sinceMs);
}

export function noteKeptSince(transaction: StateTransaction, sinceMs: number): void {
  if (sinceMs > keptSince(transaction)) transaction.put(KEY, new TextEncoder().encode(String(sinceMs)));
}

function keptSince(reader: StateReader): number {
  return Number(new TextDecoder().decode(reader.get(KEY)));
}

/**
 * Repairs damaged files of the history, one at a time. A file keeps its intact blocks. The log restores
 * what it still has of the rest, and in a site the other nodes do.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { appliedEnd } from "../../gateway/data/state/checkpoint.ts";
import { nodeDisk } from "../../io/disk.ts";
import type { HistoryFiles } from "../../store/files/history-files.ts";
import { Corrections } from "../../store/history/clocks.ts";
import { mergeSlice } from "../../store/history/exchange.ts";
import { describePeriod, type FileId, spanOf } from "../../store/history/periods.ts";
import { allSeries } from "../../store/history/series.ts";
import { openStore } from "./checked-lmdb.ts";
import { inBatches } from "./damaged-state.ts";
import { askOtherNodes, beginningOfLog, replayLog, slicesOf } from "./log-replay.ts";

const NAMED_PERIODS_MAX = 5;

/** Returns what was damaged and what is lost, or undefined if the files are intact after all. */
export async function repairFiles(
  data: string,
  files: HistoryFiles,
  suspects: readonly FileId[],
): Promise<string | undefined> {
  const periods: string[] = [];
  for (const file of suspects) if (!(await files.repair(file))) periods.push(file.period);
  if (periods.length === 0) return undefined;
  const fetches = await askOtherNodes(files.store);
  const outcome = await restoreFromLog(data, files, periods).catch(
    (error: unknown) => `The log could not restore the damaged parts (${(error as Error).message}).`,
  );
  await files.tidy();
  const named = periods.slice(0, NAMED_PERIODS_MAX).map((period) => describePeriod(period));
  const more = periods.length > named.length ? `; and ${periods.length - named.length} more` : "";
  return [
    `Files of the history were damaged or missing, and have been repaired: ${named.join("; ")}${more}.`,
    outcome,
    ...fetches,
    "Check the disk.",
  ].join(" ");
}

async function restoreFromLog(
  data: string,
  { store }: HistoryFiles,
  periods: readonly string[],
): Promise<string> {
  const disk = nodeDisk(data);
  const { start, sinceMs } = await beginningOfLog(disk);
  const spans = new Corrections(store).values.flatMap((offMs) =>
    periods.map(spanOf).map(({ fromMs, toMs }) => ({ fromMs: fromMs + offMs, toMs: toMs + offMs })),
  );
  const advice = "may be incomplete; `tardi repair --salvage` can take them from a backup.";
  if (sinceMs === undefined || (start > 0 && spans.every(({ toMs }) => toMs <= sinceMs)))
    return `They are older than the log, and ${advice}`;
  const path = join(data, "state.repairing-scratch");
  await rm(path, { recursive: true, force: true });
  const replayed = await openStore(path);
  try {
    await replayLog({ disk, repaired: store, replayed }, { start, end: appliedEnd(store) });
    const series = allSeries(replayed, { withStates: true });
    for (const span of spans) await inBatches(store, slicesOf(replayed, series, span), mergeSlice);
  } finally {
    await replayed.close();
    await rm(path, { recursive: true, force: true });
  }
  return start === 0
    ? "The log has restored all readings."
    : `The log has restored the readings since ${new Date(sinceMs).toISOString()}. Earlier ones ${advice}`;
}

/**
 * What a gateway does too rarely for a window of minutes: it merges recent readings into the history, rolls
 * them up, and deletes what has expired. This runs that code on LMDB for a day's readings, without the
 * pauses.
 */

import { execFileSync } from "node:child_process";
import { systemClock } from "../../host/io/clock.ts";
import { createLogger } from "../../host/observe/logger.ts";
import { openState } from "../../host/server/data/state-database.ts";
import { History } from "../../host/store/history/history.ts";
import { dueBatch, mergeAll } from "../../host/store/history/merge.ts";
import { migrationStep } from "../../host/store/history/migration.ts";
import { RecentReadings } from "../../host/store/history/recent.ts";
import { DAY_MS } from "../../host/store/history/streams.ts";
import { writeDueFiles } from "./closed-periods.ts";
import { ownDisk } from "./own-disk.ts";
import { PERIOD_MS, valuesOf } from "./values.ts";

const START_MS = Date.UTC(2026, 0, 1, 9);
const CHECKPOINT_MS = 300_000;

export interface DailyWork {
  readonly folder: string;
  /** How many devices are stored. They are merged as often as a fleet of `fleet` devices would be. */
  readonly devices: number;
  readonly fleet: number;
}

/** Returns the cost for each message. The first day fills the history, and the second is measured. */
export async function dailyWork(
  work: DailyWork,
): Promise<{ readonly cpuUs: number; readonly bytes: number }> {
  const { folder, devices, fleet } = work;
  using disk = ownDisk(folder);
  const clock = systemClock();
  const opened = await openState(folder, {
    clock,
    logger: createLogger({ level: "error", clock }),
  });
  const { store, close } = opened;
  await using _state = { [Symbol.asyncDispose]: close };
  const [history, recent] = [
    new History({ retentionMs: { raw: DAY_MS, minute: DAY_MS } }),
    new RecentReadings(),
  ];
  await store.transaction(migrationStep);
  const look = async (): Promise<{ cpuUs: number; bytes: number }> => {
    await store.flush();
    execFileSync("sync", ["-f", folder]);
    const { user, system } = process.cpuUsage();
    return { cpuUs: user + system, bytes: disk.writtenBytes() };
  };
  const sum = { cpuUs: 0, bytes: 0, messages: 0 };
  for (let [atMs, mergedMs] = [CHECKPOINT_MS, 0]; atMs <= 2 * DAY_MS; atMs += CHECKPOINT_MS) {
    // The time of a batch only decides when it is due, which is later in a larger fleet.
    const savedMs = (atMs * devices) / fleet;
    await store.transaction((transaction) => {
      for (let sentMs = atMs - CHECKPOINT_MS; sentMs < atMs; sentMs += PERIOD_MS)
        recent.add(
          transaction,
          Array.from({ length: devices }, (_, device) => messageOf(device, sentMs)),
          1,
        );
      recent.save(transaction, savedMs);
    });
    if (dueBatch(store, savedMs) === undefined) continue;
    const before = await look();
    await mergeAll(store);
    await writeDueFiles(opened, START_MS + atMs);
    for (let isDone = false; !isDone;)
      await store.transaction((transaction) => {
        isDone = history.expire(transaction, START_MS + atMs);
      });
    const after = await look();
    if (atMs > DAY_MS) {
      sum.cpuUs += after.cpuUs - before.cpuUs;
      sum.bytes += after.bytes - before.bytes;
      sum.messages += (devices * (atMs - mergedMs)) / PERIOD_MS;
    }
    mergedMs = atMs;
  }
  return { cpuUs: sum.cpuUs / sum.messages, bytes: sum.bytes / sum.messages };
}

function messageOf(device: number, sentMs: number): Parameters<RecentReadings["add"]>[1][number] {
  const timeMs = START_MS + sentMs + device;
  const readings = valuesOf(device, sentMs / PERIOD_MS).map(([metric, value]) => ({ metric, timeMs, value }));
  return { device: `zigbee2mqtt-sensor${device}`, readings };
}

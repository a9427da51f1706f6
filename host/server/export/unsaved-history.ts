/**
 * The readings that a data folder has in its log and not yet in its state: those since the last checkpoint of
 * a gateway that is running, or that was killed.
 */
import { appliedEnd } from "../../gateway/data/state/checkpoint.ts";
import { DerivedState } from "../../gateway/data/state/derived-state.ts";
import { systemClock } from "../../io/clock.ts";
import { nodeDisk } from "../../io/disk.ts";
import { History } from "../../store/history/history.ts";
import { RecentReadings } from "../../store/history/recent.ts";
import { Overlay } from "../../store/overlay.ts";
import { readLogFrom } from "../../store/read-only-log.ts";
import type { StateReader } from "../../store/state-store.ts";
import type { UnsavedHistory } from "./with-unsaved.ts";

/** Applies the rest of the log in memory, and changes nothing in the folder. */
export async function readUnsavedHistory(
  data: string,
  saved: StateReader,
): Promise<UnsavedHistory & Pick<DerivedState, "rows">> {
  const overlay = new Overlay(saved);
  const derived = new DerivedState({
    store: {
      get: (key) => overlay.get(key),
      range: (options) => overlay.range(options),
      transaction: async (work) => overlay.transact(work),
      flush: async () => undefined,
      close: async () => undefined,
    },
    history: new History(),
    // The gateway may merge batches meanwhile, so no chunk may be changed here.
    recent: new RecentReadings(Number.POSITIVE_INFINITY),
    clock: systemClock(),
    duplicatesOf: () => 0,
  });
  derived.load();
  const after = appliedEnd(saved);
  for await (const records of readLogFrom(nodeDisk(data), "log", after)) derived.replay(records);
  await derived.state.checkpoint();
  const changes: UnsavedHistory["changes"][number][] = [];
  overlay.forEach((key, value) => {
    if (!key.startsWith("gateway/")) changes.push([key, value]);
  });
  return { after, changes, rows: derived.rows };
}

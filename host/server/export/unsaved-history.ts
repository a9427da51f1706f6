/**
 * The readings that a data folder has in its log and not yet in its state: those since the last checkpoint of
 * a gateway that is running, or that was killed.
 */
import {
  deviceOf,
  isCarried,
  isMessage,
  isOfClock,
  isOfKnownVersion,
} from "../../gateway/data/ingest/record.ts";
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

export type Unsaved = UnsavedHistory & Pick<DerivedState, "rows">;

/** Says what a reader needs. The result is right only for that. */
export interface Needed {
  /** The readings and rows of these devices. */
  readonly devices?: ReadonlySet<string> | undefined;
  /** What users have noted about the devices, such as their tags. */
  readonly onlyNotes?: boolean;
}

/**
 * Applies the rest of the log in memory, and changes nothing in the folder. What a record of the clock does depends on
 * when any device was last seen, so all records up to `wholeUntil` are applied, and no such record may follow.
 */
export async function readUnsavedHistory(
  data: string,
  saved: StateReader,
  needed: Needed = {},
  wholeUntil = -1,
): Promise<Unsaved> {
  const { devices, onlyNotes = false } = needed;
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
  derived.load(devices && wholeUntil < 0 ? ["", ...devices] : undefined);
  const isNeeded = (record: Uint8Array): boolean => {
    if (!isOfKnownVersion(record)) return true;
    if (isCarried(record) || (onlyNotes && isMessage(record))) return false;
    const device = deviceOf(record);
    return device === "" || (devices?.has(device) ?? true);
  };
  const after = appliedEnd(saved);
  for await (const records of readLogFrom(nodeDisk(data), "log", after)) {
    const clock = devices && records.find(({ payload, offset }) => offset > wholeUntil && isOfClock(payload));
    // Each start writes such a record. A second one is rare, and then nothing is left out.
    if (clock) return readUnsavedHistory(data, saved, wholeUntil < 0 ? needed : {}, clock.offset);
    derived.replay(records.filter(({ payload, offset }) => offset <= wholeUntil || isNeeded(payload)));
  }
  await derived.state.checkpoint();
  const changes: UnsavedHistory["changes"][number][] = [];
  overlay.forEach((key, value) => {
    if (!key.startsWith("gateway/")) changes.push([key, value]);
  });
  return { after, changes, rows: derived.rows };
}

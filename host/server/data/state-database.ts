/** Opens the state database of a gateway, and repairs it first if it is damaged. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { nodeDisk } from "../../io/disk.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import type { StateStore } from "../../store/state-store.ts";
import { writeBehind } from "../../store/write-behind.ts";
import { distrust, moveAside, openCheckedLmdb, replaceLmdb } from "./checked-lmdb.ts";

/** This much of the state may be in memory only. A start reads that much of the log again. */
const STATE_BEHIND = { keysMax: 65_536, bytesMax: 8 * 2 ** 20 };

export interface OpenedState {
  readonly store: StateStore;
  /** The folder to which this start has moved a damaged database. */
  readonly setAside?: string;
  /** What was done about the damage, and what is lost. */
  readonly report?: string;
  close(): Promise<void>;
}
type Damage = Pick<OpenedState, "setAside" | "report">;

/**
 * A gateway that starts makes a new table of readers, and may then overwrite the pages that a process beside
 * it is reading. The returned function throws if that has happened.
 */
export function guardReading(path: string): () => void {
  const table = () => statSync(join(path, "lock.mdb"), { throwIfNoEntry: false })?.ino;
  const before = table();
  return () => {
    if (table() !== before)
      throw new TardigradeError("DISK_IO", "The gateway restarted in the meantime; run this again.");
  };
}

/** The caller holds the data folder. */
export async function openState(
  data: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  openDatabase = openCheckedLmdb,
): Promise<OpenedState> {
  const path = join(data, "state");
  let damage: Damage = {};
  const onDamaged = async (): Promise<void> => {
    logger.error("the state database is damaged, and is being repaired", { code: "STATE_CORRUPT" });
    damage = await repair(data, path);
  };
  const below = await openDatabase(path, { logger, onDamaged });
  const store = writeBehind({ store: below.store, clock, ...STATE_BEHIND });
  const close = async (): Promise<void> => {
    await store.close().catch((error: unknown) => {
      distrust(path);
      logger.warn("the latest state could not be saved; the next start rebuilds it from the log", {
        error: String(error),
      });
    });
    await below.close();
  };
  return { store, ...damage, close };
}

async function repair(data: string, path: string): Promise<Damage> {
  const [{ DamagedState }, { repairState }] = await Promise.all([
    import("./damaged-state.ts"),
    import("./state-repair.ts"),
  ]);
  try {
    let losses = "";
    const setAside = await replaceLmdb(path, async (repaired, replayed) => {
      using old = new DamagedState(path);
      losses = await repairState({ disk: nodeDisk(data), old, repaired, replayed });
    });
    return {
      setAside,
      report: `The state database was damaged, and has been repaired. ${losses} Check the disk, and then delete ${setAside}.`,
    };
  } catch (error) {
    const setAside = await moveAside(path, "set-aside");
    return {
      setAside,
      report: `The state database was damaged, and is rebuilt from the log because its repair failed (${(error as Error).message}). Older history is missing until \`tardi repair --salvage\` recovers it from ${setAside}.`,
    };
  }
}

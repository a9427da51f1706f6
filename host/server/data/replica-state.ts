/**
 * Opens the state of a node of the replicated store. A node that has forgotten any of it must not vote again.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Logger } from "../../io/seams.ts";
import { type CheckedLmdb, type openCheckedLmdb, replaceLmdb } from "./checked-lmdb.ts";

export const REPLACE_NODE =
  "the other nodes have its data, so check the disk, remove this node with `tardi cluster remove` on another one, and add it again with an empty data folder";

/** Repairs damage that has lost no entry, and rejects with STATE_CORRUPT for any other. */
export function openReplicaState(
  path: string,
  logger: Logger,
  openDatabase: typeof openCheckedLmdb,
): Promise<CheckedLmdb> {
  const onDamaged = async (): Promise<void> => {
    const { DamagedState, inBatches } = await import("./damaged-state.ts");
    const setAside = await replaceLmdb(path, async (repaired) => {
      using old = new DamagedState(path);
      await inBatches(repaired, old.intact(), (transaction, [key, value]) => transaction.put(key, value));
      if (old.hasLosses)
        throw new TardigradeError(
          "STATE_CORRUPT",
          `${path} is damaged, and this node cannot start: ${REPLACE_NODE}.`,
        );
    });
    logger.error(
      "the replicated store's state was damaged, and has been repaired without loss; check the disk",
      { code: "STATE_CORRUPT", setAside },
    );
  };
  return openDatabase(path, { logger, onDamaged });
}

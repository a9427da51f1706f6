/** Changes of a cluster's nodes, one at a time. */
import { isTardigradeError } from "../../../protocols/error.ts";
import { systemClock } from "../../io/clock.ts";
import type { Clock } from "../../io/seams.ts";

const AGAIN_MS = 250;
const TRIES = 40;

/** A change waits for the one before. */
export async function changed(change: () => Promise<void>, clock: Clock = systemClock()): Promise<void> {
  for (let tries = 0; ; tries += 1) {
    try {
      await change();
      return;
    } catch (error) {
      const isPending = isTardigradeError(error) && error.code === "RAFT_CHANGE_PENDING";
      if (!isPending || tries === TRIES) throw error;
      await new Promise<void>((resolve) => clock.alarm(AGAIN_MS, resolve));
    }
  }
}

// @module-tag slow
/**
 * Random histories of the Raft log, crashed at every write and sync. raft-log-history.ts says what must hold.
 */
import { describe, expect, test } from "vitest";
import { byTier } from "../../support/tier.ts";
import { type CrashPlan, type Lived, liveRaftHistory } from "./raft-log-history.ts";

const HISTORIES = byTier({ short: 1_000, hunt: 100_000 });
const EXHAUSTIVE_HISTORIES = byTier({ short: 2, hunt: 400 });
const TIMEOUT_MS = byTier({ short: 120_000, hunt: 3_600_000 });

async function live(seed: number, plan: CrashPlan = {}): Promise<Lived> {
  try {
    return await liveRaftHistory(seed, plan);
  } catch (cause) {
    throw new Error(`seed ${seed}, plan ${JSON.stringify(plan)}: ${(cause as Error).message}`, { cause });
  }
}

describe("the Raft log on a disk that forgets", () => {
  test(
    "keeps its promises when it is crashed at random, during recovery too",
    async () => {
      let [compacted, lossy] = [0, 0];
      for (let seed = 1; seed <= HISTORIES; seed += 1) {
        const lived = await live(seed);
        compacted += lived.compacted;
        lossy += lived.lossy;
      }
      // Else the histories would prove little.
      expect(compacted).toBeGreaterThan(HISTORIES);
      expect(lossy).toBeGreaterThan(HISTORIES / 10);
    },
    TIMEOUT_MS,
  );

  test(
    "keeps its promises when it is crashed at every single operation",
    async () => {
      let crashes = 0;
      for (let seed = 1; seed <= EXHAUSTIVE_HISTORIES; seed += 1) {
        const { operations } = await live(seed, { operation: Number.MAX_SAFE_INTEGER });
        for (let operation = 1; operation <= operations; operation += 1) {
          await live(seed, { operation, kind: "power" });
          await live(seed, { operation, kind: "kill" });
          crashes += 2;
        }
      }
      expect(crashes).toBeGreaterThan(EXHAUSTIVE_HISTORIES * 50);
    },
    TIMEOUT_MS,
  );
});

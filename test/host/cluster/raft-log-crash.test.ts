/**
 * Random histories of the Raft log, crashed at every write and sync. raft-log-history.ts says what must hold.
 */
import { describe, expect, test } from "vitest";
import { seedsByTier } from "../../support/tier.ts";
import { type CrashPlan, type Lived, liveRaftHistory } from "./raft-log-history.ts";

const HISTORIES = seedsByTier({ short: 200, hunt: 10_000 });
const EXHAUSTIVE_HISTORIES = seedsByTier({ short: 1, hunt: 20 });

async function live(seed: number, plan: CrashPlan = {}): Promise<Lived> {
  try {
    return await liveRaftHistory(seed, plan);
  } catch (cause) {
    throw new Error(`seed ${seed}, plan ${JSON.stringify(plan)}: ${(cause as Error).message}`, { cause });
  }
}

describe("the Raft log on a disk that forgets", () => {
  test("keeps its promises when it is crashed at random, during recovery too", { tags: "slow" }, async () => {
    let [compacted, lossy] = [0, 0];
    for (const seed of HISTORIES) {
      const lived = await live(seed);
      compacted += lived.compacted;
      lossy += lived.lossy;
    }
    // Else the histories would prove little.
    expect(compacted).toBeGreaterThan(HISTORIES.length);
    expect(lossy).toBeGreaterThan(HISTORIES.length / 10);
  });

  test("keeps its promises when it is crashed at every single operation", async () => {
    let crashes = 0;
    for (const seed of EXHAUSTIVE_HISTORIES) {
      const { operations } = await live(seed, { operation: Number.MAX_SAFE_INTEGER });
      for (let operation = 1; operation <= operations; operation += 1) {
        await live(seed, { operation, kind: "power" });
        await live(seed, { operation, kind: "kill" });
        crashes += 2;
      }
    }
    expect(crashes).toBeGreaterThan(EXHAUSTIVE_HISTORIES.length * 50);
  });
});

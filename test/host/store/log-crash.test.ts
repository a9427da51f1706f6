/**
 * Thousands of random histories of the segment log, crashed at every write and sync. crash-history.ts says
 * what must hold.
 */
import { describe, expect, test } from "vitest";
import { seedsByTier } from "../../support/tier.ts";
import { type CrashPlan, liveHistory } from "./crash-history.ts";

const HISTORIES = seedsByTier({ short: 150, hunt: 15_000 });
const EXHAUSTIVE_HISTORIES = seedsByTier({ short: 1, hunt: 15 });

async function live(seed: number, plan: CrashPlan = {}): Promise<{ readonly operations: number }> {
  try {
    return await liveHistory(seed, plan);
  } catch (cause) {
    throw new Error(`seed ${seed}, plan ${JSON.stringify(plan)}: ${(cause as Error).message}`, { cause });
  }
}

describe.each([false, true])("the segment log on a disk that forgets (compressed: %s)", (compresses) => {
  test("keeps its promises when it is crashed at random, during recovery too", async () => {
    for (const seed of compresses ? HISTORIES.slice(0, HISTORIES.length / 5) : HISTORIES)
      await live(seed, { compresses });
  });

  const options = { tags: compresses ? ["slow"] : [] };
  test("keeps its promises when it is crashed at every single operation", options, async () => {
    let crashes = 0;
    for (const seed of EXHAUSTIVE_HISTORIES) {
      const { operations } = await live(seed, { operation: Number.MAX_SAFE_INTEGER, compresses });
      for (let operation = 1; operation <= operations; operation += 1) {
        await live(seed, { operation, kind: "power", compresses });
        await live(seed, { operation, kind: "kill", compresses });
        crashes += 2;
      }
    }
    expect(crashes).toBeGreaterThan(EXHAUSTIVE_HISTORIES.length * 50);
  });
});

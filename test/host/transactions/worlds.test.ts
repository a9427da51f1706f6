// @module-tag slow
/**
 * Locks, the event log and transactions under all faults. `npm run planted -- transactions` shows what finds
 * each bug.
 */
import { describe, expect, test } from "vitest";
import { IS_HUNT, seedsByTier } from "../../support/tier.ts";
import { run as events } from "../../support/worlds/events.ts";
import { run as locks } from "../../support/worlds/locks.ts";
import { FAMILIES, type Family, hunt } from "../../support/worlds/planted.ts";
import { run as transactions } from "../../support/worlds/transactions.ts";
import { planted } from "../simulation/workloads/planted-hunt.ts";

describe.each(Object.entries({ locks, events, transactions }))(
  "%s",
  { timeout: 1_800_000 },
  (family, run) => {
    test("its invariants hold", async () => {
      const seeds = seedsByTier({ short: 2, hunt: 100 });
      let all = 0;
      for (const seed of seeds) {
        const { violation, done } = await run(seed);
        expect(violation, `seed ${seed}`).toBeUndefined();
        all += done;
      }
      expect(all / seeds.length).toBeGreaterThan(8);
    });

    test(`each planted bug ${IS_HUNT ? "is found" : "has its place"}`, async () => {
      for (const bug of FAMILIES[family as Family])
        expect(IS_HUNT ? await hunt(family as Family, bug, 1000) : planted(bug), bug.name).toBeDefined();
    });
  },
);

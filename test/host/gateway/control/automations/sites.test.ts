// @module-tag slow
/** Simulated sites with kills, partitions, steps of clocks and a change of daylight saving time. */
import { expect, test } from "vitest";
import { playSite } from "../../../../support/automations/ledger.ts";
import { seedsByTier } from "../../../../support/tier.ts";
import { timeoutFor } from "../../../../support/timeout.ts";

/** Seed 20 has one node, and 271 has three. */
const SEEDS = seedsByTier({ short: [20, 271], hunt: 25 });

test(
  `in ${SEEDS.length} sites, no step runs twice and none is left out without an alert`,
  async () => {
    const totals: Record<string, number> = {};
    const add = (name: string, count = 1): void => {
      totals[name] = (totals[name] ?? 0) + count;
    };
    for (const seed of SEEDS) {
      const { violations, steps, leftOut, faults } = await playSite(seed);
      expect.soft(violations, `seed ${seed}`).toEqual([]);
      add("ran", steps);
      add("left out", leftOut);
      for (const fault of faults) add(fault);
    }
    console.info(totals);
    // A site that skipped everything with an alert would keep the guarantee too.
    expect(totals.ran).toBeGreaterThan(4 * (totals["left out"] ?? 0));
    for (const fault of ["kill", "partition", "clock step"])
      expect(totals[fault], fault).toBeGreaterThan(SEEDS.length / 5);
  },
  timeoutFor(SEEDS.length, 30_000),
);

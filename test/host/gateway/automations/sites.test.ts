// @module-tag long
/** Simulated sites with kills, partitions, steps of clocks and a change of daylight saving time. */
import { expect, test } from "vitest";
import { playSite } from "../../../support/automations/ledger.ts";
import { byTier } from "../../../support/tier.ts";
import { timeoutFor } from "../../../support/timeout.ts";

const SITES = byTier({ short: 10, hunt: 2000 });
/** These combine a power cut, a partition and a step of the clock. */
const HARD_SEEDS = [20, 25, 200, 271, 312];

test(
  `in ${SITES} sites, no step runs twice and none is left out without an alert`,
  async () => {
    const totals: Record<string, number> = {};
    const add = (name: string, count = 1): void => {
      totals[name] = (totals[name] ?? 0) + count;
    };
    for (const seed of new Set([...Array(SITES).keys(), ...HARD_SEEDS])) {
      const { violations, steps, leftOut, faults } = await playSite(seed);
      expect.soft(violations, `seed ${seed}`).toEqual([]);
      add("ran", steps);
      add("left out", leftOut);
      for (const fault of faults) add(fault);
    }
    console.info(totals);
    // A site that skipped everything with an alert would keep the guarantee too.
    expect(totals.ran).toBeGreaterThan(4 * (totals["left out"] ?? 0));
    for (const fault of ["kill", "partition", "clock step"]) expect(totals[fault]).toBeGreaterThan(SITES / 5);
  },
  timeoutFor(SITES, 30_000),
);

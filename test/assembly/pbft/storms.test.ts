// @module-tag slow
/** PBFT in storms with hostile replicas; test/support/pbft/storm.ts says what must hold. */

import { expect, test } from "vitest";
import { planted } from "../../host/simulation/workloads/planted-hunt.ts";
import { PLANTED_PBFT } from "../../support/pbft/planted.ts";
import { storm } from "../../support/pbft/storm.ts";
import { seedsByTier } from "../../support/tier.ts";

const SEEDS = seedsByTier({ short: 20, hunt: 500 });

test(`holds in ${SEEDS.length} storms, and goes on after each`, () => {
  let [slots, views] = [0, 0];
  for (const seed of SEEDS) {
    const report = storm(seed);
    expect({ seed, violation: report.violation }).toEqual({ seed, violation: undefined });
    slots += report.slots;
    views += report.views;
  }
  expect(slots).toBeGreaterThan(30 * SEEDS.length);
  expect(views).toBeGreaterThan(3 * SEEDS.length);
});

test("the bugs of `npm run planted -- pbft` have their places", () => {
  for (const bug of PLANTED_PBFT) expect(planted(bug).size).toBe(1);
});

// @module-tag slow
/** PBFT in storms with hostile replicas; test/support/pbft/storm.ts says what must hold. */

import { expect, test } from "vitest";
import { planted } from "../../host/world/planted-hunt.ts";
import { PLANTED_PBFT } from "../../support/pbft/planted.ts";
import { storm } from "../../support/pbft/storm.ts";
import { byTier } from "../../support/tier.ts";
import { timeoutFor } from "../../support/timeout.ts";

const SEEDS = byTier({ short: 48, hunt: 5000 });

test(`holds in ${SEEDS} storms, and goes on after each`, { timeout: timeoutFor(SEEDS, 1000) }, () => {
  let [slots, views] = [0, 0];
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const report = storm(seed);
    expect({ seed, violation: report.violation }).toEqual({ seed, violation: undefined });
    slots += report.slots;
    views += report.views;
  }
  expect(slots).toBeGreaterThan(30 * SEEDS);
  expect(views).toBeGreaterThan(3 * SEEDS);
});

test("the bugs of `npm run planted -- pbft` have their places", () => {
  for (const bug of PLANTED_PBFT) expect(planted(bug).size).toBe(1);
});

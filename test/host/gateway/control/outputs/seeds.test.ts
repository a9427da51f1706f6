// @module-tag slow
/** A judge watches pins and relays. `node test/support/outputs/run.ts SEED` explains a failure. */

import { expect, test } from "vitest";
import { judge } from "../../../../support/outputs/judge.ts";
import { DeviceLedger, type OutputLedger, SiteLedger, Spans } from "../../../../support/outputs/ledger.ts";
import { describeFailure, measureShare, playSeed } from "../../../../support/outputs/seed.ts";
import { seedsByTier } from "../../../../support/tier.ts";

const SEEDS = seedsByTier({ short: [2], hunt: 12 });

test.each(SEEDS)("each output is as last decided, or an alert names it, with seed %i", async (seed) => {
  const { failures, verdicts } = await playSeed(seed);
  expect(failures.map((failure) => describeFailure(seed, failure))).toEqual([]);
  expect(measureShare(verdicts, "strict")).toBeGreaterThan(0.5);
});

// The output is decided to be on from 100 s to 200 s. Its pin flips at the given seconds.
test.each([
  { flips: [100, 203], isBoard: true, isAway: true, hasAlert: false, rule: undefined },
  { flips: [100], isBoard: false, isAway: true, hasAlert: true, rule: undefined },
  { flips: [100], isBoard: false, isAway: true, hasAlert: false, rule: "untold" },
  { flips: [100], isBoard: false, isAway: false, hasAlert: true, rule: "wrong" },
  { flips: [100, 210], isBoard: true, isAway: true, hasAlert: true, rule: "overrun" },
  { flips: [100, 200, 300, 301], isBoard: false, isAway: true, hasAlert: true, rule: "revived" },
])("the judge rules on the ledger %j", ({ flips, isBoard, isAway, hasAlert, rule }) => {
  const device = new DeviceLedger();
  const alert = new Spans();
  alert.set(hasAlert, 150_000);
  device.alerts.set("OUTPUT_DIFFERS", alert);
  device.unreachable.set(isAway, 150_000);
  const output: OutputLedger = {
    name: "pump",
    isBoard,
    pollMs: 0,
    device,
    writers: { heating: "none", minimumMs: 0, hasRuns: true, hasInterlock: false },
    entries: [
      { kind: "set", value: false, atMs: 0, answeredMs: 0, outcome: "done" },
      { kind: "run", automation: "water", atMs: 100_000, forMs: 100_000 },
    ],
    pin: [0, ...flips].map((second, index) => ({ atMs: second * 1000, value: index % 2 === 1 })),
  };
  expect(judge(new SiteLedger(), output, 600_000).failure?.rule).toBe(rule);
});

// @module-tag slow
/** A judge watches pins and relays. `node test/support/outputs/run.ts SEED` explains a failure. */

import { expect, test } from "vitest";
import { expectNoFindings } from "../../../../support/findings.ts";
import { findFalseNotices } from "../../../../support/outputs/false-alerts.ts";
import { judge } from "../../../../support/outputs/judge.ts";
import {
  DeviceLedger,
  InputLedger,
  type OutputLedger,
  SiteLedger,
  Spans,
} from "../../../../support/outputs/ledger.ts";
import {
  describeFailure,
  FALSE_SHARE_MAX,
  measureShare,
  playSeed,
} from "../../../../support/outputs/seed.ts";
import { byTier, seedsByTier } from "../../../../support/tier.ts";

/** The short story fails if the gateway does not ask after a gap. To repeat it, add `--minutes 55`. */
const MINUTES = byTier({ short: 55, hunt: Number.POSITIVE_INFINITY });
const SEEDS = seedsByTier({ short: [30_013], hunt: 12 });
const batch = { notices: 0, falseNotices: [] as string[] };

test.each(SEEDS)("each output is as last decided, or an alert names it, with seed %i", async (seed) => {
  const { failures, verdicts, notices, falseNotices } = await playSeed(seed, { minutes: MINUTES });
  batch.notices += notices;
  batch.falseNotices.push(...falseNotices.map((one) => describeFailure(seed, one)));
  expect.soft(measureShare(verdicts, "strict")).toBeGreaterThan(0.5);
  expectNoFindings(failures.map((failure) => describeFailure(seed, failure)));
});

test("fewer than 1 in 20 notifications of those seeds are false", () => {
  expect(batch.falseNotices.length, batch.falseNotices.join("\n")).toBeLessThan(
    FALSE_SHARE_MAX * batch.notices,
  );
});

function spansOf(fromSecond?: number, toSecond = 1000): Spans {
  const spans = new Spans();
  spans.set(fromSecond !== undefined, 1000 * (fromSecond ?? 0));
  spans.set(false, 1000 * toSecond);
  return spans;
}

/** Returns a pump that a person has switched on at the start. Its pin flips at the given seconds. */
function runningPump(flips: readonly number[], entries: OutputLedger["entries"] = []): OutputLedger {
  return {
    name: "pump",
    isBoard: false,
    pollMs: 0,
    device: new DeviceLedger(),
    writers: { heating: "none", minimumMs: 0, hasRuns: false, hasInterlock: true },
    entries: [{ kind: "set", value: true, atMs: 0, answeredMs: 0, outcome: "done" }, ...entries],
    pin: [0, ...flips].map((second, index) => ({ atMs: second * 1000, value: index % 2 === 0 })),
  };
}

test.each([
  { flips: [], namedFrom: undefined, rule: "blind" },
  { flips: [], namedFrom: 300, rule: "blind" },
  { flips: [], namedFrom: 160, rule: undefined },
  { flips: [160], namedFrom: undefined, rule: undefined },
])(
  "the judge rules on a leak at 100 s that the gateway has not heard of: %j",
  ({ flips, namedFrom, rule }) => {
    const floor = Object.assign(new InputLedger(), { unheard: spansOf(90), named: spansOf(namedFrom) });
    const output = { ...runningPump(flips, [{ kind: "leak", value: true, atMs: 100_000 }]), floor };
    expect(judge(new SiteLedger(), output, 600_000).failure?.rule).toBe(rule);
  },
);

test.each([
  { toldFrom: undefined, rule: "guessed" },
  { toldFrom: 130, rule: undefined },
])("the judge rules on a default that stays after a short power cut: %j", ({ toldFrom, rule }) => {
  const output = runningPump([100], [{ kind: "default", value: false, atMs: 100_000 }]);
  output.device.alerts.set("OUTPUT_UNCERTAIN", spansOf(toldFrom));
  expect(judge(new SiteLedger(), output, 600_000).failure?.rule).toBe(rule);
});

test("an alert that calls a device silent is false if the device had returned before it began", () => {
  const site = new SiteLedger();
  const output = { ...runningPump([]), id: "pump" };
  output.device.unreachable.all.push(...spansOf(100, 110).all, ...spansOf(400).all);
  for (const second of [170, 470])
    site.notices.push({ atMs: second * 1000, code: "DEVICE_SILENT", devices: ["pump"], summary: "" });
  const judged = { output, verdict: judge(site, output, 600_000) };
  expect(findFalseNotices(site, [judged]).map(({ atMs }) => atMs)).toEqual([170_000]);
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

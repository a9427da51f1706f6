// @module-tag long
// @needs postgresql
/** The example installations pass their own tests, and stay right for days, or years in the deep tier. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runScenarioFiles } from "../../host/testing/scenario-files.ts";
import { ROOT, run } from "../support/processes.ts";
import { byTier } from "../support/tier.ts";
import { V8_FLAGS } from "../support/v8-flags.ts";

const NAMES = ["cold-chain", "irrigation", "energy"];
const FOLDERS = NAMES.map((name) => join(ROOT, "docs/examples", name));
/** These seeds find the bugs in mutants/rows/installations.ts. Check that again if you change the events. */
const SHORT = [
  { name: "brewery", days: 1, seed: 1 },
  { name: "cold-chain", days: 2, seed: 1 },
  { name: "irrigation", days: 2, seed: 1 },
  { name: "energy", days: 2, seed: 1 },
];
const YEARS = [1, 2, 3, 4, 5].flatMap((seed) => SHORT.map(({ name }) => ({ name, days: 365, seed })));

// Each run has a process of its own, because it measures the heap.
test.each(byTier({ short: SHORT, hunt: YEARS }))(
  "$name runs for $days days with seed $seed",
  { timeout: 3 * 3_600_000 },
  async ({ name, days, seed }) => {
    const args = [join(ROOT, "scripts/installation.ts"), name, `--days=${days}`, `--seed=${seed}`];
    const { code, stdout, stderr } = await run(process.execPath, [...V8_FLAGS, ...args]);
    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/ 0 failures\. [1-9]\d* deadlines were met/);
    console.info(stdout.trim().split("\n").at(-1));
  },
);

test("the examples' scenarios pass", async () => {
  const results = await runScenarioFiles(FOLDERS, { timeout: 1 });
  expect(results.map(({ failure, error }) => failure ?? error)).toEqual(Array(4).fill(undefined));
});

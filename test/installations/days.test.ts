// @module-tag slow
// @needs postgresql
/** The example installations pass their own tests, and in the hunt they stay right for days or weeks. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runScenarioFiles } from "../../host/simulation/tools/scenarios/scenario-files.ts";
import { ROOT, run } from "../support/processes.ts";
import { drawVariants, IS_HUNT, seedOr } from "../support/tier.ts";
import { V8_FLAGS } from "../support/v8-flags.ts";

const NAMES = ["cold-chain", "irrigation", "energy"];
const FOLDERS = NAMES.map((name) => join(ROOT, "docs/examples", name));
/** The hunt gives an example as many days as take about five CPU minutes. */
const LONG = [
  { name: "brewery", days: 8 },
  { name: "cold-chain", days: 8 },
  { name: "irrigation", days: 5 },
  { name: "energy", days: 35 },
];
// Odd and even seeds start in different seasons, so each example is listed for both.
const RUNS = drawVariants(LONG.flatMap((one) => [one, one])).map((one) => ({ ...one, seed: seedOr(1) }));

// Each run has a process of its own, because it measures the heap.
test.runIf(IS_HUNT).each(RUNS)(
  "$name runs for $days days with seed $seed",
  { timeout: 3_600_000 },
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

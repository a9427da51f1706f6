// @module-tag slow
// @needs postgresql
/** The example installations pass their own tests, and in the hunt they stay right for days or weeks. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runScenarioFiles } from "../../host/simulation/tools/scenarios/scenario-files.ts";
import { expectNoFindings } from "../support/findings.ts";
import { ROOT, run } from "../support/processes.ts";
import { drawVariants, IS_HUNT, seedOr } from "../support/tier.ts";
import { V8_FLAGS } from "../support/v8-flags.ts";

const NAMES = ["cold-chain", "irrigation", "energy"];
const FOLDERS = NAMES.map((name) => join(ROOT, "docs/examples", name));
/** Each example lives for a fortnight with faults, and for one without. The cheapest gets more days. */
const LONG = ["brewery", ...NAMES].flatMap((name) => [
  { name, days: name === "energy" ? 35 : 14, isCalm: false },
  { name, days: 14, isCalm: true },
]);
// Odd and even seeds start in different seasons, so each example is listed for both.
const RUNS = drawVariants(LONG.flatMap((one) => [one, one])).map((one) => ({ ...one, seed: seedOr(1) }));

// Each run has a process of its own, because it measures the heap.
test.runIf(IS_HUNT).each(RUNS)(
  "$name runs for $days days with seed $seed (calm: $isCalm)",
  { timeout: 3_600_000 },
  async ({ name, days, seed, isCalm }) => {
    const args = [join(ROOT, "scripts/installation.ts"), name, `--days=${days}`, `--seed=${seed}`];
    const { code, stdout, stderr } = await run(process.execPath, [
      ...V8_FLAGS,
      ...args,
      ...(isCalm ? ["--calm"] : []),
    ]);
    if (code !== 0) console.info(stdout + stderr);
    expectNoFindings(
      Array.from(stdout.matchAll(/^Failure: (.*)/gm), ([, text]) => `${name} seed ${seed} ${text}`),
    );
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(
      isCalm ? / 0 failures\..* 0 notifications and [1-9]/ : / 0 failures\. [1-9]\d* deadlines were met/,
    );
    console.info(stdout.trim().split("\n").at(-1));
  },
);

test("the examples' scenarios pass", async () => {
  const results = await runScenarioFiles(FOLDERS, { timeout: 1 });
  expect(results.map(({ failure, error }) => failure ?? error)).toEqual(Array(4).fill(undefined));
});

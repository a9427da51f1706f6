// @module-tag hunt
/** `tardi start --drill` with all of its faults. ../gateway/alerts/drill.test.ts injects a few of them. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { scratchFolder } from "../../support/command-line.ts";
import { MAIN, run } from "../../support/processes.ts";
import { seedOr } from "../../support/tier.ts";
import { V8_FLAGS } from "../../support/v8-flags.ts";

const folder = scratchFolder();

test("each fault gives its one alert, and none comes without", { timeout: 1_200_000 }, async () => {
  const quiet = ["--for", "1d"];
  const { code, stdout } = await run(process.execPath, [
    ...V8_FLAGS,
    MAIN,
    "start",
    "--drill",
    "--json",
    ...quiet,
  ]);
  const { faults, falseAlerts, heartbeats } = JSON.parse(stdout);
  expect(heartbeats).toBe("sparse");
  expect(faults.length).toBeGreaterThanOrEqual(20);
  const told = { cause: expect.any(String), advice: expect.any(String), sinceMs: expect.any(Number) };
  for (const fault of faults) expect(fault).toMatchObject({ problems: [], alert: told });
  expect([falseAlerts, code]).toEqual([[], 0]);
  expect([shareWithin(faults, 1) >= 15 / 20, shareWithin(faults, 3) >= 19 / 20]).toEqual([true, true]);
});

function shareWithin(faults: readonly { causeRank: number }[], rank: number): number {
  return faults.filter(({ causeRank }) => causeRank > 0 && causeRank <= rank).length / faults.length;
}

test.each([1 + (seedOr(0) % 3)])(
  "in the drill of seed %i, with causes elsewhere and harmless changes, the true one stands first as often",
  { timeout: 1_200_000 },
  async (seed) => {
    const report = join(folder, `${seed}.json`);
    const flags = ["--drill", "--for", "1", "--seed", `${seed}`, "--report", report];
    const { stdout } = await run(process.execPath, [...V8_FLAGS, MAIN, "start", ...flags]);
    const { faults } = JSON.parse(readFileSync(report, "utf8"));
    const firsts = Math.round(shareWithin(faults, 1) * faults.length);
    expect(stdout).toContain(`The true cause was ranked first for ${firsts},`);
    expect(stdout).toContain("Heartbeats were sparse");
    for (const fault of faults) expect(fault).toMatchObject({ problems: [] });
    for (const { name } of faults) expect(stdout).toContain(name);
    expect(shareWithin(faults, 1)).toBeGreaterThanOrEqual(0.9);
    expect(shareWithin(faults, 3)).toBeGreaterThanOrEqual(0.95);
  },
);

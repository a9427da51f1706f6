/** Runs a scenario from a test, with the command line that the test run has built. */
import { join } from "node:path";
import { expect } from "vitest";
import { MAIN, run } from "../support/processes.ts";
import { NO_VIOLATIONS, type Verdict } from "./ledger.ts";
import type { ScenarioName } from "./scenarios.ts";

export async function expectCleanRun(scenario: ScenarioName, ...options: readonly string[]): Promise<void> {
  const program = join(import.meta.dirname, "run.ts");
  const { code, stdout, stderr } = await run(process.execPath, [
    program,
    scenario,
    "--cli",
    MAIN,
    ...options,
  ]);
  expect(stdout, stderr).not.toBe("");
  const { acknowledged, violations } = JSON.parse(stdout) as Verdict;
  expect({ code, violations }, stderr + stdout).toEqual({ code: 0, violations: NO_VIOLATIONS });
  expect(acknowledged).toBeGreaterThan(100);
}

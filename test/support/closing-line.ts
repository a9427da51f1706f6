/**
 * Names the ten slowest files and those that scripts/test.ts left out, and prints
 * `N passed, N failed, N skipped` as the very last line.
 * TARDIGRADE_COUNTS names a file that gets the three as a line of JSON, for scripts/test.ts to sum up runs.
 */
import { appendFileSync } from "node:fs";
import { relative } from "node:path";
import type { Reporter, TestModule } from "vitest/node";

const SLOWEST = 10;

export default class ClosingLine implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[]): void {
    const counts = { passed: 0, failed: errors.length, skipped: 0 };
    for (const module of modules) {
      if (module.errors().length > 0) counts.failed += 1;
      for (const test of module.children.allTests()) {
        const { state } = test.result();
        if (state === "passed" || state === "failed" || state === "skipped") counts[state] += 1;
      }
    }
    const slowest = modules
      .map((module) => ({ name: relative(process.cwd(), module.moduleId), seconds: secondsOf(module) }))
      .sort((a, b) => b.seconds - a.seconds)
      .slice(0, SLOWEST);
    // At the exit, after every other reporter; a run that failed without a failed test (coverage, set-up)
    // counts as one.
    process.once("exit", (code) => {
      if (code !== 0 && counts.failed === 0) counts.failed = 1;
      const file = process.env.TARDIGRADE_COUNTS;
      if (file !== undefined) appendFileSync(file, `${JSON.stringify(counts)}\n`);
      if (modules.length > SLOWEST) {
        console.log("slowest files, in seconds:");
        for (const { name, seconds } of slowest) console.log(`${seconds.toFixed(1).padStart(7)}  ${name}`);
      }
      if (process.env.TARDIGRADE_LEFT_OUT) console.log(process.env.TARDIGRADE_LEFT_OUT);
      console.log(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`);
    });
  }
}

/** With its imports and set-up. */
function secondsOf(module: TestModule): number {
  const { collectDuration, duration, setupDuration, prepareDuration } = module.diagnostic();
  return (collectDuration + duration + setupDuration + prepareDuration) / 1000;
}

/**
 * Prints the ten slowest files and the reasons that tests gave for skipping. If TARDIGRADE_COUNTS names a
 * file, the counts are written there for scripts/test.ts.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";
import type { Reporter, TestModule } from "vitest/node";

const SLOWEST = 10;

export type Counts = Readonly<Record<"passed" | "failed" | "skipped", number>>;

export default class RunSummary implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[]): void {
    const counts = { passed: 0, failed: errors.length, skipped: 0 };
    const reasons = new Set<string>();
    for (const module of modules) {
      if (module.errors().length > 0) counts.failed += 1;
      for (const test of module.children.allTests()) {
        const result = test.result();
        if (result.state !== "pending") counts[result.state] += 1;
        if (result.state === "skipped" && result.note) reasons.add(result.note);
      }
    }
    const file = process.env.TARDIGRADE_COUNTS;
    if (file !== undefined) writeFileSync(file, JSON.stringify(counts));
    if (modules.length > SLOWEST) printSlowest(modules);
    for (const reason of reasons) console.log(`Tests were skipped: ${reason}`);
  }
}

function printSlowest(modules: readonly TestModule[]): void {
  console.log("slowest files, in seconds:");
  for (const module of modules.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, SLOWEST))
    console.log(`${secondsOf(module).toFixed(1).padStart(7)}  ${relative(process.cwd(), module.moduleId)}`);
}

/** The time includes the file's imports and set-up. */
function secondsOf(module: TestModule): number {
  const { collectDuration, duration, setupDuration, prepareDuration } = module.diagnostic();
  return (collectDuration + duration + setupDuration + prepareDuration) / 1000;
}

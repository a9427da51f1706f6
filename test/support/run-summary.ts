/**
 * Prints the slowest files and the reasons that tests gave for skipping. For scripts/run-vitest.ts, it writes
 * the counts to the file TARDIGRADE_COUNTS, and prints progress to the descriptor TARDIGRADE_PROGRESS_FD.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";
import type { Reporter, TestModule } from "vitest/node";

const SLOWEST = 5;
const PROGRESS_MS = 30_000;
const { TARDIGRADE_PROGRESS_FD } = process.env;

export type Counts = Readonly<Record<"passed" | "failed" | "skipped", number>>;

export default class RunSummary implements Reporter {
  readonly #startedMs = performance.now();
  #printedMs = this.#startedMs;
  #files = 0;
  #ended = 0;

  onTestRunStart(files: readonly unknown[]): void {
    this.#files = files.length;
    if (TARDIGRADE_PROGRESS_FD) print(`— ${files.length} test files, the longest first`);
  }

  onTestModuleEnd(module: TestModule): void {
    if (!TARDIGRADE_PROGRESS_FD) return;
    const path = relative(process.cwd(), module.moduleId);
    const failed = [...module.children.allTests("failed")];
    for (const { fullName } of failed) print(`FAILED ${path} > ${fullName}`);
    if (failed.length === 0 && !module.ok()) print(`FAILED ${path}`);
    this.#ended += 1;
    const nowMs = performance.now();
    if (nowMs - this.#printedMs < PROGRESS_MS && this.#ended < this.#files) return;
    this.#printedMs = nowMs;
    print(`  ${this.#ended} of ${this.#files} files after ${Math.round((nowMs - this.#startedMs) / 1000)} s`);
  }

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
    for (const reason of reasons) print(`Tests were skipped: ${reason}`);
  }
}

function print(line: string): void {
  if (TARDIGRADE_PROGRESS_FD) writeFileSync(Number(TARDIGRADE_PROGRESS_FD), `${line}\n`);
  else console.log(line);
}

function printSlowest(modules: readonly TestModule[]): void {
  print("slowest files, in seconds:");
  for (const module of modules.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, SLOWEST))
    print(`${secondsOf(module).toFixed(1).padStart(7)}  ${relative(process.cwd(), module.moduleId)}`);
}

/** The time includes the file's imports and set-up. */
function secondsOf(module: TestModule): number {
  const { collectDuration, duration, setupDuration, prepareDuration } = module.diagnostic();
  return (collectDuration + duration + setupDuration + prepareDuration) / 1000;
}

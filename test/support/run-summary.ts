/**
 * Prints the dearest files and the reasons that tests gave for skipping. For scripts/testing/run-vitest.ts, it writes
 * the counts to the file TARDIGRADE_COUNTS and the CPU times to the file TARDIGRADE_COSTS, and prints progress
 * to the descriptor TARDIGRADE_PROGRESS_FD. It notes the files that pass in TARDIGRADE_JOURNAL. For the hunt, it
 * writes the messages of all errors to the file TARDIGRADE_ERRORS.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";
import type { Reporter, TestCase, TestModule, Vitest } from "vitest/node";
import { Journal, unchangedSources } from "../../scripts/testing/journal.ts";
import { journalNameOf } from "../../scripts/testing/test-plan.ts";
import { IS_RELEASE } from "./tier.ts";

const DEAREST = 10;
const LISTED_SECONDS_MIN = 0.3;
const PROGRESS_MS = 30_000;
const { TARDIGRADE_COSTS, TARDIGRADE_ERRORS, TARDIGRADE_JOURNAL, TARDIGRADE_PROGRESS_FD } = process.env;

export type Counts = Readonly<Record<"passed" | "failed" | "skipped", number>>;

export default class RunSummary implements Reporter {
  readonly #startedMs = performance.now();
  #printedMs = this.#startedMs;
  #files = 0;
  #ended = 0;
  readonly #journal = TARDIGRADE_JOURNAL ? new Journal(TARDIGRADE_JOURNAL, unchangedSources) : undefined;
  #vitest: Vitest | undefined;
  /** A cancelled run skips the remaining tests, so their files look as if they had passed. */
  #isCancelled = false;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
    vitest.onCancel(() => {
      this.#isCancelled = true;
    });
    // A test that starts Vitest itself must not write to this run's files.
    delete process.env.TARDIGRADE_JOURNAL;
    delete process.env.TARDIGRADE_ERRORS;
  }

  onTestRunStart(files: readonly unknown[]): void {
    this.#files = files.length;
    if (TARDIGRADE_PROGRESS_FD) print(`— ${files.length} test files, the longest first`);
  }

  onTestModuleEnd(module: TestModule): void {
    const path = relative(process.cwd(), module.moduleId).replaceAll("\\", "/");
    const unproven = forbiddenSkipsOf(module);
    for (const test of unproven) print(`FAILED ${path} > ${test.fullName}\n  A release may skip no test.`);
    // An unhandled error fails no file, and may come from any that has run.
    if (this.#vitest?.state.getUnhandledErrors().length) this.#journal?.forgetThisRun();
    else if (hasPassed(module) && unproven.length === 0 && !this.#isCancelled)
      this.#journal?.add(journalNameOf(path, IS_RELEASE));
    if (!TARDIGRADE_PROGRESS_FD) return;
    const failed = [...module.children.allTests("failed")];
    for (const test of failed) {
      // The whole report comes only at the end of the run, which can be half an hour later.
      const { message = "", stacks = [] } = test.result().errors?.[0] ?? {};
      const line = stacks.find(({ file }) => file === module.moduleId)?.line;
      print(`FAILED ${path} > ${test.fullName}\n  ${line ? `line ${line}: ` : ""}${message.split("\n")[0]}`);
    }
    if (failed.length === 0 && !module.ok()) print(`FAILED ${path}`);
    this.#ended += 1;
    const nowMs = performance.now();
    if (nowMs - this.#printedMs < PROGRESS_MS && this.#ended < this.#files) return;
    this.#printedMs = nowMs;
    print(`  ${this.#ended} of ${this.#files} files after ${Math.round((nowMs - this.#startedMs) / 1000)} s`);
  }

  onTestRunEnd(modules: readonly TestModule[], errors: readonly { readonly message: string }[]): void {
    if (errors.length > 0) this.#journal?.forgetThisRun();
    const counts = { passed: 0, failed: errors.length, skipped: 0 };
    const reasons = new Set<string>();
    for (const module of modules) {
      if (module.errors().length > 0) counts.failed += 1;
      const unproven = forbiddenSkipsOf(module);
      for (const test of module.children.allTests()) {
        const result = test.result();
        if (result.state !== "pending") counts[unproven.includes(test) ? "failed" : result.state] += 1;
        if (result.state === "skipped" && result.note) reasons.add(result.note);
      }
    }
    const file = process.env.TARDIGRADE_COUNTS;
    if (file !== undefined) writeFileSync(file, JSON.stringify(counts));
    const messages = [...errors, ...modules.flatMap(errorsOf)].map(({ message }) => String(message));
    if (TARDIGRADE_ERRORS !== undefined) writeFileSync(TARDIGRADE_ERRORS, JSON.stringify(messages));
    reportCosts(modules);
    for (const reason of reasons) print(`Tests were skipped: ${reason}`);
  }
}

function forbiddenSkipsOf(module: TestModule): readonly TestCase[] {
  // With -t, the user has asked to leave tests out.
  return IS_RELEASE && !module.project.globalConfig.testNamePattern
    ? [...module.children.allTests("skipped")]
    : [];
}

function hasPassed(module: TestModule): boolean {
  return (
    ["passed", "skipped"].includes(module.state()) && [...module.children.allTests("pending")].length === 0
  );
}

function errorsOf(module: TestModule): readonly { readonly message: string }[] {
  return [
    ...[module, ...module.children.allSuites()].flatMap((suite) => suite.errors()),
    ...[...module.children.allTests("failed")].flatMap((test) => test.result().errors ?? []),
  ];
}

function print(line: string): void {
  if (TARDIGRADE_PROGRESS_FD) writeFileSync(Number(TARDIGRADE_PROGRESS_FD), `${line}\n`);
  else console.log(line);
}

/** Prints the dearest files, or the dearest tests of a single file. The list of all costs goes into a file. */
function reportCosts(modules: readonly TestModule[]): void {
  const files = dearestFirst(modules).map((module) => ({
    line: costLine(module, relative(process.cwd(), module.moduleId)),
    tests: dearestFirst([...module.children.allTests()])
      .filter((test) => cpuSecondsOf(test) >= LISTED_SECONDS_MIN)
      .map((test) => costLine(test, `  ${test.fullName}`)),
  }));
  const lines = files.flatMap(({ line, tests }) => [line, ...tests]);
  if (TARDIGRADE_COSTS !== undefined) writeFileSync(TARDIGRADE_COSTS, `${lines.join("\n")}\n`);
  print("The dearest files, in CPU seconds:");
  for (const line of (files.length === 1 ? lines : files.map(({ line }) => line)).slice(0, DEAREST))
    print(line);
}

function dearestFirst<T extends TestModule | TestCase>(tasks: readonly T[]): readonly T[] {
  return tasks.toSorted((a, b) => cpuSecondsOf(b) - cpuSecondsOf(a));
}

function costLine(task: TestModule | TestCase, name: string): string {
  return `${cpuSecondsOf(task).toFixed(1).padStart(7)}  ${name}`;
}

/** cpu-meter.ts has measured this. */
function cpuSecondsOf(task: TestModule | TestCase): number {
  return (task.meta() as { readonly cpuSeconds?: number }).cpuSeconds ?? 0;
}

/**
 * Decides whether the tests catch a mutant. A failure or a hang counts only if the same file passes without the
 * mutant. If it could have come from a busy machine, it must also happen a second time.
 */
import type { TestFile } from "../testing/test-files.ts";
import type { Mutant } from "./operators.ts";
import { expectedSeconds } from "./related.ts";

/** All seconds here are those of an idle machine. See `Runner`. */
export interface Run {
  readonly outcome: "passed" | "failed" | "hung";
  readonly seconds: number;
  /** The first failure's test and message. */
  readonly reason: string;
}

/** Runs one test file, with a mutant or without, and ends it after `secondsMax`. */
export type RunTest = (test: string, mutant: Mutant | undefined, secondsMax: number) => Promise<Run>;

export interface Verdict {
  readonly caughtBy?: { readonly test: string; readonly reason: string };
  /** The files that passed with the mutant. */
  readonly passed: readonly string[];
}

const TESTS_MAX = 25;
/** A run has hung when it has taken this many times as long as expected, and the allowance on top. */
const HANG_FACTOR = 3;
const HANG_ALLOWANCE_SECONDS = 8;
const CLEAN_SECONDS_MAX = 120;
/** A file that fails sooner than this has not waited for anything. */
const PROMPT_SECONDS = 2;

export class Trials {
  /** The files that fail without a mutant, or fail only sometimes, each with its reason. They catch nothing. */
  readonly unusable = new Map<string, string>();
  readonly #secondsPerMutant: number;
  readonly #cleanSeconds = new Map<string, number>();
  /** Each source file's mutants that were caught. Their neighbours are often caught by the same test. */
  readonly #catches = new Map<string, readonly { readonly line: number; readonly test: TestFile }[]>();

  constructor(secondsPerMutant: number) {
    this.#secondsPerMutant = secondsPerMutant;
  }

  /** Runs the tests in their order, until one catches the mutant or the time for it is used up. */
  async judge(mutant: Mutant, related: readonly TestFile[], runTest: RunTest): Promise<Verdict> {
    const passed: string[] = [];
    let secondsLeft = this.#secondsPerMutant;
    const timed: RunTest = async (...args) => {
      const run = await runTest(...args);
      secondsLeft -= run.seconds;
      return run;
    };
    for (const test of this.#ordered(mutant, related)) {
      const isAffordable = passed.length === 0 || this.#secondsOf(test) <= secondsLeft;
      if (!isAffordable || this.unusable.has(test.path)) continue;
      const secondsBefore = secondsLeft;
      const run = await this.#confirmedRun(mutant, test, timed);
      // An unusable file must not take the time of those that could catch the mutant, unless there are many.
      if (run === undefined) secondsLeft = Math.max(secondsLeft, secondsBefore / 2);
      else if (run.outcome === "passed") passed.push(test.path);
      else {
        this.#catches.set(mutant.file, [
          ...(this.#catches.get(mutant.file) ?? []),
          { line: mutant.line, test },
        ]);
        return { caughtBy: { test: test.path, reason: run.reason }, passed };
      }
      if (secondsLeft <= 0) break;
    }
    return { passed };
  }

  #ordered({ file, line }: Mutant, related: readonly TestFile[]): readonly TestFile[] {
    const proven = (this.#catches.get(file) ?? [])
      .toSorted((a, b) => Math.abs(a.line - line) - Math.abs(b.line - line))
      .map(({ test }) => test);
    const isCheap = (test: TestFile) => this.#secondsOf(test) <= PROMPT_SECONDS;
    const ordered = [...proven.filter(isCheap), ...related.slice(0, 1), ...proven, ...related];
    return [...new Set(ordered)].slice(0, TESTS_MAX);
  }

  /** Returns undefined if the file has turned out to be unusable. */
  async #confirmedRun(mutant: Mutant, test: TestFile, runTest: RunTest): Promise<Run | undefined> {
    const { path, tags, needs } = test;
    const mutated = () => runTest(path, mutant, HANG_ALLOWANCE_SECONDS + HANG_FACTOR * this.#secondsOf(test));
    const first = await mutated();
    if (first.outcome === "passed") return first;
    if (!this.#cleanSeconds.has(path)) {
      const clean = await runTest(path, undefined, CLEAN_SECONDS_MAX);
      if (clean.outcome !== "passed") return this.#reject(path, `It fails without a mutant: ${clean.reason}`);
      this.#cleanSeconds.set(path, clean.seconds);
    }
    const isPlain = tags.length + needs.length === 0;
    if (isPlain && first.outcome === "failed" && first.seconds < PROMPT_SECONDS) return first;
    const second = await mutated();
    const isFlaky = first.outcome === "failed" && second.outcome === "passed";
    return isFlaky ? this.#reject(path, `It failed only once in two runs: ${first.reason}`) : second;
  }

  #reject(path: string, reason: string): undefined {
    this.unusable.set(path, reason);
  }

  #secondsOf(test: TestFile): number {
    return this.#cleanSeconds.get(test.path) ?? expectedSeconds(test);
  }
}

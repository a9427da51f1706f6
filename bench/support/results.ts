/** Keeps the last full run of each suite in bench/results. The manual's tables are generated from those files. */
import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus, loadavg, type } from "node:os";
import { basename, join } from "node:path";
import type { BenchRow } from "./rows.ts";

const ROOT = join(import.meta.dirname, "../..");
const FOLDER = join(ROOT, "bench/results");

export interface Conditions {
  readonly machine: string;
  /** The machine's load average in the minute before the run. */
  readonly load: number;
  readonly commit: string;
  /** The measured source had changes that were not committed. */
  readonly hasChanges: boolean;
  readonly date: string;
}

export interface SuiteResults extends Conditions {
  readonly rounds: number;
  readonly rows: readonly BenchRow[];
}

/** Call it before the suite begins. */
export function presentConditions(): Conditions {
  const git = (...args: string[]): string =>
    spawnSync("git", args, { cwd: ROOT, encoding: "utf8" }).stdout?.trim() ?? "";
  const processor = cpus()[0]?.model.trim() ?? process.arch;
  return {
    machine: `${availableParallelism()} cores of ${processor}, ${type()}, Node.js ${process.versions.node}`,
    load: Number((loadavg()[0] ?? 0).toFixed(1)),
    commit: git("rev-parse", "--short=8", "HEAD") || "unknown",
    hasChanges: git("status", "--porcelain", "--", ":!bench/results", ":!docs", ":!test", ":!*.md") !== "",
    date: new Date().toISOString().slice(0, 10),
  };
}

export function saveResults(suite: string, results: SuiteResults): void {
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(join(FOLDER, `${suite}.json`), `${JSON.stringify(results, null, 2)}\n`);
}

/** Returns the results by the suite's name, in the order of the alphabet. */
export function savedResults(): ReadonlyMap<string, SuiteResults> {
  const files = globSync(join(FOLDER, "*.json")).map((file) => [basename(file, ".json"), file] as const);
  return new Map(
    files
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([suite, file]) => [suite, JSON.parse(readFileSync(file, "utf8"))]),
  );
}

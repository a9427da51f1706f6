/** The coverage of each TypeScript file, which is kept from run to run until the file changes. */
import { hash } from "node:crypto";
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../run-steps.ts";
import { executableLines, executedLines } from "./executed-lines.ts";

export const REPORT = join(ROOT, "build/coverage.json");
export const SHARE_MIN = 0.8;

const LEFT_OUT = ["**/*.d.ts", "**/*.generated.ts"];

interface FileCoverage {
  readonly digest: string;
  readonly lineCount: number;
  readonly missed: readonly number[];
}
type Report = Readonly<Record<string, FileCoverage>>;

export function addCounters(folder: string): Report {
  const before: Report = existsSync(REPORT) ? JSON.parse(readFileSync(REPORT, "utf8")) : {};
  const names = globSync("{boards,host,protocols}/**/*.{ts,tsx}", { cwd: ROOT, exclude: LEFT_OUT }).sort();
  const paths = new Set(names.map((name) => join(ROOT, name)));
  const executed = executedLines(folder, (path) => paths.has(path));
  const coverageOf = (name: string): FileCoverage => {
    const path = join(ROOT, name);
    const digest = hash("sha256", readFileSync(path));
    const known = before[name]?.digest === digest ? before[name] : undefined;
    const lines = known?.missed ?? [...executableLines(path)].sort((a, b) => a - b);
    const missed = lines.filter((line) => !executed.get(path)?.has(line));
    return { digest, lineCount: known?.lineCount ?? lines.length, missed };
  };
  const report = Object.fromEntries(names.map((name) => [name, coverageOf(name)]));
  writeFileSync(REPORT, JSON.stringify(report));
  return report;
}

/** Prints the files that are below the bar, and returns true if there are none. */
export function printReport(
  report: Readonly<Record<string, Omit<FileCoverage, "digest">>>,
  unit = "lines",
): boolean {
  const files = Object.entries(report).filter(([, { lineCount }]) => lineCount > 0);
  const share = (missed: number, all: number): number => (all - missed) / all;
  const percent = (missed: number, all: number): string => `${(100 * share(missed, all)).toFixed(1)} %`;
  const below = files.filter(([, { missed, lineCount }]) => share(missed.length, lineCount) < SHARE_MIN);
  for (const [name, { missed, lineCount }] of below)
    console.log(
      `${percent(missed.length, lineCount).padStart(8)}  ${name}  missed lines ${missed.join(" ")}`,
    );
  const missed = files.reduce((sum, [, file]) => sum + file.missed.length, 0);
  const all = files.reduce((sum, [, file]) => sum + file.lineCount, 0);
  console.log(
    `${percent(missed, all)} of ${all} ${unit} ran. ${below.length} of ${files.length} files are below ${100 * SHARE_MIN} %.`,
  );
  return below.length === 0;
}

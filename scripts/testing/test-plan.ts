/** Decides from the arguments of `npm test` which files run, and which are skipped for a missing program. */
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { ROOT } from "../run-steps.ts";
import { PARTS, partOf, type TestFile, type Tier, testFiles } from "./test-files.ts";
import type { Program } from "./test-programs.ts";

const OWN_FLAGS = ["--all", "--release", "--continue", "--install", "--list", "--help"];

export interface Plan {
  readonly tier: Exclude<Tier, "hunt">;
  readonly files: readonly TestFile[];
  /** The named folders also have these files, which only the hunt or their full name runs. */
  readonly leftOut: readonly string[];
  /** The arguments name folders or files, so Vitest's own output is shown. */
  readonly hasPaths: boolean;
  /** No argument narrows the tier, so its budget applies. */
  readonly isWhole: boolean;
  /** The cases with the tag `slow` are left to `--all`. */
  readonly skipsSlowCases: boolean;
  /** The files that pass are noted, and those that have passed with these sources are left out. */
  readonly continues: boolean;
  readonly vitestArgs: readonly string[];
}

/** Parts and paths come first. The first flag that is not ours, and everything after it, goes to Vitest. */
export function planOf(args: readonly string[]): Plan {
  if (args.includes("--all") && args.includes("--release"))
    throw new Error("--all and --release are different tiers. Run one after the other.");
  const tier = args.includes("--release") ? "release" : args.includes("--all") ? "all" : "standard";
  const rest = args.filter((arg) => !OWN_FLAGS.includes(arg));
  const firstFlag = rest.findIndex((arg) => arg.startsWith("-"));
  const names = firstFlag === -1 ? rest : rest.slice(0, firstFlag);
  const hasPaths = names.some((name) => !Object.hasOwn(PARTS, name));
  const continues = args.includes("--continue");
  if (continues && firstFlag !== -1)
    throw new Error(
      `--continue notes whole files, so it takes no option for Vitest. Remove ${rest[firstFlag]}.`,
    );
  const candidates = testFiles(hasPaths && tier !== "release" ? "hunt" : tier);
  const named = names.length === 0 ? candidates : filesNamed(names, candidates);
  // A folder stands for its files of `--all`. A file of the hunt runs only if it is named in full.
  const runs = ({ path, tags }: TestFile): boolean =>
    tier === "release" || !tags.includes("hunt") || names.map(fromRoot).includes(path);
  return {
    tier,
    files: named.filter(runs),
    leftOut: named.filter((file) => !runs(file)).map(({ path }) => path),
    hasPaths,
    isWhole: rest.length === 0,
    // A journal notes whole files.
    skipsSlowCases: tier === "standard" && !hasPaths && !continues,
    continues,
    vitestArgs: rest.slice(names.length),
  };
}

/** A file has a short and a long form, and one says nothing about the other. Neither outlasts an edit of the file. */
export function journalNameOf(path: string, isLong: boolean): string {
  return `${isLong ? "long" : "short"} ${path} ${hash("sha256", readFileSync(resolve(ROOT, path)))}`;
}

export function programsOf(files: readonly TestFile[]): readonly Program[] {
  return [...new Set(files.flatMap(({ needs }) => needs))].sort();
}

export interface Available {
  readonly runnable: readonly TestFile[];
  readonly skippedTests: number;
  /** Each missing program has one sentence. */
  readonly reasons: readonly string[];
}

export function withoutMissing(
  files: readonly TestFile[],
  lackOf: (program: Program) => string | undefined,
): Available {
  const skipped = new Set<TestFile>();
  const reasons = programsOf(files).flatMap((program) => {
    const lack = lackOf(program);
    if (lack === undefined) return [];
    const needing = files.filter(({ needs }) => needs.includes(program));
    for (const file of needing) skipped.add(file);
    const subject = needing.length === 1 ? `${needing[0]?.path} needs` : `${needing.length} files need`;
    return `${subject} ${lack}.`;
  });
  return {
    runnable: files.filter((file) => !skipped.has(file)),
    skippedTests: [...skipped].reduce((sum, { declaredTests }) => sum + declaredTests, 0),
    reasons,
  };
}

/** Each name is a part, or a piece of a path. A name that selects nothing is refused. */
export function filesNamed(names: readonly string[], files: readonly TestFile[]): readonly TestFile[] {
  return [...new Set(names.flatMap((name) => filesOf(name, files)))];
}

function fromRoot(name: string): string {
  return relative(ROOT, resolve(ROOT, name)).replaceAll("\\", "/");
}

function filesOf(name: string, files: readonly TestFile[]): readonly TestFile[] {
  const isPart = Object.hasOwn(PARTS, name);
  const text = fromRoot(name);
  const found = files.filter(({ path }) => (isPart ? partOf(path) === name : path.includes(text)));
  if (found.length > 0) return found;
  throw new Error(
    isPart
      ? `This tier has no file of the part ${name}. Run: npm test -- --all ${name}`
      : `"${name}" is neither a part nor in the path of a test file of this tier. To list the parts: npm test -- --list`,
  );
}

/**
 * Runs a tier of the tests (test/README.md). The arguments are the tier, then parts of the deep tier, and
 * anything for Vitest. The last line is `N passed, N failed, N skipped`, whatever happened before it.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Counts } from "../test/support/run-summary.ts";
import { CHECKS } from "./check.ts";
import { missingDebianPackages } from "./debian.ts";
import { ROOT, runStep, runSteps, type Step } from "./run-steps.ts";
import { DEEP_PARTS, deepPartOf, type Tier, testFiles, tierNamed } from "./test-files.ts";

const VITEST = "node_modules/vitest/vitest.mjs";
const NOT_RUN: Counts = { passed: 0, failed: 1, skipped: 0 };
const DEBIAN: Step = { name: "Debian packages", args: ["scripts/debian.ts"] };
const CORE: Step = { name: "the core", args: ["scripts/build-wasm.ts"] };

/** These settings save CPU time in the hundreds of processes that the tests start. */
const ECONOMY = {
  NODE_COMPILE_CACHE: join(ROOT, "build/compile-cache"),
  // tsc and esbuild end soon, and need not collect as often.
  GOGC: "400",
  // Page faults are expensive in a virtual machine, so malloc takes large pages and keeps what was freed.
  GLIBC_TUNABLES: "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216",
};

function runVitest(tier: Tier, args: readonly string[], name: string = tier): Counts {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-counts-"));
  const file = join(folder, "counts.json");
  // A reporter on the command line replaces those of the configuration.
  const summary = args.some((arg) => arg.startsWith("--reporter"))
    ? ["--reporter=./test/support/run-summary.ts"]
    : [];
  const hasPassed = runStep({
    name: `tests (${name})`,
    args: [VITEST, "run", ...args, ...summary],
    env: { TARDIGRADE_TIER: tier, TARDIGRADE_COUNTS: file },
  });
  const counts: Counts = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : NOT_RUN;
  rmSync(folder, { recursive: true });
  return hasPassed ? counts : { ...counts, failed: Math.max(1, counts.failed) };
}

/** If Debian packages are missing, the files that need them are left out and listed, unless CI is true. */
async function runStandard(args: readonly string[]): Promise<Counts> {
  const debian = process.env.CI === "true" ? DEBIAN : { ...DEBIAN, args: [...DEBIAN.args, "--optional"] };
  if (!(await runSteps(args.length === 0 ? [debian, CORE, ...CHECKS] : [debian]))) return NOT_RUN;
  const missing = missingDebianPackages();
  if (missing.length === 0) return runVitest("standard", args);
  const counts = runVitest("node", args);
  const leftOut = testFiles("standard").filter(
    ({ path, tags }) =>
      tags.includes("debian") && (args.length === 0 || args.some((arg) => path.includes(arg))),
  );
  if (leftOut.length === 0) return counts;
  console.log(`${leftOut.length} test files were left out, because they need more than Node.js:`);
  for (const { path } of leftOut) console.log(`  ${path}`);
  console.log(`These Debian packages are missing: ${missing.join(", ")}.`);
  console.log("To run everything, see test/README.md. With CI=true, a missing package fails the run.");
  return counts;
}

/** Runs the parts one after the other. A part that fails does not stop the next. */
async function runDeep(args: readonly string[]): Promise<Counts> {
  if (!(await runSteps([DEBIAN]))) return NOT_RUN;
  const firstOther = args.findIndex((arg) => !Object.hasOwn(DEEP_PARTS, arg));
  if (firstOther === 0) return runVitest("deep", args);
  const named = firstOther === -1 ? args : args.slice(0, firstOther);
  const parts = named.length > 0 ? named : Object.keys(DEEP_PARTS);
  const open = new Set(parts);
  const total = { passed: 0, failed: 0, skipped: 0 };
  for (const part of parts) {
    const counts = runVitest("deep", [...filesOfPart(part), ...args.slice(named.length)], `deep, ${part}`);
    for (const key of ["passed", "failed", "skipped"] as const) total[key] += counts[key];
    if (counts.failed === 0) open.delete(part);
    if (open.size > 0)
      console.log(`To run the parts that have not passed: npm run test:deep -- ${[...open].join(" ")}`);
  }
  return total;
}

function filesOfPart(part: string): readonly string[] {
  return testFiles("deep").flatMap(({ path }) => (deepPartOf(path) === part ? [path] : []));
}

const tier = tierNamed(process.argv[2] ?? "standard");
const args = process.argv.slice(3);
Object.assign(process.env, ECONOMY);
if (tier === "deep" && args[0] === "--list") {
  for (const [part, globs] of Object.entries(DEEP_PARTS))
    console.log(`${part.padEnd(12)} ${globs.join("  ")}`);
} else {
  const { passed, failed, skipped } =
    tier === "deep"
      ? await runDeep(args)
      : tier === "standard"
        ? await runStandard(args)
        : runVitest(tier, args);
  console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  if (failed > 0) process.exitCode = 1;
}

/**
 * Runs a tier of the tests (test/README.md). The first argument is the tier, and USAGE has the others. The
 * last line of a run is `N passed, N failed, N skipped`, whatever happened before it.
 */
import { join } from "node:path";
import type { Counts } from "../test/support/run-summary.ts";
import { CHECKS } from "./check.ts";
import { allowInstalling, offerDebianPackages } from "./debian.ts";
import { ROOT, runSteps, type Step } from "./run-steps.ts";
import { NOT_RUN, runVitest } from "./run-vitest.ts";
import { PARTS, partOf, type TestFile, type Tier, testFiles, tierNamed } from "./test-files.ts";
import { type Plan, planOf, programsOf, withoutMissing } from "./test-plan.ts";
import { ALL_PROGRAMS, lackOf, packagesOf } from "./test-programs.ts";

const USAGE = `Usage: npm test -- [--all] [--install] [PART or PATH ...] [options for Vitest]

  --all      adds the tests that need other programs, and further variants
  --install  installs the missing Debian packages without asking
  --list     lists the parts, with their folders and Debian packages

npm run test:quick and npm run test:deep take the same arguments. See test/README.md.`;
const CORE: Step = { name: "the core", args: ["scripts/build-wasm.ts"] };

/** These settings save CPU time in the hundreds of processes that the tests start. */
const ECONOMY = {
  NODE_COMPILE_CACHE: join(ROOT, "build/compile-cache"),
  // tsc and esbuild end soon, and need not collect as often.
  GOGC: "400",
  // Page faults are expensive in a virtual machine, so malloc takes large pages and keeps what was freed.
  GLIBC_TUNABLES: "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216",
};

async function run(tier: Tier, args: readonly string[]): Promise<Counts> {
  const plan = planOf(tier, args);
  if (args.includes("--install")) allowInstalling();
  if (plan.tier === "deep") {
    // A file names only the programs of its short form.
    if (!(await offerDebianPackages(packagesOf(ALL_PROGRAMS)))) return NOT_RUN;
  } else if (plan.tier === "all" || args.includes("--install"))
    await offerDebianPackages(packagesOf(programsOf(plan.files)));
  const { runnable, skippedTests, reasons } = withoutMissing(plan.files, lackOf);
  if (reasons.length > 0 && process.env.CI === "true") {
    console.log(["With CI=true, a missing program fails the run.", ...reasons].join("\n  "));
    return NOT_RUN;
  }
  if (plan.hasChecks && !(await runSteps([CORE, ...CHECKS]))) return NOT_RUN;
  const counts = runFiles(plan, runnable);
  if (reasons.length > 0)
    console.log(["Files were skipped, because programs are missing.", ...reasons].join("\n  "));
  if (plan.hasChecks && plan.tier === "standard")
    console.log(
      `To run ${testFiles("all").length - runnable.length} more files, as CI does: npm test -- --all`,
    );
  return { ...counts, skipped: counts.skipped + skippedTests };
}

/** The parts of the deep tier run one after the other. A part that fails does not stop the next. */
function runFiles(plan: Plan, files: readonly TestFile[]): Counts {
  const total = { passed: 0, failed: 0, skipped: 0 };
  if (files.length === 0) return total;
  if (plan.tier !== "deep" || plan.hasPaths) return runVitest(plan, files, plan.tier);
  const byPart = Map.groupBy(files, ({ path }) => partOf(path));
  const open = new Set(Object.keys(PARTS).filter((part) => byPart.has(part)));
  for (const part of [...open]) {
    console.log(`— the deep part ${part}`);
    const counts = runVitest(plan, byPart.get(part) ?? [], `deep-${part}`);
    for (const key of ["passed", "failed", "skipped"] as const) total[key] += counts[key];
    if (counts.failed === 0) open.delete(part);
    if (open.size > 0)
      console.log(`To run the parts that have not passed: npm run test:deep -- ${[...open].join(" ")}`);
  }
  return total;
}

function listParts(): void {
  const byPart = Map.groupBy(testFiles("all"), ({ path }) => partOf(path));
  for (const [part, globs] of Object.entries(PARTS)) {
    console.log(`${part.padEnd(13)}${globs.join("  ")}`);
    const names = packagesOf(programsOf(byPart.get(part) ?? [])).map(({ name }) => name);
    if (names.length > 0) console.log(`${"".padEnd(15)}needs ${names.join(", ")}`);
  }
}

const [tier = "standard", ...args] = process.argv.slice(2);
Object.assign(process.env, ECONOMY);
if (args.includes("--help")) console.log(USAGE);
else if (args.includes("--list")) listParts();
else {
  const { passed, failed, skipped } = await run(tierNamed(tier), args).catch((error: Error) => {
    console.error(error.message);
    return NOT_RUN;
  });
  console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  if (failed > 0) process.exitCode = 1;
}

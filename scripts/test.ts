/**
 * Runs `npm test` (test/README.md). The last line of a run is `N passed, N failed, N skipped`, whatever
 * happened before it.
 */
import type { Counts } from "../test/support/run-summary.ts";
import { CHECKS } from "./check.ts";
import { runSteps, type Step } from "./run-steps.ts";
import { COUNTS_CHILDREN, cpuSeconds } from "./testing/cpu-time.ts";
import { allowInstalling, offerDebianPackages } from "./testing/debian.ts";
import { Journal, unchangedCommit, unchangedSources } from "./testing/journal.ts";
import { COSTS, ECONOMY, JOURNAL, NOT_RUN, runVitest } from "./testing/run-vitest.ts";
import { PARTS, partOf, testFiles } from "./testing/test-files.ts";
import { journalNameOf, planOf, programsOf, withoutMissing } from "./testing/test-plan.ts";
import { lackOf, packagesOf } from "./testing/test-programs.ts";

const USAGE = `Usage: npm test -- [--all | --release] [--continue] [--install] [PART or PATH ...] [options for Vitest]

  --all       adds npm run check, the slow tests, and those that need other programs
  --release   runs only the long tests that a release adds to --all, and fails if one is skipped
  --continue  leaves out the files that have passed with this option and the same sources
  --install   installs the missing Debian packages without asking
  --list      lists the parts, with their folders and Debian packages

npm run hunt looks for new faults on fresh seeds. See test/README.md.`;
const CORE: Step = { name: "the core", args: ["scripts/build-wasm.ts"] };
/** These are 5 and 33 minutes of two cores. Exceeding a budget is reported, and fails nothing. */
const BUDGET_CPU_SECONDS = { standard: 600, all: 4000 } as const;

async function run(args: readonly string[]): Promise<Counts> {
  const plan = planOf(args);
  if (args.includes("--install")) allowInstalling();
  const isRelease = plan.tier === "release";
  const journal = plan.continues ? new Journal(JOURNAL, unchangedSources) : undefined;
  const files = plan.files.filter(({ path }) => !journal?.has(journalNameOf(path, isRelease)));
  if (files.length < plan.files.length)
    console.log(
      `${plan.files.length - files.length} of ${plan.files.length} files have passed with these sources already.`,
    );
  // A file names only the programs of its short form, so its long form may need any of the others.
  if (plan.tier !== "standard" || args.includes("--install"))
    await offerDebianPackages(packagesOf(programsOf(isRelease ? testFiles("hunt") : files)));
  const { runnable, skippedTests, reasons } = withoutMissing(files, lackOf);
  if (reasons.length > 0 && (isRelease || process.env.CI === "true")) {
    const rule = `With ${isRelease ? "--release" : "CI=true"}, a missing program fails the run.`;
    console.log([rule, ...reasons].join("\n  "));
    return NOT_RUN;
  }
  const checks = `checks ${journal && unchangedCommit()}`;
  if (plan.isWhole && plan.tier === "all" && !journal?.has(checks)) {
    if (!(await runSteps([CORE, ...CHECKS]))) return NOT_RUN;
    journal?.add(checks);
  }
  if (plan.files.length === 0) throw new Error("Only the hunt runs these files. See: npm run hunt -- --help");
  const counts = runnable.length > 0 ? runVitest(plan, runnable) : { passed: 0, failed: 0, skipped: 0 };
  if (reasons.length > 0)
    console.log(["Files were skipped, because programs are missing.", ...reasons].join("\n  "));
  if (plan.leftOut.length > 0)
    console.log(
      ["These files of the hunt did not run. To run one, name it in full.", ...plan.leftOut].join("\n  "),
    );
  if (plan.isWhole && plan.tier !== "release") printBudget(BUDGET_CPU_SECONDS[plan.tier]);
  if (plan.isWhole && plan.tier === "standard")
    console.log(
      `To add the checks, the slow cases and ${testFiles("all").length - plan.files.length} more files, as CI does: npm test -- --all`,
    );
  return { ...counts, skipped: counts.skipped + skippedTests };
}

function printBudget(budget: number): void {
  const used = Math.round(cpuSeconds());
  const took = `The run took ${Math.round(process.uptime())} s`;
  if (COUNTS_CHILDREN) console.log(`${took}, and used ${used} CPU seconds of its budget of ${budget}.`);
  else console.log(`${took}. Its budget is ${budget} CPU seconds, which are measured only on Linux.`);
  if (used > budget) console.log(`That is over the budget. ${COSTS} lists the cost of each file and test.`);
}

function listParts(): void {
  const byPart = Map.groupBy(testFiles("hunt"), ({ path }) => partOf(path));
  for (const [part, globs] of Object.entries(PARTS)) {
    console.log(`${part.padEnd(13)}${globs.join("  ")}`);
    const names = packagesOf(programsOf(byPart.get(part) ?? [])).map(({ name }) => name);
    if (names.length > 0) console.log(`${"".padEnd(15)}needs ${names.join(", ")}`);
  }
}

const args = process.argv.slice(2);
Object.assign(process.env, ECONOMY);
if (args.includes("--help")) console.log(USAGE);
else if (args.includes("--list")) listParts();
else {
  const { passed, failed, skipped } = await run(args).catch((error: Error) => {
    console.error(error.message);
    return NOT_RUN;
  });
  console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  if (failed > 0) process.exitCode = 1;
}

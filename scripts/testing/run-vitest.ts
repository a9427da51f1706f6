/** Runs test files in Vitest. A quiet run shows progress, failures and a summary, and logs the rest. */
import { spawnSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Counts } from "../../test/support/run-summary.ts";
import { ROOT } from "../run-steps.ts";
import type { TestFile } from "./test-files.ts";
import type { Plan } from "./test-plan.ts";

export const NOT_RUN: Counts = { passed: 0, failed: 1, skipped: 0 };
const LAST_LINES = 40;

export const COSTS = "build/test-costs.txt";
/** `--continue` notes here what has passed. */
export const JOURNAL: string = join(ROOT, "build/test-journal.txt");

/** These settings save CPU time in the hundreds of processes that the tests start. */
export const ECONOMY = {
  NODE_COMPILE_CACHE: join(ROOT, "build/compile-cache"),
  // tsc and esbuild end soon, and need not collect as often.
  GOGC: "400",
  // Page faults are expensive in a virtual machine, so malloc takes large pages and keeps what was freed.
  GLIBC_TUNABLES: "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216",
};

export function runVitest(plan: Plan, files: readonly TestFile[]): Counts {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-run-"));
  const filesPath = join(folder, "files.json");
  const countsPath = join(folder, "counts.json");
  writeFileSync(filesPath, JSON.stringify(files));
  // A reporter on the command line replaces those of the configuration.
  const hasReporter = plan.vitestArgs.some((arg) => arg.startsWith("--reporter"));
  const summary = hasReporter ? ["--reporter=./test/support/run-summary.ts"] : [];
  const logPath = join(ROOT, `build/test-${plan.tier}.log`);
  mkdirSync(dirname(logPath), { recursive: true });
  const log = plan.hasPaths || hasReporter ? undefined : openSync(logPath, "w");
  const filter = plan.skipsSlowCases ? ["--tags-filter=!slow"] : [];
  const args = ["node_modules/vitest/vitest.mjs", "run", ...filter, ...plan.vitestArgs, ...summary];
  const { status } = spawnSync(process.execPath, args, {
    cwd: ROOT,
    // The tests' own processes write to Vitest's output too, so our reporter gets a descriptor of its own.
    stdio: log === undefined ? "inherit" : ["ignore", log, log, process.stdout.fd],
    env: {
      ...process.env,
      // Otherwise Vitest saves a token in the user's home.
      XDG_DATA_HOME: join(ROOT, "build"),
      TARDIGRADE_COSTS: join(ROOT, COSTS),
      TARDIGRADE_FILES: filesPath,
      TARDIGRADE_COUNTS: countsPath,
      TARDIGRADE_JOURNAL: plan.continues ? JOURNAL : undefined,
      ...(plan.tier === "release" && { TARDIGRADE_TIER: "release", TARDIGRADE_HUNT_SEED: undefined }),
      ...(log !== undefined && { TARDIGRADE_PROGRESS_FD: "3", NO_COLOR: "1" }),
    },
  });
  const counts: Counts = existsSync(countsPath) ? JSON.parse(readFileSync(countsPath, "utf8")) : NOT_RUN;
  rmSync(folder, { recursive: true });
  if (log !== undefined) {
    closeSync(log);
    if (status !== 0) console.log(`${failuresIn(logPath)}\nThe whole output is in ${logPath}.`);
  }
  return status === 0 ? counts : { ...counts, failed: Math.max(1, counts.failed) };
}

/** Vitest ends with its failures, under headings like "⎯⎯ Failed Tests 2 ⎯⎯". A crash has no heading. */
function failuresIn(logPath: string): string {
  const lines = readFileSync(logPath, "utf8").split("\n");
  const heading = lines.findIndex((line) => /^⎯+ (Failed|Unhandled|Startup) /.test(line));
  return lines.slice(heading === -1 ? -LAST_LINES : heading).join("\n");
}

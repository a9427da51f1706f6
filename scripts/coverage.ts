/**
 * `npm run coverage` checks that at least 80 % of each file runs, in both languages. Every process
 * and thread of the tests writes its own counters, which slows them down, so `npm test` runs without.
 *
 * `npm run coverage -- FILE...` runs only those tests, and adds what they cover to the last report.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { addCounters, printReport, REPORT } from "./coverage/report.ts";
import { ROOT, runStep } from "./run-steps.ts";
import { offerDebianPackages } from "./testing/debian.ts";
import { ALL_PROGRAMS, packagesOf } from "./testing/test-programs.ts";

const COUNTERS = join(ROOT, "build/coverage-counters");
/** With the usual cache, the toolchain would not have to run. */
const CACHE = join(ROOT, "build/coverage-cache");
/** These take long, and run packed copies or other people's code, which are not counted. */
const LEFT_OUT = ["test/packages/**", "test/peers/pack.test.ts", "test/firmware/component/pico-sdk.test.ts"];
const filters = process.argv.slice(2);
const isWhole = filters.length === 0;

if (!(await offerDebianPackages(packagesOf(ALL_PROGRAMS)))) process.exit(1);
for (const path of isWhole ? [COUNTERS, CACHE, REPORT] : [COUNTERS])
  rmSync(path, { recursive: true, force: true });
const tests = runStep({
  name: "tests, with counters",
  args: ["node_modules/vitest/vitest.mjs", "run", ...filters],
  env: {
    NODE_V8_COVERAGE: COUNTERS,
    NODE_OPTIONS: `--import=${pathToFileURL(join(ROOT, "test/support/coverage-timer.mjs"))}`,
    TARDIGRADE_CACHE: CACHE,
    TARDIGRADE_TESTS_WITHOUT: LEFT_OUT.join("\n"),
  },
});
const isCovered = printReport(addCounters(COUNTERS));
const assembly =
  !isWhole || runStep({ name: "coverage of AssemblyScript", args: ["scripts/coverage-assembly.ts"] });
if (!tests || !isCovered || !assembly) process.exitCode = 1;

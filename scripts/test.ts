/**
 * `npm test` (all), `npm run test:node` (what needs Node alone) and `npm run test:deep` (the long variants).
 * If Debian packages are missing, the suites that need them are left out and listed, unless CI is true.
 * The last line is `N passed, N failed, N skipped`, whatever happened before it.
 */
import { existsSync, globSync, mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { CHECKS } from "./check.ts";
import { missingDebianPackages } from "./debian.ts";
import { ROOT, runStep, runSteps, type Step } from "./run-steps.ts";

const VITEST = "node_modules/vitest/vitest.mjs";
/** Suites that talk to programs of Debian packages. */
const NEEDS_DEBIAN = [
  "test/peers/**",
  "test/boards/compiler/relocatable.test.ts",
  "test/boards/component/**",
  "test/boards/flashers/{stk500,uf2-drive}.test.ts",
  "test/boards/microbit/**",
  "test/boards/native/{bases,oracle,raft-ring,raft-size,restart,toolchain}.test.ts",
  "test/boards/pico/{board,fake-drive,flash,strict}.test.ts",
  "test/bench/device.test.ts",
  "test/bench/native.test.ts",
  "test/chaos/site.test.ts",
  "test/conform/board.test.ts",
  "test/conform/component.test.ts",
  "test/conform/microbit.test.ts",
  "test/conform/mps2.test.ts",
  "test/conform/real-rom.test.ts",
  "test/conform/serial.test.ts",
  "test/firmware/**",
  "test/host/server/certificates.test.ts",
  "test/host/cli/released.test.ts",
  "test/host/server/renewal.test.ts",
  "test/host/gateway/access.test.ts",
  "test/host/gateway/brokers.test.ts",
  "test/host/gateway/late-messages.test.ts",
  "test/host/gateway/shared-site-processes.test.ts",
  "test/host/gateway/tls.test.ts",
  "test/host/cli/site-boxes.test.ts",
  "test/host/cluster/cut-off.test.ts",
  "test/host/proxy/proxy.test.ts",
  "test/page/details.test.ts",
  "test/page/dev.test.ts",
  "test/page/firmware.test.ts",
  "test/page/first-run.test.ts",
  "test/page/fleet.test.ts",
  "test/page/groups.test.ts",
  "test/page/insight.test.ts",
  "test/page/night.test.ts",
  "test/page/page.test.ts",
  "test/page/settings.test.ts",
  "test/page/site.test.ts",
  "test/host/gateway/forwarder-exactly-once.test.ts",
  "test/host/observe/promtool.test.ts",
  "test/released/data-folders.test.ts",
];

/** The counts of a run of Vitest (test/support/closing-line.ts). */
const COUNTS = join(ROOT, "build/test-counts.jsonl");
/**
 * Suites begin hundreds of processes of ours: with their modules compiled once, each start takes half the
 * processor time.
 */
const COMPILED = join(ROOT, "build/compile-cache");

const what = process.argv[2] ?? "all";
const filters = process.argv.slice(3);
/** The long variants use Debian's programs in many more files than those listed above. */
const mayLeaveOut = process.env.CI !== "true" && what !== "deep";

const DEBIAN: Step = {
  name: "Debian packages",
  args: ["scripts/debian.ts", ...(mayLeaveOut ? ["--optional"] : [])],
};
/** Side by side, since apt mostly waits. */
const PREPARATION: readonly Step[] = [
  DEBIAN,
  { name: "the core", args: ["scripts/build-wasm.ts"] },
  ...CHECKS,
];

/** Vitest, on what `what` and the filters choose. */
function suites(missing: readonly string[]): boolean {
  const env = {
    TARDIGRADE_COUNTS: COUNTS,
    NODE_COMPILE_CACHE: COMPILED,
    // tsc and esbuild end soon, and need not collect as often.
    GOGC: "400",
    // Page faults are expensive in a virtual machine, so malloc takes large pages and keeps what was freed.
    GLIBC_TUNABLES: "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216",
    ...(what === "deep" ? { TARDIGRADE_TIER: "deep" } : {}),
    ...(what === "node" || missing.length > 0 ? { TARDIGRADE_TESTS_WITHOUT: NEEDS_DEBIAN.join("\n") } : {}),
    TARDIGRADE_LEFT_OUT: missing.length > 0 ? leftOut(missing) : "",
  };
  const name = what === "all" ? "tests" : `tests (${what})`;
  return runStep({ name, args: [VITEST, "run", ...filters], env });
}

/** Returns the report on the chosen files that cannot run, which is printed above the closing line. */
function leftOut(missing: readonly string[]): string {
  const files = globSync(NEEDS_DEBIAN, { cwd: ROOT })
    .map((path) => path.replaceAll("\\", "/"))
    .filter((path) => path.endsWith(".test.ts"))
    .filter((path) => filters.length === 0 || filters.some((filter) => path.includes(filter)))
    .sort();
  if (files.length === 0) return "";
  return [
    `${files.length} test files were left out, because they need more than Node.js:`,
    ...files.map((path) => `  ${path}`),
    `These Debian packages are missing: ${missing.join(", ")}.`,
    "To run everything, see test/README.md. With CI=true, a missing package fails the run.",
  ].join("\n");
}

async function run(): Promise<boolean> {
  const isWhole = filters.length === 0;
  const isPrepared = what === "node" || (await runSteps(what === "all" && isWhole ? PREPARATION : [DEBIAN]));
  // Chosen files may need none of the packages, and say so if they do.
  if (!isPrepared && (isWhole || process.env.CI === "true")) {
    console.log("0 passed, 1 failed, 0 skipped");
    return false;
  }
  mkdirSync(dirname(COUNTS), { recursive: true });
  rmSync(COUNTS, { force: true });
  const isFine = suites(what === "all" && mayLeaveOut ? missingDebianPackages() : []);
  // A run that ended without its counts has not said its closing line either.
  if (!existsSync(COUNTS)) console.log("0 passed, 1 failed, 0 skipped");
  return isFine;
}

if (!(await run())) process.exitCode = 1;

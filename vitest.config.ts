import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { TAGS, type TestFile, testFiles } from "./scripts/testing/test-files.ts";
import { LongFirst } from "./test/support/long-first.ts";
import { IS_RELEASE } from "./test/support/tier.ts";
import { TIMEOUT_MS } from "./test/support/timeout.ts";
import { V8_FLAGS } from "./test/support/v8-flags.ts";

const { TARDIGRADE_FILES, TARDIGRADE_TESTS_WITHOUT = "", NODE_V8_COVERAGE } = process.env;
// The tests leave the user's home folder alone.
process.env.TARDIGRADE_CACHE ??= `${import.meta.dirname}/build/firmware-cache`;
// No test may reach the gateway at which the user has logged in.
process.env.TARDIGRADE_LOGIN = `${import.meta.dirname}/build/no-login.json`;
/** scripts/test.ts lists the files that it has chosen. */
const files: readonly TestFile[] = TARDIGRADE_FILES
  ? JSON.parse(readFileSync(TARDIGRADE_FILES, "utf8"))
  : testFiles("all");
const pathsOf = (isAlone: boolean): string[] =>
  files.filter(({ tags }) => tags.includes("own-process") === isAlone).map(({ path }) => path);
/** The coverage scripts pass globs here, one a line. The flag --exclude does not reach the projects. */
const exclude = TARDIGRADE_TESTS_WITHOUT.split("\n").filter((glob) => glob !== "");
/** One process runs many files and loads the modules once, which halves the CPU time. */
const IN_ONE_PROCESS = {
  exclude,
  isolate: false,
  // Node imports the sources itself. Vite's runner, which mocks need, halves the emulators' speed.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: [...V8_FLAGS, "--conditions=tardigrade-source"],
  setupFiles: ["test/support/same-process.ts"],
};

export default defineConfig({
  // The apps' tests import the package as a user's do. Vite finds its source by this, Node by a condition.
  resolve: { alias: { "tardigrade/testing": `${import.meta.dirname}/host/exports/testing.ts` } },
  test: {
    projects: [
      { extends: true, test: { ...IN_ONE_PROCESS, name: "together", include: pathsOf(false) } },
      { extends: true, test: { name: "alone", include: pathsOf(true), exclude } },
    ],
    tags: Object.entries(TAGS).map(([name, description]) => ({ name, description })),
    globalSetup: ["test/support/global-setup.ts"],
    setupFiles: [
      "test/support/cpu-meter.ts",
      "test/support/property-seed.ts",
      "test/support/named-programs.ts",
      ...(NODE_V8_COVERAGE === undefined ? [] : ["test/support/flush-coverage.ts"]),
    ],
    reporters: ["default", "./test/support/run-summary.ts"],
    // Each further worker must warm up the compilers for itself, which pays only if files wait for other programs.
    // The long forms are sized for a core each, as the hunt gives them.
    maxWorkers: availableParallelism() + Number(!IS_RELEASE && files.some(({ needs }) => needs.length > 0)),
    ...(IS_RELEASE && { maxConcurrency: 2 }),
    sequence: { sequencer: LongFirst },
    testTimeout: TIMEOUT_MS,
    hookTimeout: TIMEOUT_MS,
    // A busy machine can exceed the default of one second.
    expect: { poll: { timeout: 30_000 } },
  },
});

import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { LongFirst } from "./test/support/long-first.ts";
import { TIMEOUT_MS } from "./test/support/timeout.ts";
import { V8_FLAGS } from "./test/support/v8-flags.ts";

/**
 * Leave nothing behind, so that one process runs many of them and loads the modules once: half the processor
 * time.
 */
const TOGETHER = [
  "test/{assembly,conform,firmware,interleavings,mutants,protocols}/**/*.test.ts",
  "test/{docs,tidy,bench/device,bench/native,bench/peripherals}.test.ts",
  "test/boards/*.test.ts",
  "test/boards/{compiler,component,inspect,native,pico,typescript,uno,flash,flashers,updates}/*.test.ts",
  // These compile firmware, and a new process spends seconds on loading and warming up the compiler.
  "test/{page/firmware,page/first-run,peers/app-topics,peers/board-mqtt,peers/pico-pty}.test.ts",
  "test/page/{details,fleet,forms,groups,insight,metrics,model,night,series,settings,site-words,stream-worker,triage}.test.ts",
  "test/peers/{alert-services,fleet,forwarder-*,modbus,proxy-*,serial-pty,sparkplug,uplink-*}.test.ts",
  "test/host/**/*.test.ts",
  "firmware/apps/*/*.test.ts",
];
/** Replace modules of Node or the environment, or measure their own process. */
const APART = [
  "test/host/cli/{no-modes,start,state-setup}.test.ts",
  "test/host/cluster/bounded.test.ts",
  "test/host/io/{kernel-lock,windows}.test.ts",
];
const ALL = ["test/**/*.test.ts"];
/** Globs to leave out, one a line (scripts/test.ts). The flag --exclude does not reach the projects. */
const { TARDIGRADE_TESTS_WITHOUT = "" } = process.env;
const WITHOUT = TARDIGRADE_TESTS_WITHOUT.split("\n").filter((glob) => glob !== "");

const COVERAGE = process.env.NODE_V8_COVERAGE === undefined ? [] : ["test/support/flush-coverage.ts"];

/**
 * Node imports the sources itself: Vite's runner makes a getter of each import, which halves the speed of the
 * emulators. Mocks need the runner.
 */
const NATIVE = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
};

export default defineConfig({
  // The apps' tests import the package as a user's do. Vite finds its source by this, Node by a condition.
  resolve: { alias: { "tardigrade/testing": `${import.meta.dirname}/host/exports/testing.ts` } },
  test: {
    projects: [
      {
        extends: true,
        test: {
          ...NATIVE,
          execArgv: [...V8_FLAGS, "--conditions=tardigrade-source"],
          name: "together",
          include: TOGETHER,
          exclude: [...APART, ...WITHOUT],
          isolate: false,
          setupFiles: ["test/support/same-process.ts"],
        },
      },
      {
        extends: true,
        test: {
          ...NATIVE,
          execArgv: V8_FLAGS,
          name: "apart",
          include: ALL,
          exclude: [...TOGETHER, ...WITHOUT],
        },
      },
      { extends: true, test: { name: "alone", include: APART, exclude: WITHOUT } },
    ],
    globalSetup: ["test/support/global-setup.ts"],
    setupFiles: ["test/support/property-seed.ts", ...COVERAGE],
    reporters: ["default", "./test/support/closing-line.ts"],
    // Many files wait for processes and clocks more than they compute.
    maxWorkers: availableParallelism() + 2,
    sequence: { sequencer: LongFirst },
    testTimeout: TIMEOUT_MS,
    hookTimeout: TIMEOUT_MS,
  },
});

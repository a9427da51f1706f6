/** The tests that are run again with counters. They need only Node.js. */

/** Parts of paths. */
export const TESTS = [
  "test/assembly/",
  "test/boards/",
  "test/firmware/",
  "test/conform/board.test.ts",
  "test/host/concurrency/",
  "test/host/core/",
  "test/host/exports/",
  "test/host/library/",
  "firmware/apps/",
];

/** Globs of files among those. */
export const LEFT_OUT = [
  // These run machine code, which has no counters.
  "test/boards/{flashers,image,pico,uno}/**",
  "test/firmware/component/!(c-library).test.ts",
  "test/firmware/ports/**",
  "test/firmware/*/pico.test.ts",
  "test/boards/back-end/!(runtime).test.ts",
  "test/firmware/native/!(synod|tracing).test.ts",
  // These test the toolchain, or sizes, which counters change.
  "test/assembly/device-build.test.ts",
  "test/boards/inspect/**",
  "test/boards/{pitfalls,rehearsal,toolchain,front-end/build}.test.ts",
  "test/firmware/updates/release.test.ts",
  // These are slow, and reach little that the others do not.
  "test/assembly/{message-fuzz,nab}.test.ts",
  "test/firmware/{released/released-bases,updates/crypto}.test.ts",
  "test/boards/front-end/{first-drafts,math,random}.test.ts",
  "test/host/concurrency/termination.test.ts",
  "test/host/core/{forgotten,placement}.test.ts",
  "test/host/library/{fleet-limit,replication}/**",
];

/** Of a suite that is repeated for each board, only the virtual board's turn counts. */
export const TITLES = "^(?!(on the board )?(pico2?|posix)\\b)";

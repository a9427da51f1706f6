/** Bugs in what shows the author of an app what it does: failures, profiles, the debugger and `tardi dev`. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a failure on the emulated Pico names a line of the runtime",
    file: "host/testing/firmware.ts",
    find: "reported.note(event.name, event.text);",
    replace: "",
    test: "test/host/testing/failure-line.test.ts",
  },
  {
    name: "a profile loses the functions that the optimizer inlines",
    file: "host/testing/profiled-firmware.ts",
    find: "keepsFunctions: true",
    replace: "keepsFunctions: false",
    test: "test/host/cli/profile.test.ts",
  },
  {
    name: "a profile does not count the system's code for the call that led to it",
    file: "boards/simulators/pico/call-tree.ts",
    find: "? sp > top.sp :",
    replace: "? sp >= top.sp :",
    test: "test/boards/pico/call-tree.test.ts",
  },
  {
    name: "a debugger reads variables that an await or a collection has made stale",
    file: "boards/toolchain/typescript/debugging.ts",
    find: "[KEEP, ...names, CLOSURE]",
    replace: "[KEEP, CLOSURE]",
    test: "test/host/cli/debugger.test.ts",
  },
  {
    name: "a debugger reads the objects of a caller at their addresses from before a collection",
    file: "host/develop/app-variables.ts",
    find: "?.value === 1 ?",
    replace: "?.value === 2 ?",
    test: "test/host/cli/debugger.test.ts",
  },
  {
    name: "the garbage of each save piles up in `tardi dev`",
    file: "host/develop/rebuild.ts",
    find: "  collectGarbageEarly();",
    replace: "",
    test: "test/host/cli/dev-memory.test.ts",
  },
];

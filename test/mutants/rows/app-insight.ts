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
];

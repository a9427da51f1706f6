/** Bugs in the batches of recent readings. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a batch ends 1 ms early",
    file: "host/store/history/recent.ts",
    find: "part.toMs = timeMs + 1",
    replace: "part.toMs = timeMs",
    test: "test/host/store/history/recent.test.ts",
  },
  {
    name: "a merge forgets newer batches",
    file: "host/store/history/merge.ts",
    find: "batches.slice(prefixes.length)",
    replace: "[]",
    test: "test/host/store/history/recent.test.ts",
  },
];

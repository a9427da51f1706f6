/** docs/status.md: the features and their limits, from scripts/reference/features.ts. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { FEATURES } from "./features.ts";
import { page, prose, table } from "./markdown.ts";

const ROOT = join(import.meta.dirname, "../..");

const INTRO = `This page lists what Tardigrade can do, the known limits of each feature, and the tests that cover it. Numeric limits are in the [reference](reference/limits.md).

No feature has been tested on a real board yet. If you have a Pico, please [check it](guides/board-check.md). For features that involve boards, the column *tested on* says what was used instead. A *virtual board* runs the app's WebAssembly in Node.js. An *emulator* runs the processor's real machine code.`;
const BOARDS = {
  simulated: "virtual board",
  emulated: "emulator",
  "tried on silicon": "real board",
} as const;

export function statusPage(): string {
  const sections = Object.entries(FEATURES).map(([title, features]) => {
    const rows = table(features, [
      { title: "feature", of: ({ name }) => prose(name) },
      { title: "limits", of: ({ limits = "" }) => prose(limits) },
      { title: "tested on", of: ({ ran }) => (ran === undefined ? "" : BOARDS[ran]) },
      { title: "tests", of: ({ tests }) => tests.map(linkOf).join(", ") },
    ]);
    return `## ${title}\n\n${rows}`;
  });
  return page("scripts/reference/features.ts", "Features and their limits", [INTRO, ...sections]);
}

/**
 * `test/` is left out of the path. Throws for a file that does not exist: the page would claim what nobody
 * can look up.
 */
function linkOf(path: string): string {
  if (!existsSync(join(ROOT, "test", path)))
    throw new RangeError(`There is no test/${path}, which docs/status.md names.`);
  const name = path
    .replace(/\.test\.ts$|\.ts$/, "")
    .split("/")
    .at(-1);
  return `[${name}](../test/${path})`;
}

/** docs/status.md: what of the specification is there, from scripts/reference/features.ts. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { FEATURES, type Feature } from "./features.ts";
import { page, prose, table } from "./markdown.ts";

const ROOT = join(import.meta.dirname, "../..");

const INTRO = `Each row of the specification, and the test that shows it. **done**: all of it, in the package or the command line. **part**: the last column says what is missing. *Ran* says how
far it came towards hardware: simulated (a virtual board in Node), emulated (the processor's own code on an emulator), tried on silicon. **Nothing was tried on silicon yet**: to be
the first, [check your board](guides/board-check.md).`;

export function statusPage(): string {
  const all = Object.values(FEATURES).flat();
  const count = (state: Feature["state"]): number => all.filter((feature) => feature.state === state).length;
  const sums = `Of ${all.length} features ${count("done")} are done, ${count("part")} in part, ${count("not yet")} not yet.`;
  const sections = Object.entries(FEATURES).map(([title, features]) => {
    const rows = table(features, [
      { title: "id", of: ({ id }) => id },
      { title: "feature", of: ({ name }) => prose(name) },
      { title: "state", of: ({ state }) => (state === "done" ? "**done**" : state) },
      { title: "ran", of: ({ ran }) => ran ?? "–" },
      { title: "shown by", of: ({ tests = [] }) => tests.map(linkOf).join(", ") },
      { title: "missing", of: ({ missing }) => prose(missing ?? "") },
    ]);
    return `## ${title}\n\n${rows}`;
  });
  return page("scripts/reference/features.ts", "Status", [`${INTRO}\n\n${sums}`, ...sections]);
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

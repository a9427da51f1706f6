/** The README's three figures. They come from bench/results, so that they cannot drift from the page of results. */
import { readFileSync } from "node:fs";
import { savedResults } from "../../bench/support/results.ts";
import type { BenchRow } from "../../bench/support/rows.ts";

const BLOCK = /(?<=^<!-- figures: .* -->\n)[\s\S]*?(?=^<!-- end of figures -->$)/m;

/** Returns the README with the saved figures between its two comments. The rest of it is written by hand. */
export function readmeWithFigures(): string {
  const readme = readFileSync(new URL("../../README.md", import.meta.url), "utf8");
  if (!BLOCK.test(readme)) throw new Error("README.md has lost the two comments around its figures.");
  return readme.replace(BLOCK, figures());
}

function figures(): string {
  const results = savedResults();
  const rowOf = (suite: string, claim: string): BenchRow => {
    const row = results.get(suite)?.rows.find((one) => one.claim === claim);
    if (row === undefined) throw new Error(`The README needs "${claim}" from bench/results/${suite}.json.`);
    return row;
  };
  const python = rowOf("ordinary", "geometric mean, TypeScript / MicroPython").ratio;
  const c = 1 / rowOf("ordinary", "geometric mean, TypeScript / gcc -O2").ratio;
  const takeover = rowOf("group", "from the power cut of the board on duty to the other pump").ours;
  const readings = rowOf("ingest", "ingest to durable ack / the last release").ours;
  return `
- On an emulated Pico, ordinary TypeScript runs ${linked(python, "times as fast as MicroPython", "ordinary")}, and takes ${rounded(c)} times as long as C.
- When the board that runs a pump loses its power, another emulated Pico starts the standby pump within ${linked(takeover, "seconds", "group")}.
- One gateway stores and acknowledges ${linked(readings, "readings a second", "ingest")}. Each link gives the command and the machine.

`;
}

function linked(value: number, words: string, suite: string): string {
  return `[${rounded(value)} ${words}](docs/reference/bench-results.md#${suite})`;
}

function rounded(value: number): string {
  return value.toLocaleString("en-US", { maximumSignificantDigits: 2 });
}

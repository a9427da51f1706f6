import { expect, test } from "vitest";
import { benchRow } from "../../bench/support/rows.ts";
import { benchResultsPage } from "../../scripts/reference/bench-results.ts";

const CONDITIONS = { machine: "2 cores", load: 0.1, commit: "abc", hasChanges: false, date: "2027-01-01" };
const ROW = { unit: "ms", better: "less", ours: 2000, checksum: "", note: "" } as const;

function tablesOf(...inputs: Parameters<typeof benchRow>[0][]) {
  const results = new Map([["suite", { ...CONDITIONS, rounds: 1, rows: inputs.map(benchRow) }]]);
  return benchResultsPage(results)
    .split("\n")
    .filter((line) => line.startsWith("| "));
}

test("a row shows its peer and whether it meets its goal, and a row without a peer has no ratio", () => {
  expect(
    tablesOf(
      { ...ROW, claim: "write", peer: { name: "etcd", version: "3.4", value: 1000 }, goal: 1 },
      { ...ROW, claim: "read", peer: { name: "the goal", version: "-", value: 3000 }, goal: 1 },
      { ...ROW, claim: "start", peer: { name: "itself", version: "-", value: 2000 } },
    ).slice(1),
  ).toEqual([
    "| write (ms) | 2,000 | 1,000 (etcd 3.4) | 0.5 | 1, missed |",
    "| read (ms) | 2,000 | 3,000 (the goal) | 1.5 | 1, met |",
    "| start (ms) | 2,000 |  |  |  |",
  ]);
});

test("a program that several sides have run stands in one line", () => {
  const beside = (line: string, name: string, value: number) => ({
    ...ROW,
    claim: `${line} / ${name}`,
    peer: { name, version: "", value },
    cells: { line, ours: "TypeScript", peer: name },
  });
  expect(tablesOf(beside("sort", "C", 1000), beside("sort", "Python", 9000), beside("sum", "C", 5))).toEqual([
    "| measurement | TypeScript | C | Python |",
    "| sort (ms) | 2,000 | 1,000 | 9,000 |",
    "| sum (ms) | 2,000 | 5 |  |",
  ]);
});

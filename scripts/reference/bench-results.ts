/** The page of measured figures, from the files that `npm run bench` has written. */
import { type SuiteResults, savedResults } from "../../bench/support/results.ts";
import { type BenchRow, type Peer, sideBySide } from "../../bench/support/rows.ts";
import { code, page, prose, table } from "./markdown.ts";

/** A row that is compared with nothing has a peer of one of these names. */
const NO_PEER: ReadonlySet<string> = new Set(["none", "itself"]);

export function benchResultsPage(results: ReadonlyMap<string, SuiteResults> = savedResults()): string {
  return page("bench/results", "Benchmark results", [
    "Each section is the last full run of one suite. [Benchmarks](../benchmarks.md) says what the suites measure, and " +
      "how to run them.\nCompare figures only within one section. A ratio above 1 means that Tardigrade is ahead, and a " +
      "goal is the least ratio that we aim for.",
    ...[...results].flatMap(([suite, one]) => [
      `## ${suite}`,
      conditionsOf(suite, one),
      sidesOf(one.rows),
      // A goal of a row in the table above is in the suite's file.
      pairsOf(one.rows.filter(({ cells }) => cells === undefined)),
    ]),
  ]);
}

function conditionsOf(
  suite: string,
  { machine, load, commit, hasChanges, date, rounds }: SuiteResults,
): string {
  const source = `commit ${commit}${hasChanges ? " with further changes" : ""}`;
  const command = code(`npm run bench -- ${suite} --rounds ${rounds}`);
  return [
    `${command} measured ${source} on ${date}. [Its file](../../bench/results/${suite}.json) has more details.`,
    `The machine had ${prose(machine)}, and a load of ${load} before the run.`,
  ].join("\n");
}

function sidesOf(rows: readonly BenchRow[]): string {
  const { columns, lines } = sideBySide(rows);
  if (lines.length === 0) return "";
  type Line = (typeof lines)[number];
  return table(lines, [
    { title: "measurement", of: ({ name }) => prose(name) },
    ...columns.map((title, at) => ({ title, of: ({ values }: Line) => figure(values[at]) })),
  ]);
}

function pairsOf(rows: readonly BenchRow[]): string {
  if (rows.length === 0) return "";
  const hasRatio = ({ ours, peer }: BenchRow): boolean =>
    ours !== 0 && peer.value !== 0 && !NO_PEER.has(peer.name);
  return table(rows, [
    { title: "measurement", of: ({ claim, unit }) => prose(unit === "" ? claim : `${claim} (${unit})`) },
    { title: "Tardigrade", of: ({ ours }) => figure(ours) },
    { title: "compared with", of: ({ peer }) => peerOf(peer) },
    { title: "ratio", of: (row) => (hasRatio(row) ? figure(row.ratio) : "") },
    {
      title: "goal",
      of: ({ goal, ratio }) => (goal === null ? "" : `${figure(goal)}, ${ratio >= goal ? "met" : "missed"}`),
    },
  ]);
}

function peerOf({ name, version, value }: Peer): string {
  if (NO_PEER.has(name)) return "";
  const side = /\d/.test(version) ? `${name} ${version}` : name;
  return prose(`${figure(value)} (${side})`);
}

function figure(value: number | undefined): string {
  return value?.toLocaleString("en-US", { maximumSignificantDigits: 3 }) ?? "";
}

/** The page of measured figures, from the files that `npm run bench` has written. */
import { type SuiteResults, savedResults } from "../../bench/results.ts";
import type { BenchRow } from "../../bench/rows.ts";
import { code, page, prose, table } from "./markdown.ts";

export function benchResultsPage(results: ReadonlyMap<string, SuiteResults> = savedResults()): string {
  return page("bench/results", "Benchmark results", [
    "Each table is the last full run of one suite. [Benchmarks](../benchmarks.md) says what the suites measure, and how " +
      "to run them.\nCompare figures only within one table. A ratio above 1 means that Tardigrade is ahead, and a goal is " +
      "the least ratio that we aim for.",
    ...[...results].flatMap(([suite, one]) => [`## ${suite}`, conditionsOf(suite, one), tableOf(one.rows)]),
  ]);
}

function conditionsOf(
  suite: string,
  { machine, load, commit, hasChanges, date, rounds }: SuiteResults,
): string {
  const source = `commit ${commit}${hasChanges ? " with further changes" : ""}`;
  const command = code(`npm run bench -- ${suite} --rounds ${rounds}`);
  return `${command} measured ${source} on ${date}.\nThe machine had ${prose(machine)}, and a load of ${load} before the run.`;
}

function tableOf(rows: readonly BenchRow[]): string {
  const figure = (value: number): string => value.toLocaleString("en-US", { maximumSignificantDigits: 3 });
  const isCompared = ({ ours, peer }: BenchRow): boolean => ours !== 0 && peer.value !== 0;
  return table(rows, [
    { title: "measurement", of: ({ claim, unit }) => prose(unit === "" ? claim : `${claim} (${unit})`) },
    { title: "Tardigrade", of: ({ ours }) => figure(ours) },
    {
      title: "compared with",
      of: ({ peer }) =>
        peer.name === "none" ? "" : prose(`${figure(peer.value)} for ${peer.name} ${peer.version}`),
    },
    { title: "ratio", of: (row) => (isCompared(row) ? figure(row.ratio) : "") },
    {
      title: "goal",
      of: ({ goal, ratio }) => (goal === null ? "" : `${figure(goal)}, ${ratio >= goal ? "met" : "missed"}`),
    },
  ]);
}

/** The report of a checked board, to be pasted into an issue: no path, no name of a person or machine. */
import manifest from "../../../firmware/apps/check/app.json" with { type: "json" };
import type { Figure } from "./check.ts";
import type { BoardReport, CheckResult } from "./check-sequence.ts";
import emulated from "./emulated-pico.json" with { type: "json" };

/**
 * Figures of the emulated Pico by check and name; test/firmware/native/check.test.ts writes and compares them.
 */
const EMULATED: Readonly<Record<string, Readonly<Record<string, number>>>> = emulated;

export interface Versions {
  readonly tardigrade: string;
  readonly node: string;
  readonly system: string;
}

const round = (value: number): string =>
  value === 0 ? "0" : Math.abs(value) >= 100 ? value.toFixed(0) : String(Number(value.toPrecision(3)));

function figureText({ name, value, unit }: Figure): string {
  return `${name} ${round(value)}${unit ? ` ${unit}` : ""}`;
}

function emulatedText({ id, figures }: CheckResult): string {
  const known = EMULATED[id] ?? {};
  return figures.flatMap(({ name }) => (known[name] === undefined ? [] : [round(known[name])])).join(", ");
}

export function markdown(report: BoardReport, versions: Versions): string {
  const { hello, results, seconds, wifiBoard } = report;
  const passed = results.filter(({ state }) => state === "passed").length;
  const board = hello === undefined ? "no hello" : `board ${hello.board}, app ${hello.app} ${hello.version}`;
  const lastColumn = (text: string): string => (wifiBoard === undefined ? text : "");
  const lines = [
    `### Board check${wifiBoard ? ` of ${wifiBoard}` : ""}: ${passed} of ${results.length} passed`,
    "",
    `tardigrade ${versions.tardigrade}, check ${manifest.version}, ${board}; Node ${versions.node}, ${versions.system}; ${Math.round(seconds)} s`,
    "",
    `| check | result | figures |${lastColumn(" emulated Pico |")}`,
    `|---|---|---|${lastColumn("---|")}`,
    ...results.map(
      (result) =>
        `| ${result.title} | ${result.state === "failed" ? "**failed**" : result.state} | ${result.figures.map(figureText).join(", ")} |${lastColumn(` ${emulatedText(result)} |`)}`,
    ),
  ];
  for (const { title, finding } of results)
    if (finding) lines.push("", `**${title}**: saw ${finding.saw}; expected ${finding.expected}.`);
  return lines.join("\n");
}

export function json(report: BoardReport, versions: Versions) {
  const { hello, results, isPassed, seconds, wifiBoard } = report;
  return {
    versions,
    ...(hello && { board: hello.board, app: hello.app, appVersion: hello.version }),
    ...(wifiBoard && { wifiBoard }),
    isPassed,
    seconds: Math.round(seconds),
    checks: results.map((result) => ({ ...result, emulated: wifiBoard ? {} : (EMULATED[result.id] ?? {}) })),
  };
}

/** Results of scenarios as the JUnit XML that CI servers read. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Cost } from "../firmware/cost.ts";

/** The table is a text here, because a result may come from another thread. */
export type MeasuredCost = Omit<Cost, "table"> & { readonly table: string };

export interface ScenarioResult {
  readonly file: string;
  readonly name: string;
  readonly seconds: number;
  /** A step failed. */
  readonly failure?: string;
  /** It could not be run. */
  readonly error?: string;
  /** What may be wrong with the site's rules. It fails nothing. */
  readonly warnings?: readonly string[];
  /** The path of the profile that was written. */
  readonly profile?: string;
  /** What its `measure` steps have found, unless that missed the budget. */
  readonly costs?: readonly MeasuredCost[];
  readonly output: string;
}

export function writeJunit(file: string, results: readonly ScenarioResult[]): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, junitOf(results));
}

export function junitOf(results: readonly ScenarioResult[]): string {
  const count = (key: "failure" | "error") => results.filter((result) => result[key] !== undefined).length;
  const time = results.reduce((sum, { seconds }) => sum + seconds, 0).toFixed(3);
  const totals = `tests="${results.length}" failures="${count("failure")}" errors="${count("error")}" time="${time}"`;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites ${totals}>`,
    `  <testsuite name="tardi test" ${totals}>`,
    ...results.flatMap(caseOf),
    "  </testsuite>",
    "</testsuites>\n",
  ].join("\n");
}

/** For text and attributes. XML 1.0 has no way to write most control characters (2.2). */
export function escapeXml(text: string): string {
  return text
    .replaceAll(/[&<>"\t\n\r]/g, (character) => `&#${character.charCodeAt(0)};`)
    .replaceAll(/[\p{Cc}\p{Cs}\ufffe\uffff]/gu, "\ufffd");
}

function caseOf({ file, name, seconds, failure, error, output }: ScenarioResult): readonly string[] {
  const problem = (tag: string, text: string | undefined) =>
    text === undefined ? [] : [`      <${tag} message="${escapeXml(text)}">${escapeXml(text)}</${tag}>`];
  return [
    `    <testcase name="${escapeXml(name)}" classname="${escapeXml(file)}" time="${seconds.toFixed(3)}">`,
    ...problem("failure", failure),
    ...problem("error", error),
    `      <system-out>${escapeXml(output)}</system-out>`,
    "    </testcase>",
  ];
}

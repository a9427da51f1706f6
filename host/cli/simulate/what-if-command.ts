/** `tardi what-if`: prints each failure with its outcome, the worst first. */
import { stringify } from "yaml";
import { type SiteFolder, whatIfFolder } from "../../develop/what-if.ts";
import { duration } from "../../model/wording/amounts.ts";
import { SimulationError } from "../../simulation/tools/site/world.ts";
import type { Fix, Report, Row, Verdict } from "../../simulation/tools/what-if/report.ts";
import {
  bold,
  counted,
  dim,
  green,
  note,
  print,
  printJson,
  progress,
  red,
  yellow,
} from "../../terminal/output.ts";

const COLUMNS = { least: 60, most: 120 };
const LABEL_CHARS = 11;
const NAMED_MAX = 8;
const SECTIONS: Readonly<Record<Verdict, { heading: string; summary: string; colour: typeof red }>> = {
  unattended: { heading: "Unattended", summary: "unattended", colour: red },
  unknown: { heading: "Not simulated", summary: "not simulated", colour: yellow },
  quiet: { heading: "Quiet on purpose", summary: "quiet on purpose", colour: yellow },
  attended: { heading: "Attended", summary: "attended", colour: green },
};

interface Options extends SiteFolder {
  /** It is in seconds. */
  readonly within?: number;
  readonly except?: readonly string[];
  readonly each?: boolean;
  readonly json?: boolean;
}

export async function whatIfCommand(only: readonly string[], options: Options): Promise<number> {
  const { within, except = [], each = false, json } = options;
  const line = json ? undefined : progress("Simulating failures");
  let report: Report;
  try {
    const withinMs = within && 1000 * within;
    report = await whatIfFolder(options, {
      only,
      except,
      each,
      withinMs,
      onProgress: (text) => line?.update(text),
    });
  } catch (error) {
    if (!(error instanceof SimulationError)) throw error;
    note(`The simulation has failed before any failure was tried: ${error.message}`);
    return 1;
  } finally {
    line?.clear();
  }
  if (json) printJson(report);
  else print(linesOf(report).join("\n"));
  return report.rows.some(({ verdict }) => verdict === "unattended" || verdict === "unknown") ? 1 : 0;
}

function linesOf({ rows, limits }: Report): readonly string[] {
  const countOf = (some: readonly Row[]): number =>
    some.reduce((sum, { alike }) => sum + 1 + alike.length, 0);
  const sections = [...Map.groupBy(rows, ({ verdict }) => SECTIONS[verdict])];
  const counts = sections.map(([{ summary, colour }, some]) => colour(`${countOf(some)} ${summary}`));
  return [
    ...sections.flatMap(([{ heading, colour }, some]) => [
      bold(heading),
      "",
      ...some.flatMap((row) => [`${colour(row.id)}  ${row.what}`, ...detailsOf(row), ""]),
    ]),
    bold("Limits of this answer"),
    "",
    ...limits.flatMap((text) => wrapped("- ", text)),
    "",
    `${counted(countOf(rows), "failure")}: ${counts.join(", ")}.`,
  ];
}

function detailsOf({ alike, reasons, blind, outputs, told, fixes }: Row): readonly string[] {
  const byKind = [...Map.groupBy(blind, ({ kind }) => kind)].map(
    ([kind, some]) => `${kind}${some.length > 1 ? "s" : ""} ${listOf(some.map(({ name }) => `"${name}"`))}`,
  );
  const byMessage = Map.groupBy(
    told,
    ({ afterSeconds, message }) => `${duration(1000 * afterSeconds)}: ${message}`,
  );
  const field = (label: string, texts: readonly string[]): string[] =>
    texts.flatMap((text, at) => wrapped(`  ${at === 0 ? label : ""}`.padEnd(LABEL_CHARS), text));
  return [
    ...field("also", alike.length > 0 ? [listOf(alike.map((id) => id.replace(/^.*?:/, "")))] : []),
    ...field("because", reasons),
    ...field("blind", byKind.length > 0 ? [byKind.join("; ")] : []),
    ...field(
      "outputs",
      outputs.length > NAMED_MAX ? [...outputs.slice(0, NAMED_MAX), "--json lists the others."] : outputs,
    ),
    ...field(
      "told",
      [...byMessage].map(([text, some]) => `${listOf(some.map(({ receiver }) => receiver))} after ${text}`),
    ),
    ...fixes.flatMap((fix) => [...field("fix", [instructionOf(fix)]), ...settingOf(fix)]),
  ];
}

function instructionOf(fix: Fix): string {
  if (fix.action === "advice") return fix.text;
  const { action, key, place } = fix;
  const where = place ? ` (${place})` : "";
  if (action === "remove") return `Remove ${key}${where}.`;
  if (action === "add") return `Add this to ${key}${where}:`;
  return key.includes(".")
    ? `Set this in ${key.replace(/\.\w+$/, "")}${where}:`
    : "Add this line to tardigrade.yaml:";
}

/** Returns the line to paste, which is never wrapped. */
function settingOf(fix: Fix): readonly string[] {
  if (fix.action === "advice" || fix.action === "remove") return [];
  const value = stringify(fix.value, { collectionStyle: "flow", lineWidth: 0 }).trim();
  const line = fix.action === "add" ? `- ${value}` : `${fix.key.split(".").at(-1)}: ${value}`;
  return [`${" ".repeat(LABEL_CHARS + 2)}${bold(line)}`];
}

function listOf(names: readonly string[]): string {
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return names.slice(0, NAMED_MAX).join(", ") + more;
}

function wrapped(label: string, text: string): string[] {
  const width =
    Math.min(Math.max(process.stdout.columns ?? COLUMNS.most, COLUMNS.least), COLUMNS.most) - label.length;
  const lines = text.match(new RegExp(`\\S.{0,${width - 1}}(?=\\s|$)|\\S+`, "g")) ?? [];
  return lines.map((line, at) => (at === 0 ? dim(label) : " ".repeat(label.length)) + line);
}

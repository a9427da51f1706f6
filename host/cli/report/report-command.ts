/** `tardi report`. */

import { requestError } from "../../../protocols/error.ts";
import { unitText } from "../../../protocols/unit-text.ts";
import type { SavedReport, SavedReports } from "../../model/schemas/saved-reports.ts";
import type { ReportLog } from "../../model/service/report-log.ts";
import { allSeries, type ReportQuery, type ReportSeries } from "../../model/service/reports.ts";
import { reportCsv } from "../../observe/report-csv.ts";
import { caveatsOf, logTables } from "../../observe/report-log-table.ts";
import { minutesOf } from "../../observe/report-table.ts";
import type { Cell } from "../../observe/workbook.ts";
import { print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

const PATIENCE = { timeoutMs: 120_000 };
const HEADS = [
  "min",
  "max",
  "mean over time",
  "minutes beyond",
  "gaps",
  "gap minutes",
  "consumption",
  "coverage %",
  "",
];

interface ReportOptions extends SiteOptions, ReportQuery {
  readonly on?: string;
  readonly csv?: boolean;
  readonly xlsx?: string;
  readonly log?: boolean;
  readonly saved?: string;
  readonly send?: boolean;
}

export function reportCommand(options: ReportOptions): Promise<void> {
  const { saved: id, send, json, xlsx } = options;
  if (send && id === undefined) throw requestError("Name the report to send with --saved.");
  if (id !== undefined && options.target !== undefined)
    throw requestError("A saved report has its own devices and metrics, so leave those out.");
  return withBridge(options, async (bridge) => {
    if (send && id !== undefined) {
      await bridge.request("report/send", { id, on: options.on }, PATIENCE);
      return json ? printJson({ sent: id }) : print(`The mail server has accepted the report ${id}.`);
    }
    const saved = id === undefined ? undefined : savedIn(await bridge.request("reports"), id);
    const { target, metric, by, above, below, gapMinutes } = saved ?? options;
    const hasTime = (options.on ?? options.from ?? options.to) !== undefined;
    const { on, from = on, to = on } = hasTime ? options : (saved ?? options);
    const read = (after: string | undefined) =>
      bridge.request("report", { target, metric, by, from, to, above, below, gapMinutes, after }, PATIENCE);
    const hasLog = (options.log || saved !== undefined) && !options.csv;
    const log = hasLog ? await bridge.request("report/log", { target, by, from, to }, PATIENCE) : undefined;
    const series = allSeries(read);
    if (xlsx !== undefined) {
      await (await import("../../client/report-file.ts")).saveReport(xlsx, read, { by }, log);
      print(`Wrote the report to ${xlsx}.`);
    } else if (json) {
      const all: ReportSeries[] = [];
      for await (const one of series) all.push(one);
      printJson({ series: all, ...(log && { log }) });
    } else if (options.csv)
      for await (const lines of reportCsv(series)) print(lines.replaceAll("\r\n", "\n").slice(0, -1));
    else {
      let isEmpty = true;
      for await (const one of series) {
        printSeries(one);
        isEmpty = false;
      }
      if (isEmpty) print("No device has readings in this time.");
      if (log !== undefined) printLog(log);
    }
  });
}

function savedIn({ reports }: SavedReports, id: string): SavedReport {
  const found = reports.find((one) => one.id === id);
  if (found !== undefined) return found;
  const known = reports.map((one) => one.id).join(", ");
  throw requestError(
    `There is no saved report ${id}. ${known ? `These are saved: ${known}.` : "None is saved yet."}`,
  );
}

function printLog(log: ReportLog): void {
  const textOf = (cell: Cell): string =>
    cell instanceof Date ? cell.toISOString().slice(0, 16).replace("T", " ") : String(cell ?? "");
  for (const { name, headers, rows } of logTables(log)) {
    const cells = rows.map((row) => row.map(textOf));
    print(rows.length === 0 ? `${name}: none\n` : `${name}\n${table(headers, cells)}\n`);
  }
  for (const caveat of caveatsOf(log)) print(caveat);
}

function printSeries({
  deviceLabel,
  metricLabel,
  unit,
  timeZone,
  above,
  below,
  isRemoved,
  rows,
}: ReportSeries): void {
  const facts = [
    unitText(unit),
    below !== undefined && `at least ${below}`,
    above !== undefined && `at most ${above}`,
    isRemoved && "removed since",
  ];
  print([`${deviceLabel}: ${metricLabel}`, ...facts].filter(Boolean).join(", "));
  const cells = rows.map(
    ({
      name,
      min,
      max,
      timeWeightedMean: mean,
      beyondMs,
      gaps,
      gapMs,
      consumption,
      coverage,
      remarks = "",
    }) =>
      [name, min, max, mean, minutesOf(beyondMs), gaps, minutesOf(gapMs), consumption, coverage, remarks].map(
        (cell) => String(cell ?? "-"),
      ),
  );
  print(`${table([timeZone, ...HEADS], cells)}\n`);
}

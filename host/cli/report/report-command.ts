/** `tardi report`. */
import { unitText } from "../../../protocols/unit-text.ts";
import { allSeries, type ReportQuery, type ReportSeries } from "../../model/service/reports.ts";
import { reportCsv } from "../../observe/report-csv.ts";
import { minutesOf } from "../../observe/report-table.ts";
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

export function reportCommand(
  options: SiteOptions &
    ReportQuery & { readonly on?: string; readonly csv?: boolean; readonly xlsx?: string },
): Promise<void> {
  const { target, metric, by, on, from = on, to = on, above, below, gapMinutes } = options;
  return withBridge(options, async (bridge) => {
    const read = (after: string | undefined) =>
      bridge.request("report", { target, metric, by, from, to, above, below, gapMinutes, after }, PATIENCE);
    const series = allSeries(read);
    if (options.xlsx !== undefined) {
      await (await import("../../client/report-file.ts")).saveReport(options.xlsx, read, options);
      print(`Wrote the report to ${options.xlsx}.`);
    } else if (options.json) {
      const all: ReportSeries[] = [];
      for await (const one of series) all.push(one);
      printJson({ series: all });
    } else if (options.csv)
      for await (const lines of reportCsv(series)) print(lines.replaceAll("\r\n", "\n").slice(0, -1));
    else for await (const one of series) printSeries(one);
  });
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

/** A report as a mail: a few lines that say whether anything needs a look, and the workbook. */
import type { Mail } from "../io/mail.ts";
import type { ReportMail } from "../model/alerts/settings.ts";
import type { ReportSeries } from "../model/service/reports.ts";
import { caveatsOf } from "./report-log-table.ts";
import { minutesOf } from "./report-table.ts";
import { workbookWithLog } from "./report-workbook.ts";

const LINES_MAX = 20;
const NAMES_MAX = 3;

export async function reportMail(
  report: ReportMail,
): Promise<Pick<Mail, "subject" | "text" | "attachments">> {
  const { site, name, title, period, series, log } = report;
  const findings = series.flatMap(({ deviceLabel, metricLabel, rows }) => {
    const minutes = (key: "beyondMs" | "gapMs"): number =>
      Math.ceil(minutesOf(rows.reduce((sum, row) => sum + (row[key] ?? 0), 0)) ?? 0);
    const facts = [
      minutes("beyondMs") > 0 && `${minutes("beyondMs")} min beyond the limits`,
      minutes("gapMs") > 0 && `${minutes("gapMs")} min without readings`,
    ].filter(Boolean);
    return facts.length === 0 ? [] : `- ${deviceLabel}, ${metricLabel}: ${facts.join(", ")}`;
  });
  const unlimited = series.filter(({ above, below }) => (above ?? below) === undefined);
  const orBeyond = unlimited.length < series.length ? ", or was beyond its limits" : "";
  const verdict = series.length === 0 ? "No device has readings." : `No metric has a gap${orBeyond}.`;
  const count = (kind: string): number => log.entries.filter((one) => one.kind === kind).length;
  const lines = [
    `${title} of the site ${site} for ${period} is attached. Its times are in ${log.timeZone}.`,
    "",
    ...(findings.length === 0 ? [verdict] : findings.slice(0, LINES_MAX)),
    ...(findings.length > LINES_MAX ? [`- and ${findings.length - LINES_MAX} more`] : []),
    // A rule with `when` gives no limits, so a metric without a finding may still have been too high.
    ...(unlimited.length > 0 ? [`This report has no limits for ${namesOf(unlimited)}.`] : []),
    "",
    `Alerts: ${count("alert")}. Readings by hand: ${count("reading")}. Notes: ${count("note")}.`,
    ...caveatsOf(log),
  ];
  const content = await workbookWithLog(series, log, report);
  return {
    subject: `${title}, ${period}`,
    text: `${lines.join("\n")}\n`,
    attachments: [{ filename: `${name}-${period}.xlsx`, content }],
  };
}

function namesOf(series: readonly ReportSeries[]): string {
  const names = series.slice(0, NAMES_MAX).map((one) => `${one.metricLabel} of ${one.deviceLabel}`);
  if (series.length > NAMES_MAX) names.push(`and ${series.length - NAMES_MAX} more`);
  return names.join(", ");
}

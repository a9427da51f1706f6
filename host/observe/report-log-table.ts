/** The log of a report as three tables. A new column goes last, because programs count them. */
import { unitText } from "../../protocols/unit-text.ts";
import { zoneOffsetMs } from "../core/time-zone.ts";
import type { LogEntry, ReportLog } from "../model/service/report-log.ts";
import type { Cell, Table } from "./workbook.ts";

export function logTables({ entries, timeZone }: ReportLog): Table[] {
  type Column = (entry: LogEntry) => Cell;
  const from: Column = ({ fromMs }) => localDate(timeZone, fromMs);
  const to: Column = ({ toMs, isOpen }) => (isOpen ? "not ended" : toMs && localDate(timeZone, toMs));
  const device: Column = ({ devices }) => devices.join(", ");
  const text: Column = (entry) => entry.text;
  const by: Column = (entry) => entry.by;
  const tableOf = (
    name: string,
    kind: LogEntry["kind"],
    columns: Readonly<Record<string, Column>>,
  ): Table => ({
    name,
    headers: Object.keys(columns),
    dates: { column: 0, count: "to" in columns ? 2 : 1, as: "time" },
    rows: entries
      .filter((one) => one.kind === kind)
      .map((one) => Object.values(columns).map((cellOf) => cellOf(one))),
  });
  return [
    tableOf("Readings by hand", "reading", {
      time: from,
      device,
      metric: ({ metric }) => metric,
      value: ({ value }) => value,
      unit: ({ unit = "" }) => unitText(unit),
      note: text,
      by,
    }),
    tableOf("Notes", "note", { from, to, device, note: text, by }),
    tableOf("Alerts", "alert", {
      from,
      to,
      device,
      severity: ({ severity }) => severity,
      alert: text,
      acknowledged_by: by,
    }),
  ];
}

/** Returns a sentence for each thing that the log may lack. */
export function caveatsOf({ timeZone, lacksAlertsUntilMs, lacksEntriesUntilMs }: ReportLog): string[] {
  const timeOf = (timeMs: number): string =>
    localDate(timeZone, timeMs).toISOString().slice(0, 16).replace("T", " ");
  return [
    ...(lacksAlertsUntilMs ? [`Alerts that ended before ${timeOf(lacksAlertsUntilMs)} may be missing.`] : []),
    ...(lacksEntriesUntilMs
      ? [`The log is too long, so its entries before ${timeOf(lacksEntriesUntilMs)} are left out.`]
      : []),
  ];
}

function localDate(timeZone: string, timeMs: number): Date {
  return new Date(timeMs + zoneOffsetMs(timeZone, timeMs));
}

/** Saved reports, and the log that goes with a report: readings by hand, notes and alerts. */

import { type Static, Type } from "typebox";
import { Count, fields, oneOf, Severity, TimeMs } from "../operations/schema-parts.ts";
import { RELATIVE_PERIODS, type RelativePeriod } from "../service/consumption.ts";
import type { ReportLog } from "../service/report-log.ts";
import type { ReportQuery } from "../service/reports.ts";
import type { Visible } from "../visible.ts";
import { ReportInput, text } from "./reports.ts";

export const SAVED_REPORTS_MAX = 100;
/** A log has the newest so many entries of its range. */
export const LOG_ENTRIES_MAX = 5000;

export const ReportId = Type.String({
  pattern: "^[a-z0-9][a-z0-9-]{0,30}$",
  description: "Id of the report",
});
const { target, metric, by, from, to, above, below, gapMinutes } = ReportInput.properties;

/** A report as tardigrade.yaml has it. */
export const ReportPlan = fields({
  id: ReportId,
  title: Type.String({
    minLength: 1,
    maxLength: 100,
    description: "Title, which is also the subject of its mails",
  }),
  on: Type.Unsafe<RelativePeriod>({
    ...oneOf(Object.keys(RELATIVE_PERIODS)),
    description: "The time that it covers",
  }),
  target,
  metric,
  by,
  above,
  below,
  gapMinutes,
  mail: Type.Optional(
    Type.Object(
      {
        receiver: Type.String({
          minLength: 1,
          maxLength: 64,
          description: "Name of an alert receiver of the type email",
        }),
        hour: Type.Optional(
          Type.Integer({
            minimum: 0,
            maximum: 23,
            description: "Local hour at which it is sent (default: 6)",
          }),
        ),
      },
      {
        additionalProperties: false,
        description: "Mails the report of each day, week, month or year after that has ended",
      },
    ),
  ),
});
/** A report that is saved on the page may have fixed days in the place of `on`. */
const SAVED_FIELDS = {
  ...ReportPlan.properties,
  on: Type.Optional(ReportPlan.properties.on),
  from: text("In the place of `on`, the first day, week, month or year, such as 2026-03-02"),
  to: text("In the place of `on`, the last day, week, month or year (default: now)"),
};
export const ReportEdit = fields({
  ...SAVED_FIELDS,
  version: Type.Optional(Type.Integer({ minimum: 0, description: "Version of the report that is replaced" })),
});
export const SavedReport = Type.Object({
  ...SAVED_FIELDS,
  version: Count,
  isDeclared: Type.Optional(
    Type.Boolean({ description: "It is in the settings, and can be changed only there" }),
  ),
  nextMailMs: Type.Optional(TimeMs("When its next mail is due; a time in the past means that it is late")),
});
export const SavedReports = Type.Object({
  reports: Type.Array(SavedReport),
  receivers: Type.Array(Type.String(), { description: "The receivers that can take a report" }),
});
export const SendInput = fields({
  id: ReportId,
  on: text("The day, week, month or year (default: the time that the report covers)"),
});

export const LogInput = fields({ target, by, from, to });
const LogEntry = Type.Object({
  kind: Type.Unsafe<"reading" | "note" | "alert">(oneOf(["reading", "note", "alert"])),
  fromMs: TimeMs("Its time"),
  toMs: Type.Optional(TimeMs("When a period or an alert ended")),
  isOpen: Type.Optional(Type.Boolean({ description: "The period or the alert has not ended" })),
  devices: Type.Array(Type.String(), {
    description: "The names of its devices; an alert about the site has none",
  }),
  text: Type.String(),
  metric: Type.Optional(Type.String({ description: "What was measured by hand" })),
  value: Type.Optional(Type.Number()),
  unit: Type.Optional(Type.String()),
  severity: Type.Optional(Severity),
  by: Type.Optional(Type.String({ description: "Who has written the note, or acknowledged the alert" })),
});
export const LogOutput = Type.Object({
  timeZone: Type.String(),
  entries: Type.Array(LogEntry, { description: "Oldest first" }),
  lacksAlertsUntilMs: Type.Optional(TimeMs("Alerts that ended before this time may be missing")),
  lacksEntriesUntilMs: Type.Optional(
    TimeMs("The range has too many entries, so those before this time are left out"),
  ),
});

export type ReportPlan = Static<typeof ReportPlan>;
export type ReportEdit = Static<typeof ReportEdit>;
export type SavedReport = Static<typeof SavedReport>;
export type SavedReports = Static<typeof SavedReports>;

export interface SavedReportService {
  list(): Promise<SavedReports>;
  save(edit: ReportEdit): Promise<SavedReport>;
  remove(id: string): Promise<void>;
  /** Mails a report now, which does not change its schedule. */
  send(which: Static<typeof SendInput>): Promise<void>;
  log(query: ReportQuery, visible?: Visible): Promise<ReportLog>;
}

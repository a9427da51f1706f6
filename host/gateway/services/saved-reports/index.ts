/** Saved reports, their mails, and the log of readings by hand, notes and alerts that goes with a report. */
import { Type } from "typebox";
import { operationsOn } from "../../../model/operations/operation.ts";
import { fields, NoFields, Nothing } from "../../../model/operations/schema-parts.ts";
import {
  LogInput,
  LogOutput,
  ReportEdit,
  ReportId,
  ReportPlan,
  SAVED_REPORTS_MAX,
  SavedReport,
  type SavedReportService,
  SavedReports,
  SendInput,
} from "../../../model/schemas/saved-reports.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";

const operation = operationsOn<SavedReportService>();

export const savedReports = declareFeature({
  sections: {
    reports: configSection({
      schema: Type.Optional(
        Type.Array(ReportPlan, { maxItems: SAVED_REPORTS_MAX, description: "Saved reports" }),
      ),
      isLive: true,
      check: (reports, add) => {
        for (const [at, { id }] of reports.entries())
          if (reports.findIndex((one) => one.id === id) < at)
            add(["reports", at, "id"], `reports has the id "${id}" twice; keep one entry`);
      },
    }),
  },
  operations: [
    operation({
      summary: "Returns the readings by hand, the notes and the alerts of a report's devices and time",
      role: "viewer",
      limited: "filtered",
      input: LogInput,
      output: LogOutput,
      mqtt: { verb: "report/log" },
      http: { method: "GET", path: "/api/report/log", id: "getReportLog" },
      handle: (query, { service, visible }) => service.log(query, visible),
    }),
    operation({
      summary: "Lists the saved reports",
      role: "viewer",
      input: NoFields,
      output: SavedReports,
      mqtt: { verb: "reports" },
      http: { method: "GET", path: "/api/reports", id: "listReports" },
      handle: (_input, { service }) => service.list(),
    }),
    operation({
      summary: "Creates or replaces a saved report, unless somebody else has changed it since it was read",
      role: "operator",
      input: ReportEdit,
      output: SavedReport,
      mqtt: { verb: "report/save" },
      http: { method: "POST", path: "/api/reports", id: "saveReport" },
      handle: (edit, { service }) => service.save(edit),
    }),
    operation({
      summary: "Removes a saved report",
      role: "operator",
      input: fields({ id: ReportId }),
      output: Nothing,
      mqtt: { verb: "report/remove" },
      http: { method: "DELETE", path: "/api/reports/:id", id: "removeReport" },
      handle: ({ id }, { service }) => service.remove(id).then(() => ({})),
    }),
    operation({
      summary: "Mails a saved report to its receiver now",
      role: "operator",
      input: SendInput,
      output: Nothing,
      mqtt: { verb: "report/send" },
      http: { method: "POST", path: "/api/reports/:id/send", id: "sendReport" },
      handle: (which, { service }) => service.send(which).then(() => ({})),
    }),
  ] as const,
  start: async ({ settings, store }) =>
    (await import("./saved-reports.ts")).openSavedReports(() => settings().reports ?? [], store),
});

/** Reports: minimum, maximum, mean, time beyond limits, gaps and consumption, by day, week or month. */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import { number, ReportInput, Series, text } from "../../../model/schemas/reports.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

export const reports = declareFeature({
  load: async () => (await import("./reports.ts")).reports,
  operations: [
    operation({
      summary: "Returns a page of a report: each metric's figures by day, week or month",
      role: "viewer",
      limited: "filtered",
      input: ReportInput,
      output: Type.Object(
        {
          series: Type.Array(Series),
          next: text("Further series follow after this"),
          total: number("On the first of several pages, the number of series at most"),
        },
        { title: "ReportPage" },
      ),
      mqtt: { verb: "report" },
      http: { method: "GET", path: "/api/report", id: "getReport" },
      handle: (query, { service, signal, visible }) => service.report(query, { signal, visible }),
    }),
  ] as const,
});

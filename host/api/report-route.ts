/** A whole report as CSV or as a workbook, at a gateway and at a fleet server. */
import { Readable } from "node:stream";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { ReportInput } from "../model/schemas/reports.ts";
import { allSeries, type ReportPage, type ReportQuery } from "../model/service/reports.ts";
import { reportCsv } from "../observe/report-csv.ts";
import { callerSignalOf } from "./caller-signal.ts";
import { failures } from "./route-docs.ts";

type ReadPage = (after?: string) => Promise<ReportPage>;

/** Each format reads the first page before it sends anything, so that a refusal has its status. */
const FORMATS = [
  {
    ending: "csv",
    operationId: "exportReport",
    name: "CSV",
    type: "text/csv; charset=utf-8",
    schema: { type: "string" },
    write: async (read: ReadPage) => reportCsv(allSeries(read, await read())),
  },
  {
    ending: "xlsx",
    operationId: "exportReportWorkbook",
    name: "an Excel workbook",
    type: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    schema: { type: "string", format: "binary" },
    write: async (read: ReadPage, query: ReportQuery) =>
      (await import("../observe/report-workbook.ts")).reportWorkbook(read, query),
  },
];

export function addReportRoute(
  app: FastifyInstance,
  read: (
    query: ReportQuery,
    caller: { readonly request: FastifyRequest; readonly signal: AbortSignal },
  ) => Promise<ReportPage>,
): void {
  for (const { ending, operationId, name, type, schema: body, write } of FORMATS) {
    const content = { [type.replace(/;.*/, "")]: { schema: body } };
    const schema = {
      operationId,
      summary: `Exports all pages of a report as ${name}`,
      querystring: ReportInput,
      response: { 200: { description: `The report as ${name}`, content }, ...failures },
    };
    app.get<{ Querystring: ReportQuery }>(`/api/report.${ending}`, { schema }, async (request, reply) => {
      const { query } = request;
      const caller = { request, signal: callerSignalOf(reply) };
      const file = await write((after = query.after) => read({ ...query, after }, caller), query);
      reply.type(type).header("content-disposition", `attachment; filename="report.${ending}"`);
      return Readable.from(file);
    });
  }
}

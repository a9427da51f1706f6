/** A whole report as CSV or as a workbook, at a gateway and at a fleet server. */
import { Readable } from "node:stream";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { Type } from "typebox";
import { OPERATIONS } from "../gateway/assembly/operation-table.ts";
import type { Caller, Dispatcher } from "../gateway/feature-api/dispatcher.ts";
import type { ListedOperation } from "../model/operations/operation.ts";
import { fields } from "../model/operations/schema-parts.ts";
import { ReportInput } from "../model/schemas/reports.ts";
import type { ReportLog } from "../model/service/report-log.ts";
import { allSeries, type ReportPage, type ReportQuery } from "../model/service/reports.ts";
import { reportCsv } from "../observe/report-csv.ts";
import { callerSignalOf } from "./caller-signal.ts";
import { failures } from "./route-docs.ts";

type ReadPage = (after?: string) => Promise<ReportPage>;

const WithLog = fields({
  ...ReportInput.properties,
  log: Type.Optional(
    Type.Boolean({ description: "Adds sheets with the readings by hand, the notes and the alerts" }),
  ),
});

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
    write: async (read: ReadPage, query: ReportQuery, log?: ReportLog) =>
      (await import("../observe/report-workbook.ts")).reportWorkbook(read, query, log),
  },
];

export function addReportRoute(
  app: FastifyInstance,
  read: (
    query: ReportQuery,
    caller: { readonly request: FastifyRequest; readonly signal: AbortSignal },
  ) => Promise<ReportPage>,
  /** A fleet server has no log. */
  readLog?: (query: ReportQuery, request: FastifyRequest) => Promise<ReportLog>,
): void {
  for (const { ending, operationId, name, type, schema: body, write } of FORMATS) {
    const content = { [type.replace(/;.*/, "")]: { schema: body } };
    const schema = {
      operationId,
      summary: `Exports all pages of a report as ${name}`,
      querystring: readLog && ending === "xlsx" ? WithLog : ReportInput,
      response: { 200: { description: `The report as ${name}`, content }, ...failures },
    };
    app.get<{ Querystring: ReportQuery & { readonly log?: boolean } }>(
      `/api/report.${ending}`,
      { schema, config: { keepsLimit: true } },
      async (request, reply) => {
        const { log: hasLog, ...query } = request.query;
        const caller = { request, signal: callerSignalOf(reply) };
        const log = hasLog ? await readLog?.(query, request) : undefined;
        const first = await read(query, caller);
        const file = await write(
          async (after) => (after ? read({ ...query, after }, caller) : first),
          query,
          log,
        );
        reply
          .type(type)
          .header("content-disposition", `attachment; filename="${fileNameOf(query, first)}.${ending}"`);
        return Readable.from(file);
      },
    );
  }
}

/** Returns a name such as report-tag-freezers-2026-03-01-to-2026-03-31. */
function fileNameOf({ target }: ReportQuery, { series }: ReportPage): string {
  const rows = series.flatMap((one) => [one.rows[0], one.rows.at(-1)]).filter((row) => row !== undefined);
  const dayOf = (ms: number): string =>
    new Date(ms).toLocaleDateString("sv-SE", { timeZone: series[0]?.timeZone });
  const days =
    rows.length > 0 &&
    `${dayOf(Math.min(...rows.map(({ fromMs }) => fromMs)))}-to-${dayOf(Math.max(...rows.map(({ toMs }) => toMs)) - 1)}`;
  return ["report", target?.replace(/[^a-z0-9]+/gi, "-"), days].filter(Boolean).join("-");
}

/** Rejects with NOT_FOUND at a gateway that a program has opened without a configuration. */
export async function readReportLog(
  operations: Pick<Dispatcher, "runHere">,
  query: ReportQuery,
  tags: Caller["tags"],
): Promise<ReportLog> {
  const operation = OPERATIONS.find(({ mqtt }) => mqtt.verb === "report/log") as ListedOperation;
  return (await operations.runHere(operation, { ...query }, { by: "", tags })) as ReportLog;
}

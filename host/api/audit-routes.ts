/** The audit, for admins: as JSON, and as a table to keep. */
import { Readable } from "node:stream";
import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";
import { AUDIT_KEPT } from "../access/audit.ts";
import type { AuditArchive, AuditEntry, AuditQuery } from "../io/audit/entry.ts";
import { TIME_PATTERN, timeMsOf } from "../model/operations/time.ts";
import { auditCsv } from "../observe/audit-csv.ts";
import { doc, failures } from "./route-docs.ts";

const LIMIT_MAX = 10_000;
const part = (description: string) => Type.Optional(Type.String({ maxLength: 120, description }));
const time = (description: string) => Type.Optional(Type.String({ pattern: TIME_PATTERN, description }));

const filters = {
  from: time("Start time, as ISO 8601 or ms since 1970 (default: the first entry)"),
  to: time("End time, as ISO 8601 or ms since 1970 (default: now)"),
  who: part("Only entries whose user name or address contains this text"),
  device: part("Only entries whose target (a device or a name) contains this text"),
  text: part("Only entries whose action, command or arguments contain this text"),
  via: Type.Optional(
    Type.Unsafe<AuditEntry["via"]>({
      type: "string",
      enum: ["http", "mqtt", "cli", "proxy", "automation"],
      description: "Only actions that came through this interface",
    }),
  ),
  failed: Type.Optional(
    Type.Unsafe<"true" | "false">({
      type: "string",
      enum: ["true", "false"],
      description: "Only actions that were refused or failed",
    }),
  ),
};
const Query = Type.Object(
  {
    ...filters,
    limit: Type.Integer({
      minimum: 1,
      maximum: LIMIT_MAX,
      default: AUDIT_KEPT,
      description: "Maximum number of entries; the newest are returned",
    }),
  },
  { additionalProperties: false },
);
const ExportQuery = Type.Object(filters, { additionalProperties: false });

const Entries = Type.Object({
  entries: Type.Array(
    Type.Object({
      timeMs: Type.Number({ description: "ms since 1970" }),
      who: Type.String(),
      from: Type.Optional(Type.String({ description: "Address from which the request came" })),
      via: Type.String({ description: "http, mqtt or cli" }),
      action: Type.String(),
      target: Type.String(),
      args: Type.Optional(Type.Unknown({ description: "Arguments of the action" })),
      outcome: Type.String({ description: "ok, an HTTP status or an error code" }),
      code: Type.Optional(Type.String({ description: "Error code, if the action failed" })),
      more: Type.Optional(
        Type.Integer({ description: "Number of similar refusals that are not listed separately" }),
      ),
    }),
  ),
});

export function addAuditRoutes(
  app: FastifyInstance,
  { auditArchive }: { readonly auditArchive: AuditArchive },
): void {
  const config = { role: "admin" } as const;
  app.get<{ Querystring: Static<typeof Query> }>(
    "/api/audit",
    {
      config,
      schema: { ...doc("getAudit", "Lists audit log entries, newest first", Entries), querystring: Query },
    },
    async ({ query }) => ({ entries: await auditArchive.find({ ...searchOf(query), limit: query.limit }) }),
  );
  app.get<{ Querystring: Static<typeof ExportQuery> }>(
    "/api/audit.csv",
    {
      config,
      schema: {
        operationId: "exportAudit",
        summary: "Exports all matching audit log entries as CSV",
        querystring: ExportQuery,
        response: {
          200: { description: "The entries as CSV", content: { "text/csv": { schema: { type: "string" } } } },
          ...failures,
        },
      },
    },
    async ({ query }, reply) => {
      const table = auditCsv(auditArchive.export(searchOf(query)));
      reply.type("text/csv; charset=utf-8").header("content-disposition", 'attachment; filename="audit.csv"');
      return Readable.from(table);
    },
  );
}

function searchOf({ from, to, who, device, text, via, failed }: Static<typeof ExportQuery>): AuditQuery {
  return {
    ...(from === undefined ? {} : { fromMs: timeMsOf("from", from) }),
    ...(to === undefined ? {} : { toMs: timeMsOf("to", to) }),
    ...(who === undefined ? {} : { who }),
    ...(device === undefined ? {} : { target: device }),
    ...(text === undefined ? {} : { text }),
    ...(via === undefined ? {} : { via }),
    ...(failed === "true" ? { failed: true } : {}),
  };
}

/** Routes of traces: latency by hop, and one message's spans. */
import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";
import { TRACE_ID_PATTERN } from "../../protocols/trace.ts";
import { HOP_NAMES, KEEP_REASONS, type TraceService } from "../gateway/features/traces/types.ts";
import { Count, closed, oneOf, TimeMs } from "../gateway/operations/schema-parts.ts";
import { NoQuery } from "./request-schemas.ts";
import { doc } from "./routes.ts";

const Params = Type.Object(
  { id: Type.String({ pattern: TRACE_ID_PATTERN, description: "32 hexadecimal digits" }) },
  closed,
);
const Times = { startMs: TimeMs("When it began"), durationMs: Type.Number() };

const Summary = {
  id: Type.String(),
  device: Type.String(),
  kind: Type.String({ description: "Kind of the message" }),
  boot: Count,
  seq: Count,
  reason: oneOf(KEEP_REASONS),
  error: Type.Optional(Type.String()),
  ...Times,
};

const Traces = Type.Object({
  isOn: Type.Boolean(),
  verdict: Type.String(),
  hops: Type.Array(
    Type.Object({
      hop: oneOf(HOP_NAMES),
      count: Count,
      medianMs: Type.Number(),
      p99Ms: Type.Number(),
      meanMs: Type.Number(),
      busyShare: Type.Optional(
        Type.Number({ description: "Fraction of the time in which the hop was busy" }),
      ),
    }),
  ),
  traces: Type.Array(Type.Object(Summary)),
});

const Trace = Type.Object({
  ...Summary,
  spans: Type.Array(
    Type.Object({
      traceId: Type.String(),
      error: Type.Optional(Type.String()),
      spanId: Type.String(),
      parentId: Type.Optional(Type.String()),
      linkId: Type.Optional(Type.String()),
      hop: oneOf(HOP_NAMES),
      ...Times,
      isCritical: Type.Boolean(),
    }),
  ),
});

export function addTraceRoutes(app: FastifyInstance, { service }: { readonly service: TraceService }): void {
  const all = doc("listTraces", "Returns this node's latency per hop, and its stored traces", Traces);
  app.get("/api/traces", { schema: { ...all, querystring: NoQuery } }, () => service.traces());
  const one = doc("getTrace", "Returns a message's spans and its critical path", Trace);
  app.get<{ Params: Static<typeof Params> }>(
    "/api/traces/:id",
    { schema: { ...one, params: Params, querystring: NoQuery } },
    ({ params }) => service.trace(params.id),
  );
}

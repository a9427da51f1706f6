/** The operations that read traces. */
import { Type } from "typebox";
import { TRACE_ID_PATTERN } from "../../../../protocols/trace.ts";
import { operation } from "../../../model/operations/operation.ts";
import { fields, NoFields, Word } from "../../../model/operations/schema-parts.ts";
import { Trace, Traces } from "../../../model/schemas/traces.ts";

export const OPERATIONS = [
  operation({
    summary: "Returns this node's latency per hop, and its stored traces",
    role: "viewer",
    input: NoFields,
    output: Traces,
    mqtt: { verb: "traces" },
    http: { method: "GET", path: "/api/traces", id: "listTraces" },
    handle: (_input, { service }) => service.traces(),
  }),
  operation({
    summary: "Returns a message's spans and its critical path",
    role: "viewer",
    input: fields({ id: Word }),
    output: Trace,
    mqtt: { verb: "trace" },
    http: {
      method: "GET",
      path: "/api/traces/:id",
      id: "getTrace",
      fields: { id: Type.String({ pattern: TRACE_ID_PATTERN, description: "32 hexadecimal digits" }) },
    },
    handle: ({ id }, { service }) => service.trace(id),
  }),
] as const;

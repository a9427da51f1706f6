/** The schemas of traces. */
import { Type } from "typebox";
import { Count, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { HOP_NAMES, KEEP_REASONS } from "../service/traces.ts";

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

export const Traces = Type.Object({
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

export const Trace = Type.Object({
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

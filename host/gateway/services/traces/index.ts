/** Traces: where messages spend their time between a board and the state. */

import { Type } from "typebox";
import { counter, duration } from "../../../io/metric-rows.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { Tracing } from "./config.ts";
import { OPERATIONS } from "./operations.ts";
import { isTraced, Otlp } from "./otlp-config.ts";

export const traces = declareFeature({
  operations: OPERATIONS,
  sections: {
    tracing: configSection({ schema: Type.Optional(Tracing) }),
    otlp: configSection({ schema: Type.Optional(Otlp) }),
  },
  metrics: [
    duration("tardigrade_hop_seconds", "Time that messages spend in each hop, if tracing is on.", ["hop"]),
    counter("tardigrade_traces_total", "Traces that were kept because they were sampled, slow or failed.", [
      "reason",
    ]),
  ],
  isBuiltIn: true,
  start: async ({ settings, machine, ...parts }) => {
    const { tracing, otlp } = settings();
    const exporter = otlp && (await machine.exportOtlp(otlp));
    return {
      features: exporter ? [exporter.feature] : [],
      ...(isTraced(settings()) && {
        tracing: { ...(await import("./start.ts")).tracingOf(tracing, parts), onSpans: exporter?.onSpans },
      }),
    };
  },
});

/** Traces: where messages spend their time between a board and the state. */

import { type Static, Type } from "typebox";
import { counter, duration } from "../../../io/metric-rows.ts";
import type { TracingOptions } from "../../data/tracing/tracer.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { Tracing } from "./config.ts";
import { OPERATIONS } from "./operations.ts";
import { isTraced, Otlp } from "./otlp-config.ts";

export interface OtlpMachine {
  exportOtlp(
    config: Static<typeof Otlp>,
  ): Promise<{ readonly feature: Feature } & Pick<TracingOptions, "onSpans">>;
}

export const traces = declareFeature({
  load: async () => (await import("./traces.ts")).traces,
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
  start: async ({ settings, ...parts }, machine: OtlpMachine) => {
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

/** The section `tracing` of tardigrade.yaml. */
import { Type } from "typebox";
import { closed, whole } from "../../../io/yaml/schema-parts.ts";

export const TRACING_DEFAULTS = { ratio: 0.1, slowMs: 1000 } as const;

export const Tracing = Type.Object(
  {
    ratio: Type.Number({
      minimum: 0,
      maximum: 1,
      default: TRACING_DEFAULTS.ratio,
      description: "Fraction of messages to trace, including the time of their callback on the board",
    }),
    slowMs: whole(
      "Also keep the trace of any message that takes longer than this many milliseconds from its board, " +
        "and of errors, up to two per second",
      {
        minimum: 1,
        maximum: 86_400_000,
        default: TRACING_DEFAULTS.slowMs,
      },
    ),
  },
  { ...closed, description: "Measure the latency of each hop of every message, and keep sample traces" },
);

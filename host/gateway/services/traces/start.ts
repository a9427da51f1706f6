/** The core's samplers for a gateway's tracer. */

import type { Static } from "typebox";
import type { Core } from "../../../core/core.ts";
import { createRateSampler, createRatioSampler } from "../../../core/samplers.ts";
import type { Clock } from "../../../io/seams.ts";
import type { TracingOptions } from "../../data/tracing/tracer.ts";
import { TRACING_DEFAULTS, type Tracing } from "./config.ts";

/** Slow and failed traces that are kept. */
const TAIL = { limit: 2, periodMs: 1000, burst: 50 } as const;

export function tracingOf(
  config: Static<typeof Tracing> | undefined,
  { core, clock }: { readonly core: Core; readonly clock: Clock },
): TracingOptions {
  const { ratio, slowMs } = { ...TRACING_DEFAULTS, ...config };
  return {
    sampler: createRatioSampler(core, { ratio }),
    tailSampler: createRateSampler(core, clock, TAIL),
    slowMs,
  };
}

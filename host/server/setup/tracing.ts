/** The core's samplers for a gateway's tracer. */

import type { Config } from "../../config/load.ts";
import type { Core } from "../../core/core.ts";
import { createRateSampler, createRatioSampler } from "../../core/samplers.ts";
import { TRACING_DEFAULTS } from "../../gateway/features/traces/config.ts";
import type { TracingOptions } from "../../gateway/tracing/tracer.ts";
import type { Clock } from "../../io/seams.ts";

/** Slow and failed traces that are kept. */
const TAIL = { limit: 2, periodMs: 1000, burst: 50 } as const;

export function tracingOf(
  config: Config["tracing"],
  { core, clock }: { readonly core: Core; readonly clock: Clock },
): TracingOptions {
  const { ratio, slowMs } = { ...TRACING_DEFAULTS, ...config };
  return {
    sampler: createRatioSampler(core, { ratio }),
    tailSampler: createRateSampler(core, clock, TAIL),
    slowMs,
  };
}

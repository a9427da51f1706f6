/** What a gateway's process adds to it; each part is loaded only where the configuration asks for it. */

import { type Config, isTraced } from "../config/load.ts";
import type { Core } from "../core/core.ts";
import { ownLog } from "../gateway/features/own-log.ts";
import type { GatewayOptions } from "../gateway/options.ts";
import type { StorageParts } from "./enrol/enrolment-setup.ts";
import { pooledLearning } from "./insight/learning.ts";
import type { OtlpParts } from "./trace/otlp-setup.ts";

export async function optionalParts(
  config: Config,
  parts: StorageParts & OtlpParts & { readonly core: Core },
): Promise<Pick<GatewayOptions, "features" | "enrolment" | "tracing" | "insight">> {
  const { site, sparkplug, enrolment, gossip, tracing, otlp, tuning = [] } = config;
  const exporter = otlp && (await import("./trace/otlp-setup.ts")).otlpOf(otlp, parts);
  const node = sparkplug && (await import("./sparkplug-setup.ts")).sparkplugOf(sparkplug, site, parts.shared);
  const group = gossip && (await (await import("./gossip/gossip-setup.ts")).joinGroup(gossip, site, parts));
  return {
    features: [ownLog(parts.logger.onLine, parts.box), node, group, exporter?.feature].filter(
      (feature) => feature !== undefined,
    ),
    insight: { learning: pooledLearning(), tuning },
    ...(isTraced(config) && {
      tracing: {
        ...(await import("./trace/tracing-setup.ts")).tracingOf(tracing, parts),
        onSpans: exporter?.onSpans,
      },
    }),
    ...(enrolment && {
      enrolment: await (await import("./enrol/enrolment-setup.ts")).openEnrolment(enrolment, parts),
    }),
  };
}

/** A gateway's traces, logs and metrics on their way to an OTLP receiver; loaded where one is configured. */
import { hostname } from "node:os";
import type { TracingOptions } from "../../gateway/data/tracing/tracer.ts";
import type { Feature } from "../../gateway/feature-api/feature.ts";
import type { LeveledLogger } from "../../observe/logger.ts";
import type { Metrics } from "../../observe/metrics.ts";
import { deviceRecord } from "../../observe/otlp/logs.ts";
import { Resources } from "../../observe/otlp/resources.ts";
import { readableSpan } from "../../observe/otlp/spans.ts";
import { packageVersion } from "../machine/package-version.ts";
import { type OtlpConfig, openOtlpFlow } from "./otlp-sender.ts";

export interface OtlpParts {
  readonly logger: LeveledLogger;
  readonly metrics: Metrics;
  /** This node's name in its site. */
  readonly node: string | undefined;
}

export function otlpOf(
  config: OtlpConfig,
  { logger, metrics, node = hostname() }: OtlpParts,
): { readonly feature: Feature; readonly onSpans: NonNullable<TracingOptions["onSpans"]> } {
  let onSpans: TracingOptions["onSpans"];
  const feature: Feature = ({ site, clock, meter, monitor, tracer, row }) => {
    const resources = new Resources({ site, gateway: node, version: packageVersion() }, row);
    const { sender, close } = openOtlpFlow(config, {
      ...{ clock, logger, metrics, resource: resources.gateway },
      onAnswer: (signal, message) => {
        if (signal !== undefined) meter.count("tardigrade_otlp_failures_total", { signal });
        if (message === undefined) monitor.clear("otlp");
        else monitor.raise("otlp", { code: "OTLP_FAILED", message });
      },
    });
    if (config.signals.includes("traces"))
      onSpans = (spans, trace) => {
        for (const span of spans) sender.addSpan(readableSpan(span, trace, resources));
      };
    const hasLogs = config.signals.includes("logs");
    return {
      name: "otlp",
      // Not `copied`: each line leaves the site once, from the node that heard it.
      applied: (applied) => {
        for (const said of hasLogs ? applied : []) {
          if (!("severity" in said)) continue;
          const traceId = tracer?.idOf(said.row.id, said);
          sender.addLog(deviceRecord(said, { traceId, nowMs: clock.wallMs(), resources }));
        }
      },
      close,
    };
  };
  return { feature, onSpans: (spans, trace) => onSpans?.(spans, trace) };
}

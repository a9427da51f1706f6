/** A proxy's traces, logs and metrics on their way to an OTLP receiver; loaded where one is configured. */
import { hostname } from "node:os";
import { SpanKind } from "@opentelemetry/api";
import type { Config } from "../../config/load.ts";
import { TRACING_DEFAULTS } from "../../gateway/services/traces/config.ts";
import type { ProxyParts } from "../../library/proxy/settings.ts";
import { type HttpSpan, ProxyTracer } from "../../library/proxy/tracing.ts";
import { serviceResource } from "../../observe/otlp/resources.ts";
import { endedSpan } from "../../observe/otlp/spans.ts";
import { packageVersion } from "../machine/package-version.ts";
import { type OtlpConfig, type OtlpFlowParts, openOtlpFlow } from "../monitoring/otlp-sender.ts";

const KINDS = { server: SpanKind.SERVER, client: SpanKind.CLIENT } as const;

export function openProxyOtlp(
  otlp: OtlpConfig,
  {
    site,
    tracing,
    node = hostname(),
  }: Pick<Config, "site" | "tracing"> & { readonly node: string | undefined },
  parts: ProxyParts & Pick<OtlpFlowParts, "clock" | "metrics">,
): { readonly tracer: ProxyTracer | undefined; close(): Promise<void> } {
  const resource = serviceResource(site, node, { app: "tardigrade-proxy", version: packageVersion() });
  let isFailing = false;
  const onAnswer = (_: unknown, problem: string | undefined): void => {
    if (problem !== undefined && !isFailing) parts.logger.warn(problem, { code: "OTLP_FAILED" });
    isFailing = problem !== undefined;
  };
  const { sender, close } = openOtlpFlow(otlp, { ...parts, resource, onAnswer });
  const onSpan = (span: HttpSpan): void =>
    sender.addSpan(endedSpan(span, { ...span, kind: KINDS[span.kind], resource }));
  const isTraced = otlp.signals.includes("traces");
  return {
    tracer: isTraced ? new ProxyTracer(parts, { ...(tracing ?? TRACING_DEFAULTS), onSpan }) : undefined,
    close,
  };
}

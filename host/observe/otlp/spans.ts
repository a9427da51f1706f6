/** Our spans as OpenTelemetry's. Their times and ids are given, so the SDK's Tracer cannot make them. */
import { type SpanContext, SpanKind, SpanStatusCode, TraceFlags } from "@opentelemetry/api";
import type { ReadableSpan } from "@opentelemetry/sdk-trace";
import { DEVICE_HOPS } from "../../gateway/data/tracing/message-trace.ts";
import type { Hop, Span, TraceSummary } from "../../model/service/traces.ts";
import { hrTime, type Resources, SCOPE } from "./resources.ts";

const KINDS: Partial<Record<Hop, SpanKind>> = {
  link: SpanKind.PRODUCER,
  store: SpanKind.CONSUMER,
  copy: SpanKind.CONSUMER,
  forward: SpanKind.PRODUCER,
  command: SpanKind.SERVER,
};

export function readableSpan(span: Span, trace: TraceSummary, resources: Resources): ReadableSpan {
  const { hop } = span;
  return endedSpan(span, {
    name: hop,
    kind: KINDS[hop] ?? SpanKind.INTERNAL,
    attributes: {
      "device.id": trace.device,
      "messaging.message.id": `${trace.boot}/${trace.seq}`,
      "tardigrade.message.kind": trace.kind,
      "tardigrade.kept": trace.reason,
    },
    resource: DEVICE_HOPS.has(hop) ? resources.device(trace.device) : resources.gateway,
  });
}

export function endedSpan(
  span: Pick<Span, "traceId" | "spanId" | "startMs" | "durationMs"> &
    Partial<Record<"parentId" | "linkId" | "error", string | undefined>>,
  { name, kind, attributes, resource }: Pick<ReadableSpan, "name" | "kind" | "attributes" | "resource">,
): ReadableSpan {
  const { traceId, spanId, parentId, linkId, startMs, durationMs, error } = span;
  const context = (id: string): SpanContext => ({ traceId, spanId: id, traceFlags: TraceFlags.SAMPLED });
  return {
    name,
    kind,
    spanContext: () => context(spanId),
    ...(parentId && { parentSpanContext: context(parentId) }),
    startTime: hrTime(startMs),
    endTime: hrTime(startMs + durationMs),
    duration: hrTime(durationMs),
    status: error ? { code: SpanStatusCode.ERROR, message: error } : { code: SpanStatusCode.UNSET },
    attributes: Object.fromEntries(Object.entries(attributes).filter(([, value]) => value !== undefined)),
    links: linkId === undefined ? [] : [{ context: context(linkId) }],
    events: [],
    ended: true,
    resource,
    instrumentationScope: SCOPE,
    droppedAttributesCount: 0,
    droppedEventsCount: 0,
    droppedLinksCount: 0,
  };
}

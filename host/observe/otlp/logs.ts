/** What devices and the gateway say, as OpenTelemetry's log records. */
import { type SpanContext, TraceFlags } from "@opentelemetry/api";
import type { Resource } from "@opentelemetry/resources";
import type { ReadableLogRecord } from "@opentelemetry/sdk-logs";
import { spanIdOf } from "../../../protocols/trace.ts";
import type { Applied } from "../../gateway/data/state/apply-message.ts";
import type { LogLine } from "../../io/seams.ts";
import { hrTime, type Resources, SCOPE } from "./resources.ts";

/** By the table of OpenTelemetry's data model of logs. */
const SEVERITY_NUMBERS: Readonly<Record<string, number>> = {
  ...{ trace: 1, debug: 5, info: 9, warn: 13, warning: 13 },
  ...{ error: 17, critical: 19, fatal: 21 },
};

export function deviceRecord(
  said: Extract<Applied, { readonly severity: string }>,
  known: { readonly traceId: string | undefined; readonly nowMs: number; readonly resources: Resources },
): ReadableLogRecord {
  const { type, row, timeMs, severity, name, text, value } = said;
  return {
    ...recordOf(severity, known.traceId),
    hrTime: hrTime(timeMs),
    hrTimeObserved: hrTime(known.nowMs),
    body: text ?? name,
    ...(type !== "log" && { eventName: name }),
    attributes: { "device.id": row.id, ...(value !== undefined && { value }) },
    resource: known.resources.device(row.id),
  };
}

export function ownRecord(line: LogLine, resource: Resource): ReadableLogRecord {
  const { trace, device, ...rest } = line.fields;
  const fields = Object.entries({ "device.id": device, ...rest }).filter(([, value]) => value !== undefined);
  return {
    ...recordOf(line.level, typeof trace === "string" ? trace : undefined),
    hrTime: hrTime(line.timeMs),
    hrTimeObserved: hrTime(line.timeMs),
    body: line.message,
    attributes: Object.fromEntries(fields) as ReadableLogRecord["attributes"],
    resource,
  };
}

function recordOf(severity: string, traceId: string | undefined) {
  return {
    severityText: severity,
    severityNumber: SEVERITY_NUMBERS[severity] ?? 0,
    ...(traceId && { spanContext: linkOf(traceId) }),
    instrumentationScope: SCOPE,
    droppedAttributesCount: 0,
  };
}

/** The span that every trace has. Whether the trace is kept may not be decided yet. */
function linkOf(traceId: string): SpanContext {
  return { traceId, spanId: spanIdOf(traceId, "link"), traceFlags: TraceFlags.NONE };
}

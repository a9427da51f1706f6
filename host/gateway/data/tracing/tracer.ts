/**
 * Times every numbered message on its way through this node, and keeps the trace of some: of those that are
 * sampled by their id, and afterwards of those that turn out slow or failed (tail sampling).
 *
 * Nodes do not talk about it. Ids are computed, and the record says when the device sent it and when it was
 * heard, so each node knows the device's spans. The node that heard it hands those on; another node does so only
 * for a trace that it keeps for reasons of its own.
 */
import { errorCodeOf, TardigradeError } from "../../../../protocols/error.ts";
import type { Welcome } from "../../../../protocols/messages.generated.ts";
import { LOG_LEVELS, SEVERITIES } from "../../../../protocols/table.ts";
import {
  parseTraceparent,
  spanIdOf,
  TRACE_SHARES,
  traceIdOf,
  traceparent,
  traceSeed,
} from "../../../../protocols/trace.ts";
import type { Sampler } from "../../../core/samplers.ts";
import type { Clock, Logger, Meter } from "../../../io/seams.ts";
import type {
  Hop,
  KeepReason,
  Span,
  Trace,
  TraceSummary,
  TracesView,
} from "../../../model/service/traces.ts";
import type { Entry } from "../ingest/log-appender.ts";
import { isTaken, type MessageOf, type NumberedKind } from "../ingest/message-kinds.ts";
import type { LogRecord } from "../ingest/record.ts";
import { HopSamples, verdictOf } from "./hop-times.ts";
import { DEVICE_HOPS, MessageTrace } from "./message-trace.ts";

/** Messages that are followed; beyond it the oldest is let go, and lacks the hops that it had not passed. */
export const OPEN_MAX = 4096;
/** Traces that can be looked at here, of each reason; the oldest goes. */
export const KEPT_MAX = 100;

export interface TracingOptions {
  readonly sampler: Pick<Sampler, "sampleTrace" | "ratio">;
  /** Bounds how many slow and failed ones are kept: after an outage all are slow. */
  readonly tailSampler: Pick<Sampler, "sampleTrace">;
  /** From when the device sent it. */
  readonly slowMs: number;
  /** Hears each span of a kept trace once. */
  readonly onSpans?: ((spans: readonly Span[], trace: TraceSummary) => void) | undefined;
}

export interface TracerParts {
  readonly site: string;
  /** Undefined for a gateway that is alone. */
  readonly node: string | undefined;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly logger: Logger;
  /** When a device's boot began, by its hello. */
  readonly originMs: (device: string, boot: number) => number | undefined;
}

/** A command that has ended. */
export interface TracedCommand extends Pick<TraceSummary, "device" | "boot" | "seq" | "startMs" | "error"> {
  readonly name: string;
  readonly traceparent: string | undefined;
}

type KeptTrace = Pick<MessageTrace, "id" | "reason" | "summary" | "view">;
type Stored = Omit<Entry, "session" | "isContinued">;
type Traced = MessageOf<NumberedKind>;

export class Tracer {
  readonly #options: TracingOptions;
  readonly #parts: TracerParts;
  /** By offset, the oldest first. */
  readonly #open = new Map<number, MessageTrace>();
  /** Offsets of those that are not applied yet, ascending. */
  #unapplied: number[] = [];
  readonly #kept: Record<KeepReason, KeptTrace[]> = { sampled: [], slow: [], failed: [] };
  readonly #samples = new HopSamples();
  #commandCount = 0;

  constructor(options: TracingOptions, parts: TracerParts) {
    this.#options = options;
    this.#parts = parts;
  }

  /** What a device is told, so that it samples the traces that the nodes sample. */
  sampling(device: string): Pick<Welcome, "traceSeed" | "traceShare"> {
    const traceShare = Math.floor(this.#options.sampler.ratio * TRACE_SHARES);
    return { traceSeed: traceSeed({ site: this.#parts.site, device }), traceShare };
  }

  idOf(
    device: string,
    { boot, seq, trace }: { readonly boot: number; readonly seq: number; readonly trace?: string },
  ): string {
    return trace ?? traceIdOf({ site: this.#parts.site, device, boot, seq });
  }

  /** These are on this disk. */
  synced(entries: readonly Entry[]): void {
    for (const entry of entries) this.#stored(entry);
  }

  /** These are on a second disk too; that may be told before synced(). */
  covered(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const trace = this.#stored(entry);
      if (trace !== undefined) this.#pass(trace, "replicate");
    }
  }

  /** The state has all up to this offset. */
  applied(offset: number): void {
    const waiting = this.#unapplied.findIndex((one) => one > offset);
    for (const one of this.#unapplied.splice(0, waiting < 0 ? this.#unapplied.length : waiting)) {
      const trace = this.#open.get(one);
      // The forwarder may have been told first.
      if (trace !== undefined && trace.find("apply") === undefined) this.#pass(trace, "apply");
    }
  }

  /** The forwarder takes it. Returns the W3C context of a trace that is kept. */
  forwarding({
    offset,
    record,
  }: {
    readonly offset: number;
    readonly record: LogRecord;
  }): string | undefined {
    this.applied(offset);
    // One of a backlog was let go, or came before this process.
    const trace = this.#open.get(offset) ?? this.#begin({ ...record, offset }, false);
    if (trace === undefined || trace.find("queue") !== undefined) return undefined;
    this.#pass(trace, "queue");
    return trace.reason && traceparent({ traceId: trace.id, spanId: trace.spanId("forward") });
  }

  /** The other broker has it, or has refused it for this reason. */
  forwarded(offset: number, refusal?: string): void {
    const trace = this.#open.get(offset);
    if (trace === undefined || trace.find("queue") === undefined || trace.find("forward") !== undefined)
      return;
    if (refusal !== undefined) trace.error = { hop: "forward", text: `refused: ${refusal}` };
    this.#pass(trace, "forward");
  }

  /** A command is one span. If its caller has a trace, the span joins that and follows its sampling. */
  commanded({ name, traceparent: context, ...command }: TracedCommand): void {
    const { sampler, tailSampler, slowMs, onSpans } = this.#options;
    const { device, startMs, error } = command;
    this.#commandCount += 1;
    const ownId = this.idOf(`${device}/command`, { boot: startMs, seq: this.#commandCount });
    const {
      traceId: id = ownId,
      parentId,
      isSampled = sampler.sampleTrace(id),
    } = parseTraceparent(context) ?? {};
    const durationMs = Math.max(0, this.#parts.clock.wallMs() - startMs);
    const isOdd = error !== undefined || durationMs >= slowMs;
    if (!isSampled && !(isOdd && tailSampler.sampleTrace(id))) return;
    const reason = isSampled ? "sampled" : error === undefined ? "slow" : "failed";
    const summary: TraceSummary = { ...command, id, kind: `command ${name}`, reason, durationMs };
    const span: Span = {
      traceId: id,
      spanId: spanIdOf(ownId, "command"),
      hop: "command",
      startMs,
      durationMs,
      ...(parentId && { parentId }),
      ...(error && { error }),
    };
    const view = (): Trace => ({ ...summary, spans: [{ ...span, isCritical: true }] });
    this.#keep({ id, reason, summary: () => summary, view }, reason);
    onSpans?.([span], summary);
  }

  traces(): TracesView {
    const hops = this.#samples.times(this.#parts.clock.wallMs());
    const traces = this.#allKept().map((trace) => trace.summary());
    return {
      isOn: true,
      verdict: verdictOf(hops),
      hops,
      traces: traces.sort((a, b) => b.startMs - a.startMs),
    };
  }

  trace(id: string): Trace {
    const trace = this.#allKept().find((one) => one.id === id);
    if (trace !== undefined) return trace.view();
    throw new TardigradeError(
      "NOT_FOUND",
      `This node has no trace ${id.slice(0, 32)}: it was not sampled, or ${KEPT_MAX} newer traces have ` +
        "replaced it. An OTLP receiver can keep traces longer.",
    );
  }

  #allKept(): KeptTrace[] {
    return Object.values(this.#kept).flat();
  }

  #stored(entry: Entry): MessageTrace | undefined {
    const known = this.#open.get(entry.offset);
    if (known !== undefined) return known;
    const trace = this.#begin(entry, true);
    if (trace === undefined) return undefined;
    this.#pass(trace, trace.message.isCopy ? "copy" : "store");
    if (this.#unapplied.push(entry.offset) > 2 * OPEN_MAX) this.#unapplied = this.#unapplied.slice(-OPEN_MAX);
    return trace;
  }

  /** With the device's hops. What is not new was judged, and its times were counted, when it was. */
  #begin(record: Stored, isNew: boolean): MessageTrace | undefined {
    const { device, body, offset, origin } = record;
    if (body.type !== "message" || !isTaken(body.message, "numbered")) return undefined;
    const { message } = body;
    const { site, node = "" } = this.#parts;
    const { kind, boot, seq } = message;
    const context = "traceparent" in message ? parseTraceparent(message.traceparent) : undefined;
    const trace = new MessageTrace({
      site,
      device,
      boot,
      seq,
      kind,
      node,
      isCopy: origin !== undefined,
      context,
    });
    const sentMs = Math.min(this.#sentMs(record, message), record.wallMs);
    const { callbackUs, batchUs } = kind === "telemetry" ? message : {};
    if (callbackUs !== undefined && batchUs !== undefined) {
      const dueMs = sentMs - batchUs / 1000;
      this.#count(trace.pass("callback", dueMs + Math.min(callbackUs, batchUs) / 1000, dueMs), isNew);
      this.#count(trace.pass("batch", sentMs), isNew);
    }
    this.#count(trace.pass("link", record.wallMs, sentMs), isNew);
    const error = errorOf(message);
    if (error !== undefined) trace.error = { hop: "link", text: error };
    const isSampled =
      context?.isSampled ?? (batchUs !== undefined || this.#options.sampler.sampleTrace(trace.id));
    if (isSampled) this.#keep(trace, "sampled");
    else this.#lookAtTail(trace, record.wallMs);
    if (trace.reason !== undefined && (trace.message.isCopy || !isNew))
      trace.toldCount = trace.spans().filter(({ hop }) => DEVICE_HOPS.has(hop)).length;
    this.#open.set(offset, trace);
    if (this.#open.size > OPEN_MAX) this.#letGo();
    return trace;
  }

  /** A quarter at once: a Map whose first key is deleted again and again gets slow to find it. */
  #letGo(): void {
    for (const offset of [...this.#open.keys()].slice(0, OPEN_MAX / 4)) this.#open.delete(offset);
  }

  /** A device's stamp is set right each minute; counted from the hello, its time strays by seconds a day. */
  #sentMs(record: Stored, message: Traced): number {
    if (message.hlc !== undefined) return Number(message.hlc >> 16n);
    const openUs = message.kind === "telemetry" ? (message.readings.at(-1)?.offsetUs ?? 0) : 0;
    const originMs = this.#parts.originMs(record.device, message.boot);
    return originMs === undefined ? record.wallMs : originMs + (message.uptimeUs + openUs) / 1000;
  }

  #pass(trace: MessageTrace, hop: Hop): void {
    const passed = trace.pass(hop, this.#parts.clock.wallMs());
    this.#count(passed, true);
    if (trace.reason === undefined) this.#lookAtTail(trace, passed.endMs);
    if (trace.reason === undefined) return;
    const spans = trace.spans();
    this.#options.onSpans?.(spans.slice(trace.toldCount), trace.summary());
    trace.toldCount = spans.length;
  }

  #count({ hop, startMs, endMs }: { hop: Hop; startMs: number; endMs: number }, isNew: boolean): void {
    if (!isNew) return;
    this.#samples.add(hop, startMs, endMs);
    this.#parts.meter.duration("tardigrade_hop_seconds", endMs - startMs, { hop });
  }

  #lookAtTail(trace: MessageTrace, nowMs: number): void {
    const isSlow = nowMs - (trace.find("link")?.startMs ?? nowMs) >= this.#options.slowMs;
    if ((!isSlow && trace.error === undefined) || !this.#options.tailSampler.sampleTrace(trace.id)) return;
    this.#keep(trace, trace.error === undefined ? "slow" : "failed");
    if (trace.error === undefined)
      this.#parts.logger.info("a message is slow", { device: trace.message.device, trace: trace.id });
  }

  #keep(trace: KeptTrace, reason: KeepReason): void {
    trace.reason = reason;
    if (this.#kept[reason].push(trace) > KEPT_MAX) this.#kept[reason].shift();
    this.#parts.meter.count("tardigrade_traces_total", { reason });
  }
}

/** What a message reports as gone wrong. */
function errorOf(message: Traced): string | undefined {
  switch (message.kind) {
    case "error":
      return errorCodeOf(message.code) ?? `error ${message.code}`;
    case "drop":
      return `${message.readings} readings dropped`;
    case "log":
      return message.level >= LOG_LEVELS.indexOf("error") ? message.text : undefined;
    case "event":
      return message.severity >= SEVERITIES.indexOf("error") ? message.name : undefined;
    case "telemetry":
      return undefined;
  }
}

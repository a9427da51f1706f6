/**
 * The hops of one message, as one node sees them; host/model/service/traces.ts draws how they follow each other.
 */
import { type MessageId, spanIdOf, traceIdOf } from "../../../../protocols/trace.ts";
import type { Hop, KeepReason, Span, Trace, TraceSummary } from "../../../model/service/traces.ts";

export const DEVICE_HOPS: ReadonlySet<Hop> = new Set(["callback", "batch", "link"]);

/** A hop's parent is the first of these that the message has passed here. */
const BEFORE: Readonly<Record<Hop, readonly Hop[]>> = {
  callback: [],
  batch: ["callback"],
  link: ["batch"],
  store: ["link"],
  replicate: ["store"],
  copy: ["link"],
  apply: ["store", "copy"],
  queue: ["apply", "store", "copy", "link"],
  forward: ["queue"],
  command: [],
};

interface Passed {
  readonly hop: Hop;
  readonly parent: Hop | undefined;
  readonly startMs: number;
  readonly endMs: number;
}

export interface TracedMessage extends MessageId {
  readonly kind: string;
  /** Another node heard it. */
  readonly isCopy: boolean;
  /** This node, where the site has several. */
  readonly node: string;
  /** The trace that the device has begun, which the message continues. */
  readonly context?: { readonly traceId: string; readonly parentId: string } | undefined;
}

export class MessageTrace {
  readonly message: TracedMessage;
  readonly id: string;
  /** The ids of spans come from this, because several messages may continue one trace. */
  readonly #ownId: string;
  readonly #passed: Passed[] = [];
  /** Undefined while it is not kept. */
  reason: KeepReason | undefined;
  error: { readonly hop: Hop; readonly text: string } | undefined;
  /** Spans that were handed on, or that another node hands on. */
  toldCount = 0;

  constructor(message: TracedMessage) {
    this.message = message;
    this.#ownId = traceIdOf(message);
    this.id = message.context?.traceId ?? this.#ownId;
  }

  find(hop: Hop): Passed | undefined {
    return this.#passed.find((one) => one.hop === hop);
  }

  /** It begins where its parent ended. Clocks of two machines may put that later; then it takes no time. */
  pass(hop: Hop, endMs: number, firstMs = endMs): Passed {
    const parent = this.#passed.findLast((one) => BEFORE[hop].includes(one.hop));
    const startMs = parent?.endMs ?? firstMs;
    const passed = { hop, parent: parent?.hop, startMs, endMs: Math.max(startMs, endMs) };
    this.#passed.push(passed);
    return passed;
  }

  /** Several nodes apply a message, so that hop's id has the node's name in it, as those of copies have. */
  spanId(hop: Hop): string {
    const isOnce = DEVICE_HOPS.has(hop) || hop === "store";
    return spanIdOf(this.#ownId, isOnce ? hop : `${hop} ${this.message.node}`);
  }

  spans(): Span[] {
    return this.#passed.map(({ hop, parent, startMs, endMs }) => ({
      traceId: this.id,
      spanId: this.spanId(hop),
      ...(this.message.context && { parentId: this.message.context.parentId }),
      ...(parent && { parentId: this.spanId(parent) }),
      ...(this.message.isCopy && parent === "link" && { linkId: this.spanId("store") }),
      ...(this.error?.hop === hop && { error: this.error.text }),
      hop,
      startMs,
      durationMs: endMs - startMs,
    }));
  }

  summary(): TraceSummary {
    const { device, kind, boot, seq } = this.message;
    const { id, reason = "sampled", error } = this;
    const startMs = this.#passed[0]?.startMs ?? 0;
    const durationMs = (this.#last()?.endMs ?? 0) - startMs;
    return { id, device, kind, boot, seq, reason, ...(error && { error: error.text }), startMs, durationMs };
  }

  view(): Trace {
    const critical = new Set<Hop>();
    for (let one = this.#last(); one !== undefined; one = one.parent && this.find(one.parent))
      critical.add(one.hop);
    const spans = this.spans().map((span) => ({ ...span, isCritical: critical.has(span.hop) }));
    return { ...this.summary(), spans };
  }

  #last(): Passed | undefined {
    return this.#passed.toSorted((a, b) => a.endMs - b.endMs).at(-1);
  }
}

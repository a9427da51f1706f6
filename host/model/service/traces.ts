/** The spans of a message's trace, and what the API shows of traces. See docs/reference/traces.md. */

export const HOPS = {
  callback: {
    what: "from when the callback was due until it recorded the reading",
    resource: "the board's CPU",
  },
  batch: { what: "until the app sent the batch", resource: "the app's sendBatch()" },
  link: { what: "in the board's outbox and in transit", resource: "the connection, or an outage of it" },
  store: { what: "until the message was on disk", resource: "the disk" },
  replicate: { what: "until a second node had the message", resource: "the other nodes" },
  copy: {
    what: "from the node that received the message to this node's disk",
    resource: "the network between nodes, or the disk",
  },
  apply: { what: "until state and history were updated", resource: "the gateway's CPU" },
  queue: { what: "until the forwarder picked the message up", resource: "the forwarder's backlog" },
  forward: { what: "until the upstream broker acknowledged the message", resource: "the upstream broker" },
  command: {
    what: "from a command's request until the device's response",
    resource: "the device, or its connection",
  },
} as const;
export type Hop = keyof typeof HOPS;
export const HOP_NAMES = Object.keys(HOPS) as Hop[];

/** Sampled by its id, or kept afterwards. */
export const KEEP_REASONS = ["sampled", "slow", "failed"] as const;
export type KeepReason = (typeof KEEP_REASONS)[number];

export interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentId?: string;
  /** A span that runs beside it on another node, and does not wait for it. */
  readonly linkId?: string;
  readonly hop: Hop;
  readonly error?: string;
  /** Milliseconds since 1970. */
  readonly startMs: number;
  readonly durationMs: number;
}

export interface TraceSummary {
  readonly id: string;
  readonly device: string;
  /** The message's kind, boot and sequence number. A command has its id as `seq`, or 0 if it failed. */
  readonly kind: string;
  readonly boot: number;
  readonly seq: number;
  readonly reason: KeepReason;
  /** What the device reported, or why the other broker refused it. */
  readonly error?: string;
  readonly startMs: number;
  readonly durationMs: number;
}

export interface Trace extends TraceSummary {
  /** As far as this node sees them; critical are those that lead to the last end. */
  readonly spans: readonly (Span & { readonly isCritical: boolean })[];
}

export interface HopTimes {
  readonly hop: Hop;
  readonly count: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly meanMs: number;
  /** Share of the time in which it had work; absent for hops that each device has for itself. */
  readonly busyShare?: number;
}

export interface TracesView {
  readonly isOn: boolean;
  /** Where the time is lost, in a sentence or two. */
  readonly verdict: string;
  /** Of all messages of the last minutes, kept or not; callback and batch of the sampled ones. */
  readonly hops: readonly HopTimes[];
  /** Newest first. */
  readonly traces: readonly TraceSummary[];
}

export interface TraceService {
  traces(): TracesView;
  /** Throws NOT_FOUND. */
  trace(id: string): Trace;
}

/** "0.25 ms", "31 ms", "4.2 s", "12 min". */
export function durationText(ms: number): string {
  if (ms < 999.5) return `${ms < 10 ? Number(ms.toFixed(2)) : Math.round(ms)} ms`;
  return ms < 120_000 ? `${Number((ms / 1000).toFixed(1))} s` : `${Math.round(ms / 60_000)} min`;
}

/** One packet on its way through QoS 2, and those that a receiver refused. */
import type { Clock, Dispose, OutgoingPacket, PacketRefusal } from "../seams.ts";
import type { PublishShape } from "./publish-packets.ts";

/** What was set aside is tried again so often, a packet a topic. */
export const ASIDE_RETRY_MS = 60_000;
/** A packet that ended so many connections while it alone was out is taken for refused. */
export const ENDS_MAX = 3;
/** Connections that ended at a packet before it goes after others, and alone. */
export const ENDS_SUSPECT = 2;
/** A publish that gets "quota exceeded" this often may be too large for that quota. */
export const QUOTA_TRIES = 3;

/** What the receiver said when it took the connection. */
export interface Peer extends PublishShape {
  readonly hasSession: boolean;
  readonly receiveMax: number;
  readonly packetBytesMax: number;
}

/** What the flows share with live messages; see send-line.ts. */
export interface SharedLine {
  readonly liveCount: number;
  readonly isOpening: boolean;
  has(messageId: number): boolean;
  /** Returns whether the rate limits allow a publish now. */
  mayPublish(): boolean;
  /** Notes a packet that needs an answer. A PUBREL has no `publishBytes`. */
  sent(messageId: number, publishBytes?: number, quotaSeconds?: number): void;
  /** Sends the live messages that fit into the window beside so many stored ones. */
  sendLive(storedCount: number): void;
}

export interface Flow {
  readonly messageId: number;
  readonly topic: string;
  readonly topicBytes: Uint8Array;
  readonly payload: Uint8Array;
  /** W3C context of its trace. */
  traceparent?: string | undefined;
  /** A held flow is acknowledged at QoS 1, but is sent again if the connection ends before the hold does. */
  phase: "storing" | "ready" | "sent" | "held" | "taken" | "release" | "released";
  /** Sent in an earlier connection: the receiver may have it. */
  isRepeated: boolean;
  /** Whether it is published anew once its release is on the disk. */
  isPublishedAnew: boolean;
  /** A PUBREL went out: a PUBLISH after it would be a new message (section 4.3.3). */
  wasReleased: boolean;
  /** Cannot be made smaller. */
  isWhole: boolean;
  wasAside: boolean;
  /** Connections that ended while it alone was out, and how many packets were taken before the first. */
  ends: number;
  takenBefore: number;
  /** Refusals that did not say what to do. */
  tries: number;
}

export function createFlow(messageId: number, topic: string, payload: Uint8Array): Flow {
  const topicBytes = new TextEncoder().encode(topic);
  const marks = {
    isRepeated: false,
    isPublishedAnew: false,
    wasReleased: false,
    isWhole: false,
    wasAside: false,
  };
  const counts = { ends: 0, takenBefore: 0, tries: 0 };
  return { messageId, topic, topicBytes, payload, phase: "storing", ...marks, ...counts };
}

/** It takes up the receiver's window. */
export function isOpen({ phase }: Flow): boolean {
  return phase !== "storing" && phase !== "ready" && phase !== "held";
}

export function halfOf({ payload }: Flow): NonNullable<PacketRefusal["size"]> {
  return { payloadBytesMax: Math.ceil(payload.length / 2), isKnown: false };
}

export function publishOf({ messageId, topic, payload }: Flow): OutgoingPacket {
  return { state: "publish", messageId, topic, payload };
}

/** Refused packets, each until it is taken back to be sent again. */
export class SetAside {
  readonly #flows = new Map<number, Flow>();
  readonly #clock: Clock;
  readonly #onRetry: () => void;
  #retry: Dispose | undefined;

  constructor(clock: Clock, onRetry: () => void) {
    this.#clock = clock;
    this.#onRetry = onRetry;
  }

  add(flow: Flow): void {
    this.#flows.set(flow.messageId, flow);
    this.#retry ??= this.#clock.alarm(
      ASIDE_RETRY_MS,
      () => {
        this.#retry = undefined;
        this.#onRetry();
      },
      { background: true },
    );
  }

  /** The oldest of each topic: where it is taken, the others follow. */
  oldest(): Flow[] {
    const topics = new Set<string>();
    return this.#take(({ topic, ends }) => {
      // It would end the connection each time.
      if (topics.has(topic) || ends >= ENDS_MAX) return false;
      topics.add(topic);
      return true;
    });
  }

  ofTopic(topic: string): Flow[] {
    return this.#take((flow) => flow.topic === topic);
  }

  close(): void {
    this.#retry?.();
  }

  #take(isWanted: (flow: Flow) => boolean): Flow[] {
    const taken = [...this.#flows.values()].filter(isWanted);
    for (const flow of taken) {
      this.#flows.delete(flow.messageId);
      flow.phase = "ready";
      flow.wasAside = true;
      flow.tries = 0;
    }
    return taken;
  }
}

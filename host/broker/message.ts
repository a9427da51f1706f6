/** A message on its way through the broker, shared by all queues that keep it. */
import type { Qos } from "./packets.ts";

/** Orders what happens at linked brokers (mesh/stamps.ts). */
export type Stamp = readonly [time: number, node: string];

export interface Message {
  readonly topic: string;
  /** The topic as UTF-8. */
  readonly topicBytes: Buffer;
  /** A view of a larger chunk until somebody keeps the message. */
  payload: Buffer;
  readonly qos: Qos;
  readonly retain: boolean;
  /** What travels with it, encoded (properties.ts). */
  readonly properties: Buffer | undefined;
  /** Expiry on the monotonic clock [MQTT-3.3.2-5]. */
  readonly expiresMs: number | undefined;
  /** The log-in that it is for. It is not stored, because only queues of that log-in keep the message. */
  readonly to?: string | undefined;
  /** Rises with each message, also across restarts. */
  readonly order: number;
  /** Queues that keep it, and the retained messages. */
  holders: number;
}

/** What a kept message takes beside its payload: objects, entries of maps. */
const OVERHEAD_BYTES = 300;

/** Bytes of messages that queues and the retained messages keep, each counted once. */
export class HeldMessages {
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  hold(message: Message): void {
    message.holders += 1;
    if (message.holders > 1) return;
    // A few bytes must not keep a chunk of 64 KB alive.
    if (message.payload.buffer.byteLength > 2 * message.payload.length)
      message.payload = Buffer.from(message.payload);
    this.#bytes += bytesOf(message);
  }

  release(message: Message): void {
    message.holders -= 1;
    if (message.holders === 0) this.#bytes -= bytesOf(message);
  }
}

export function bytesOf({ payload, topicBytes, properties }: Message): number {
  return payload.length + topicBytes.length + (properties?.length ?? 0) + OVERHEAD_BYTES;
}

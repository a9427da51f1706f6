/**
 * The last raw messages of a third-party device. They stay in memory, for `tardi device inspect` and to be
 * decoded again when the device's description changes.
 */
import { Allowance } from "./allowance.ts";
import type { Decode, Decoded } from "./decoder.ts";

const OF_TOPIC_MAX = 3;
const MESSAGES_MAX = 64;
/** The newest message may be larger, while the allowance of all devices lasts. */
const BYTES_MAX = 16_384;
/** A topic's earlier messages are kept only while the device's messages take less than this. */
const EARLIER_BYTES_MAX = 2048;

export interface KeptMessage {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly timeMs: number;
  readonly isRetained: boolean;
  /** When its states were true, or undefined if they do not count. */
  readonly statesMs: number | undefined;
  /** How to decode it again, or the result if a plugin decoded it. */
  readonly decode: Decode | Decoded;
  /** What applies to the whole message. */
  readonly note: string | undefined;
  /** False if its readings and events were not stored, for the reason in `note`. */
  readonly isStored: boolean;
}

/** A payload is kept as text where it is text, which takes half the memory of a small typed array. */
type Packed = Omit<KeptMessage, "payload"> & { readonly payload: Uint8Array | string };

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function keptMessagesAllowance(): Allowance {
  return new Allowance(BYTES_MAX);
}

export class KeptMessages {
  readonly #allowance: Allowance;
  /** The oldest is first. */
  readonly #messages: Packed[] = [];
  #bytes = 0;

  constructor(allowance: Allowance) {
    this.#allowance = allowance;
  }

  get newestFirst(): readonly KeptMessage[] {
    return this.#messages.toReversed().map(unpacked);
  }

  /** Returns the last message of each topic, the oldest first. */
  get lastOfTopics(): readonly KeptMessage[] {
    return this.#messages
      .filter(({ topic }, at) => this.#messages.findLastIndex((one) => one.topic === topic) === at)
      .map(unpacked);
  }

  add(message: KeptMessage): void {
    const [messages, heldBytes] = [this.#messages, this.#bytes];
    const kept = packed(message, messages.at(-1)?.topic);
    messages.push(kept);
    this.#bytes += kept.payload.length;
    const ofTopic = messages.reduce((count, { topic }) => count + Number(topic === message.topic), 0);
    const isTight = this.#bytes > EARLIER_BYTES_MAX || messages.length > MESSAGES_MAX;
    if (ofTopic > (isTight ? 1 : OF_TOPIC_MAX))
      this.#drop(messages.findIndex(({ topic }) => topic === message.topic));
    while (messages.length > MESSAGES_MAX || (this.#bytes > BYTES_MAX && messages.length > 1)) this.#drop(0);
    if (!this.#allowance.exchange(heldBytes, this.#bytes)) this.clear(heldBytes);
  }

  clear(heldBytes = this.#bytes): void {
    this.#allowance.exchange(heldBytes, 0);
    this.#messages.length = 0;
    this.#bytes = 0;
  }

  #drop(at: number): void {
    this.#bytes -= this.#messages.splice(at, 1)[0]?.payload.length ?? 0;
  }
}

function packed(message: KeptMessage, lastTopic: string | undefined): Packed {
  const { timeMs, isRetained, statesMs, decode, note, isStored } = message;
  const text = decoder.decode(message.payload);
  // The payload is a view of the socket's whole buffer.
  const payload = text.includes("\ufffd") ? new Uint8Array(message.payload) : text;
  // Equal topics share one string.
  const topic = message.topic === lastTopic ? lastTopic : message.topic;
  return { topic, payload, timeMs, isRetained, statesMs, decode, note, isStored };
}

function unpacked({ payload, ...rest }: Packed): KeptMessage {
  return { ...rest, payload: typeof payload === "string" ? encoder.encode(payload) : payload };
}

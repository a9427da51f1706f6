/**
 * The live messages of one type. A lane holds only the keys of what has changed, such as device ids, and
 * makes each message when the link can send it. So it never sends an outdated value, and cannot grow beyond
 * the number of keys.
 */
import { growingDelayMs } from "../../../../core/policy/growing-delay.ts";
import type { Clock, LiveMessage } from "../../../../io/seams.ts";
import { bytesOf, type UplinkFormat } from "../format.ts";
import type { UplinkMessage } from "../forwarder-message.ts";

/** A refusal may cost a connection, so each retry doubles the pause twice. */
const RETRY_MS = { first: 60_000, most: 3_600_000 };

export interface LaneOptions {
  readonly clock: Clock;
  readonly format: UplinkFormat;
  /** Returns the room for messages in a batch, or undefined if there are no batches. */
  readonly batchBytes: () => number | undefined;
  /** Returns undefined if there is nothing to say about the key any more. */
  readonly messageOf: (key: string) => UplinkMessage | undefined;
  readonly onOutcome: (topic: string, refusal: string | undefined) => void;
}

export class Lane {
  readonly #options: LaneOptions;
  readonly #due = new Set<string>();
  /** The keys whose messages the broker has refused. They wait for the next retry. */
  readonly #refused = new Set<string>();
  #ready: LiveMessage[] = [];
  #hasSucceeded = false;
  #retries = 0;
  #retryMs: number | undefined;

  constructor(options: LaneOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#due.size === 0;
  }

  get hasSucceeded(): boolean {
    return this.#hasSucceeded;
  }

  /** The broker has refused messages of this type, and has accepted none. */
  get isRefused(): boolean {
    return this.#retries > 0 && !this.#hasSucceeded;
  }

  add(key: string): void {
    if (!this.#refused.has(key)) this.#due.add(key);
  }

  forget(key: string): void {
    this.#due.delete(key);
    this.#refused.delete(key);
  }

  /** Cancels the messages that were prepared for an earlier connection, so that they are prepared again. */
  reset(): void {
    for (const message of this.#ready.splice(0)) message.done("again");
  }

  next(): LiveMessage | undefined {
    if (this.#retryMs !== undefined && this.#options.clock.monotonicMs() >= this.#retryMs) {
      this.#retryMs = undefined;
      for (const key of this.#refused) this.#due.add(key);
      this.#refused.clear();
    }
    const isPaused = this.isRefused && this.#retryMs !== undefined;
    if (this.#ready.length === 0 && !this.isEmpty && !isPaused) this.#ready = this.#take();
    return this.#ready.shift();
  }

  #take(): LiveMessage[] {
    const { format, batchBytes, messageOf } = this.#options;
    const bytesMax = batchBytes();
    const taken = new Map<string, UplinkMessage>();
    let bytes = 0;
    for (const key of this.#due) {
      const message = messageOf(key);
      bytes += message === undefined ? 0 : bytesOf(message.json) + ",".length;
      if (taken.size > 0 && bytes > (bytesMax ?? 0)) break;
      this.#due.delete(key);
      if (message !== undefined) taken.set(key, message);
    }
    if (taken.size === 0) return [];
    return format.live([...taken.values()], bytesMax !== undefined).map((publish) => ({
      ...publish,
      done: (outcome) => this.#done([...taken.keys()], publish.topic, outcome),
    }));
  }

  #done(keys: readonly string[], topic: string, outcome: Parameters<LiveMessage["done"]>[0]): void {
    const { clock, onOutcome } = this.#options;
    if (outcome === "again") {
      // They go first, so that the link sees whether the same message ends the next connection too.
      const later = [...this.#due];
      this.#due.clear();
      for (const key of [...keys, ...later]) this.add(key);
    } else if (outcome === "accepted") {
      this.#hasSucceeded = true;
      if (this.#refused.size === 0) onOutcome(topic, undefined);
    } else {
      for (const key of keys) {
        this.#due.delete(key);
        this.#refused.add(key);
      }
      if (this.#retryMs === undefined) {
        this.#retryMs = clock.monotonicMs() + growingDelayMs(RETRY_MS, 2 * this.#retries);
        this.#retries += 1;
      }
      onOutcome(topic, outcome.refused);
    }
  }
}

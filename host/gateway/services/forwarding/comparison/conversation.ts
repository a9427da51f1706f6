/** Sends the comparison's messages to the fleet server, and waits for their confirmations and answers. */

import type { Confirmation } from "../../../../../protocols/uplink.ts";
import type { Clock, LiveMessage, Random } from "../../../../io/seams.ts";
import { bytesOf, type Publish, type UplinkFormat } from "../format.ts";
import { type UplinkMessage, uplinkMessage } from "../forwarder-message.ts";
import { isAnswer } from "./answers.ts";
import { type Answers, LIST_MAX, type Question, type Step } from "./questions.ts";

const POLL_MS = 250;
/** A message that the server has not confirmed after so many tries ends the round. */
const TRIES_MAX = 5;
/** A question needs at most about this much beside its list. */
const QUESTION_BYTES = 350;

/** The round cannot go on, and is tried again later. */
export class Interrupted extends Error {}

export interface ConversationParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly format: UplinkFormat;
  /** Returns the room for messages in a batch. */
  readonly roomBytes: () => number;
  readonly wake: () => void;
}

/** It lasts for one round. Once it has ended, its methods reject with Interrupted. */
export class Conversation {
  readonly #parts: ConversationParts;
  readonly #queue: LiveMessage[] = [];
  #asked: { readonly number: number; body?: unknown } | undefined;
  #hasEnded = false;

  constructor(parts: ConversationParts) {
    this.#parts = parts;
  }

  next(): LiveMessage | undefined {
    return this.#queue.shift();
  }

  answered(answer: Confirmation["answer"]): void {
    if (this.#asked !== undefined && this.#asked.number === answer?.number) this.#asked.body = answer.body;
  }

  end(): void {
    this.#hasEnded = true;
  }

  /** Only one question may be open at a time. */
  async ask<S extends Step>(step: S, question: Question<S>): Promise<Answers[S]> {
    const asked: { number: number; body?: unknown } = { number: this.#parts.random.u32() };
    this.#asked = asked;
    await this.send([uplinkMessage({ type: "compare", number: asked.number, step, ...question })]);
    if (asked.body === undefined) throw new Error(`the server has not answered the question "${step}"`);
    if (!isAnswer(step, asked.body))
      throw new Error(`the server's answer to the question "${step}" is not valid`);
    return asked.body;
  }

  /** Resolves when the server has confirmed the messages, or the broker has refused them for good. */
  async send(messages: readonly UplinkMessage[]): Promise<void> {
    this.#mustGoOn();
    const { format, roomBytes } = this.#parts;
    const batches = this.pages(messages, ({ json }) => json).map((page) => format.stored(page, true));
    const publishes = batches.flatMap(({ topic, payload }) => {
      const size = { payloadBytesMax: roomBytes(), isKnown: true };
      const pieces = payload.length > size.payloadBytesMax ? format.split(payload, size) : undefined;
      return (pieces ?? [payload]).map((piece) => ({ topic, payload: piece }));
    });
    await Promise.all(publishes.map((publish) => this.#deliver(publish)));
    this.#mustGoOn();
  }

  /** Divides a list into pages that each fit into a batch. */
  pages<T>(items: readonly T[], jsonOf: (item: T) => string = JSON.stringify, countMax = LIST_MAX): T[][] {
    const pages: T[][] = [];
    let room = 0;
    for (const item of items) {
      const bytes = bytesOf(jsonOf(item)) + ",".length;
      if (bytes > room || pages.at(-1)?.length === countMax) {
        pages.push([]);
        room = this.#parts.roomBytes() - QUESTION_BYTES;
      }
      pages.at(-1)?.push(item);
      room -= bytes;
    }
    return pages;
  }

  /**
   * Returns how many entries of this size an answer may have. The broker's limit holds in both directions.
   */
  limitFor(entryBytes: number): number {
    return Math.min(Math.max(1, Math.floor(this.#parts.roomBytes() / entryBytes)), LIST_MAX);
  }

  async sleep(ms: number): Promise<void> {
    await new Promise<void>((resolve) => this.#parts.clock.alarm(ms, resolve, { background: true }));
    this.#mustGoOn();
  }

  async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.sleep(POLL_MS);
  }

  async #deliver(publish: Publish): Promise<void> {
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const outcome = await new Promise((done) => {
        this.#queue.push({ ...publish, done });
        this.#parts.wake();
      });
      if (outcome !== "again") return;
      this.#mustGoOn();
    }
    throw new Error("the server does not confirm its messages");
  }

  #mustGoOn(): void {
    if (this.#hasEnded) throw new Interrupted();
  }
}

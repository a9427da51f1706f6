/**
 * An actor's messages in the order in which they came, and senders that wait for room. It outlives restarts.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { Fifo } from "../../concurrency/fifo.ts";
import { whole } from "../../concurrency/space.ts";
import { oneOf } from "../../concurrency/waiting.ts";
import type { CallContext } from "../../core/policy/context.ts";
import type { Reply } from "./runtime.ts";
import type { Starters } from "./starters.ts";
import type { SpawnOptions } from "./types.ts";

const SENDERS_MAX = 65_536;

export interface Envelope {
  readonly name: string;
  readonly message: unknown;
  readonly reply: Reply | undefined;
  readonly starters: Starters;
  /** The sender's context. A message without one is handled in the empty context of the actor's turn. */
  readonly context: CallContext;
}

export class Mailbox {
  readonly #actor: string;
  readonly #max: number;
  readonly #dropsOldest: boolean;
  readonly #envelopes = new Fifo<Envelope>();
  readonly #senders = new Map<Envelope, Reply>();

  constructor(actor: string, { mailboxMax = 1024, whenFull = "refuse" }: SpawnOptions) {
    this.#actor = actor;
    this.#max = whole("mailboxMax", mailboxMax, { min: 1, max: 2 ** 24 });
    this.#dropsOldest = oneOf("whenFull", whenFull, ["refuse", "drop-oldest"]) === "drop-oldest";
  }

  get count(): number {
    return this.#envelopes.count;
  }

  offer(envelope: Envelope): boolean {
    if (this.#envelopes.count >= this.#max) {
      if (!this.#dropsOldest) return false;
      this.#envelopes.shift()?.reply?.reject(this.fullError());
    }
    this.#envelopes.push(envelope);
    return true;
  }

  /** Resolves `sender` when the envelope is in. Returns what withdraws it until then. */
  offerWhenRoom(envelope: Envelope, sender: Reply): () => void {
    if (this.offer(envelope)) sender.resolve(undefined);
    else if (this.#senders.size >= SENDERS_MAX) sender.reject(this.fullError());
    else this.#senders.set(envelope, sender);
    return () => void this.#senders.delete(envelope);
  }

  take(): Envelope | undefined {
    if (this.#senders.size > 0) this.#admit();
    return this.#envelopes.shift();
  }

  rejectAll(error: () => unknown): void {
    for (const sender of this.#senders.values()) sender.reject(error());
    this.#senders.clear();
    while (this.count > 0) this.take()?.reply?.reject(error());
  }

  fullError(): TardigradeError {
    const message = `The mailbox of "${this.#actor}" is full with ${this.#max} messages; await send(), or raise mailboxMax.`;
    return new TardigradeError("QUEUE_FULL", message);
  }

  #admit(): void {
    const [envelope, sender] = this.#senders.entries().next().value as [Envelope, Reply];
    this.#senders.delete(envelope);
    this.#envelopes.push(envelope);
    sender.resolve(undefined);
  }
}

/** A channel within one thread: its buffer, and those who wait to send and to receive, the oldest first. */
import { TardigradeError } from "../../../protocols/error.ts";
import { Fifo } from "../../concurrency/fifo.ts";

const WAITERS_MAX = 65_536;

/** A case of a select that waits. */
export interface Waiter {
  /** What it sends; undefined if it receives. */
  readonly value: unknown;
  /**
   * Takes the select out of all queues and completes it with what was passed, or undefined for a closed
   * channel. False when another thread has completed it first.
   */
  complete(passed: unknown): boolean;
}

export class LocalQueues {
  readonly capacity: number;
  readonly buffer = new Fifo<unknown>();
  isClosed = false;
  readonly #senders = new Set<Waiter>();
  readonly #receivers = new Set<Waiter>();

  constructor(capacity: number) {
    this.capacity = capacity;
  }

  isReady(isSend: boolean): boolean {
    if (this.isClosed) return true;
    if (isSend) return this.#receivers.size > 0 || this.buffer.count < this.capacity;
    return this.#senders.size > 0 || this.buffer.count > 0;
  }

  trySend(value: unknown): boolean {
    if (this.isClosed) return false;
    if (this.#receivers.size > 0 && this.#handOver(value)) return true;
    if (this.buffer.count === this.capacity) return false;
    this.buffer.push(value);
    return true;
  }

  tryReceive(): unknown {
    if (this.#senders.size > 0) this.#admit();
    return this.buffer.shift();
  }

  mustHaveRoom(): void {
    if (this.#senders.size + this.#receivers.size >= WAITERS_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${WAITERS_MAX} sends and receives are waiting on this channel, which is the limit; await some first.`,
      );
  }

  queueOf({ value }: Waiter): Set<Waiter> {
    return value === undefined ? this.#receivers : this.#senders;
  }

  /** False when it was closed before. */
  close(): boolean {
    if (this.isClosed) return false;
    this.isClosed = true;
    for (const queue of [this.#receivers, this.#senders])
      for (const waiter of queue) waiter.complete(undefined);
    return true;
  }

  #handOver(value: unknown): boolean {
    for (const receiver of this.#receivers) if (receiver.complete(value)) return true;
    return false;
  }

  #admit(): void {
    for (const sender of this.#senders)
      if (sender.complete(sender.value)) return this.buffer.push(sender.value);
  }
}

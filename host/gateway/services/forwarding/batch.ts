/** Gathers stored messages until they fill a publish, or until the first has waited long enough. */
import type { Clock, Dispose } from "../../../io/seams.ts";
import { bytesOf } from "./format.ts";
import type { StoredRecord, UplinkMessage } from "./forwarder-message.ts";

/** A site's journal names every message of every open batch in one log record. */
const MESSAGES_MAX = 200;
const SKIPPED_MAX = 10_000;

export interface BatchOptions {
  readonly bytes: number;
  readonly waitMs: number;
}

export class Batch {
  readonly records: StoredRecord[] = [];
  readonly messages: UplinkMessage[] = [];
  /** The records between them that are not forwarded. The journal must not pass them before the batch. */
  readonly skipped: number[] = [];
  readonly close: Dispose;
  #roomBytes: number;
  #isDue = false;

  constructor({ bytes, waitMs }: BatchOptions, clock: Clock, onDue: () => void) {
    this.#roomBytes = bytes;
    const due = (): void => {
      this.#isDue = true;
      onDue();
    };
    this.close = clock.alarm(waitMs, due, { background: true });
  }

  get isDue(): boolean {
    return this.#isDue;
  }

  /** Returns false if the batch is full. It always takes its first message, however large that is. */
  add(stored: StoredRecord, message: UplinkMessage | undefined): boolean {
    if (this.messages.length >= MESSAGES_MAX || this.skipped.length >= SKIPPED_MAX) return false;
    if (message === undefined) this.skipped.push(stored.offset);
    else {
      const bytes = bytesOf(message.json) + ",".length;
      if (bytes > this.#roomBytes && this.messages.length > 0) return false;
      this.#roomBytes -= bytes;
      this.records.push(stored);
      this.messages.push(message);
    }
    return true;
  }
}

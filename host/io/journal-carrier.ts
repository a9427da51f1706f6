/**
 * Lets the gateway's log carry small records of the broker's journal, so that one sync makes both durable.
 * broker/journal.ts explains how they get back into the journal.
 */

/** What the log offers. */
export interface JournalCarrier {
  /** The offset from which the next records stand. */
  readonly end: number;
  /** The log has records that wait for a sync. */
  readonly isFilling: boolean;
  /** Messages wait outside the log for its next shared sync. */
  readonly willFill?: boolean;
  /** How long a steady stream may wait for a shared sync. */
  readonly delayMs: number;
  /** Begins that sync now. */
  hurry(): void;
}

/** What the journal offers. */
export interface CarriedJournal {
  /** The log must not delete what it has from this offset on. */
  readonly neededFrom: number;
  /**
   * The log is about to sync. `carry` adds a record and resolves when that is durable, or throws if it has no
   * room.
   */
  collect(carry: (record: Uint8Array) => Promise<void>): void;
  /** Returns the function that ends the carrying. */
  attach(carrier: JournalCarrier): () => void;
}

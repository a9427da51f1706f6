/**
 * Store for projections of the segment log. Two implementations, memory and LMDB, pass one conformance suite.
 * Keys are text, ordered by their UTF-8 bytes; values are bytes. A transaction is atomic: all of it is there
 * after a crash, or none, and the projections write the log offset they have applied in the same transaction
 * as its effects.
 */
export interface StateReader {
  get(key: string): Uint8Array | undefined;
  /** Entries with from <= key < to, in order (or reversed), at most `limit`. */
  range(options: RangeOptions): Iterable<readonly [key: string, value: Uint8Array]>;
}

export interface RangeOptions {
  readonly from: string;
  readonly to: string;
  readonly limit?: number;
  readonly reverse?: boolean;
  /** Leaves out the chunks that have moved into the history's files (files/filed-state.ts). */
  readonly withoutFiles?: boolean;
}

export interface StateTransaction extends StateReader {
  put(key: string, value: Uint8Array): void;
  /** Like put(), but the caller never changes the value again, so the store need not copy it. */
  adopt?(key: string, value: Uint8Array): void;
  delete(key: string): void;
}

export type Work = (transaction: StateTransaction) => void;

/** A key without a value is deleted. */
export type Change = readonly [key: string, value: Uint8Array | undefined];

export interface StateStore extends StateReader {
  /**
   * Runs `work` synchronously; a throw rolls back. Resolves when committed (visible), not necessarily synced.
   * One that is large changes more than a store should keep in memory.
   */
  transaction(
    work: (transaction: StateTransaction) => void,
    options?: { readonly isLarge?: boolean },
  ): Promise<void>;
  /** Is a transaction of changes that nobody alters meanwhile, so the store may take them in several turns. */
  commit?(changes: Iterable<Change>): Promise<void>;
  /** Resolves when everything committed before is durable. */
  flush(): Promise<void>;
  /** Returns the size on disk of what has been flushed, without the free pages that are used again. */
  usedBytes?(): number;
  close(): Promise<void>;
}

/** Puts a value that the caller never changes again. A checkpoint would otherwise be in memory four times. */
export function handOver(transaction: StateTransaction, key: string, value: Uint8Array): void {
  if (transaction.adopt === undefined) transaction.put(key, value);
  else transaction.adopt(key, value);
}

export function applyChanges(transaction: StateTransaction, changes: Iterable<Change>): void {
  for (const [key, value] of changes)
    if (value === undefined) transaction.delete(key);
    else handOver(transaction, key, value);
}

/** Makes the changes in one transaction, without copying them where the store can. */
export function commitTo(store: StateStore, changes: Iterable<Change>): Promise<void> {
  return store.commit?.(changes) ?? store.transaction((transaction) => applyChanges(transaction, changes));
}

/** Reads a range in pages of `size` entries. The store may change between two pages. */
export function* pagesIn(
  reader: StateReader,
  range: Omit<RangeOptions, "limit" | "reverse">,
  size: number,
): Generator<(readonly [key: string, value: Uint8Array])[]> {
  for (let { from } = range; ;) {
    const page = [...reader.range({ ...range, from, limit: size })];
    if (page.length > 0) yield page;
    if (page.length < size) return;
    from = `${page.at(-1)?.[0]}\0`;
  }
}

/** Yields the entries of pagesIn() one by one. */
export function* entriesIn(
  ...pages: Parameters<typeof pagesIn>
): Generator<readonly [key: string, value: Uint8Array]> {
  for (const page of pagesIn(...pages)) yield* page;
}

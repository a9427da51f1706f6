/** A damaged state database: which of its entries are intact, and where others are missing. */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { isWithin, type KeyRange, LmdbPages, type PageEntry } from "../../store/lmdb-pages.ts";
import { DATABASE, LMDB_KEY_BYTES_MAX } from "../../store/lmdb-state.ts";
import type { StateStore, StateTransaction } from "../../store/state-store.ts";
import { HISTORY_SUMS_KEY, StateSums, SUMS_KEY } from "../../store/state-sums.ts";
import { isHistory, isReadable } from "./state-entries.ts";

const BATCH = 2000;

export class DamagedState implements Disposable {
  readonly pages: LmdbPages;
  /** Entries in these ranges could not be reached. */
  readonly gaps: KeyRange[] = [];
  /** The entries that were found damaged, with their values. */
  readonly damaged = new Map<string, Uint8Array>();
  /** These keys were never written, so no copy of them is wanted either. */
  readonly #foreign = new Set<string>();
  readonly #file: number;
  /** The part of the checksums that no damaged entry explains. It is undefined if there are none. */
  #remainder: StateSums | undefined;

  constructor(path: string) {
    this.#file = openSync(join(path, DATABASE), "r");
    this.pages = new LmdbPages({
      sizeBytes: fstatSync(this.#file).size,
      read: (offset, length) => {
        const bytes = new Uint8Array(length);
        try {
          readSync(this.#file, bytes, 0, length, offset);
        } catch {
          // A sector that the disk cannot read stays zero, and fails its checks.
        }
        return bytes;
      },
    });
  }

  /** Yields the entries to keep. The other members tell the damage after this has run. */
  *intact(): Generator<readonly [key: string, value: Uint8Array]> {
    for (const { key, read } of this.pages.current(this.gaps)) {
      const stored = key === SUMS_KEY ? StateSums.decode(read()) : undefined;
      if (stored === undefined) this.#remainder?.change(Buffer.from(key), read(), undefined);
      else if (stored.commit === this.pages.commit) this.#remainder = stored.sums;
    }
    for (const { key, read } of this.pages.current([])) {
      if (!isStorable(key)) continue;
      const value = read();
      const verdict = this.#remainder?.verdictOn(Buffer.from(key), value) ?? "unknown";
      const isLocated = verdict === "changed" || verdict === "foreign";
      if (isLocated) this.#remainder?.clear(Buffer.from(key));
      // The repaired database has sums of its own.
      if (key === HISTORY_SUMS_KEY) continue;
      if (verdict === "foreign") this.#foreign.add(key);
      const isWellFormed = isReadable(key, value) && (verdict === "intact" || !isZeroedText(key, value));
      if (isLocated || !isWellFormed) this.damaged.set(key, value);
      // An intact chunk may have replaced a damaged one, and then it only lacks readings.
      if (isWellFormed && (!isLocated || (verdict === "changed" && isHistory(key)))) yield [key, value];
    }
  }

  /** Entries may be missing that are not in `damaged`. */
  get hasUnknownLosses(): boolean {
    return this.gaps.length > 0 || this.#remainder?.isZero === false;
  }

  get hasLosses(): boolean {
    return this.hasUnknownLosses || this.damaged.size > 0;
  }

  /** Returns whether the damage can be the reason that a key is absent. */
  mayHaveLost(key: string): boolean {
    return (
      this.damaged.has(key) ||
      this.gaps.some((gap) => isWithin(key, gap)) ||
      this.#remainder?.verdictOn(Buffer.from(key)) === "changed"
    );
  }

  /** Returns the copies of lost entries that other pages have. They may be out of date. */
  copies(): PageEntry[] {
    return this.pages.anywhere(({ key, read }) => {
      if (key === HISTORY_SUMS_KEY) return false;
      if (!isStorable(key) || this.#foreign.has(key) || !this.mayHaveLost(key)) return false;
      const [value, damaged] = [read(), this.damaged.get(key)];
      return (
        isReadable(key, value) &&
        !isZeroedText(key, value) &&
        (damaged === undefined || Buffer.compare(value, damaged) !== 0)
      );
    });
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }
}

/** Does the work for each item, in transactions of a bounded size. */
export async function inBatches<Item>(
  store: StateStore,
  items: Iterable<Item>,
  work: (transaction: StateTransaction, item: Item) => void,
): Promise<void> {
  const batch: Item[] = [];
  const commit = (): Promise<void> =>
    store.transaction((transaction) => {
      for (const item of batch.splice(0)) work(transaction, item);
    });
  for (const item of items) if (batch.push(item) === BATCH) await commit();
  await commit();
}

function isStorable(key: string): boolean {
  return key !== SUMS_KEY && Buffer.byteLength(key) <= LMDB_KEY_BYTES_MAX;
}

/** The gateway's own entries are text, so a zero in one comes from a damaged sector. */
function isZeroedText(key: string, value: Uint8Array): boolean {
  return key.startsWith("gateway/") && value.includes(0);
}

/**
 * Checksums over all entries of a state database, which LMDB does not have. Each commit subtracts the CRC of
 * what it replaces and adds the CRC of what it writes, so damage still shows after its entry was overwritten.
 *
 * The keys fall into buckets. Each bucket has the sum of its entries' CRCs, and a second sum in which each
 * CRC is multiplied by a hash of its key. If one entry of a bucket has changed, the two differences name its
 * key.
 *
 * The history has further sums of its own, so that a start can check all other entries without reading it.
 * They are an ordinary entry to earlier versions, which leave them out of date. So if they do not fit, that
 * proves no damage, and the whole database is checked.
 *
 *   stored   two u32 for each bucket, the number of the commit f64, the CRC-32 of these u32     little-endian
 */
import { crc32 } from "../../protocols/crc.ts";
import { checksumOf } from "./checksum.ts";
import { BLOCKS_PREFIX } from "./history/batches.ts";
import { fullPrefix, OPEN_PREFIX, STREAMS } from "./history/streams.ts";

/** The sums are an entry of the database, which its readers never see. */
export const SUMS_KEY = "\0checksums";
export const HISTORY_SUMS_KEY = "\0checksums-of-history";
/** The entries with these prefixes have checksums of their own, which each read verifies. */
export const HISTORY_PREFIXES = [BLOCKS_PREFIX, OPEN_PREFIX, ...STREAMS.map(fullPrefix)].sort();
const BUCKETS = 64;
const COMMIT_AT = 8 * BUCKETS;
const CRC_AT = COMMIT_AT + 8;

export interface StoredSums {
  readonly sums: StateSums;
  /** If LMDB has a later commit, a version without checksums has written since, and the sums mean nothing. */
  readonly commit: number;
}

export function isHistoryKey(key: string): boolean {
  return HISTORY_PREFIXES.some((prefix) => key.startsWith(prefix));
}

export class StateSums {
  readonly #words = new Int32Array(2 * BUCKETS);

  /** Returns undefined if the bytes are damaged. */
  static decode(bytes: Uint8Array): StoredSums | undefined {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    if (bytes.length !== CRC_AT + 4 || view.getUint32(CRC_AT, true) !== crc32(bytes.subarray(0, CRC_AT)))
      return undefined;
    const sums = new StateSums();
    for (const at of sums.#words.keys()) sums.#words[at] = view.getInt32(4 * at, true);
    return { sums, commit: view.getFloat64(COMMIT_AT, true) };
  }

  encode(commit: number): Uint8Array {
    const bytes = new Uint8Array(CRC_AT + 4);
    const view = new DataView(bytes.buffer);
    for (const [at, word] of this.#words.entries()) view.setInt32(4 * at, word, true);
    view.setFloat64(COMMIT_AT, commit, true);
    view.setUint32(CRC_AT, crc32(bytes.subarray(0, CRC_AT)), true);
    return bytes;
  }

  copy(): StateSums {
    const copy = new StateSums();
    copy.#words.set(this.#words);
    return copy;
  }

  add(other: StateSums): void {
    for (const [at, word] of other.#words.entries()) this.#words[at] = (this.#words[at] as number) + word;
  }

  /** Undefined stands for no entry. */
  change(key: Uint8Array, before: Uint8Array | undefined, after: Uint8Array | undefined): void {
    const { at, hash, sum, weighted } = this.#bucketOf(key);
    const difference =
      (after === undefined ? 0 : checksumOf(after, hash)) -
      (before === undefined ? 0 : checksumOf(before, hash));
    this.#words[at] = sum + difference;
    this.#words[at + 1] = weighted + Math.imul(difference, hash);
  }

  /**
   * This holds for the stored sums of an intact database, after each of its entries was removed from them.
   */
  get isZero(): boolean {
    return this.#words.every((word) => word === 0);
  }

  /**
   * Judges a key by what remains after all entries were removed. It is `changed` if it alone explains the
   * remainder, and `foreign` if it was never written, as when a bit of the key has flipped.
   */
  verdictOn(key: Uint8Array, value?: Uint8Array): "intact" | "unknown" | "changed" | "foreign" {
    const { hash, sum, weighted } = this.#bucketOf(key);
    if (sum === 0 && weighted === 0) return "intact";
    if (Math.imul(sum, hash) !== weighted) return "unknown";
    return value !== undefined && ((sum + crc32(value, hash)) | 0) === 0 ? "foreign" : "changed";
  }

  /** Empties the bucket of a key whose damage is accounted for. */
  clear(key: Uint8Array): void {
    const { at } = this.#bucketOf(key);
    this.#words.fill(0, at, at + 2);
  }

  #bucketOf(key: Uint8Array): { at: number; hash: number; sum: number; weighted: number } {
    const crc = crc32(key);
    const at = 2 * (crc % BUCKETS);
    // The low bits of a product depend only on the low bits of the hash, so those must differ within a
    // bucket.
    const hash = ((crc >>> 5) | (crc << 27) | 1) >>> 0;
    return { at, hash, sum: this.#words[at] as number, weighted: this.#words[at + 1] as number };
  }
}

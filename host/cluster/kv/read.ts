/**
 * Reads of the machine's keys. They are no commands: whoever wants a linearizable one first makes sure, by
 * Raft's ReadIndex, that the machine has applied far enough. A read is one moment's: what it returns was all
 * there at the revision that it says.
 */
import type { StateReader } from "../../store/state-store.ts";
import { u53At } from "../bytes.ts";
import { DATA, DATA_END, decodeMeta, META, RECORD_BYTES } from "./layout.ts";

export const READ_KEYS_MAX = 10_000;
/** Values of one read; the entry that reaches it is the last. */
export const READ_BYTES_MAX = 4_194_304;
/** Entries that are fetched at a time, so that no read holds much more than it returns. */
const PAGE = 64;

export interface KvItem {
  readonly key: string;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of puts since the key was created. */
  readonly version: number;
  /** The id of the key's lease, or 0 if it has none. */
  readonly lease: number;
}

export interface KvRange {
  readonly items: readonly KvItem[];
  /** Whether the range has more keys. Continue after the last key, or before it if the order is reversed. */
  readonly more: boolean;
  readonly revision: number;
}

/** Selects the keys with from <= key < to, in UTF-8 order. An empty or absent `to` means no upper limit. */
export interface KvRangeOptions {
  readonly from: string;
  readonly to?: string;
  /** The maximum number of keys to return, from 1 to READ_KEYS_MAX, which is the default. */
  readonly limit?: number;
  /** Whether to begin with the last key. */
  readonly reverse?: boolean;
}

export const RANGE_OPTIONS = { from: "string", to: "string", limit: "number", reverse: "boolean" };

/** Revision of the store; what watching goes on from is one more. */
export function revisionOf(reader: StateReader): number {
  const stored = reader.get(META);
  return stored === undefined ? 0 : decodeMeta(stored).revision;
}

export function readKey(reader: StateReader, key: string): KvItem | undefined {
  const record = reader.get(DATA + key);
  return record === undefined ? undefined : itemOf(key, record);
}

export function readRange(reader: StateReader, options: KvRangeOptions): KvRange {
  const { limit = READ_KEYS_MAX, reverse = false } = options;
  if (!Number.isInteger(limit) || limit < 1 || limit > READ_KEYS_MAX)
    throw new RangeError(`limit: 1 to ${READ_KEYS_MAX}`);
  const items: KvItem[] = [];
  const revision = revisionOf(reader);
  let bytes = 0;
  let from = DATA + options.from;
  let to = options.to === undefined || options.to === "" ? DATA_END : DATA + options.to;
  for (;;) {
    const page = Math.min(PAGE, limit - items.length);
    const found = [...reader.range({ from, to, limit: page + 1, reverse })];
    for (const [index, [stored, record]] of found.entries()) {
      if (index === page) break;
      const item = itemOf(stored.slice(DATA.length), record);
      items.push(item);
      bytes += item.value.length;
      if (items.length === limit || bytes >= READ_BYTES_MAX)
        return { items, more: index + 1 < found.length, revision };
    }
    const last = found[page - 1]?.[0];
    if (found.length <= page || last === undefined) return { items, more: false, revision };
    if (reverse) to = last;
    // The least text behind it.
    else from = `${last}\u0000`;
  }
}

function itemOf(key: string, record: Uint8Array): KvItem {
  return {
    key,
    value: record.subarray(RECORD_BYTES),
    createRevision: u53At(record, 0),
    modRevision: u53At(record, 8),
    version: u53At(record, 16),
    lease: u53At(record, 24),
  };
}

/**
 * Reads a damaged LMDB file without LMDB, which would follow every number that it finds there. A damaged page
 * then costs only its own entries. The layout is that of mdb.c in the lmdb package, data version 2:
 *
 *   page   0 number u64   8 commit u64   16 pad u16   18 flags u16   20 lower u16   22 upper u16
 *          24 offset of each node u16 ...
 *   node   0 value bytes or child page u32   4 flags u16   6 key bytes u16   8 key
 *          then the value, or the number of the page where it begins
 *   meta   pages 0 and 1: 24 magic u32   128 entries u64   136 root page u64   152 commit u64
 */
const HEADER_BYTES = 24;
const NODE_BYTES = 8;
const [BRANCH, LEAF, OVERFLOW, META] = [0x01, 0x02, 0x04, 0x08];
const BIG_VALUE = 0x01;
const MAGIC = 0xbeef_c0de;
const PAGE_SIZES = [4096, 16_384, 65_536, 8192, 32_768] as const;
/** This many pages are read to find the page size. */
const SAMPLE = 64;
const DEPTH_MAX = 16;
const VALUE_BYTES_MAX = 64 * 2 ** 20;

export interface ReadableFile {
  readonly sizeBytes: number;
  /** Returns zeros for what cannot be read. */
  read(offset: number, length: number): Uint8Array;
}

export interface KeyRange {
  readonly from: string;
  readonly to: string;
}
export const ALL_KEYS: KeyRange = { from: "", to: "\uffff" };
export const isWithin = (key: string, { from, to }: KeyRange): boolean => key >= from && key < to;

export interface PageEntry {
  readonly key: string;
  readonly read: () => Uint8Array;
}

/** An entry, with the position of its value in the file. */
type PlacedEntry = PageEntry & { readonly offset: number };

interface Page {
  readonly number: number;
  readonly flags: number;
  readonly view: DataView;
}

interface PageNode {
  readonly key: string;
  readonly sizeOrChild: number;
  readonly flags: number;
  readonly valueAt: number;
}

const decoder = new TextDecoder("utf-8", { fatal: true });
const u64 = (view: DataView, at: number): number => Number(view.getBigUint64(at, true));

export class LmdbPages {
  readonly #file: ReadableFile;
  readonly #pageBytes: number;
  readonly #meta: DataView | undefined;

  constructor(file: ReadableFile) {
    this.#file = file;
    const hits = PAGE_SIZES.map(
      (bytes) =>
        Array.from({ length: SAMPLE }, (_, number) => this.#page(number, bytes)).filter(Boolean).length,
    );
    this.#pageBytes = PAGE_SIZES[hits.indexOf(Math.max(...hits))] ?? PAGE_SIZES[0];
    [this.#meta] = [this.#page(0), this.#page(1)]
      .flatMap((page) => (page?.flags === META && page.view.getUint32(24, true) === MAGIC ? page.view : []))
      .sort((a, b) => u64(b, 152) - u64(a, 152));
  }

  /** The number of the newest commit. */
  get commit(): number | undefined {
    return this.#meta && u64(this.#meta, 152);
  }

  /**
   * Yields what can be reached of the newest commit, and adds the ranges in which entries are missing to
   * `gaps`.
   */
  *current(gaps: KeyRange[]): Generator<PlacedEntry> {
    const meta = this.#meta;
    let count = 0;
    for (const entry of meta === undefined ? [] : this.#below(u64(meta, 136), ALL_KEYS, gaps, 0)) {
      count += 1;
      yield entry;
    }
    if (gaps.length === 0 && count !== (meta && u64(meta, 128))) gaps.push(ALL_KEYS);
  }

  /**
   * Returns the newest wanted copy of each key in any page. Free pages hold entries that were replaced or
   * deleted.
   */
  anywhere(isWanted: (entry: PageEntry) => boolean): PageEntry[] {
    const newest = new Map<string, PageEntry & { readonly commit: number }>();
    for (let number = 0; number * this.#pageBytes < this.#file.sizeBytes; number += 1) {
      const page = this.#page(number);
      if (page?.flags !== LEAF) continue;
      const commit = u64(page.view, 8);
      for (const entry of this.#entriesOf(page))
        if (entry !== undefined && commit >= (newest.get(entry.key)?.commit ?? 0) && isWanted(entry))
          newest.set(entry.key, { ...entry, commit });
    }
    return [...newest.values()];
  }

  *#below(number: number, range: KeyRange, gaps: KeyRange[], depth: number): Generator<PlacedEntry> {
    const page = this.#page(number);
    if (page?.flags === LEAF) {
      const all = this.#entriesOf(page);
      const entries = all.flatMap((entry) =>
        entry !== undefined && isWithin(entry.key, range) ? entry : [],
      );
      if (entries.length < Math.max(all.length, 1)) gaps.push(range);
      return yield* entries;
    }
    const nodes = page?.flags === BRANCH && depth < DEPTH_MAX ? nodesOf(page) : [];
    const bounds = [range.from, ...nodes.slice(1).map((node) => node?.key ?? ""), range.to];
    if (nodes.length === 0 || bounds.some((bound, at) => at > 0 && bound <= (bounds[at - 1] as string)))
      return void gaps.push(range);
    for (const [at, node] of nodes.entries())
      yield* this.#below(
        node?.sizeOrChild ?? 0,
        { from: bounds[at] as string, to: bounds[at + 1] as string },
        gaps,
        depth + 1,
      );
  }

  /** An entry that cannot be read is undefined. */
  #entriesOf(page: Page): (PlacedEntry | undefined)[] {
    return nodesOf(page).map((node) => {
      if (node === undefined || node.key === "" || node.sizeOrChild > VALUE_BYTES_MAX) return undefined;
      const { key, sizeOrChild: bytes, valueAt } = node;
      const isBig = (node.flags & BIG_VALUE) !== 0;
      if (valueAt + (isBig ? 8 : bytes) > this.#pageBytes) return undefined;
      if (!isBig) return this.#entryAt(key, page.number * this.#pageBytes + valueAt, bytes);
      const own = this.#page(u64(page.view, valueAt));
      // A page that is newer than its leaf has been used again for another value.
      if (own?.flags !== OVERFLOW || u64(own.view, 8) > u64(page.view, 8)) return undefined;
      return this.#entryAt(key, own.number * this.#pageBytes + HEADER_BYTES, bytes);
    });
  }

  /** The entry keeps no page in memory. */
  #entryAt(key: string, offset: number, bytes: number): PlacedEntry {
    return { key, offset, read: () => this.#file.read(offset, bytes) };
  }

  /** An intact page has its own number. */
  #page(number: number, pageBytes = this.#pageBytes): Page | undefined {
    if ((number + 1) * pageBytes > this.#file.sizeBytes) return undefined;
    const bytes = this.#file.read(number * pageBytes, pageBytes);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    return u64(view, 0) === number ? { number, view, flags: view.getUint16(18, true) } : undefined;
  }
}

function nodesOf({ view }: Page): (PageNode | undefined)[] {
  const length = Math.min(view.getUint16(20, true), view.byteLength - HEADER_BYTES) >> 1;
  return Array.from({ length }, (_, index) => {
    const at = HEADER_BYTES + view.getUint16(HEADER_BYTES + 2 * index, true);
    if (at < HEADER_BYTES + 2 * length || at + NODE_BYTES > view.byteLength) return undefined;
    const keyBytes = view.getUint16(at + 6, true);
    const valueAt = at + NODE_BYTES + keyBytes;
    if (valueAt > view.byteLength) return undefined;
    try {
      const key = decoder.decode(new Uint8Array(view.buffer, view.byteOffset + at + NODE_BYTES, keyBytes));
      return { key, valueAt, sizeOrChild: view.getUint32(at, true), flags: view.getUint16(at + 4, true) };
    } catch {
      return undefined;
    }
  });
}

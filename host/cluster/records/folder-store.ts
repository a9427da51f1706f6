/**
 * A store of one process: a segment log of [key, value], with all that is current in memory. When most of the
 * log is outdated, what is current is appended once more and all before it removed.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { checkOptions } from "../../../protocols/options.ts";
import { OrderedMap } from "../../store/ordered-map.ts";
import { openSegmentLog, type SegmentLog, type SegmentLogOptions } from "../../store/segment-log.ts";
import type { KeyRange, Store } from "./store.ts";

const SEGMENT_BYTES = 1 << 20;
/** Characters of all keys and values; beyond it no key is added. */
const CHARS_MAX = 512 << 20;
const REWRITTEN_AT_ONCE = 128;
const utf8 = new TextEncoder();

export class FolderStore implements Store {
  readonly #log: SegmentLog;
  readonly #segmentBytes: number;
  readonly #durable = new OrderedMap<string>();
  readonly #writing = new Map<string, Promise<void>>();
  #chars = 0;
  #compactedBytes = 0;
  #compacting: Promise<void> | undefined;

  private constructor(log: SegmentLog, segmentBytes: number) {
    this.#log = log;
    this.#segmentBytes = segmentBytes;
  }

  /** Rejects with LOG_LOCKED, LOG_CORRUPT. */
  static async open({ segmentBytes = SEGMENT_BYTES, ...options }: SegmentLogOptions): Promise<FolderStore> {
    const log = await openSegmentLog({ ...options, segmentBytes, notesEnd: true });
    const store = new FolderStore(log, segmentBytes);
    const text = new TextDecoder();
    for (
      let page = await log.read(0, SEGMENT_BYTES);
      page.records.length > 0;
      page = await log.read(page.next, SEGMENT_BYTES)
    )
      for (const { payload } of page.records)
        store.#apply(...(JSON.parse(text.decode(payload)) as [string, string | null]));
    return store;
  }

  async get(key: string): Promise<string | undefined> {
    return this.#durable.get(key);
  }

  async range(range: KeyRange): Promise<readonly (readonly [string, string])[]> {
    checkOptions("transactions", range, {
      from: "string",
      to: "string",
      limit: "number",
      reverse: "boolean",
    });
    return [...this.#durable.range({ reverse: false, ...range })];
  }

  async swap(key: string, expected: string | undefined, value: string | undefined): Promise<boolean> {
    while (this.#writing.has(key)) await this.#writing.get(key);
    if (this.#durable.get(key) !== expected) return false;
    if (expected === undefined && this.#chars > CHARS_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `The folder's store has reached its limit of ${CHARS_MAX >> 20} MB. Lower keepMs, or use another folder.`,
      );
    const written = this.#log
      .durable(this.#log.append(utf8.encode(JSON.stringify([key, value]))))
      .then(() => this.#apply(key, value ?? null))
      .finally(() => this.#writing.delete(key));
    this.#writing.set(key, written);
    await written;
    if (this.#log.end - this.#log.start > 4 * (this.#chars + this.#segmentBytes) + this.#compactedBytes)
      this.#compacting ??= this.#compact();
    return true;
  }

  async close(): Promise<void> {
    await this.#compacting;
    await this.#log.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #apply(key: string, value: string | null): void {
    const before = this.#durable.get(key);
    if (before !== undefined) this.#chars -= key.length + before.length;
    if (value === null) return void this.#durable.delete(key);
    this.#durable.set(key, value);
    this.#chars += key.length + value.length;
  }

  async #compact(): Promise<void> {
    const end = this.#log.end;
    try {
      await Promise.all(this.#writing.values());
      const keys: string[] = [];
      this.#durable.forEach((key) => void keys.push(key));
      while (keys.length > 0)
        await Promise.all(keys.splice(-REWRITTEN_AT_ONCE).map((key) => this.#rewrite(key)));
      await this.#log.removeBefore(end);
      this.#compactedBytes = this.#log.end - end;
    } catch {
      // Nothing was removed, and the next write tells what is wrong with the log.
    }
    this.#compacting = undefined;
  }

  /** A key that was changed meanwhile stands behind the cut already. */
  async #rewrite(key: string): Promise<void> {
    const value = this.#durable.get(key);
    if (value !== undefined) await this.swap(key, value, value);
  }
}

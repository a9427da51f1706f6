/**
 * The broker's journal: retained messages, sessions and wills that outlive the process, as entries in a
 * segment log that syncs them in groups. The entries of one turn of the event loop are one record (a list in
 * CBOR), so a crash leaves all of them or none. When the log has grown to several times what is alive,
 * everything alive is written again and the older segments are removed; an entry may therefore come twice,
 * and the later one counts.
 */
import { Encoder } from "cbor-x";
import type { Logger } from "../io/seams.ts";
import type { SegmentLog } from "../store/segment-log.ts";

/** Plain maps and typed bytes, which any CBOR reader knows; each record is readable by itself. */
const codec = new Encoder({ useRecords: false, mapsAsObjects: true, tagUint8Array: false });

/** The first element is the kind; stored-state.ts has them all. */
export type JournalEntry = readonly [kind: string, ...rest: unknown[]];

/** A turn with more entries gets several records. */
const RECORD_BYTES = 256 * 1024;
/** The log waits for the disk; clients are not read meanwhile. */
const BUSY_BYTES = 4 * 1024 * 1024;
const COMPACT_FACTOR = 4;
const PAGE_BYTES = 1024 * 1024;

export interface JournalOptions {
  readonly log: SegmentLog;
  /** A smaller log is left alone. */
  readonly compactBytes: number;
  /** Bytes of all that is alive. */
  readonly liveBytes: () => number;
  /** All that is alive, as entries. */
  readonly live: () => Iterable<JournalEntry>;
  readonly onDurable: () => void;
  readonly logger: Logger;
}

export class Journal {
  readonly #options: JournalOptions;
  #entries: JournalEntry[] = [];
  #entryBytes = 0;
  /** Number of the record that is being filled. */
  #ticket = 1;
  #durable = 0;
  /** Appended and not yet synced. */
  #written: { readonly ticket: number; readonly offset: number }[] = [];
  /** Records that the log had no room for. */
  #refused: { readonly ticket: number; readonly bytes: Uint8Array }[] = [];
  #isCompacting = false;
  #isClosed = false;

  constructor(options: JournalOptions) {
    this.#options = options;
    options.log.onDurable((syncedEnd) => this.#reached(syncedEnd));
  }

  /** The disk has no room for the journal. */
  get isFull(): boolean {
    return this.#options.log.state === "full";
  }

  /** Too much waits for the disk. */
  get isBusy(): boolean {
    return this.#refused.length > 0 || this.#options.log.pendingBytes + this.#entryBytes > BUSY_BYTES;
  }

  /** Returns the ticket that all entries of this turn share. */
  add(entry: JournalEntry, bytes = 50): number {
    if (this.#entries.length === 0) queueMicrotask(() => this.#write());
    this.#entries.push(entry);
    this.#entryBytes += bytes;
    const ticket = this.#ticket;
    if (this.#entryBytes >= RECORD_BYTES) this.#write();
    return ticket;
  }

  isDurable(ticket: number): boolean {
    return ticket <= this.#durable;
  }

  async close(): Promise<void> {
    this.#write();
    this.#isClosed = true;
    await this.#options.log.close();
  }

  #write(): void {
    if (this.#entries.length === 0 || this.#isClosed) return;
    const bytes = encode(this.#entries);
    this.#entries = [];
    this.#entryBytes = 0;
    this.#append(this.#ticket, bytes);
    this.#ticket += 1;
  }

  #append(ticket: number, bytes: Uint8Array): void {
    const { log, logger } = this.#options;
    if (this.#refused.length === 0) {
      try {
        this.#written.push({ ticket, offset: log.append(bytes) });
        return;
      } catch (error) {
        logger.warn("the broker cannot write to its journal", { error: String(error) });
      }
    }
    this.#refused.push({ ticket, bytes });
  }

  #reached(syncedEnd: number): void {
    let count = 0;
    for (const { ticket, offset } of this.#written) {
      if (offset >= syncedEnd) break;
      this.#durable = ticket;
      count += 1;
    }
    this.#written.splice(0, count);
    const refused = this.#refused;
    this.#refused = [];
    for (const { ticket, bytes } of refused) this.#append(ticket, bytes);
    if (count > 0) this.#options.onDurable();
    this.#compactIfGrown();
  }

  #compactIfGrown(): void {
    const { log, liveBytes, logger, compactBytes } = this.#options;
    if (this.#isCompacting || this.#isClosed) return;
    if (log.end - log.start < Math.max(compactBytes, COMPACT_FACTOR * liveBytes())) return;
    this.#isCompacting = true;
    this.#compact()
      .catch((error: unknown) => {
        if (!this.#isClosed)
          logger.warn("the broker's journal could not be compacted", { error: String(error) });
      })
      .finally(() => {
        this.#isCompacting = false;
      });
  }

  /** Changes meanwhile are written behind the old state, or are part of what is written here. */
  async #compact(): Promise<void> {
    const { log, live } = this.#options;
    this.#write();
    const from = log.end;
    let entries: JournalEntry[] = [];
    let bytes = 0;
    const write = async (): Promise<void> => {
      const offset = log.append(encode(entries));
      [entries, bytes] = [[], 0];
      await log.durable(offset);
    };
    for (const entry of live()) {
      entries.push(entry);
      bytes += sizeOf(entry);
      if (bytes >= RECORD_BYTES) await write();
    }
    await write();
    await log.removeBefore(from);
  }
}

/** A copy: the encoder uses its buffer again. */
function encode(entries: readonly JournalEntry[]): Uint8Array<ArrayBuffer> {
  return new Uint8Array(codec.encode(entries));
}

function sizeOf(entry: JournalEntry): number {
  let bytes = 50;
  for (const part of entry.flat(2)) if (part instanceof Uint8Array) bytes += part.length;
  return bytes;
}

/** Reads all entries, oldest first. Resolves with how many records could not be read. */
export async function readJournal(log: SegmentLog, onEntry: (entry: JournalEntry) => void): Promise<number> {
  let from = log.start;
  let lost = 0;
  while (from < log.syncedEnd) {
    const { records, next } = await log.read(from, PAGE_BYTES);
    for (const { payload } of records) {
      try {
        for (const entry of codec.decode(payload) as JournalEntry[]) onEntry(entry);
      } catch {
        lost += 1;
      }
    }
    if (next <= from) break;
    from = next;
  }
  return lost;
}

/**
 * The broker's journal: retained messages, sessions and wills that outlive the process, as entries in a
 * segment log that syncs them in groups. The entries of one turn of the event loop are one record (a list in
 * CBOR), so a crash leaves all of them or none. When the log has grown to several times what is alive,
 * everything alive is written again and the older segments are removed; an entry may therefore come twice,
 * and the later one counts.
 *
 * While the gateway's log syncs anyway, it carries the new entries, and the journal writes them only once a
 * minute. Each record of the journal then ends with a mark: a random token, and the offset of the gateway's
 * log. A carried record begins with the newest mark. So after a crash, the records with the last mark are
 * exactly those that the journal lacks, and they lie within a known part of that log.
 */
import type { CarriedJournal, JournalCarrier } from "../io/journal-carrier.ts";
import type { Clock, Dispose, Logger, Random } from "../io/seams.ts";
import type { SegmentLog } from "../store/segment-log.ts";
import { SharedSyncs } from "../store/shared-syncs.ts";
import { decodeEntries, encodeEntries, type JournalEntry, withoutOutdated } from "./journal-records.ts";

export type { JournalEntry } from "./journal-records.ts";

type Mark = readonly [kind: "mark", token: number, from: number];
/** Yields the records that the gateway's log has carried between two offsets. */
export type ReadCarried = (from: number, to: number) => AsyncIterable<Uint8Array>;

/** More entries than this get several records. */
const RECORD_BYTES = 512 * 1024;
/**
 * More entries than `bytes` fill pages by themselves, and would only be written twice. The other two limits
 * keep the gateway's log free to delete its old part, and keep a start short.
 */
const CARRIED_MAX = { bytes: 96 * 1024, ms: 60_000, offsets: 4 * 1024 * 1024 };
/** Entries wait this much longer than they should for a log that does not sync. */
const STUCK_MS = 250;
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
  readonly clock: Clock;
  readonly random: Random;
  /** The entries that a start has found only in the gateway's log. */
  readonly carried: readonly JournalEntry[];
}

export class Journal implements CarriedJournal {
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
  #carrier: JournalCarrier | undefined;
  /** The mark at the end of the newest record. */
  #mark: Mark | undefined;
  /** The entries that only the gateway's log has, and the ticket of the last ones. */
  readonly #carried: JournalEntry[];
  #carriedBytes: number;
  #carriedTicket = 0;
  #neededFrom = Number.POSITIVE_INFINITY;
  #stopCarrying: Dispose | undefined;
  #stopWaiting: Dispose | undefined;
  /** These are its own syncs, for entries that come while the gateway's log is idle. */
  readonly #syncs: SharedSyncs;
  #isUrgent = false;
  #isCompacting = false;
  #isClosed = false;

  constructor(options: JournalOptions) {
    this.#options = options;
    options.log.onDurable((syncedEnd) => this.#reached(syncedEnd));
    this.#syncs = new SharedSyncs(options.clock, 0, () =>
      this.#carrier?.isFilling ? this.#plan() : this.#write(),
    );
    this.#carried = [...options.carried];
    this.#carriedBytes = options.carried.length;
    if (options.carried.length > 0) this.#neededFrom = 0;
    this.#write();
  }

  /** The disk has no room for the journal. */
  get isFull(): boolean {
    return this.#options.log.state === "full";
  }

  /** Too much waits for the disk. */
  get isBusy(): boolean {
    return this.#refused.length > 0 || this.#options.log.pendingBytes + this.#entryBytes > BUSY_BYTES;
  }

  get neededFrom(): number {
    return this.#neededFrom;
  }

  /**
   * Returns the ticket of the record that will have the entry. Without hurry(), it may wait for a shared
   * sync.
   */
  add(entry: JournalEntry, bytes = 50): number {
    if (this.#entries.length === 0) this.#planSoon();
    this.#entries.push(entry);
    this.#entryBytes += bytes;
    const ticket = this.#ticket;
    if (this.#entryBytes + this.#carriedBytes >= this.#recordBytes) this.#write();
    return ticket;
  }

  /** Somebody waits for the entries so far. */
  hurry(): void {
    if (this.#isUrgent || this.#entries.length === 0) return;
    this.#isUrgent = true;
    this.#planSoon();
  }

  isDurable(ticket: number): boolean {
    return ticket <= this.#durable;
  }

  attach(carrier: JournalCarrier): Dispose {
    this.#carrier = carrier;
    return () => {
      this.#carrier = undefined;
      this.#write();
    };
  }

  collect(carry: (record: Uint8Array) => Promise<void>): void {
    if (this.#entries.length === 0) return;
    const [mark, ticket, end] = [this.#mark, this.#ticket, this.#carrier?.end];
    const isMarkDurable = this.#written.length + this.#refused.length === 0 && !this.#isCompacting;
    const fits = mark !== undefined && end !== undefined && end < mark[2] + CARRIED_MAX.offsets;
    if (!isMarkDurable || !fits || this.#entryBytes > CARRIED_MAX.bytes) return this.#write();
    const entries = withoutOutdated(this.#entries);
    try {
      carry(encodeEntries([mark, ...entries])).then(
        () => this.#advance(ticket),
        () => this.#write(),
      );
    } catch {
      return this.#write();
    }
    this.#neededFrom = Math.min(this.#neededFrom, end);
    this.#stopCarrying ??= this.#options.clock.alarm(CARRIED_MAX.ms, () => this.#write(), {
      background: true,
    });
    this.#carried.push(...entries);
    this.#carriedTicket = ticket;
    this.#carriedBytes += this.#entryBytes;
    this.#beginRecord();
  }

  async close(): Promise<void> {
    this.#carrier = undefined;
    this.#write();
    this.#isClosed = true;
    await this.#options.log.close();
  }

  get #recordBytes(): number {
    return Math.min(RECORD_BYTES, this.#options.log.recordBytesMax / 2);
  }

  #planSoon(): void {
    const ticket = this.#ticket;
    queueMicrotask(() => ticket === this.#ticket && this.#plan());
  }

  #plan(): void {
    const carrier = this.#carrier;
    if (carrier === undefined || this.#isCompacting) return this.#write();
    this.#syncs.delayMs = carrier.delayMs;
    if (!carrier.isFilling && this.#isUrgent) return this.#write();
    if (!carrier.isFilling && !carrier.willFill) return this.#syncs.soon();
    this.#stopWaiting ??= this.#options.clock.alarm(carrier.delayMs + STUCK_MS, () => this.#write());
    if (this.#isUrgent) carrier.hurry();
  }

  /**
   * Writes the new entries and the carried ones as one record. Without a carrier, that also ends the mark.
   */
  #write(): void {
    const from = this.#carrier?.end;
    const endsMark = from === undefined && this.#mark !== undefined;
    if ((this.#entryBytes + this.#carriedBytes === 0 && !endsMark) || this.#isClosed) return;
    const all = [...this.#carried.splice(0), ...this.#entries];
    // A compaction may have written a queued message already, and its delivery must then be written too.
    const entries = this.#isCompacting ? all : withoutOutdated(all);
    this.#mark = from === undefined ? undefined : ["mark", this.#options.random.u32(), from];
    if (this.#mark !== undefined) entries.push(this.#mark);
    this.#append(this.#ticket, encodeEntries(entries));
    this.#carriedBytes = 0;
    this.#stopCarrying?.();
    this.#stopCarrying = undefined;
    this.#beginRecord();
  }

  #beginRecord(): void {
    this.#entries = [];
    this.#entryBytes = 0;
    this.#isUrgent = false;
    this.#ticket += 1;
    this.#syncs.cancel();
    this.#stopWaiting?.();
    this.#stopWaiting = undefined;
  }

  #advance(ticket: number): void {
    this.#durable = Math.max(this.#durable, ticket);
    this.#options.onDurable();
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
    const done = this.#written.splice(0, this.#written.findLastIndex(({ offset }) => offset < syncedEnd) + 1);
    const refused = this.#refused;
    this.#refused = [];
    for (const { ticket, bytes } of refused) this.#append(ticket, bytes);
    const last = done.at(-1);
    if (last !== undefined && last.ticket > this.#carriedTicket) this.#neededFrom = Number.POSITIVE_INFINITY;
    if (last !== undefined) this.#advance(last.ticket);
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
      const offset = log.append(encodeEntries(entries));
      this.#mark = undefined;
      [entries, bytes] = [[], 0];
      await log.durable(offset);
    };
    for (const entry of live()) {
      entries.push(entry);
      bytes += sizeOf(entry);
      if (bytes >= this.#recordBytes) await write();
    }
    await write();
    await log.removeBefore(from);
  }
}

function sizeOf(entry: JournalEntry): number {
  let bytes = 50;
  for (const part of entry.flat(2)) if (part instanceof Uint8Array) bytes += part.length;
  return bytes;
}

/**
 * Reads all entries, oldest first. Resolves with how many records could not be read, and with the entries
 * that only the gateway's log has.
 */
export async function readJournal(
  log: SegmentLog,
  onEntry: (entry: JournalEntry) => void,
  readCarried?: ReadCarried,
): Promise<{ readonly lost: number; readonly carried: readonly JournalEntry[] }> {
  let mark: Mark | undefined;
  let lost = 0;
  const read = (record: Uint8Array, take: (entries: readonly JournalEntry[]) => void): void => {
    try {
      take(decodeEntries(record));
    } catch {
      lost += 1;
    }
  };
  for (let from = log.start; from < log.syncedEnd;) {
    const { records, next } = await log.read(from, PAGE_BYTES);
    for (const { payload } of records)
      read(payload, (entries) => {
        mark = entries.findLast((entry): entry is Mark => entry[0] === "mark");
        for (const entry of entries) onEntry(entry);
      });
    if (next <= from) break;
    from = next;
  }
  const carried: JournalEntry[] = [];
  // A record may stand behind its batch's header, or at the start of the next segment.
  for await (const record of (mark && readCarried?.(mark[2], mark[2] + 2 * CARRIED_MAX.offsets)) ?? [])
    read(record, ([own, ...entries]) => {
      if (String(own) !== String(mark)) return;
      for (const entry of entries) onEntry(entry);
      carried.push(...entries);
    });
  return { lost, carried };
}

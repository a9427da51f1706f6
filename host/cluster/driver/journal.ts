/**
 * The durable log as the journal of a protocol that votes slot by slot. An entry of the log is a chunk of the
 * protocol's own records, and the log's term is its ballot; indexes of the two have nothing to do with each
 * other. The log's beginning goes when all that it says is of slots that a snapshot has.
 */
import { decodeRun, ENTRY_KIND, encodeRun } from "../raft-log/entry.ts";
import type { RaftLog } from "../raft-log/raft-log.ts";

/** No more is given to the log while so much waits for the disk. */
const PENDING_BYTES_MAX = 8 * 1024 * 1024;
const NO_MEMBERS = new Uint8Array(8);

export interface JournalWriter {
  /** Never falls. */
  readonly term: number;
  /** No record so far is of a higher slot, unless it is void. */
  readonly last: number;
  /** Changes with each record and each term. */
  readonly written: number;
  /** Empty when all was given. */
  takeJournal(): Uint8Array;
  saved(written: number): void;
}

interface Chunk {
  readonly index: number;
  readonly term: number;
  readonly lastSlot: number;
}

/** What the log had at its start. */
export function chunksOf({ recovered }: RaftLog): Uint8Array[] {
  return decodeRun(recovered.entries).map(({ payload }) => payload);
}

export class Journal {
  readonly #log: RaftLog;
  readonly #writer: JournalWriter;
  /** In the log, oldest first. */
  #chunks: Chunk[];
  #lastIndex: number;
  #given = 0;
  /** Given to the log and not durable yet. */
  readonly #saves: { readonly token: number; readonly written: number }[] = [];
  /** A snapshot's slot, whose record the log has not been given yet. */
  #base: number | undefined;
  #keptFrom = 0;

  /** After the writer has replayed the log. */
  constructor(log: RaftLog, writer: JournalWriter) {
    const { lastIndex, entries } = log.recovered;
    this.#log = log;
    this.#writer = writer;
    this.#lastIndex = lastIndex;
    const term = decodeRun(entries).at(-1)?.term;
    this.#chunks = term === undefined ? [] : [{ index: lastIndex, term, lastSlot: writer.last }];
  }

  get isIdle(): boolean {
    return this.#saves.length === 0;
  }

  feed(): void {
    const { term, written, last: lastSlot } = this.#writer;
    if (written === this.#given) return;
    const state = { term, vote: 0 };
    for (;;) {
      if (this.#log.pendingBytes >= PENDING_BYTES_MAX) return;
      const payload = this.#writer.takeJournal();
      if (payload.length === 0) break;
      const run = encodeRun([{ term, kind: ENTRY_KIND.command, flags: 0, payload }]);
      this.#lastIndex += 1;
      this.#log.save({ state, entries: { firstIndex: this.#lastIndex, run } });
      this.#chunks.push({ index: this.#lastIndex, term, lastSlot });
    }
    this.#given = written;
    this.#saves.push({ token: this.#log.save({ state }), written });
    if (this.#base !== undefined) this.#trim(this.#base);
  }

  durable(token: number): void {
    while ((this.#saves[0]?.token ?? Number.POSITIVE_INFINITY) <= token)
      this.#writer.saved(this.#saves.shift()?.written ?? 0);
  }

  /** The writer has just recorded a snapshot up to this slot. */
  rebased(slot: number): void {
    this.#base = slot;
    // That record must stay, whatever slots its chunk has.
    this.#keptFrom = this.#lastIndex + 1;
    this.feed();
  }

  #trim(slot: number): void {
    this.#base = undefined;
    const needed = this.#chunks.findIndex(
      ({ index, lastSlot }) => lastSlot > slot || index >= this.#keptFrom,
    );
    const last = this.#chunks[needed - 1];
    if (last === undefined) return;
    this.#chunks = this.#chunks.slice(needed);
    this.#log.compact({ index: last.index, term: last.term, configuration: NO_MEMBERS });
  }
}

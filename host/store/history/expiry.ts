/**
 * Deletes expired history from the database, a bounded number of entries a call, so that readings do not
 * wait. Files expire whole (files/schedule.ts). It reads only those in which a clock's times must be settled.
 */

import type { StateTransaction } from "../state-store.ts";
import { headerOf } from "./chunk.ts";
import { ChunkBuilder } from "./chunk-builder.ts";
import { Corrections, correctClock } from "./clocks.ts";
import { expireOld } from "./format1.ts";
import { hasKeyReadings, keepKeyReadings, type Meters } from "./key-readings.ts";
import { allFiles, keysOf } from "./periods.ts";
import { rebase } from "./rebase.ts";
import {
  DAY_MS,
  endOf,
  fullPrefix,
  keptMsOf,
  OPEN_PREFIX,
  placeOf,
  RESOLUTIONS,
  type Resolution,
  STREAMS,
  type Stream,
} from "./streams.ts";
import { closeChunk } from "./write.ts";

/** Files follow the streams, because a chunk may move from the database into a file during a round. */
const PARTS: readonly (Stream | Resolution | "open" | "files")[] = [
  "open",
  ...STREAMS,
  "files",
  ...RESOLUTIONS,
];
/** A chunk whose span is over for so long grows no more, mostly because its device is gone. */
const SETTLE_MS = 2 * DAY_MS;
/** Keeping the key readings of a chunk takes as long as looking at this many entries. */
const KEEPING_COST = 100;

export class Expiry {
  readonly #retentionMs: Readonly<Record<Resolution, number>>;
  /** Clocks of runs that are over, of which this round has still found a chunk that grew. */
  readonly #growing = new Set<number>();
  #part = 0;
  /** Key from which the part goes on. */
  #from = "";
  /** Clock at the start of the round: what the round has passed is not looked at again. */
  #firstClock = 0;

  constructor(retentionMs: Readonly<Record<Resolution, number>>) {
    this.#retentionMs = retentionMs;
  }

  /** Looks at `keysMax` entries at most and goes on there next time. True at the end. */
  run(transaction: StateTransaction, options: ExpiryOptions): boolean {
    const { nowMs, keysMax, meters } = options;
    if (this.#part === 0 && this.#from === "") this.#firstClock = options.firstClock;
    const firstClock = this.#firstClock;
    const corrections = new Corrections(transaction);
    // A chunk of a run that is over may stand anywhere.
    const isSettled = [...corrections.clocks].every((clock) => clock >= firstClock);
    const leastOffMs = isSettled ? Math.min(...corrections.values) : Number.NEGATIVE_INFINITY;
    const look = { transaction, nowMs, corrections, firstClock, leastOffMs, meters, withoutFiles: true };
    let left = keysMax;
    while (left > 0) {
      const part = PARTS[this.#part] as (typeof PARTS)[number];
      if (part === "open") left -= this.#open({ ...look, keysMax: left });
      else if (part === "files") left -= this.#files({ ...look, keysMax: left });
      else if (typeof part === "string")
        left -= expireOld(transaction, part, nowMs - this.#retentionMs[part], left);
      else left -= this.#full(fullPrefix(part), { ...look, keysMax: left });
      if (left <= 0) return false;
      this.#from = "";
      this.#part = (this.#part + 1) % PARTS.length;
      if (this.#part > 0) continue;
      for (const clock of corrections.clocks)
        if (clock < firstClock && !this.#growing.has(clock)) correctClock(transaction, clock, 0);
      this.#growing.clear();
      return true;
    }
    return false;
  }

  #files(look: Look): number {
    const isOver = (clock: number): boolean => clock < look.firstClock && look.corrections.of(clock) !== 0;
    if (![...look.corrections.clocks].some(isOver)) return 0;
    let looked = 0;
    for (const { period, clocks } of allFiles(look.transaction))
      if (clocks.some(isOver))
        looked += this.#full(keysOf(period).from, {
          ...look,
          keysMax: look.keysMax - looked,
          withoutFiles: false,
        });
    return looked;
  }

  /** Returns the number of entries that it has read, which is below the limit at the end. */
  #full(prefix: string, look: Look): number {
    return this.#each(prefix, look, (key, chunk) => {
      const place = placeOf(key);
      if (place === undefined) return 1;
      const { stream } = place;
      const beforeMs = look.nowMs - keptMsOf(stream, this.#retentionMs);
      const startMs = place.span * stream.spanMs;
      // They stand in the order of their spans: behind this one nothing is old.
      if (startMs + look.leastOffMs > beforeMs) return 0;
      const { clock, last } = headerOf(chunk);
      const offMs = look.corrections.of(clock);
      const endMs = startMs + (last + 1) * stream.unitMs + offMs;
      const isOver = offMs !== 0 && clock < look.firstClock;
      if (endMs <= beforeMs || isOver) look.transaction.delete(key);
      if (endMs > beforeMs && isOver) rebase(look.transaction, place, chunk, offMs);
      if (endMs > beforeMs || !hasKeyReadings(place, look.meters)) return 1;
      keepKeyReadings(look.transaction, { place, chunk, offMs }, look.meters);
      return KEEPING_COST;
    });
  }

  #open(look: Look): number {
    return this.#each(OPEN_PREFIX, look, (key, chunk) => {
      const place = placeOf(key);
      if (place === undefined) return 1;
      const { clock } = headerOf(chunk);
      const offMs = look.corrections.of(clock);
      const endMs = (place.span + 1) * place.stream.spanMs + offMs;
      const isOver = offMs !== 0 && clock < look.firstClock;
      if (endMs + SETTLE_MS > look.nowMs && !isOver) return 1;
      // Where it goes its times are still those of its clock.
      if (isOver) this.#growing.add(clock);
      look.transaction.delete(key);
      closeChunk(look.transaction, place, new ChunkBuilder(clock).addChunk(chunk, place.stream));
      return 1;
    });
  }

  /** Visits entries until `visit` returns 0. Otherwise it returns how many entries its work counts for. */
  #each(prefix: string, look: Look, visit: (key: string, chunk: Uint8Array) => number): number {
    let looked = 0;
    // One of the first entries is usually too young, and then the others need not be read.
    while (looked < look.keysMax) {
      const limit = Math.min(3 * looked + 1, look.keysMax - looked);
      const from = this.#from > prefix ? this.#from : prefix;
      const page = [
        ...look.transaction.range({ from, to: endOf(prefix), limit, withoutFiles: look.withoutFiles }),
      ];
      for (const [key, chunk] of page) {
        const cost = looked < look.keysMax ? visit(key, chunk) : 0;
        if (cost === 0) return looked;
        looked += cost;
        this.#from = `${key}\0`;
      }
      if (page.length < limit) break;
    }
    return looked;
  }
}

export interface ExpiryOptions {
  readonly nowMs: number;
  readonly keysMax: number;
  /** What clocks before this one were off is final. */
  readonly firstClock: number;
  /** These series keep their key readings. */
  readonly meters?: Meters | undefined;
}

interface Look {
  readonly meters: Meters | undefined;
  readonly withoutFiles: boolean;
  readonly firstClock: number;
  readonly transaction: StateTransaction;
  readonly nowMs: number;
  readonly corrections: Corrections;
  /** How far a chunk's true time may be before that of its clock. */
  readonly leastOffMs: number;
  readonly keysMax: number;
}

/**
 * Counts the readings in the unsent part of the log that retention will delete next. Afterwards nobody could
 * say what it held.
 */
import type { SegmentLog } from "../../../store/segment-log.ts";
import { decodeRecord } from "../../data/ingest/record.ts";
import type { Interpreter } from "../../data/state/interpreter.ts";

const READ_BYTES = 128 * 1024;

/** A number of readings, and the span in which they were stored. */
export interface Tally {
  readonly readings: number;
  readonly fromMs: number;
  readonly toMs: number;
}

export const NO_READINGS: Tally = { readings: 0, fromMs: Number.POSITIVE_INFINITY, toMs: 0 };

export function sumOf(a: Tally, b: Tally): Tally {
  return {
    readings: a.readings + b.readings,
    fromMs: Math.min(a.fromMs, b.fromMs),
    toMs: Math.max(a.toMs, b.toMs),
  };
}

export class UnsentTally {
  readonly #log: SegmentLog;
  readonly #interpreter: Interpreter;
  /** Each was read from `offset`, and has its first record at `first`. No page crosses a segment's end. */
  #pages: (Tally & { readonly offset: number; readonly first: number; readonly next: number })[] = [];
  #isReading = false;

  constructor({ log, interpreter }: { readonly log: SegmentLog; readonly interpreter: Interpreter }) {
    this.#log = log;
    this.#interpreter = interpreter;
  }

  /** Counts between two offsets in the background, and forgets what lies before them. */
  cover(from: number, to: number): void {
    this.#pages = this.#pages.filter(({ next }) => next > from);
    if (this.#isReading) return;
    this.#isReading = true;
    const done = (): void => {
      this.#isReading = false;
    };
    // The forwarder itself reports a log that cannot be read.
    this.#read(this.#pages.at(-1)?.next ?? from, to).then(done, done);
  }

  /** Returns what was between two offsets, or undefined if some of it was deleted before it was counted. */
  between(from: number, to: number): Tally | undefined {
    let [sum, covered] = [NO_READINGS, from];
    for (const page of this.#pages) {
      if (page.next <= from || page.offset > covered) continue;
      covered = page.next;
      if (page.first < to) sum = sumOf(sum, page);
    }
    return covered >= to ? sum : undefined;
  }

  async #read(from: number, to: number): Promise<void> {
    for (let at = from; at < to;) {
      const { records, next } = await this.#log.read(at, READ_BYTES, () => undefined);
      if (records[0] === undefined) return;
      let tally = NO_READINGS;
      for (const { payload } of records) {
        const record = decodeRecord(payload);
        const { body, wallMs } = record;
        if (body.type !== "message") continue;
        const ms = wallMs + (this.#interpreter.correctionOf(record)?.correctionMs ?? 0);
        const readings = body.message.kind === "telemetry" ? body.message.readings.length : 0;
        tally = sumOf(tally, { readings, fromMs: ms, toMs: ms });
      }
      this.#pages.push({ ...tally, offset: Math.max(at, this.#log.start), first: records[0].offset, next });
      at = next;
    }
  }
}

/**
 * What an adapter has said and the log has not confirmed yet. Reports of states have no numbers, but they
 * keep their place among the numbered messages, so that rules see everything in the order of its arrival.
 */
import { encodeMessage } from "../../../../protocols/message.ts";
import type { Message } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { AdapterNotes, AdapterReport } from "../../data/ingest/adapter-notes.ts";
import { DEVICE_PENDING_MAX } from "../../data/ingest/ingest.ts";
import type { Numbered } from "../../data/ingest/session.ts";

/** Beyond this many waiting reports, a new one replaces the last. */
const REPORTS_MAX = 256;

export interface OutboxTarget {
  readonly store: (message: Numbered, payload: Uint8Array, notes: AdapterNotes) => void;
  readonly report: (report: AdapterReport) => void;
}

interface Queued extends AdapterNotes {
  readonly message: Numbered;
  readonly payload: Uint8Array;
}

export class ProxyOutbox {
  /** The number of the last message. */
  seq = 0;
  readonly #target: OutboxTarget;
  readonly #queue: Queued[] = [];
  #reports: (AdapterReport & { readonly afterSeq: number })[] | undefined;
  /** So many messages at the front of the queue have been sent. */
  #inFlight = 0;

  constructor(target: OutboxTarget) {
    this.#target = target;
  }

  get length(): number {
    return this.#queue.length;
  }

  get oldestSeq(): number {
    return this.#queue[0]?.message.seq ?? this.seq + 1;
  }

  add(message: Message & Numbered, { isPatient, statedMs, continues }: AdapterNotes): void {
    this.seq = message.seq;
    this.#queue.push({ message, payload: encodeMessage(message), isPatient, statedMs, continues });
  }

  /** With `mayReplace`, it takes the place of a report that came alone and just before it. */
  addReport(report: AdapterReport, mayReplace: boolean): void {
    this.#reports ??= [];
    const last = this.#reports.at(-1);
    if (this.#reports.length >= REPORTS_MAX || (mayReplace && last?.afterSeq === this.seq && !last.continues))
      this.#reports.pop();
    this.#reports.push({ ...report, afterSeq: this.seq });
  }

  /** Sends what the window has room for. The parts of one payload go together, even beyond the window. */
  send(): void {
    for (;;) {
      this.sendReports((this.#queue[this.#inFlight]?.message.seq ?? this.seq + 1) - 1);
      const next = this.#queue[this.#inFlight];
      const most = next?.continues ? DEVICE_PENDING_MAX : LIMITS.MESSAGE_WINDOW_MAX;
      if (next === undefined || this.#inFlight >= most) return;
      this.#inFlight += 1;
      this.#target.store(next.message, next.payload, next);
    }
  }

  /** Sends the reports that follow the messages up to a number. */
  sendReports(seq: number): void {
    for (let next = this.#reports?.[0]; next && next.afterSeq <= seq; next = this.#reports?.[0]) {
      this.#reports?.shift();
      if (this.#reports?.length === 0) this.#reports = undefined;
      this.#target.report(next);
    }
  }

  /** The next send() begins with the oldest message again. */
  rewind(): void {
    this.#inFlight = 0;
  }

  /** Forgets the messages up to a number, and returns whether there were any. */
  forget(seq: number): boolean {
    const { length } = this.#queue.splice(0, seq - this.oldestSeq + 1);
    this.#inFlight = Math.max(0, this.#inFlight - length);
    return length > 0;
  }
}

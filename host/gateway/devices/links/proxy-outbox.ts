/**
 * What an adapter has said and the log has not confirmed yet. Reports of states have no numbers, but they
 * keep their place among the numbered messages, so that rules see everything in the order of its arrival.
 */
import type { TardigradeError } from "../../../../protocols/error.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import type { Message } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { AdapterNotes, AdapterReport } from "../../data/ingest/adapter-notes.ts";
import { DEVICE_PENDING_MAX } from "../../data/ingest/ingest.ts";
import { isPackable } from "../../data/ingest/record-context.ts";
import type { Numbered } from "../../data/ingest/session.ts";

/** Beyond this many waiting reports, a new one replaces the last. */
const REPORTS_MAX = 256;

export interface OutboxTarget {
  /** Returns whether the log has taken the message. */
  readonly store: (message: Numbered, notes: AdapterNotes) => boolean;
  readonly report: (report: AdapterReport) => void;
}

interface Queued extends AdapterNotes {
  readonly message: Numbered;
  readonly isAwaited: boolean;
  /** It exists once a sender waits for this message and all before it. */
  stored: PromiseWithResolvers<void> | undefined;
}

export class ProxyOutbox {
  /** The number of the last message. */
  seq = 0;
  readonly #target: OutboxTarget;
  readonly #queue: Queued[] = [];
  #reports: (AdapterReport & { readonly afterSeq: number })[] | undefined;
  #followers: { readonly afterSeq: number; readonly call: () => void }[] | undefined;
  /** So many messages at the front of the queue have been sent. */
  #inFlight = 0;
  /** The log has refused one of them. */
  #isRefused = false;

  constructor(target: OutboxTarget) {
    this.#target = target;
  }

  get length(): number {
    return this.#queue.length;
  }

  get oldestSeq(): number {
    return this.#queue[0]?.message.seq ?? this.seq + 1;
  }

  /** Counts the readings and events that nobody will send again. */
  get unawaitedCount(): number {
    return this.#queue.reduce((sum, { message, isAwaited }) => sum + (isAwaited ? 0 : countOf(message)), 0);
  }

  get hasFollowers(): boolean {
    return this.#followers !== undefined;
  }

  /** Only a later send() can move some message into the log. */
  get isStuck(): boolean {
    return this.#inFlight < this.#queue.length || (this.#isRefused && this.#inFlight > 0);
  }

  /** Throws for a message that the log could never take, and that would block all later ones. */
  add(
    message: Message & Numbered,
    { isPatient, waitedMs = 0, statedMs, continues, isEstimated = false }: AdapterNotes,
    isAwaited = false,
  ): void {
    if (!isPackable(message)) encodeMessage(message);
    this.seq = message.seq;
    this.#queue.push({
      message,
      isAwaited,
      isPatient,
      waitedMs,
      statedMs,
      continues,
      isEstimated,
      stored: undefined,
    });
  }

  /** Resolves when all messages so far are on the disk. */
  stored(): Promise<void> {
    const last = this.#queue.at(-1);
    if (last === undefined) return Promise.resolve();
    last.stored ??= Promise.withResolvers();
    return last.stored.promise;
  }

  /** Rejects the promises of stored(). The messages stay, and may still be stored. */
  refuseWaiting(error: TardigradeError): void {
    for (const queued of this.#queue) {
      queued.stored?.reject(error);
      queued.stored = undefined;
    }
  }

  /** With `mayReplace`, it takes the place of a report that came alone and just before it. */
  addReport(report: AdapterReport, mayReplace: boolean): void {
    this.#reports ??= [];
    const last = this.#reports.at(-1);
    if (this.#reports.length >= REPORTS_MAX || (mayReplace && last?.afterSeq === this.seq && !last.continues))
      this.#reports.pop();
    this.#reports.push({ ...report, afterSeq: this.seq });
  }

  /** Calls back from the send() that gives the log the last of the messages and reports so far. */
  follow(call: () => void): void {
    this.#followers ??= [];
    this.#followers.push({ afterSeq: this.seq, call });
  }

  /** Sends what the window has room for. The parts of one payload go together, even beyond the window. */
  send(): void {
    for (;;) {
      const sentSeq = (this.#queue[this.#inFlight]?.message.seq ?? this.seq + 1) - 1;
      this.sendReports(sentSeq);
      this.#callFollowers(this.#isRefused ? this.oldestSeq - 1 : sentSeq);
      const next = this.#queue[this.#inFlight];
      const most = next?.continues ? DEVICE_PENDING_MAX : LIMITS.MESSAGE_WINDOW_MAX;
      if (next === undefined || this.#inFlight >= most) return;
      this.#inFlight += 1;
      if (!this.#target.store(next.message, next)) this.#isRefused = true;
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
    this.#isRefused = false;
  }

  /** Forgets the messages up to a number, and returns whether there were any. */
  forget(seq: number): boolean {
    const confirmed = this.#queue.splice(0, seq - this.oldestSeq + 1);
    for (const { stored } of confirmed) stored?.resolve();
    this.#inFlight = Math.max(0, this.#inFlight - confirmed.length);
    return confirmed.length > 0;
  }

  #callFollowers(seq: number): void {
    for (let next = this.#followers?.[0]; next && next.afterSeq <= seq; next = this.#followers?.[0]) {
      this.#followers?.shift();
      if (this.#followers?.length === 0) this.#followers = undefined;
      next.call();
    }
  }
}

function countOf(message: Numbered): number {
  if (message.kind === "telemetry") return message.readings.length;
  return message.kind === "drop" ? (message.readings ?? 0) : 1;
}

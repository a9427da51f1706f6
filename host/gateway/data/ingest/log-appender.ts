/**
 * Writes records to the segment log, and passes them on when they are on disk. They stay decoded in memory
 * until then, so a running gateway does not read them back.
 *
 * That memory is limited by the log's limit for unsynced bytes, by ENTRIES_MAX, and by `hold`. At a limit,
 * append() throws QUEUE_FULL, and the device keeps its message.
 */

import { crc32 } from "../../../../protocols/crc.ts";
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { Stamps } from "../../../model/ports.ts";
import { isDrift } from "../../../model/wall-clock.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import { SharedSyncs } from "../../../store/shared-syncs.ts";
import type { GatewayTime, TakeStep } from "../time/gateway-time.ts";
import { decodeRecord, encodeRecord, type LogRecord, type RecordBody, restamp } from "./record.ts";
import type { RecordContext } from "./record-context.ts";
import type { Session } from "./session.ts";
import { AHEAD_MS, COUNT_MS, DEVICE_AHEAD_MS } from "./stamps.ts";

/** Records written and not yet on disk. */
export const ENTRIES_MAX = 50_000;

export interface Entry extends LogRecord {
  readonly offset: number;
  /** The session whose watermark the message moves. */
  readonly session: Session | undefined;
  /** The next entry may have more of the same payload, so the two are applied together. */
  isContinued: boolean;
}

export interface AppendOptions {
  readonly device: string;
  /** The body's message as it came. */
  readonly raw?: Uint8Array | undefined;
  /** `raw` has no field that the body lacks, so the message may be stored in a shorter form. */
  readonly isFullyDecoded?: boolean;
  /**
   * Returns the record's context, given the id of the gateway's clock. Any step has been reported by then.
   */
  readonly context?: ((clock: number) => RecordContext) | undefined;
  readonly session?: Session;
  /** Nobody is held up if the record waits for a shared sync (shared-syncs.ts). */
  readonly mayWait?: boolean;
  /** The record's time, if that is not the present. */
  readonly wallMs?: number | undefined;
  /** The record before it comes from the same payload. */
  readonly continues?: boolean | undefined;
}

/** Describes a device before its first record in a segment (state/introductions.ts). */
export interface Introducer {
  recordFor(device: string, base: number, stamp: bigint): Uint8Array | undefined;
}

/** Gives a record a higher stamp than the clock's where it needs one: state/stamp-floors.ts. */
export interface Floors {
  raise(device: string, body: RecordBody, stamp: bigint): bigint | undefined;
}

/** Other disks that keep what this log has. */
export interface Cover {
  /** Own records below this offset may be called durable as soon as they are on this disk. */
  readonly end: number;
  /** This gateway has written a record. If it `continues`, the one before comes from the same payload. */
  appended(offset: number, record: Uint8Array, body: RecordBody, continues?: boolean): void;
  /** The records so far are being synced, and the other disks should get them now. */
  committed(): void;
  /** Reports entries that are on this disk, before any listener gets them. */
  synced(entries: readonly Entry[]): void;
}

export class LogAppender {
  readonly log: SegmentLog;
  readonly #stamps: Stamps;
  readonly #clock: Clock;
  #tail: Entry[] = [];
  readonly #beginning: RecordBody[] = [];
  readonly #listeners: ((entries: readonly Entry[]) => void)[] = [];
  readonly #stop: Dispose;
  readonly #waiting: { offset: number; resolve: () => void; reject: (error: Error) => void }[] = [];
  /** Set by a reader that is too far behind. */
  hold = false;
  /** It gets each of this gateway's own records when that is written, before any sync. */
  onAppend: ((entry: Entry) => void) | undefined;
  /** The log has refused a record, and will do so until its next sync. */
  #refused = false;

  /** The offset of the last record that is not a copy of another node's. */
  lastOwnOffset = -1;
  readonly syncs: SharedSyncs;
  readonly #takeStep: TakeStep;
  /** The id of the wall clock since it was last set, and when that was. */
  #clockId: number | undefined;
  #setMs: number;
  readonly #onStep: (stepMs: number) => void;
  /** The sum of the clock's steps that are not in the log yet. */
  #stepMs = 0;
  /** The offset of the last step's record. */
  #stepOffset = -1;
  readonly #introductions: Introducer;
  readonly #floors: Floors | undefined;
  /** The record that is being written. */
  #record: Uint8Array | undefined;
  #cover: Cover | undefined;
  /** On this disk, and not covered yet. */
  #uncovered: Entry[] = [];
  readonly #safeListeners: ((entries: readonly Entry[]) => void)[] = [];
  /** The highest time in the stamps of another node that are ahead because it restarted. */
  #restartLeadMs = 0;
  /** The same, for whatever reason they are ahead. */
  #copiedLeadMs = 0;

  constructor(options: {
    readonly log: SegmentLog;
    readonly stamps: Stamps;
    readonly clock: Clock;
    readonly time: GatewayTime;
    readonly introductions: Introducer;
    readonly floors?: Floors;
    readonly syncDelayMs?: number;
    /** The wall clock was set by so much. */
    readonly onStep: (stepMs: number) => void;
  }) {
    this.syncs = new SharedSyncs(options.clock, options.syncDelayMs ?? 0, () => {
      this.log.commit();
      this.#cover?.committed();
    });
    this.#takeStep = options.time.follow();
    this.#setMs = options.clock.monotonicMs();
    this.#onStep = options.onStep;
    this.#introductions = options.introductions;
    this.#floors = options.floors;
    this.log = options.log;
    this.#stamps = options.stamps;
    this.#clock = options.clock;
    this.#stop = this.log.onDurable((syncedOffset) => this.#durable(syncedOffset));
  }

  get pendingCount(): number {
    return this.#tail.length;
  }

  /**
   * It is false while records would be refused or stay unacknowledged. Callers should then pause their
   * senders.
   */
  get accepts(): boolean {
    return !this.hold && !this.#refused && this.#tail.length < ENTRIES_MAX && this.log.state === "ok";
  }

  /** The highest stamp given or taken in; after an append that of its record. */
  get lastStamp(): bigint {
    return this.#stamps.last();
  }

  /**
   * Takes in a device's stamp, so that the record of its message is above it. False when it is too far ahead.
   */
  receiveStamp(stamp: bigint): boolean {
    return this.#stamps.receive(stamp);
  }

  /**
   * Returns whether a stamp that is too far ahead came from another node of the site. A node that was killed
   * restarts with stamps up to AHEAD_MS ahead of its clock (stamps.ts), and its devices count on from those.
   */
  isFromRestart(stamp: bigint): boolean {
    return msOf(stamp) <= this.#restartLeadMs + COUNT_MS;
  }

  /** The highest time in the stamps of the site's nodes. It stays ahead after a clock was set back. */
  get highestStampMs(): number {
    return Math.max(msOf(this.lastStamp), this.#copiedLeadMs);
  }

  /**
   * Appends a record with which this process begins. If a full disk leaves no stamp for it, it waits for the next
   * record, and nothing can be appended before it.
   */
  beginWith(body: RecordBody): void {
    this.#beginning.push(body);
    try {
      this.#begin();
    } catch (error) {
      if (!isTardigradeError(error) || error.code !== "QUEUE_FULL") throw error;
    }
  }

  #begin(): void {
    for (let body = this.#beginning[0]; body !== undefined; body = this.#beginning[0]) {
      // Before its first record a step would belong to the last run, whose end the others know already.
      if (body.type !== "run") this.#lookAtClock();
      this.#append(body, { device: "" });
      this.#beginning.shift();
    }
  }

  /** Returns the offset. Throws QUEUE_FULL. */
  append(body: RecordBody, options: AppendOptions): number {
    this.#begin();
    this.#lookAtClock();
    return this.#append(body, options);
  }

  /** Logs any step of the clock, and returns whether the records up to `applied` include every step. */
  clockIsKnown(applied: number): boolean {
    this.noticeStep();
    return this.#stepMs === 0 && this.#stepOffset <= applied;
  }

  /** Logs any step of the clock. Call it before you use a wall time that was noted earlier. */
  noticeStep(): void {
    try {
      this.#begin();
      this.#lookAtClock();
    } catch {
      // The next call tries again. A log that has failed reports that itself.
    }
  }

  /** Writes a step of the wall clock to the log, before any record that has a time from after the step. */
  #lookAtClock(): void {
    const { stepMs } = this.#takeStep();
    this.#stepMs += stepMs;
    if (stepMs !== 0) this.#onStep(stepMs);
    if (this.#stepMs === 0) return;
    const nowMs = this.#clock.monotonicMs();
    // A step that drift explains shows that the earlier times were right. It is logged like a start, which
    // moves no reading.
    const wasRight = isDrift(this.#stepMs, nowMs - this.#setMs);
    this.#stepOffset = this.#append(
      { type: "clock", ...(!wasRight && { stepMs: this.#stepMs }) },
      { device: "" },
    );
    this.#stepMs = 0;
    this.#setMs = nowMs;
    this.#clockId = undefined;
  }

  #currentClock(): number {
    this.#clockId ??=
      crc32(new TextEncoder().encode(`${this.log.id} ${this.log.end} ${this.lastStamp}`)) || 1;
    return this.#clockId;
  }

  /**
   * Takes a record that another gateway has written, as copyOf() has it. `follows` says that it has arrived
   * together with the one before. Throws QUEUE_FULL, LOG_CORRUPT.
   */
  appendCopy(bytes: Uint8Array, follows = false): number {
    this.#begin();
    this.#mustHaveRoom();
    const { device, stamp, wallMs, body, origin, context } = decodeRecord(bytes);
    if (!this.#stamps.receive(stamp)) this.#noteRestartLead(stamp);
    const offset = this.#write(bytes, device, true);
    if (follows) this.#continue(device);
    this.#tail.push({
      device,
      stamp,
      wallMs,
      body,
      origin,
      context,
      offset,
      session: undefined,
      isContinued: false,
    });
    this.log.commit();
    return offset;
  }

  /** A stamp that is further ahead than a restart explains comes from a wrong clock. */
  #noteRestartLead(stamp: bigint): void {
    this.#copiedLeadMs = Math.max(this.#copiedLeadMs, msOf(stamp));
    if (msOf(stamp) <= this.#clock.wallMs() + AHEAD_MS + DEVICE_AHEAD_MS)
      this.#restartLeadMs = Math.max(this.#restartLeadMs, msOf(stamp));
  }

  #continue(device: string): void {
    const last = this.#tail.at(-1);
    if (last?.device === device && last.body.type === "message") last.isContinued = true;
  }

  #mustHaveRoom(): void {
    if (this.hold || this.#tail.length + this.#uncovered.length >= ENTRIES_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        "The gateway cannot write or process its log fast enough. Try again soon.",
      );
  }

  #append(body: RecordBody, options: AppendOptions): number {
    this.#mustHaveRoom();
    const stamp = this.#stamps.next();
    const raised = this.#floors?.raise(options.device, body, stamp);
    const context = options.context?.(this.#currentClock());
    const record: LogRecord = {
      device: options.device,
      stamp: raised ?? stamp,
      wallMs: options.wallMs ?? this.#clock.wallMs(),
      body,
      context,
    };
    const bytes = encodeRecord(record, context && options.isFullyDecoded ? undefined : options.raw);
    const offset = this.#write(bytes, record.device, raised !== undefined);
    this.lastOwnOffset = offset;
    this.#cover?.appended(offset, bytes, body, options.continues);
    if (options.continues) this.#continue(record.device);
    this.#tail.push({
      device: record.device,
      // An introduction may have taken the first one.
      stamp: raised ?? this.#stamps.last(),
      wallMs: record.wallMs,
      body,
      origin: undefined,
      context,
      offset,
      session: options.session,
      isContinued: false,
    });
    this.onAppend?.(this.#tail.at(-1) as Entry);
    if (options.mayWait === true) this.syncs.soon();
    else this.syncs.now();
    return offset;
  }

  /** Calls the listener with the entries of each sync, in the log's order. Earlier listeners go first. */
  onDurable(listener: (entries: readonly Entry[]) => void): void {
    this.#listeners.push(listener);
  }

  /** Calls the listener with the entries that are also on another node's disk, where that is required. */
  onSafe(listener: (entries: readonly Entry[]) => void): void {
    this.#safeListeners.push(listener);
  }

  /** From now on, what is called durable is on another disk as well. */
  coverWith(cover: Cover): void {
    this.#cover = cover;
  }

  /** Whether records are on this disk and wait for their cover. */
  get isUncovered(): boolean {
    return this.#uncovered.length > 0;
  }

  /** Resolves when the record at the offset is durable and every listener has had it. */
  durable(offset: number): Promise<void> {
    if (offset < Math.min(this.log.syncedEnd, this.#cover?.end ?? Number.POSITIVE_INFINITY))
      return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiting.push({ offset, resolve, reject }));
  }

  close(): void {
    const closing = new TardigradeError("LINK_DOWN", "The gateway is closing.");
    for (const waiter of this.#waiting.splice(0)) waiter.reject(closing);
    this.syncs.cancel();
    this.#stop();
    this.#listeners.length = 0;
    this.#safeListeners.length = 0;
  }

  /**
   * Returns the introduction that must precede a record. It takes that record's stamp, and gives it a new
   * one.
   */
  introduce(device: string, base: number): Uint8Array | undefined {
    const first = this.#introductions.recordFor(device, base, this.#stamps.last());
    if (first !== undefined && this.#record !== undefined) restamp(this.#record, this.#stamps.next());
    return first;
  }

  #write(payload: Uint8Array, device: string, keepsStamp: boolean): number {
    this.#record = keepsStamp ? undefined : payload;
    try {
      return this.log.stage(payload, device);
    } catch (error) {
      this.#refused = isTardigradeError(error) && error.code === "QUEUE_FULL";
      throw error;
    }
  }

  #durable(syncedOffset: number): void {
    this.#refused = false;
    const tail = this.#tail;
    let count = 0;
    while (count < tail.length && (tail[count] as Entry).offset < syncedOffset) count += 1;
    if (count === 0) return;
    const entries = count === tail.length ? tail : tail.slice(0, count);
    this.#tail = count === tail.length ? [] : tail.slice(count);
    // Devices and other nodes are waiting, so they are notified before the state is updated.
    let end = syncedOffset;
    if (this.#cover === undefined) this.#safe(entries);
    else end = this.#coverOf(this.#cover, entries);
    for (const listener of this.#listeners) listener(entries);
    this.#resolve(end);
  }

  #coverOf(cover: Cover, entries: readonly Entry[]): number {
    cover.synced(entries);
    // Nobody waits for what others wrote.
    for (const entry of entries) if (entry.origin === undefined) this.#uncovered.push(entry);
    return this.#tellCovered();
  }

  /** To be called when the cover has grown. */
  covered(): void {
    this.#resolve(this.#tellCovered());
  }

  /** Returns the offset up to which all is covered. */
  #tellCovered(): number {
    const end = Math.min(this.#cover?.end ?? 0, this.log.syncedEnd);
    const waiting = this.#uncovered;
    let count = 0;
    while (count < waiting.length && (waiting[count] as Entry).offset < end) count += 1;
    if (count > 0) this.#safe(waiting.splice(0, count));
    return end;
  }

  #safe(entries: readonly Entry[]): void {
    for (const listener of this.#safeListeners) listener(entries);
  }

  #resolve(end: number): void {
    // The waiters are sorted by offset, because the appends are.
    while ((this.#waiting[0]?.offset ?? Number.POSITIVE_INFINITY) < end) this.#waiting.shift()?.resolve();
  }
}

function msOf(stamp: bigint): number {
  return Number(stamp >> 16n);
}

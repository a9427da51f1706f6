/**
 * The writing side of the segment log. A record is durable when onDurable() has
 * said so, and nothing is acknowledged to a device before.
 *
 * append() copies a record into the batch that is being filled and returns its offset. One commit runs at a
 * time: it writes what is filled, syncs, and tells; records that come meanwhile fill the next batch. So the
 * disk's latency sets the size of a batch and not the rate of records (group commit; DeWitt et al.,
 * "Implementation Techniques for Main Memory Database Systems", 1984). segment.ts draws the files,
 * recovery.ts says what a start makes of them.
 *
 * Where it ends: a full disk stops commits, and with them acknowledgements, until there is room; a failed
 * sync is fatal, because nobody can know what of the file is on the disk. Reading goes on in both.
 */

import { DISK_FAILURES, handledElsewhere, ignoring } from "../../protocols/dropped-errors.ts";
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import { isDiskFull } from "../io/machine/system-errors.ts";
import type { DiskFile, Dispose } from "../io/seams.ts";
import type { Batch } from "./batch.ts";
import { DiskSpaceWaiter } from "./disk-space-waiter.ts";
import { noteEnd } from "./end-note.ts";
import { FillAhead } from "./fill-ahead.ts";
import { Listeners, OffsetWaiters } from "./log-listeners.ts";
import { PendingBatches } from "./pending-batches.ts";
import type { Recovered, Segment, Write } from "./recovery.ts";
import {
  BATCH_HEADER_BYTES,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  saltOf,
  sealBatch,
  segmentName,
} from "./segment.ts";
import {
  LOG_DEFAULTS,
  type LogState,
  type OpenReport,
  type SegmentLog,
  type SegmentLogOptions,
} from "./segment-log-types.ts";
import { type LogPage, noteBatch, type OnDamage, SegmentReader } from "./segment-reader.ts";
import { SpareSegment } from "./spare-segment.ts";

export class LogWriter implements SegmentLog {
  readonly openReport: OpenReport;
  syncPauseMs: number;
  readonly #options: SegmentLogOptions;
  readonly #lock: { release(): Promise<void> };
  readonly #segments: Segment[];
  readonly #reader: SegmentReader;
  readonly #spare: SpareSegment;
  readonly #room: DiskSpaceWaiter;
  readonly #pending: PendingBatches;
  readonly #segmentBytes: number;
  readonly #durable = new Listeners<number>();
  readonly #beforeCommit = new Listeners<void>();
  readonly #states = new Listeners<LogState>();
  readonly #fatal = new Listeners<Error>();
  readonly #fillAhead = new FillAhead();
  readonly #waiters = new OffsetWaiters();

  /** The current segment's file, which the last one of #segments describes. */
  #file: DiskFile;
  #syncedEnd: number;
  #state: LogState = "ok";
  #needsSpare = false;
  /** Whether all batches are proven by a later one. */
  #proven: boolean;
  #proofWanted = false;
  /** Whether the batch that is being filled is to be committed. */
  #isCommitWanted = false;
  #proofAlarm: Dispose = () => undefined;
  #committing: Promise<void> | undefined;
  #removing: Promise<void> = Promise.resolve();
  #failure: Error | undefined;
  #closing: Promise<void> | undefined;

  constructor(options: SegmentLogOptions, recovered: Recovered, lock: { release(): Promise<void> }) {
    const { disk, folder, clock } = options;
    const last = recovered.segments.at(-1) as Segment;
    this.#options = options;
    this.syncPauseMs = options.syncPauseMs ?? 0;
    this.#lock = lock;
    this.#segments = recovered.segments;
    this.#file = recovered.file;
    this.#proven = recovered.proven;
    this.#segmentBytes = options.segmentBytes ?? LOG_DEFAULTS.segmentBytes;
    this.#pending = new PendingBatches(options, last);
    this.#syncedEnd = last.base + last.end;
    this.#reader = new SegmentReader({ disk, folder, segments: this.#segments });
    const retryMs = options.fullRetryMs ?? LOG_DEFAULTS.fullRetryMs;
    this.#room = new DiskSpaceWaiter({ clock, retryMs, onChange: () => this.#updateState() });
    this.#spare = new SpareSegment({
      disk,
      folder,
      room: this.#room,
      filledBytesMax: this.#segmentBytes,
      onFailure: (error) => this.#onSpareFailure(error),
    });
    const { checkRest } = recovered;
    this.openReport = {
      segments: recovered.segments.length,
      records: recovered.records,
      tornBytes: recovered.tornBytes,
      damage: recovered.damage,
      ...(checkRest && { checkRest: () => checkRest(() => this.#closing !== undefined) }),
    };
    if (recovered.unwritten.length > 0) this.#startCommit(recovered.unwritten);
    else this.#armProof();
  }

  get start(): number {
    return (this.#segments[0] as Segment).base;
  }
  get syncedEnd(): number {
    return this.#syncedEnd;
  }
  get end(): number {
    return this.#pending.end;
  }
  get state(): LogState {
    return this.#state;
  }
  get pendingBytes(): number {
    return this.#pending.bytes;
  }
  get recordBytesMax(): number {
    return this.#pending.recordBytesMax;
  }
  get pendingBytesMax(): number {
    return this.#pending.pendingBytesMax;
  }

  append(payload: Uint8Array, subject?: string): number {
    const offset = this.stage(payload, subject);
    this.commit();
    return offset;
  }

  commit(): void {
    if (!this.#pending.isFilling || this.#failure !== undefined) return;
    this.#isCommitWanted = true;
    if (this.#committing === undefined) this.#startCommit();
  }

  stage(payload: Uint8Array, subject?: string): number {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closing !== undefined)
      throw new TardigradeError("DISK_IO", "The log is closed; open it again to append.");
    return this.#pending.add(payload, subject);
  }

  get isFilling(): boolean {
    return this.#pending.isFilling;
  }
  beforeCommit(listener: () => void): Dispose {
    return this.#beforeCommit.add(listener);
  }
  onDurable(listener: (syncedEnd: number) => void): Dispose {
    return this.#durable.add(listener);
  }
  onState(listener: (state: LogState) => void): Dispose {
    return this.#states.add(listener);
  }
  onFatal(listener: (error: Error) => void): Dispose {
    return this.#fatal.add(listener);
  }

  async durable(offset: number): Promise<void> {
    if (offset < this.#syncedEnd) return;
    if (this.#failure !== undefined) throw this.#failure;
    if (offset >= this.end) throw new RangeError(`no record has offset ${offset}`);
    this.commit();
    await this.#waiters.wait(offset);
  }

  read(from: number, limitBytes: number, onDamage?: OnDamage): Promise<LogPage> {
    return this.#reader.read(from, { bytes: limitBytes, syncedEnd: this.#syncedEnd, onDamage });
  }

  startOfNewest(bytes: number): number {
    let [left, end] = [bytes, this.end];
    for (const segment of this.#segments.toReversed()) {
      end = Math.min(end, segment.base + segment.bytes);
      if (end - segment.base >= left) return end - left;
      left -= end - segment.base;
      end = segment.base;
    }
    return this.start;
  }

  removeBefore(offset: number): Promise<void> {
    const work = this.#removing.then(() => this.#remove(offset));
    this.#removing = work.catch(handledElsewhere);
    return work;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  #startCommit(first: readonly Write[] = []): void {
    this.#proofAlarm();
    // A microtask later, so that what one turn of the event loop appends goes into one batch.
    this.#committing = Promise.resolve()
      .then(() => this.#commit(first))
      .catch((error: unknown) => this.#fail(error))
      .then(() => {
        this.#committing = undefined;
        // An append may have come after the loop's last look and before this.
        if (this.#isCommitWanted && this.#failure === undefined) this.#startCommit();
        else this.#armProof();
      });
  }

  async #commit(first: readonly Write[]): Promise<void> {
    if (first.length > 0) await this.#writeAndSync(first);
    while (this.#failure === undefined) {
      if (this.#isCommitWanted) {
        this.#beforeCommit.notify();
        this.#pending.closeBatch();
      }
      this.#isCommitWanted = false;
      if (this.#pending.filled.length > 0) await this.#commitFilled();
      else if (this.#proofWanted && !this.#proven) await this.#commitProof();
      else return;
      if (this.syncPauseMs > 0 && this.#closing === undefined)
        await new Promise<void>((resolve) => this.#options.clock.alarm(this.syncPauseMs, resolve));
    }
  }

  /** Writes the filled batches that belong to one segment, syncs once and tells. */
  async #commitFilled(): Promise<void> {
    const first = this.#pending.filled[0] as Batch;
    if (first.base !== this.#current.base) await this.#rotate();
    const segment = this.#current;
    const writes: Write[] = [];
    // Only a segment that has grown for a large fleet has holes, in which compressed batches leave their room unwritten.
    const hasGrown = segment.bytes > this.#segmentBytes;
    const mayCompress = hasGrown && this.#options.compresses === true;
    let [bodyBytes, records, end] = [0, 0, 0];
    for (const batch of this.#pending.filled) {
      if (batch.base !== segment.base) break;
      writes.push({ position: batch.position, bytes: batch.seal(segment, this.#syncedEnd, mayCompress) });
      end = batch.position + batch.sizeBytes;
      bodyBytes += batch.bodyBytes;
      records += batch.records;
    }
    if (hasGrown) this.#fillBehind(end, bodyBytes);
    await this.#writeAndSync(writes);
    for (const batch of this.#pending.take(writes.length)) {
      noteBatch(segment, batch.position);
      segment.end = batch.position + batch.sizeBytes;
    }
    this.#proven = false;
    this.#options.meter?.count("log_batches", {}, writes.length);
    this.#options.meter?.count("log_records", {}, records);
    this.#options.meter?.count("log_bytes", {}, bodyBytes);
    this.#advance(segment.base + segment.end);
    if (segment.end > segment.bytes / 2) this.#spare.prepare(this.#nextHeader());
  }

  #fillBehind(end: number, bodyBytes: number): void {
    const { base, bytes } = this.#current;
    const zeros = this.#fillAhead.after(base + end, bodyBytes, bytes - end);
    try {
      if (zeros > 0) this.#file.write(end, new Uint8Array(zeros));
    } catch (error) {
      // The batches themselves may still fit.
      if (!isDiskFull(error)) throw error;
    }
  }

  /** An empty batch, for which every segment keeps room at its end. */
  async #commitProof(): Promise<void> {
    this.#proofWanted = false;
    const segment = this.#current;
    const position = segment.end;
    if (!this.#pending.reserveProof(segment)) return;
    const bytes = new Uint8Array(BATCH_HEADER_BYTES);
    sealBatch(bytes, { records: 0, proven: this.#syncedEnd, salt: saltOf(segment, position) });
    await this.#writeAndSync([{ position, bytes }]);
    segment.end = position + BATCH_HEADER_BYTES;
    this.#proven = true;
    this.#advance(segment.base + segment.end);
  }

  async #rotate(): Promise<void> {
    const header = this.#nextHeader();
    this.#needsSpare = true;
    this.#updateState();
    const file = await this.#spare.take(header);
    this.#pending.sizes.opened(header.base);
    this.#needsSpare = false;
    this.#updateState();
    const { disk, folder } = this.#options;
    const name = segmentName(header.base);
    await disk.rename(this.#spare.path, `${folder}/${name}`);
    await disk.syncFolder(folder);
    await this.#file.close();
    this.#file = file;
    this.#segments.push({ ...header, name, index: [], holes: [], end: SEGMENT_HEADER_BYTES });
  }

  /** Awaits nothing before the sync unless the disk is full: the disk begins before anybody else's work. */
  async #writeAndSync(writes: readonly Write[]): Promise<void> {
    for (let done = 0; done < writes.length;) {
      const { position, bytes } = writes[done] as Write;
      try {
        this.#file.write(position, bytes);
        this.#room.done("commit");
        done += 1;
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        await this.#room.wait("commit", error);
      }
    }
    const { clock, meter } = this.#options;
    const beganMs = meter === undefined ? 0 : clock.monotonicMs();
    await this.#file.sync();
    meter?.duration("log_sync", clock.monotonicMs() - beganMs);
  }

  #advance(syncedEnd: number): void {
    this.#syncedEnd = syncedEnd;
    this.#waiters.reached(syncedEnd);
    this.#durable.notify(syncedEnd);
  }

  async #remove(offset: number): Promise<void> {
    const { disk, folder } = this.#options;
    for (;;) {
      const oldest = this.#segments[0] as Segment;
      if (this.#segments.length < 2 || oldest.base + oldest.bytes > Math.min(offset, this.#syncedEnd)) return;
      this.#segments.shift();
      this.#reader.drop(oldest.base);
      try {
        await disk.remove(`${folder}/${oldest.name}`);
        // One by one: were two removals to persist out of order, the log would have a hole.
        await disk.syncFolder(folder);
      } catch (error) {
        if (isTardigradeError(error) && error.code !== "DISK_SYNC") this.#segments.unshift(oldest);
        else this.#fail(error);
        throw error;
      }
    }
  }

  async #close(): Promise<void> {
    this.#proofAlarm();
    this.#room.close();
    this.commit();
    while (this.#committing !== undefined) await this.#committing;
    if (this.#failure === undefined && !this.#proven) {
      this.#proofWanted = true;
      this.#startCommit();
      await this.#committing;
    }
    this.#proofAlarm();
    this.#waiters.rejectAll(
      new TardigradeError("DISK_IO", "The log was closed before the record was written to disk."),
    );
    await this.#removing;
    await this.#spare.close();
    await this.#reader.close();
    await this.#file.close();
    const { disk, folder, notesEnd } = this.#options;
    if (notesEnd) await noteEnd(disk, folder, this.syncedEnd).catch(ignoring(DISK_FAILURES));
    await this.#lock.release();
  }

  /** A full disk at closing time ends the commits but is no failure of the log. */
  #fail(cause: unknown): void {
    if (this.#failure !== undefined) return;
    const error = cause instanceof Error ? cause : new Error(String(cause));
    this.#failure = error;
    this.#waiters.rejectAll(error);
    if (isDiskFull(error)) return;
    this.#options.logger?.error("the log has stopped after a disk error; restart the process", {
      error: error.message,
    });
    this.#fatal.notify(error);
  }

  #onSpareFailure(error: unknown): void {
    if (!isDiskFull(error) && this.#closing === undefined) this.#fail(error);
  }

  #armProof(): void {
    if (this.#proven || this.#failure !== undefined || this.#closing !== undefined) return;
    const idleMs = this.#options.proofIdleMs ?? LOG_DEFAULTS.proofIdleMs;
    const prove = (): void => {
      this.#proofWanted = true;
      if (this.#committing === undefined) this.#startCommit();
    };
    this.#proofAlarm = this.#options.clock.alarm(idleMs, prove, { background: true });
  }

  #updateState(): void {
    const full = this.#room.isWaiting("commit") || (this.#needsSpare && this.#room.isWaiting("spare"));
    const state: LogState = full ? "full" : "ok";
    if (state === this.#state) return;
    this.#state = state;
    this.#options.meter?.gauge("log_full", full ? 1 : 0);
    if (full) this.#options.logger?.error("the disk is full: nothing is acknowledged until space is freed");
    this.#states.notify(state);
  }

  get id(): number {
    return this.#current.logId;
  }

  get #current(): Segment {
    return this.#segments.at(-1) as Segment;
  }

  #nextHeader(): SegmentHeader {
    const { base, bytes, logId } = this.#current;
    return { base: base + bytes, bytes: this.#pending.sizes.after({ base, bytes }), logId };
  }
}

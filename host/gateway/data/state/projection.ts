/**
 * Keeps the derived state (derived-state.ts) up to date with the log, and decides when to make a checkpoint.
 * Records arrive in the log's order, after their sync. Checkpoints are rare, because each one writes
 * something for every active device. The limits below keep a restart quick and the memory small.
 */

import { DISK_FAILURES, ignoring } from "../../../../protocols/dropped-errors.ts";
import { isTardigradeError } from "../../../../protocols/error.ts";
import type { Dispose, Logger, Meter } from "../../../io/seams.ts";
import { ignoreFullDisk } from "../../../store/disk-space.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { StateStore } from "../../../store/state-store.ts";
import type { Entry } from "../ingest/log-appender.ts";
import type { Applied } from "./apply-message.ts";
import { type Amendment, DerivedState, type DerivedStateOptions, type Outcome } from "./derived-state.ts";
import type { DeviceRow } from "./device-row.ts";
import { Gathering, isWaitedFor } from "./gathering.ts";

/** Records in one transaction. */
const BATCH_MAX = 2000;
/** Above so many records waiting, the log takes no more until they are applied. */
export const BACKLOG_MAX = 20_000;
/** A smaller read would verify a large batch of the log several times. */
const READ_BYTES = 256 * 1024;
/** Between two attempts to write the state on a full disk. */
export const FULL_RETRY_MS = 1000;
/**
 * A checkpoint is made early when this many records or bytes are unsaved. It writes a row for each device, so a
 * smaller fleet can afford more checkpoints, and gets a shorter replay. With half the devices, a quarter of the
 * records gives the same number of rows in a day. `most` is five minutes of `mostFrom` usual sensors.
 */
const UNSAVED_RECORDS = { least: 30_000, most: 150_000, mostFrom: 4800 };
const UNSAVED_BYTES_MAX = 8 * 1024 * 1024;
/** At this multiple of those limits, no more records are applied until a checkpoint has been made. */
const UNSAVED_SHARE_MAX = 2;
/** Beyond this many devices both limits grow, or the writes would grow with the square of the fleet. */
const LARGE_FLEET = 5000;
/**
 * Hellos take long to apply again after a crash, so many of them also bring the checkpoint forward. It waits
 * for the rest of their wave, because each checkpoint in between would save all devices so far once more.
 */
const HELLO_WAVE = { hellos: 1000, waitMs: 30_000 };
/** A checkpoint that is due waits this long for the next sync. */
const NEXT_SYNC_MS = 1000;

export function unsavedRecordsMax(devices: number): number {
  const { least, most, mostFrom } = UNSAVED_RECORDS;
  return Math.max(least, most * Math.min(1, devices / mostFrom) ** 2);
}

export interface ProjectionOptions extends DerivedStateOptions {
  readonly log: SegmentLog;
  readonly checkpointMs: number;
  readonly meter: Meter;
  readonly logger: Logger;
  /** Called with true when the disk has no room for the state, with false when it has again. */
  readonly onFull: (full: boolean) => void;
  readonly onApplied: (applied: readonly Applied[]) => void;
  /** The same of what another gateway of the site has written. */
  readonly onCopied: (applied: readonly Applied[]) => void;
  /** Called with true when the projection falls too far behind, with false when it has caught up. */
  readonly onBehind: (behind: boolean) => void;
  readonly onFailed: (error: unknown) => void;
}

export class Projection {
  readonly #options: ProjectionOptions;
  readonly #derived: DerivedState;
  readonly state: StateStore;
  readonly rows: DerivedState["rows"];
  readonly histograms: DerivedState["histograms"];
  readonly restarts: DerivedState["restarts"];
  readonly runs: DerivedState["runs"];
  readonly forwarded: DerivedState["forwarded"];
  readonly interpreter: DerivedState["interpreter"];
  readonly holes: DerivedState["holes"];
  readonly receipts: DerivedState["receipts"];
  readonly introduced: DerivedState["introduced"];
  readonly #gathering: Gathering;
  /** The store has the records up to this offset at least. */
  #saved = -1;
  #isCheckpointDue = false;
  #waveEndsMs = Number.POSITIVE_INFINITY;
  #stopCheckpoint: Dispose | undefined;
  #isClosing = false;
  #backlog: Entry[] = [];
  #running: Promise<void> | undefined;
  /** The checkpoint that is under way. It never rejects. */
  #saving: Promise<void> | undefined;
  #isRestored = false;
  #isFull = false;
  #behind = false;
  #failed = false;
  #closed = false;
  /** Ends the wait for room. */
  #wake: (() => void) | undefined;

  constructor(options: ProjectionOptions) {
    this.#gathering = new Gathering(options.clock);
    this.#options = options;
    const derived = new DerivedState({
      ...options,
      // Nobody is served during a start or a stop.
      pause: async () => (this.#isRestored && !this.#isClosing ? this.#turn() : undefined),
    });
    this.#derived = derived;
    this.state = derived.state;
    this.rows = derived.rows;
    this.histograms = derived.histograms;
    this.restarts = derived.restarts;
    this.runs = derived.runs;
    this.forwarded = derived.forwarded;
    this.interpreter = derived.interpreter;
    this.holes = derived.holes;
    this.receipts = derived.receipts;
    this.introduced = derived.introduced;
  }

  get alerts(): DerivedState["alerts"] {
    return this.#derived.alerts;
  }

  get applied(): number {
    return this.#derived.applied;
  }

  /** The readings of earlier clocks are all in chunks, and their corrections are final. */
  get firstClock(): number {
    return Math.min(this.#derived.clocks.first, this.#derived.recent.firstClock(this.state));
  }

  get namedClocks(): DerivedState["clocks"]["named"] {
    return this.#derived.clocks.named;
  }

  get failed(): boolean {
    return this.#failed;
  }

  get backlogCount(): number {
    return this.#backlog.length;
  }

  /**
   * Reads the last checkpoint and applies the log after it. To be awaited before any device is served. The next
   * ordinary checkpoint saves the result, because the log has it until then.
   */
  async restore(): Promise<void> {
    const { log, logger } = this.#options;
    this.#derived.load();
    this.#saved = this.applied;
    if (this.applied >= 0 && this.applied < log.start) {
      logger.warn(
        "the saved state is older than the oldest record in the log, so it may lack the data of deleted records",
        { applied: this.applied },
      );
    }
    let next = Math.max(this.applied, log.start);
    let count = 0;
    let hasRoom = true;
    // On a full disk the changes wait in memory, and the log still has their records.
    const save = async (): Promise<void> => {
      if (!hasRoom) return;
      await this.#checkpoint().catch((error: unknown) => {
        ignoreFullDisk(error);
        hasRoom = false;
      });
    };
    while (next < log.syncedEnd) {
      const { records, next: following } = await log.read(next, READ_BYTES);
      if (records.length === 0) break;
      const batch = records.filter((record) => record.offset > this.applied);
      const outcome = this.#derived.replay(batch);
      this.#count(outcome, outcome.furtherReadings);
      if (this.#unsavedShare >= UNSAVED_SHARE_MAX) await save();
      count += batch.length;
      next = following;
    }
    await this.state.flush().catch(ignoreFullDisk);
    this.#isRestored = true;
    if (!hasRoom) this.#checkpointSoon();
    else if (count > 0) this.#planCheckpoint();
    if (count > 0)
      logger.info("the state was brought up to date from the log records after its last checkpoint", {
        records: count,
      });
  }

  /** Follows what the appender hands on. */
  push(entries: readonly Entry[]): void {
    if (this.#failed || this.#closed) return;
    for (const entry of entries) this.#backlog.push(entry);
    if (this.#backlog.length > BACKLOG_MAX && !this.#behind) {
      this.#behind = true;
      this.#options.onBehind(true);
    }
    if (this.#backlog.length >= BATCH_MAX || entries.some(isWaitedFor)) this.#gathering.hurry();
    this.#running ??= this.#pump();
  }

  /** Resolves when everything pushed so far is applied. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
  }

  /** Changes the state by what another gateway's has, and no record here. */
  async amend(work: Amendment): Promise<void> {
    const touched = await this.#derived.amend(work);
    const offset = this.applied;
    for (const type of ["edited", "desired"] as const)
      if (touched.length > 0) this.#options.onCopied(touched.map((row) => ({ type, offset, row })));
  }

  /** Resolves when the state on disk has the applied records up to this offset. */
  async saveThrough(offset: number): Promise<void> {
    if (this.#saved < offset) await this.#checkpoint();
    await this.state.flush();
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#gathering.hurry();
    // What waits for room is in the log, and is applied at the next start.
    if (this.#wake !== undefined) this.#closed = true;
    this.#wake?.();
    await this.idle();
    await this.#saving;
    this.#stopCheckpoint?.();
    const maySave = !this.#closed && !this.#failed;
    this.#closed = true;
    if (maySave)
      await this.#checkpoint().catch((error: unknown) =>
        this.#options.logger.warn("the last checkpoint failed; the next start rebuilds it from the log", {
          error: String(error),
        }),
      );
  }

  onDescriptionCopied(listener: DerivedState["onDescriptionCopied"]): void {
    this.#derived.onDescriptionCopied = listener;
  }

  onCommandKeyCopied(listener: DerivedState["onCommandKeyCopied"]): void {
    this.#derived.onCommandKeyCopied = listener;
  }

  duplicates(row: DeviceRow): number {
    return this.#derived.duplicates(row);
  }

  touchedMs(row: DeviceRow): number {
    return this.#derived.touchedMs(row);
  }

  async #pump(): Promise<void> {
    try {
      do {
        const gathered = this.#mayGather ? this.#gathering.wait() : undefined;
        if (gathered !== undefined) await gathered;
        // What is unsaved must stay bounded while the store is slow or full.
        while (this.#saving !== undefined && (this.#isFull || this.#unsavedShare >= UNSAVED_SHARE_MAX))
          await this.#saving;
        if (this.#failed || this.#closed) return;
        await this.#applySome();
        if (this.#needsCheckpoint && !this.#isClosing)
          this.#saving ??= this.#checkpointAfterAcknowledgements();
      } while (this.#batchLength() > 0);
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#running = undefined;
    }
  }

  /** Rows in memory are ahead of the store now. Only a restart, which reads the log again, repairs that. */
  #fail(error: unknown): void {
    if (this.#closed || this.#failed) return;
    this.#failed = true;
    this.#backlog = [];
    this.#options.onBehind(true);
    this.#options.onFailed(error);
  }

  /** What people changed is in the state as soon as it is on the disk: they may ask for it. */
  get #mayGather(): boolean {
    return !this.#isClosing && this.#backlog.length < BATCH_MAX && !this.#backlog.some(isWaitedFor);
  }

  /** A batch does not end inside a payload, or rules would see half of it. */
  #batchLength(): number {
    const most = Math.min(this.#backlog.length, BATCH_MAX);
    let length = most;
    while (this.#backlog[length - 1]?.isContinued) length -= 1;
    return length === 0 && most === BATCH_MAX ? most : length;
  }

  async #applySome(): Promise<void> {
    const length = this.#batchLength();
    if (length === 0) return;
    const { clock, onBehind, onApplied, onCopied } = this.#options;
    const batch = this.#backlog.splice(0, length);
    this.#gathering.done();
    const outcome = this.#derived.apply(batch);
    this.#count(outcome);
    if (this.#derived.unsavedHellos >= HELLO_WAVE.hellos) {
      this.#waveEndsMs = Math.min(this.#waveEndsMs, clock.monotonicMs() + HELLO_WAVE.waitMs);
      this.#isCheckpointDue ||= clock.monotonicMs() >= this.#waveEndsMs;
    }
    this.#planCheckpoint();
    if (this.#behind && this.#backlog.length < BACKLOG_MAX / 2) {
      this.#behind = false;
      onBehind(false);
    }
    // The features may append records, so they are not called from inside the appender.
    await Promise.resolve();
    onApplied(outcome.applied);
    if (outcome.copied.length > 0) onCopied(outcome.copied);
  }

  #count({ applied }: Outcome, further = 0): void {
    const { meter } = this.#options;
    const count = applied.reduce(
      (sum, one) => sum + (one.type === "readings" ? one.readings.length : 0),
      further,
    );
    if (count > 0) meter.count("tardigrade_readings_total", undefined, count);
    const dropped = applied.reduce((sum, one) => sum + (one.type === "drop" ? one.count : 0), 0);
    if (dropped > 0) meter.count("tardigrade_dropped_readings_total", undefined, dropped);
  }

  get #needsCheckpoint(): boolean {
    return this.#isCheckpointDue || this.#unsavedShare >= 1;
  }

  /** It is 1 when the unsaved records or bytes have reached their limit. */
  get #unsavedShare(): number {
    const { unsavedRecords, state, recent } = this.#derived;
    const bytes = state.unsavedBytes + recent.unsavedBytes;
    const factor = Math.max(1, this.rows.size / LARGE_FLEET);
    const recordsMax = unsavedRecordsMax(this.rows.size);
    return Math.max(unsavedRecords / recordsMax, bytes / UNSAVED_BYTES_MAX) / factor;
  }

  #planCheckpoint(): void {
    const { clock, checkpointMs } = this.#options;
    this.#stopCheckpoint ??= clock.alarm(checkpointMs, () => this.#checkpointSoon(), { background: true });
  }

  /** A checkpoint is best begun just after a shared sync has been acknowledged. */
  #checkpointSoon(): void {
    this.#isCheckpointDue = true;
    this.#stopCheckpoint = this.#options.clock.alarm(NEXT_SYNC_MS, () => this.push([]), { background: true });
  }

  async #checkpointAfterAcknowledgements(): Promise<void> {
    await this.#turn();
    await this.#checkpointWhenRoom().catch((error: unknown) => this.#fail(error));
    // A store that writes behind should do so now, too. If that fails, a later checkpoint reports it.
    this.state.flush().catch(ignoring(DISK_FAILURES));
    this.#saving = undefined;
    if (this.#needsCheckpoint && !this.#isClosing) this.push([]);
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#options.clock.alarm(0, resolve));
  }

  async #checkpoint(): Promise<void> {
    const { applied } = this;
    this.#stopCheckpoint?.();
    this.#stopCheckpoint = undefined;
    this.#isCheckpointDue = false;
    this.#waveEndsMs = Number.POSITIVE_INFINITY;
    await this.#derived.state.checkpoint();
    this.#saved = applied;
  }

  /** While the store is full, no more records are applied. They wait in the log. */
  async #checkpointWhenRoom(): Promise<void> {
    const { clock, onFull } = this.#options;
    for (;;) {
      try {
        await this.#checkpoint();
        if (this.#isFull) onFull(false);
        this.#isFull = false;
        return;
      } catch (error) {
        if (this.#isClosing || !isTardigradeError(error) || error.code !== "DISK_FULL") throw error;
        if (!this.#isFull) onFull(true);
        this.#isFull = true;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
          clock.alarm(FULL_RETRY_MS, resolve);
        });
        this.#wake = undefined;
      }
    }
  }
}

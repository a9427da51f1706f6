/**
 * State as a projection of the log: device rows, last values, shadows, counts and history. Records arrive in
 * the log's order, after their sync; a batch of them is one transaction of the state store, with the offset
 * it ends at inside, so a crash leaves the state at one place of the log and the next start goes on from
 * there.
 *
 * A record at or below the applied offset is skipped: applying is idempotent by offset, not by content.
 */
import { isTardigradeError } from "../../../protocols/error.ts";
import type { Clock, Logger, Meter } from "../../io/seams.ts";
import type { History, Reading } from "../../store/history/history.ts";
import type { SegmentLog } from "../../store/segment-log.ts";
import type { StateStore, StateTransaction } from "../../store/state-store.ts";
import type { Entry } from "../ingest/log-appender.ts";
import { decodeRecord, type RecordBody } from "../ingest/record.ts";
import type { AlertView } from "../service.ts";
import { type Applied, type Effects, type Positioned, signed } from "./apply-message.ts";
import { applyRecord } from "./apply-record.ts";
import { moveOrigins } from "./boot-clocks.ts";
import {
  ALERTS_KEY,
  APPLIED_KEY,
  DEVICE_END,
  DEVICE_PREFIX,
  decodeJson,
  encodeJson,
  foreignState,
} from "./checkpoint.ts";
import { keepPast } from "./device-past.ts";
import { type DeviceRow, decodeRow, encodeRow, entriesOf, newRow } from "./device-row.ts";
import { Forwarded, standsAt } from "./forwarded.ts";
import { Gathering, isWaitedFor } from "./gathering.ts";
import { Histograms } from "./histograms.ts";
import { Holes } from "./holes.ts";
import { introduce, takeNotes } from "./introductions.ts";
import { applyCommandKey } from "./kept-commands.ts";
import { indexLogs } from "./log-index.ts";
import { type RunClocks, SiteClocks } from "./run-clocks.ts";
import { clockOf, type SiteRun, SiteRuns } from "./site-runs.ts";

/** Records in one transaction. */
const BATCH_MAX = 2000;
/** Above so many records waiting, the log takes no more until they are applied. */
export const BACKLOG_MAX = 20_000;
const READ_BYTES = 4 * 1024 * 1024;
/** Between two attempts to write the state on a full disk. */
export const FULL_RETRY_MS = 1000;
const ALERTS_KEPT = 100;

export interface ProjectionOptions {
  readonly log: SegmentLog;
  readonly state: StateStore;
  readonly history: History;
  readonly clock: Clock;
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
  readonly duplicatesOf: (device: string) => number;
}

interface SiteEffects extends Effects {
  /** Of the gateway that wrote the record. */
  readonly clocks: RunClocks;
  readonly isCopy: boolean;
  readonly run: number;
  readonly source: string | undefined;
}

export class Projection {
  readonly #options: ProjectionOptions;
  readonly rows = new Map<string, DeviceRow>();
  readonly histograms = new Histograms();
  readonly clocks = new SiteClocks();
  readonly #gathering: Gathering;
  #isClosing = false;
  readonly #touchedMs = new WeakMap<DeviceRow, number>();
  readonly runs = new SiteRuns();
  readonly forwarded = new Forwarded();
  readonly holes = new Holes();
  /** Counted in this life and not in the row that was read at the start. */
  readonly #duplicatesBefore = new Map<string, number>();
  alerts: AlertView[] = [];
  /** Offset of the last record applied; -1 before the first. */
  applied = -1;
  /** Counts the records that have moved stored readings in time. */
  clockSteps = 0;
  #backlog: Entry[] = [];
  #running: Promise<void> | undefined;
  #behind = false;
  #failed = false;
  #closed = false;
  /** Ends the wait for room. */
  #wake: (() => void) | undefined;

  constructor(options: ProjectionOptions) {
    this.#gathering = new Gathering(options.clock);
    this.#options = options;
  }

  get failed(): boolean {
    return this.#failed;
  }

  get backlogCount(): number {
    return this.#backlog.length;
  }

  /** Reads the last checkpoint and applies the log after it. To be awaited before any device is served. */
  async restore(): Promise<void> {
    const { state, log, logger } = this.#options;
    this.#load();
    if (this.applied >= 0 && this.applied < log.start) {
      logger.warn(
        "the saved state is older than the oldest record in the log, so it may lack the data of deleted records",
        { applied: this.applied },
      );
    }
    let next = Math.max(this.applied, log.start);
    let count = 0;
    while (next < log.syncedEnd) {
      const { records, next: following } = await log.read(next, READ_BYTES);
      if (records.length === 0) break;
      const batch = records
        .filter((record) => record.offset > this.applied)
        .map((record): Positioned => ({ ...decodeRecord(record.payload), offset: record.offset }));
      if (batch.length > 0) await this.#commit(batch);
      count += batch.length;
      next = following;
    }
    await state.flush();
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
  async amend(
    work: (transaction: StateTransaction, rowOf: (device: string) => DeviceRow) => void,
  ): Promise<void> {
    const touched = new Set<DeviceRow>();
    await this.#options.state.transaction((transaction) => {
      work(transaction, (device) => this.#touch(device, touched));
      for (const row of touched) transaction.put(DEVICE_PREFIX + row.id, encodeRow(row));
    });
    const offset = this.applied;
    for (const type of ["edited", "desired"] as const)
      if (touched.size > 0) this.#options.onCopied([...touched].map((row) => ({ type, offset, row })));
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#gathering.hurry();
    // What waits for room is in the log, and is applied at the next start.
    if (this.#wake !== undefined) this.#closed = true;
    this.#wake?.();
    await this.idle();
    this.#closed = true;
  }

  duplicates(row: DeviceRow): number {
    return (this.#duplicatesBefore.get(row.id) ?? 0) + this.#options.duplicatesOf(row.id);
  }

  async #pump(): Promise<void> {
    try {
      while (this.#backlog.length > 0) {
        const gathered = this.#mayGather ? this.#gathering.wait() : undefined;
        if (gathered !== undefined) await gathered;
        const batch = this.#backlog.splice(0, BATCH_MAX);
        this.#gathering.done(batch);
        const { applied, copied } = await this.#commit(batch);
        if (this.#behind && this.#backlog.length < BACKLOG_MAX / 2) {
          this.#behind = false;
          this.#options.onBehind(false);
        }
        this.#options.onApplied(applied);
        if (copied.length > 0) this.#options.onCopied(copied);
      }
    } catch (error) {
      if (this.#closed) return;
      // Rows in memory are ahead of the store now; only a restart, which reads the log again, mends that.
      this.#failed = true;
      this.#backlog = [];
      this.#options.onBehind(true);
      this.#options.onFailed(error);
    } finally {
      this.#running = undefined;
    }
  }

  /** What people changed is in the state as soon as it is on the disk: they may ask for it. */
  get #mayGather(): boolean {
    return !this.#isClosing && this.#backlog.length < BATCH_MAX && !this.#backlog.some(isWaitedFor);
  }

  /** When this process last applied something of the device, by a clock that nobody sets; now before that. */
  touchedMs(row: DeviceRow): number {
    return this.#touchedMs.get(row) ?? this.#options.clock.monotonicMs();
  }

  async #commit(batch: readonly Positioned[]): Promise<{ applied: Applied[]; copied: Applied[] }> {
    const [applied, copied]: [Applied[], Applied[]] = [[], []];
    const touched = new Set<DeviceRow>();
    const byClock = new Map<RunClocks, Reading[]>();
    const byRun = new Map<SiteRun | undefined, SiteEffects>();
    const effectsOf = (
      transaction: StateTransaction,
      { body }: Positioned,
      run: SiteRun | undefined,
    ): SiteEffects => {
      const isCopy = run !== undefined && !run.isOwn;
      const isFirst = body.type === "run" && body.isAfterHole !== true;
      const gateway = isCopy ? clockOf(run) : undefined;
      const clocks = this.clocks.of(transaction, { gateway, run: run?.run, isFirst });
      const readings = byClock.get(clocks) ?? [];
      byClock.set(clocks, readings);
      const effects = {
        ...{ touched, readings, histograms: this.histograms, applied: isCopy ? copied : applied },
        ...{ clocks, isCopy, run: run?.run ?? 0, source: run && String(run.run) },
      };
      byRun.set(run, effects);
      return effects;
    };
    const storeReadings = (transaction: StateTransaction): void => {
      for (const [clocks, readings] of byClock)
        this.#options.history.appendAll(transaction, readings.splice(0), clocks.current);
    };
    await this.#whenRoom((transaction) => {
      for (const record of batch) {
        if (record.offset <= this.applied) continue;
        const run = this.runs.apply(record, this.applied);
        const effects = byRun.get(run) ?? effectsOf(transaction, record, run);
        // What came before was timed by the clock as it was.
        if (record.body.type === "clock") storeReadings(transaction);
        this.#apply(transaction, signed(record, run?.gateway, effects.source), effects);
        indexLogs(transaction, record, effects);
        this.applied = record.offset;
      }
      storeReadings(transaction);
      this.histograms.save(transaction);
      this.runs.save(transaction);
      this.forwarded.save(transaction);
      for (const row of touched) {
        this.#touchedMs.set(row, this.#options.clock.monotonicMs());
        row.counts.duplicates = this.duplicates(row);
        transaction.put(DEVICE_PREFIX + row.id, encodeRow(row));
      }
      transaction.put(APPLIED_KEY, encodeJson(this.applied));
    });
    const { meter } = this.#options;
    const count = applied.reduce((sum, one) => sum + (one.type === "readings" ? one.readings.length : 0), 0);
    if (count > 0) meter.count("tardigrade_readings_total", undefined, count);
    const dropped = applied.reduce((sum, one) => sum + (one.type === "drop" ? one.count : 0), 0);
    if (dropped > 0) meter.count("tardigrade_dropped_readings_total", undefined, dropped);
    return { applied, copied };
  }

  /**
   * A store that is full refuses before it runs the transaction, which then waits for room: the log has it
   * all.
   */
  async #whenRoom(work: (transaction: StateTransaction) => void): Promise<void> {
    const { clock, state, onFull } = this.#options;
    let began = false;
    for (let isFull = false; ; ) {
      try {
        await state.transaction((transaction) => {
          began = true;
          work(transaction);
        });
        if (isFull) onFull(false);
        return;
      } catch (error) {
        if (began || this.#closed || !isTardigradeError(error) || error.code !== "DISK_FULL") throw error;
        if (!isFull) onFull(true);
        isFull = true;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
          clock.alarm(FULL_RETRY_MS, resolve);
        });
        this.#wake = undefined;
      }
    }
  }

  #apply(transaction: StateTransaction, record: Positioned, effects: SiteEffects): void {
    const { body, gateway } = record;
    if (body.type === "clock") return this.#clock(transaction, record, effects);
    if (body.type === "run" && body.isAfterHole === true) {
      this.holes.found(transaction, body.run);
      this.forwarded.hole(body.run);
    }
    if (body.type === "run" || body.type === "joined" || body.type === "line" || body.type === "unknown")
      return;
    if (body.type === "forward")
      return this.forwarded.apply(body.json, standsAt(record, effects.run), (device) =>
        this.#touch(device, effects.touched),
      );
    if (body.type === "alert") {
      // Each gateway tells its own.
      if (effects.isCopy) return;
      this.alerts = [body.alert, ...this.alerts.filter((alert) => !isSame(alert, body.alert))].slice(
        0,
        ALERTS_KEPT,
      );
      transaction.put(ALERTS_KEY, encodeJson(this.alerts));
      return;
    }
    if (body.type === "commandKey") return applyCommandKey(transaction, body.json);
    const row = this.#touch(record.device, effects.touched);
    if (body.type === "device") {
      const isKnown = row.helloBoot > 0;
      if (!isKnown) introduce(row, body.json, effects.isCopy);
      else if (effects.isCopy) takeNotes(row, body.json);
      if (effects.isCopy) this.holes.resume(row, effects.run, body.json);
      if (isKnown) return;
    }
    if (isItsWord(row, body) && !(effects.isCopy && record.wallMs < row.lastSeenMs)) {
      row.lastSeenMs = record.wallMs;
      if (effects.isCopy && gateway !== undefined) row.heardBy = gateway;
      else delete row.heardBy;
      if (row.isRemoved) effects.applied.push({ type: "edited", offset: record.offset, row });
      row.isRemoved = false;
    }
    keepPast(transaction, record, this.#options.history.retentionMs.raw);
    applyRecord(row, record, effects);
  }

  #clock(transaction: StateTransaction, record: Positioned, effects: SiteEffects): void {
    const { body, wallMs, gateway, source } = record;
    if (body.type !== "clock") return;
    const { history } = this.#options;
    const { clocks, isCopy, touched } = effects;
    const heardBy = isCopy ? gateway : undefined;
    const rows = [...this.rows.values()].filter((row) => row.heardBy === heardBy);
    const now = { history, rows, wallMs };
    if (body.stepMs !== undefined) clocks.step(transaction, body.stepMs, now);
    else if (!clocks.begin(transaction, now)) return;
    this.clockSteps += 1;
    for (const row of rows) touched.add(row);
    if (source === undefined || body.stepMs === undefined) return;
    for (const row of this.rows.values()) if (moveOrigins(row, source, body.stepMs)) touched.add(row);
  }

  #touch(device: string, touched: Set<DeviceRow>): DeviceRow {
    let row = this.rows.get(device);
    if (row === undefined) {
      row = newRow(device);
      this.rows.set(device, row);
    }
    touched.add(row);
    return row;
  }

  #load(): void {
    const { state } = this.#options;
    try {
      this.applied = Number(decodeJson(state.get(APPLIED_KEY)) ?? -1);
      this.clocks.load(state);
      this.alerts = (decodeJson(state.get(ALERTS_KEY)) ?? []) as AlertView[];
      for (const [, value] of state.range({ from: DEVICE_PREFIX, to: DEVICE_END })) {
        const row = decodeRow(value);
        this.rows.set(row.id, row);
        this.#duplicatesBefore.set(row.id, row.counts.duplicates);
      }
      this.histograms.load(state);
      this.runs.load(state);
      this.forwarded.load(state);
      this.holes.load(state);
    } catch (cause) {
      throw foreignState(cause);
    }
  }
}

/**
 * Whether the device itself said it, not we to it. Of one that we speak for (it has a label), hellos are
 * ours, and so is a report that repeats what was reported.
 */
function isItsWord(row: DeviceRow, body: RecordBody): boolean {
  if (body.type === "later" || body.type === "device") return true;
  if (body.type === "hello") return row.lastSeenMs === 0 || !body.hello.label;
  if (body.type !== "message") return false;
  const { message } = body;
  if (message.kind !== "shadow" || !row.label) return true;
  return JSON.stringify(entriesOf(message.entries)) !== JSON.stringify(row.reported.entries);
}

function isSame(a: AlertView, b: AlertView): boolean {
  return a.id === b.id && a.raisedMs === b.raisedMs;
}

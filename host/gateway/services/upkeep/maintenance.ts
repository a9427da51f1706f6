/**
 * Background work on the store: it merges recent readings into the history, moves closed periods into files,
 * and removes what is past its retention time or beyond a budget.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import { dueWhile, every } from "../../../io/every.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { HistoryCheck } from "../../../model/long-reads.ts";
import { reportError } from "../../../model/ports.ts";
import { ignoreFullDisk } from "../../../store/disk-space.ts";
import type { HistoryFiles } from "../../../store/files/history-files.ts";
import { expiredFiles } from "../../../store/files/schedule.ts";
import { afterOldestDay, applyBudget, hasFilesOfDays, noteKeptSince } from "../../../store/history/budget.ts";
import type { History } from "../../../store/history/history.ts";
import type { Meters } from "../../../store/history/key-readings.ts";
import { dueBatch, mergeStep, untilMergeMs } from "../../../store/history/merge.ts";
import { isMigrated, migrationStep } from "../../../store/history/migration.ts";
import { RetentionTime } from "../../data/time/retention-time.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { type BudgetOptions, Budgets } from "./budgets.ts";
import { Filing, type FilingOptions } from "./filing.ts";
import { keepMetersOf, metersOf } from "./meters.ts";
import { upkeepNotices } from "./notices.ts";

export const TICK_MS = 10_000;
/** The least time between two searches for expired history. A search reads a chunk of every series. */
export const EXPIRE_MS = 600_000;
/** The pause after a long search, for each of its steps of 2,000 chunks. */
const EXPIRE_STEP_MS = 120_000;
const EXPIRE_MS_MAX = 6 * 3_600_000;

/** A merge works for this share of each tick. */
const MERGE_SHARE = 0.8;
/** Packing old history is never urgent. */
const MIGRATION_SHARE = 0.1;
const FILING_SHARE = 0.3;

type UpkeepOptions = Pick<MaintenanceOptions, "historyFiles" | "space" | "historyCheck"> & {
  readonly limits: Pick<MaintenanceOptions, "logBytesMax" | "historyBytesMax">;
};

export const maintenance: Feature<never, UpkeepOptions> = (host) => {
  const { limits, historyFiles, space, historyCheck } = host;
  const { clock, time, log, state, history, projection, monitor, broker } = host;
  const open = new Maintenance({
    clock,
    log,
    state,
    history,
    logBytesMax: limits.logBytesMax,
    historyBytesMax: limits.historyBytesMax,
    historyFiles,
    space,
    historyCheck,
    ...upkeepNotices(host),
    meters: metersOf(host),
    applied: () => Math.min(projection.applied, broker.journal?.neededFrom ?? Number.POSITIVE_INFINITY),
    firstClock: () => projection.firstClock,
    saveThrough: (offset) => projection.saveThrough(offset),
    clockIsKnown: () => time.isSettled(),
    onError: (error) => reportError(monitor, "maintenance", error),
  });
  return { name: "maintenance", close: () => open.close() };
};

export interface MaintenanceOptions extends BudgetOptions, FilingOptions {
  readonly history: History;
  /** Without it, all history stays in the state store. */
  readonly historyFiles?: HistoryFiles | undefined;
  readonly historyCheck?: HistoryCheck | undefined;
  /** These series keep their key readings when the others expire. */
  readonly meters?: Meters;
  /** The corrections of earlier clocks are final. */
  readonly firstClock: () => number;
  /**
   * Whether history has moved with all steps of the wall clock; until then what is young may look old. Asked
   * on each tick.
   */
  readonly clockIsKnown: () => boolean;
}

export class Maintenance {
  readonly #options: MaintenanceOptions;
  readonly #time: RetentionTime;
  readonly #budgets: Budgets;
  readonly #filing: Filing | undefined;
  readonly #stop: Dispose;
  /** A budget has deleted the readings before this time. A full disk may keep that from being saved. */
  #givenUpMs = 0;
  #running: Promise<void> | undefined;
  #expireMs = 0;
  /** The newest batch of the merge that is under way. */
  #merging: number | undefined;
  #closed = false;

  constructor(options: MaintenanceOptions) {
    this.#options = options;
    this.#time = new RetentionTime(options.clock, options.state);
    this.#budgets = new Budgets(options, () => this.#giveUpDay());
    this.#filing = options.historyFiles && new Filing(options.historyFiles, options);
    applyBudget(options.history, options.state, options.clock.wallMs());
    this.#stop = every(
      TICK_MS,
      options.clock,
      () => this.#start(() => this.run()),
      () => this.#dueMs(),
    );
    // A new folder has nothing to migrate, so it can use files from the start.
    if (options.applied() < 0 && !isMigrated(options.state)) this.#start(() => this.#beginFiles());
  }

  #start(work: () => Promise<void>): void {
    this.#running ??= work()
      .catch(this.#options.onError)
      .finally(() => {
        this.#running = undefined;
      });
  }

  #dueMs(): number {
    const { clock, state, history, historyCheck } = this.#options;
    if (this.#merging !== undefined || historyCheck?.isOpen || this.#budgets.isShort || !isMigrated(state))
      return dueWhile(true);
    const mergeMs = clock.monotonicMs() + untilMergeMs(state, clock.wallMs(), history.retentionMs.raw / 2);
    return Math.min(mergeMs, this.#expireMs, this.#filing?.dueMs ?? Number.POSITIVE_INFINITY);
  }

  async #beginFiles(): Promise<void> {
    await this.#options.state.transaction(migrationStep);
    await this.#filing?.begin();
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#filing?.close();
    this.#stop();
    await this.#running;
  }

  async run(): Promise<void> {
    try {
      // This comes first, because a full disk fails all the rest.
      if (await this.#budgets.keepReserve()) this.#filing?.retry();
      if (this.#options.historyCheck?.isOpen) return;
      await this.#migrate();
      await this.#merge();
      const isFiled = this.#merging !== undefined || (await this.#filing?.run(TICK_MS * FILING_SHARE));
      // Files take less room than the database, which may be enough for the budget.
      if ((await this.#expire()) && isFiled !== false) await this.#budgets.limitHistory();
    } finally {
      // History that cannot be read must not let the log fill the disk.
      await this.#budgets.trimLog();
    }
  }

  async #migrate(): Promise<void> {
    const { clock, state } = this.#options;
    const endMs = clock.monotonicMs() + TICK_MS * MIGRATION_SHARE;
    while (!isMigrated(state) && !this.#closed && clock.monotonicMs() < endMs) {
      await state.transaction(migrationStep);
      await new Promise<void>((resolve) => clock.alarm(0, resolve));
    }
  }

  async #giveUpDay(): Promise<boolean> {
    const { state, history, clockIsKnown } = this.#options;
    if (this.#closed || !clockIsKnown()) return false;
    const nowMs = this.#time.nowMs();
    const sinceMs = afterOldestDay(state, nowMs, this.#givenUpMs);
    if (sinceMs === undefined) return false;
    history.shortenRetention(nowMs - sinceMs);
    this.#givenUpMs = sinceMs;
    this.#expireMs = 0;
    try {
      await this.#expireFiles(nowMs);
      await this.#expire();
      await state.flush();
    } catch (error) {
      ignoreFullDisk(error);
      // On a full disk only files make room, so no day goes unless files of days are left.
      return hasFilesOfDays(state, sinceMs);
    }
    return true;
  }

  /** A large merge takes many ticks, so that the log is trimmed in between. */
  async #merge(): Promise<void> {
    const { clock, state, history, onError } = this.#options;
    this.#merging ??= dueBatch(state, clock.wallMs(), history.retentionMs.raw / 2);
    const endMs = clock.monotonicMs() + TICK_MS * MERGE_SHARE;
    while (this.#merging !== undefined && !this.#closed && clock.monotonicMs() < endMs) {
      const last = this.#merging;
      await state.transaction((transaction) => {
        if (mergeStep(transaction, last, (device) => onError(damaged(device)), history.onRawFull))
          this.#merging = undefined;
      });
      await new Promise<void>((resolve) => clock.alarm(0, resolve));
    }
  }

  /** Deletes all history that is too old, if a search is due. Returns whether it has completed one. */
  async #expire(): Promise<boolean> {
    const { clock, state, history, meters, firstClock, clockIsKnown } = this.#options;
    let [isKnown, isDone] = [clockIsKnown(), false];
    if (clock.monotonicMs() < this.#expireMs) return false;
    let pauseMs = 0;
    while (isKnown && !isDone && !this.#closed) {
      await state.transaction((transaction) => {
        isKnown = clockIsKnown();
        if (!isKnown) return;
        const nowMs = this.#time.nowMs();
        noteKeptSince(transaction, this.#givenUpMs);
        applyBudget(history, transaction, nowMs);
        isDone = history.expire(transaction, nowMs, { firstClock: firstClock(), meters });
        if (isDone) this.#time.save(transaction);
      });
      pauseMs = Math.min(pauseMs + EXPIRE_STEP_MS, EXPIRE_MS_MAX);
      // What came meanwhile goes first.
      await new Promise<void>((resolve) => clock.alarm(0, resolve));
      // Settling a clock's times can bring years of chunks back into the database.
      if (!isDone && this.#merging === undefined) await this.#filing?.run(TICK_MS * FILING_SHARE);
    }
    if (isDone && clockIsKnown()) await this.#expireFiles(this.#time.nowMs());
    if (isDone) this.#expireMs = clock.monotonicMs() + Math.max(pauseMs, EXPIRE_MS);
    return isDone;
  }

  async #expireFiles(nowMs: number): Promise<void> {
    const { clock, state, history, historyFiles, meters } = this.#options;
    const files = historyFiles ? expiredFiles(state, nowMs, history.retentionMs) : [];
    for (const file of files) {
      for await (const _ of meters ? keepMetersOf(file, state, meters) : []) {
        await new Promise<void>((resolve) => clock.alarm(0, resolve));
        if (this.#closed) return;
      }
    }
    await historyFiles?.expire(files);
  }
}

function damaged(device: string): TardigradeError {
  return new TardigradeError(
    "STATE_CORRUPT",
    `Up to five minutes of the history of ${device} are damaged on disk and cannot be read. Check the disk.`,
    { context: { component: "history", device } },
  );
}

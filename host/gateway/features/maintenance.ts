/**
 * Background work on the store: it merges recent readings into the history, removes history beyond its
 * retention, and removes log that no reader needs any more.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import { applyBudget, giveUpOldestDay } from "../../store/history/budget.ts";
import { isPacked } from "../../store/history/format.ts";
import type { History } from "../../store/history/history.ts";
import { dueBatch, mergeStep } from "../../store/history/merge.ts";
import { isMigrated, migrationStep } from "../../store/history/migration.ts";
import { DAY_MS } from "../../store/history/streams.ts";
import type { SegmentLog } from "../../store/segment-log.ts";
import type { StateStore } from "../../store/state-store.ts";
import { every } from "../every.ts";
import { reportError } from "../ports.ts";
import { RetentionTime } from "../time/retention-time.ts";
import type { Feature } from "./feature.ts";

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

export function maintenance({
  logBytesMax,
  historyBytesMax,
}: Pick<MaintenanceOptions, "logBytesMax" | "historyBytesMax">): Feature {
  return ({ clock, time, log, state, history, projection, appender, monitor, logger, broker }) => {
    const open = new Maintenance({
      ...{ clock, log, state, history, logBytesMax, historyBytesMax },
      mayPack: () => appender.format.isCompact(),
      onBudget: (isMet) => {
        const days = Math.floor(history.retentionMs.raw / DAY_MS);
        const message = `The history has reached store.history.maxMb, so single readings are kept for only ${days} days.`;
        if (isMet) logger.warn(message);
        else
          monitor.report("CONFIG_INVALID", {
            component: "history",
            message: `${message} It is still too large. Raise that setting, or lower store.history.hourDays.`,
          });
      },
      applied: () => Math.min(projection.applied, broker.journal?.neededFrom ?? Number.POSITIVE_INFINITY),
      firstClock: () => projection.firstClock,
      saveThrough: (offset) => projection.saveThrough(offset),
      clockIsKnown: () => time.isSettled(),
      onError: (error) => reportError(monitor, "maintenance", error),
    });
    return { name: "maintenance", close: () => open.close() };
  };
}

export interface MaintenanceOptions {
  readonly clock: Clock;
  readonly log: SegmentLog;
  readonly state: StateStore;
  readonly history: History;
  readonly logBytesMax: number;
  readonly historyBytesMax?: number | undefined;
  /** The history was over its budget. `isMet` says whether deleting its oldest days was enough. */
  readonly onBudget?: (isMet: boolean) => void;
  /** Returns whether no earlier version will read this store again. */
  readonly mayPack?: () => boolean;
  /**
   * Returns the offset of the last record that is applied, and that the broker has too. It is -1 before the
   * first.
   */
  readonly applied: () => number;
  /** Resolves when the state on disk has the records up to this offset. */
  readonly saveThrough: (offset: number) => Promise<void>;
  /** The corrections of earlier clocks are final. */
  readonly firstClock: () => number;
  /**
   * Whether history has moved with all steps of the wall clock; until then what is young may look old. Asked
   * on each tick.
   */
  readonly clockIsKnown: () => boolean;
  readonly onError: (error: unknown) => void;
}

export class Maintenance {
  readonly #options: MaintenanceOptions;
  readonly #time: RetentionTime;
  readonly #stop: Dispose;
  #running: Promise<void> | undefined;
  #expireMs = 0;
  /** The newest batch of the merge that is under way. */
  #merging: number | undefined;
  #closed = false;

  constructor(options: MaintenanceOptions) {
    this.#options = options;
    this.#time = new RetentionTime(options.clock, options.state);
    applyBudget(options.history, options.state, options.clock.wallMs());
    this.#stop = every(TICK_MS, options.clock, () => {
      this.#running ??= this.run()
        .catch(options.onError)
        .finally(() => {
          this.#running = undefined;
        });
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#stop();
    await this.#running;
  }

  async run(): Promise<void> {
    try {
      await this.#migrate();
      await this.#merge();
      if (await this.#expire()) await this.#keepBudget();
    } finally {
      // History that cannot be read must not let the log fill the disk.
      await this.#trim();
    }
  }

  async #trim(): Promise<void> {
    const { log, saveThrough, logBytesMax, applied } = this.#options;
    // The state may only lean on a log that it has outlived: what is removed must be in the store, on disk.
    // The forwarder has the bound to catch up, or a broker that is away for good would fill the disk.
    const upTo = Math.min(applied(), log.startOfNewest(logBytesMax));
    if (upTo <= log.start) return;
    await saveThrough(upTo);
    await log.removeBefore(upTo);
  }

  async #migrate(): Promise<void> {
    const { clock, state, mayPack } = this.#options;
    const endMs = clock.monotonicMs() + TICK_MS * MIGRATION_SHARE;
    while (!isMigrated(state) && mayPack?.() && !this.#closed && clock.monotonicMs() < endMs) {
      await state.transaction(migrationStep);
      await new Promise<void>((resolve) => clock.alarm(0, resolve));
    }
  }

  async #keepBudget(): Promise<void> {
    const { state, historyBytesMax = Number.POSITIVE_INFINITY, onBudget } = this.#options;
    // Packing old chunks may make enough room.
    if ((state.usedBytes?.() ?? 0) <= historyBytesMax || (isPacked(state) && !isMigrated(state))) return;
    let hasDays = true;
    while (hasDays && (await state.flush().then(() => state.usedBytes?.() ?? 0)) > historyBytesMax) {
      await state.transaction((transaction) => {
        hasDays = giveUpOldestDay(transaction, this.#time.nowMs());
      });
      this.#expireMs = 0;
      if (!(await this.#expire())) return;
    }
    onBudget?.(hasDays);
  }

  /** A large merge takes many ticks, so that the log is trimmed in between. */
  async #merge(): Promise<void> {
    const { clock, state, history, onError } = this.#options;
    this.#merging ??= dueBatch(state, clock.wallMs(), history.retentionMs.raw / 2);
    const endMs = clock.monotonicMs() + TICK_MS * MERGE_SHARE;
    while (this.#merging !== undefined && !this.#closed && clock.monotonicMs() < endMs) {
      const last = this.#merging;
      await state.transaction((transaction) => {
        if (mergeStep(transaction, last, (device) => onError(damaged(device)))) this.#merging = undefined;
      });
      await new Promise<void>((resolve) => clock.alarm(0, resolve));
    }
  }

  /** Deletes all history that is too old, if a search is due. Returns whether it has completed one. */
  async #expire(): Promise<boolean> {
    const { clock, state, history, firstClock, clockIsKnown } = this.#options;
    let [isKnown, isDone] = [clockIsKnown(), false];
    if (clock.monotonicMs() < this.#expireMs) return false;
    let pauseMs = 0;
    while (isKnown && !isDone && !this.#closed) {
      await state.transaction((transaction) => {
        isKnown = clockIsKnown();
        if (!isKnown) return;
        const nowMs = this.#time.nowMs();
        applyBudget(history, transaction, nowMs);
        isDone = history.expire(transaction, nowMs, { firstClock: firstClock() });
        if (isDone) this.#time.save(transaction);
      });
      pauseMs = Math.min(pauseMs + EXPIRE_STEP_MS, EXPIRE_MS_MAX);
      // What came meanwhile goes first.
      await new Promise<void>((resolve) => clock.alarm(0, resolve));
    }
    if (isDone) this.#expireMs = clock.monotonicMs() + Math.max(pauseMs, EXPIRE_MS);
    return isDone;
  }
}

function damaged(device: string): TardigradeError {
  return new TardigradeError(
    "STATE_CORRUPT",
    `Up to five minutes of the history of ${device} are damaged on disk and cannot be read. Check the disk.`,
    { context: { component: "history", device } },
  );
}

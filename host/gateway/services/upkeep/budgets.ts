/**
 * Keeps the log and the history within their settings, and a reserve free on the disk. If the reserve is
 * short, the log gives way first, because the history has its readings too. Another program may need the room only for
 * a moment, so people get an hour to act. In that hour, only half of the reserve is kept free.
 */

import type { Clock } from "../../../io/seams.ts";
import {
  type DiskSpace,
  ignoreFullDisk,
  KEPT_SHARE,
  lackingBytes,
  reserveOf,
} from "../../../store/disk-space.ts";
import { hasFilesOfDays } from "../../../store/history/budget.ts";
import { packedUntil } from "../../../store/history/format.ts";
import { isMigrated } from "../../../store/history/migration.ts";
import { allFiles, sizeOf } from "../../../store/history/periods.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { StateStore } from "../../../store/state-store.ts";

/** The history is near its setting from the first of these shares, until it has fallen below the second. */
const NEAR_SHARE = { begin: 0.9, end: 0.7 };

/** The reserve must be short for this long before it is made whole. */
const NOTICE_MS = 3_600_000;

export interface BudgetOptions {
  readonly clock: Clock;
  readonly log: SegmentLog;
  readonly state: StateStore;
  readonly space?: DiskSpace | undefined;
  readonly logBytesMax: number;
  readonly historyBytesMax?: number | undefined;
  /** The history has come near its setting, or is well below it again. This comes before anything is deleted. */
  readonly onNearBudget?: (isNear: boolean) => void;
  /** The history was over its setting. `isMet` says whether deleting its oldest days was enough. */
  readonly onBudget?: (isMet: boolean) => void;
  /** The reserve is short, and has cost these parts so far. The first call comes before anything is deleted. */
  readonly onShort?: (parts: ReadonlySet<"log" | "history">) => void;
  /** The disk has room again. */
  readonly onRoom?: () => void;
  /**
   * Returns the offset of the last record that is applied, and that the broker has too. It is -1 before the
   * first.
   */
  readonly applied: () => number;
  /** Resolves when the state on disk has the records up to this offset. */
  readonly saveThrough: (offset: number) => Promise<void>;
}

export class Budgets {
  readonly #options: BudgetOptions;
  readonly #giveUpDay: () => Promise<boolean>;
  readonly #shortened = new Set<"log" | "history">();
  #isNear = false;
  /** When people were told that the reserve is short, by the monotonic clock. */
  #toldMs: number | undefined;

  /** `giveUpDay` deletes the oldest day's readings, and resolves with false if it may not. */
  constructor(options: BudgetOptions, giveUpDay: () => Promise<boolean>) {
    this.#options = options;
    this.#giveUpDay = giveUpDay;
  }

  async trimLog(bytesMax = this.#options.logBytesMax): Promise<void> {
    const { log, saveThrough, applied } = this.#options;
    // The forwarder must catch up within the limit, or a broker that is away for good would fill the disk.
    const upTo = Math.min(applied(), log.startOfNewest(bytesMax));
    if (upTo <= log.start) return;
    // What is removed must be in the state, on disk.
    await saveThrough(upTo);
    await log.removeBefore(upTo);
  }

  /** The disk has lacked its reserve, and has not got it back yet. */
  get isShort(): boolean {
    return this.#toldMs !== undefined;
  }

  async limitHistory(): Promise<void> {
    const { state, historyBytesMax = Number.POSITIVE_INFINITY, onBudget, onNearBudget } = this.#options;
    const isNear = this.#usedBytes > historyBytesMax * (this.#isNear ? NEAR_SHARE.end : NEAR_SHARE.begin);
    if (isNear !== this.#isNear) onNearBudget?.(isNear);
    this.#isNear = isNear;
    if (this.#usedBytes <= historyBytesMax || this.#isPacking) return;
    await state.flush();
    if (this.#usedBytes <= historyBytesMax) return;
    while (this.#usedBytes > historyBytesMax && (await this.#giveUpDay()));
    onBudget?.(this.#usedBytes <= historyBytesMax);
  }

  /** Resolves with whether it has made room. */
  async keepReserve(): Promise<boolean> {
    const { clock, space, log, state, onShort, onRoom } = this.#options;
    if (space === undefined) return false;
    const room = await space.measure();
    const sizes = allFiles(state).map(sizeOf);
    const missing = lackingBytes(room, sizes);
    const reserve = reserveOf(room, sizes);
    if (room.freeBytes > reserve / 2) await space.keepStartReserve();
    if (this.#toldMs !== undefined && missing < -(this.#shortened.size > 0 ? reserve : reserve / 4)) {
      this.#toldMs = undefined;
      this.#shortened.clear();
      onRoom?.();
    }
    if (missing <= 0) return false;
    if (this.#toldMs === undefined) onShort?.(this.#shortened);
    this.#toldMs ??= clock.monotonicMs();
    const sparedBytes = clock.monotonicMs() - this.#toldMs < NOTICE_MS ? reserve / 2 : 0;
    const lacking = missing - sparedBytes;
    if (lacking <= 0) return false;

    const keptBytes = room.totalBytes * KEPT_SHARE;
    const logStart = log.start;
    await this.trimLog(Math.max(keptBytes, log.end - logStart - lacking - reserve / 8)).catch(ignoreFullDisk);
    if (log.start > logStart) this.#shortened.add("log");
    let days = 0;
    while (
      this.#usedBytes > keptBytes &&
      (await this.#needsDay(space, sparedBytes)) &&
      (await this.#giveUpDay())
    ) {
      days += 1;
      this.#shortened.add("history");
    }
    if (days === 0 && log.start === logStart) return false;
    onShort?.(this.#shortened);
    return true;
  }

  async #needsDay(space: DiskSpace, sparedBytes: number): Promise<boolean> {
    const room = await space.measure();
    const sizes = allFiles(this.#options.state).map(sizeOf);
    // A day in the database would only add to its free pages.
    const isUseful = room.reusableBytes < reserveOf(room, sizes) || hasFilesOfDays(this.#options.state);
    return lackingBytes(room, sizes) > sparedBytes && isUseful && !this.#isPacking;
  }

  get #usedBytes(): number {
    return this.#options.state.usedBytes?.() ?? 0;
  }

  /** Packing old chunks may make enough room. */
  get #isPacking(): boolean {
    return packedUntil(this.#options.state) !== "" && !isMigrated(this.#options.state);
  }
}

/** Moves closed periods of the history into files, in the background. */
import type { Clock } from "../../../io/seams.ts";
import { type DiskSpace, reserveOf } from "../../../store/disk-space.ts";
import { type HistoryFiles, STEP_CHUNKS } from "../../../store/files/history-files.ts";
import { duePeriods } from "../../../store/files/schedule.ts";
import { beginFiles, usesFiles } from "../../../store/history/format.ts";
import { isMigrated } from "../../../store/history/migration.ts";
import { allFiles, fileOf, keysOf, sizeOf } from "../../../store/history/periods.ts";
import { pagesIn, type StateStore } from "../../../store/state-store.ts";

/** Without new chunks, it looks for closed periods this often. A period that has failed waits as long. */
const LOOK_MS = 600_000;

export interface FilingOptions {
  readonly clock: Clock;
  readonly state: StateStore;
  readonly space?: DiskSpace | undefined;
  /** The database is large, and the next start gives its space back. */
  readonly onShrinkDue?: () => void;
  readonly onError: (error: unknown) => void;
}

class Stopped extends Error {}

export class Filing {
  readonly #files: HistoryFiles;
  readonly #options: FilingOptions;
  readonly #postponed = new Set<string>();
  #seenChanges = -1;
  #lookMs = 0;
  #isClosed = false;

  constructor(files: HistoryFiles, options: FilingOptions) {
    this.#files = files;
    this.#options = options;
  }

  /** The monotonic time before which run() does nothing, unless the store changes. */
  get dueMs(): number {
    return this.#files.store.changes === this.#seenChanges ? this.#lookMs : 0;
  }

  /** Writes the files that are due. After `workMs` it begins no further one, and resolves with false. */
  async run(workMs: number): Promise<boolean> {
    const { clock, onError } = this.#options;
    const startMs = clock.monotonicMs();
    const { changes } = this.#files.store;
    if ((changes === this.#seenChanges && startMs < this.#lookMs) || !(await this.begin())) return true;
    if (startMs >= this.#lookMs) {
      this.#lookMs = startMs + LOOK_MS;
      this.#postponed.clear();
      await this.#files.tidy();
    }
    this.#seenChanges = -1;
    for (const period of duePeriods(this.#files.database, clock.wallMs())) {
      if (this.#isClosed || clock.monotonicMs() > startMs + workMs) return false;
      if (this.#postponed.has(period)) continue;
      try {
        if (await this.#hasRoomFor(period))
          await this.#files.write(period, clock.wallMs(), () => this.#pause());
        else this.#postponed.add(period);
      } catch (error) {
        this.#postponed.add(period);
        if (!(error instanceof Stopped)) onError(error);
      }
    }
    this.#seenChanges = changes;
    return true;
  }

  /** Lets the periods that have found no room try again. */
  retry(): void {
    this.#lookMs = 0;
  }

  /** A file that is being written is given up. */
  close(): void {
    this.#isClosed = true;
  }

  /** Makes the store use files once all of its chunks are packed. Resolves with whether it uses them. */
  async begin(): Promise<boolean> {
    const { state, onShrinkDue } = this.#options;
    if (usesFiles(state)) return true;
    if (!isMigrated(state)) return false;
    await state.transaction((transaction) => {
      if (beginFiles(transaction, state.usedBytes?.() ?? 0)) onShrinkDue?.();
    });
    await state.flush();
    return true;
  }

  async #hasRoomFor(period: string): Promise<boolean> {
    const { database } = this.#files;
    const room = await this.#options.space?.measure();
    if (room === undefined) return true;
    let leftBytes =
      room.freeBytes - reserveOf(room, allFiles(database).map(sizeOf)) / 2 - sizeOf(fileOf(database, period));
    if (leftBytes > (database.usedBytes?.() ?? 0)) return true;
    for (const page of pagesIn(database, keysOf(period), STEP_CHUNKS)) {
      for (const [key, chunk] of page) leftBytes -= key.length + chunk.length;
      if (leftBytes < 0) return false;
      await this.#pause();
    }
    return true;
  }

  async #pause(): Promise<void> {
    await new Promise<void>((resolve) => this.#options.clock.alarm(0, resolve));
    if (this.#isClosed) throw new Stopped();
  }
}

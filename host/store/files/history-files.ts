/**
 * Writes, replaces and deletes the history's files. The caller does one thing at a time. A period moves from
 * the database into a file in these steps, and a crash between any two leaves the same history:
 *
 *   1. write a draft, sync it, and give it its name
 *   2. name it in the database, in the place of the period's earlier file
 *   3. delete the database's own entries of that period, unless they have changed meanwhile
 *   4. sync the database, and remove the earlier file
 */
import { DISK_FAILURES, ignoring } from "../../../protocols/dropped-errors.ts";
import type { Disk } from "../../io/seams.ts";
import { headerOf, isChunkIntact } from "../history/chunk.ts";
import { historyDamaged } from "../history/damage.ts";
import {
  allFiles,
  describePeriod,
  FILE_PREFIX,
  type FileId,
  fileOf,
  idOfName,
  keysOf,
  MARKS,
  nameOf,
  type PeriodFile,
  spanOf,
} from "../history/periods.ts";
import { pagesIn, type StateStore } from "../state-store.ts";
import type { Entry } from "./file-block.ts";
import { FileReader, HISTORY_FOLDER } from "./file-reader.ts";
import { FiledState } from "./filed-state.ts";
import { scanChunks, TimeSharing, withOwnTimes } from "./shared-times.ts";
import { SortedFileWriter } from "./sorted-file.ts";

export const DRAFT = "draft";
/** A step handles this many chunks, which takes a few milliseconds. */
export const STEP_CHUNKS = 512;

/** It is awaited between two steps. If it rejects, the work ends with that error. */
export type Pause = () => Promise<void>;

const pathOf = (name: string): string => `${HISTORY_FOLDER}/${name}`;

export class HistoryFiles {
  /** The database and the files as one store. */
  readonly store: FiledState;
  readonly database: StateStore;
  readonly #disk: Disk;
  readonly #reader: FileReader;

  /** `disk` is the database's folder. Opening reads nothing. */
  constructor(database: StateStore, disk: Disk) {
    this.database = database;
    this.#disk = disk;
    // Without the mark, the next scan finds the damage.
    this.#reader = new FileReader(
      disk,
      (name) => void this.#mark(name + MARKS.suspect).catch(ignoring(DISK_FAILURES)),
    );
    this.store = new FiledState(database, this.#reader);
  }

  /** Moves all that the database has of a period into the period's file. */
  async write(period: string, nowMs: number, pause?: Pause): Promise<void> {
    const { database, store } = this;
    const changed = new Set<string>();
    store.writing = { period, changed };
    try {
      // A transaction that is under way has not noted its changes.
      await database.transaction(() => undefined);
      const earlier = fileOf(database, period);
      await this.#replace(earlier ?? { period, generation: 0 }, nowMs, async (add) => {
        for (const page of pagesIn(store, keysOf(period), STEP_CHUNKS)) {
          add(page);
          await pause?.();
        }
      });
      for (const page of pagesIn(database, keysOf(period), 4 * STEP_CHUNKS)) {
        await database.transaction((transaction) => {
          for (const [key] of page) if (!changed.has(key)) transaction.delete(key);
        });
        await pause?.();
      }
      if (earlier !== undefined) await this.tidy();
    } finally {
      store.writing = undefined;
    }
  }

  /** Deletes files. This frees the disk before it writes to the database, so it works on a full disk. */
  async expire(files: readonly PeriodFile[]): Promise<void> {
    if (files.length === 0) return;
    const names = new Set(await this.#list());
    for (const name of files.map(nameOf)) {
      await this.#mark(name + MARKS.expired);
      if (names.has(name)) await this.#disk.remove(pathOf(name));
    }
    this.#reader.forget();
    await this.tidy();
  }

  /** Completes an interrupted expiry, removes the files that were replaced, and marks missing ones. */
  async tidy(): Promise<void> {
    const { database } = this;
    const names = new Set(await this.#list());
    const expired = allFiles(database).filter((file) => names.has(nameOf(file) + MARKS.expired));
    if (expired.length > 0)
      await database.transaction((transaction) => {
        for (const { period } of expired) transaction.delete(FILE_PREFIX + period);
      });
    const used = new Set(allFiles(database).map(nameOf));
    for (const name of used) if (!names.has(name)) await this.#mark(name + MARKS.suspect);
    const unused = [...names].filter((name) => {
      const unmarked = name.replace(MARKS.expired, "").replace(MARKS.suspect, "");
      return name === DRAFT || (idOfName(unmarked) !== undefined && !used.has(unmarked));
    });
    if (unused.length === 0) return;
    await database.flush();
    for (const name of unused) await this.#disk.remove(pathOf(name));
    await this.#disk.syncFolder(HISTORY_FOLDER);
  }

  /** Returns the files that a reader or a scan has found damaged. */
  async suspects(): Promise<FileId[]> {
    const marked = (await this.#list()).filter((name) => name.endsWith(MARKS.suspect));
    return marked.flatMap((name) => idOfName(name.slice(0, -MARKS.suspect.length)) ?? []);
  }

  /** Returns the newest file of each period, also where a damaged database no longer names it. */
  async newest(): Promise<FileId[]> {
    const found = (await this.#list()).flatMap((name) => idOfName(name) ?? []);
    const all = [...allFiles(this.database), ...found].sort((a, b) => a.generation - b.generation);
    return [...new Map(all.map((file) => [file.period, file])).values()];
  }

  /**
   * Checks a file, and makes it that of its period. A damaged one is replaced by its intact blocks, and stays
   * until tidy(). Returns whether it was intact.
   */
  async repair({ period, generation }: FileId): Promise<boolean> {
    const id = { period, generation };
    const names = await this.#list();
    if (names.includes(nameOf(id) + MARKS.expired)) return true;
    const known = fileOf(this.database, period);
    // A crash has interrupted the repair after this step.
    if (known !== undefined && known.generation > generation) return false;
    const file = names.includes(nameOf(id)) ? await this.#disk.open(pathOf(nameOf(id))) : undefined;
    const scan = async (onEntries: (entries: readonly Entry[]) => void) =>
      file &&
      scanChunks(file, (entries) =>
        onEntries(entries.filter(([key]) => key.startsWith(keysOf(period).from))),
      );
    try {
      const clocks = new Set<number>();
      const root = await scan((entries) => {
        for (const [, chunk] of entries) clocks.add(headerOf(chunk).clock);
      });
      if (root === undefined || (known?.generation === generation && known.root.join() !== root.join())) {
        await this.#replace(id, 0, scan);
        return false;
      }
      if (known?.generation !== generation)
        await this.#name(period, { ...id, root, clocks: [...clocks], writtenMs: 0 });
      if (names.includes(nameOf(id) + MARKS.suspect))
        await this.#disk.remove(pathOf(nameOf(id) + MARKS.suspect));
      return true;
    } finally {
      await file?.close();
    }
  }

  async #replace(
    { period, generation }: FileId,
    writtenMs: number,
    fill: (add: (entries: readonly Entry[]) => void) => Promise<unknown>,
  ): Promise<void> {
    const disk = this.#disk;
    const id = { period, generation: generation + 1 };
    await this.#makeFolder();
    for (const name of await this.#list())
      if (name === DRAFT || name === nameOf(id) + MARKS.expired) await disk.remove(pathOf(name));
    const draft = await disk.open(pathOf(DRAFT), { create: true });
    const writer = new SortedFileWriter(draft);
    const sharing = spanOf(period).stream.unitMs === 1 && new TimeSharing();
    const clocks = new Set<number>();
    let root: PeriodFile["root"] | undefined;
    try {
      await fill((entries) => {
        for (const entry of entries) {
          // In a file with right checksums, no scan would find this damage.
          if (!isChunkIntact(entry[1]))
            throw historyDamaged(`some ${describePeriod(period)} fail their checksum`);
          clocks.add(headerOf(entry[1]).clock);
          writer.add([entry[0], sharing ? sharing.stored(entry) : withOwnTimes(entry[1])]);
        }
      });
      root = await writer.finish();
    } finally {
      await draft.close();
      if (root === undefined) await disk.remove(pathOf(DRAFT));
    }
    if (root !== undefined) await disk.rename(pathOf(DRAFT), pathOf(nameOf(id)));
    await disk.syncFolder(HISTORY_FOLDER);
    await this.#name(period, root && { ...id, root, clocks: [...clocks], writtenMs });
  }

  #name(period: string, file: PeriodFile | undefined): Promise<void> {
    return this.database.transaction((transaction) => {
      if (file === undefined) transaction.delete(FILE_PREFIX + period);
      else transaction.put(FILE_PREFIX + period, new TextEncoder().encode(JSON.stringify(file)));
    });
  }

  async #mark(name: string): Promise<void> {
    await this.#makeFolder();
    await (await this.#disk.open(pathOf(name), { create: true })).close();
    await this.#disk.syncFolder(HISTORY_FOLDER);
  }

  async #makeFolder(): Promise<void> {
    await this.#disk.makeFolder(HISTORY_FOLDER);
    await this.#disk.syncFolder(".");
  }

  #list(): Promise<readonly string[]> {
    return this.#disk.list(HISTORY_FOLDER);
  }
}

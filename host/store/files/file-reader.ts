/** Reads the chunks in the history's files. It checks each block, and remembers the latest ones. */
import { isTardigradeError, type TardigradeError } from "../../../protocols/error.ts";
import type { Disk } from "../../io/seams.ts";
import { historyDamaged } from "../history/damage.ts";
import { describePeriod, MARKS, nameOf, type PeriodFile, type Pointer } from "../history/periods.ts";
import { type Block, decodeBlock, type Entry } from "./file-block.ts";
import { chunkOfEntry } from "./shared-times.ts";
import { entriesBelow, valueBelow } from "./sorted-file.ts";

/** The folder of the files, within that of the database. */
export const HISTORY_FOLDER = "history";
/** A decoded block takes 10 to 25 KB of memory. */
const CACHED_BLOCKS_MAX = 128;

export class FileReader {
  readonly #disk: Disk;
  readonly #onDamaged: ((name: string) => void) | undefined;
  readonly #blocks = new Map<string, Block>();

  /** `disk` is the database's folder. */
  constructor(disk: Disk, onDamaged?: (name: string) => void) {
    this.#disk = disk;
    this.#onDamaged = onDamaged;
  }

  /** Throws STATE_CORRUPT if the file is missing, or damaged within that range. */
  *entries(file: PeriodFile, range: { readonly from: string; readonly to: string }): Generator<Entry> {
    const read = (pointer: Pointer): Block => this.#block(file, pointer);
    const find = (key: string): Uint8Array | undefined => valueBelow(file.root, key, read);
    try {
      for (const entry of entriesBelow(file.root, range, read)) {
        const chunk = chunkOfEntry(entry, find);
        if (chunk === undefined) throw this.#damage(file, "lacks the times of some readings");
        yield [entry[0], chunk];
      }
    } catch (error) {
      if (!isTardigradeError(error)) throw error;
      if (error.code === "NOT_FOUND" && this.#isExpired(file)) return;
      const isLost = error.code === "NOT_FOUND" || (error.cause as { code?: string })?.code === "EIO";
      throw isLost ? this.#damage(file, "is missing or unreadable") : error;
    }
  }

  forget(): void {
    this.#blocks.clear();
  }

  #block(file: PeriodFile, [offset, bytes, checksum]: Pointer): Block {
    const id = `${file.period} ${offset} ${checksum}`;
    const block = this.#blocks.get(id) ?? decodeBlock(this.#read(nameOf(file), offset, bytes));
    if (block?.checksum !== checksum) throw this.#damage(file, "fails its checksum");
    this.#blocks.delete(id);
    this.#blocks.set(id, block);
    if (this.#blocks.size > CACHED_BLOCKS_MAX)
      this.#blocks.delete(this.#blocks.keys().next().value as string);
    return block;
  }

  #read(name: string, offset: number, length: number): Uint8Array {
    if (this.#disk.readNow === undefined)
      throw new TypeError("The history's files need a disk with readNow().");
    return this.#disk.readNow(`${HISTORY_FOLDER}/${name}`, offset, length);
  }

  #isExpired(file: PeriodFile): boolean {
    try {
      this.#read(nameOf(file) + MARKS.expired, 0, 0);
      return true;
    } catch {
      return false;
    }
  }

  #damage(file: PeriodFile, finding: string): TardigradeError {
    this.#onDamaged?.(nameOf(file));
    return historyDamaged(
      `the file ${nameOf(file)}, which has the ${describePeriod(file.period)}, ${finding}`,
      nameOf(file),
    );
  }
}

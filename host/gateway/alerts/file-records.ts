/**
 * alerts.json of the data folder. A change counts at once and is written behind: the alert that the disk is
 * full cannot wait for the disk.
 */

import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { replaceFile } from "../../io/replace-file.ts";
import type { Disk } from "../../io/seams.ts";
import { type Records, type Table, TableMaps, type Tables } from "../../model/alerts/records.ts";
import { codeOf } from "../../model/ports.ts";
import { encodeJson } from "../data/state/checkpoint.ts";

const FILE = "alerts.json";
const FORMAT = 1;

export class FileRecords implements Records {
  readonly isLocal = true;
  readonly isLoaded = true;
  readonly #disk: Disk;
  readonly #tables = new TableMaps();
  #isDirty = false;
  #writing: Promise<void> = Promise.resolve();
  onChange: (table: Table) => void = () => undefined;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** Rejects with STATE_CORRUPT after it has set the file aside; it can be used all the same. */
  async load(): Promise<void> {
    const file = await this.#disk.open(FILE).catch((error: unknown) => {
      if (codeOf(error) !== "NOT_FOUND") throw error;
    });
    if (file === undefined) return;
    const bytes = await file.read(0, file.sizeBytes()).finally(() => file.close());
    try {
      const { format, tables, crc } = JSON.parse(new TextDecoder().decode(bytes));
      if (format !== FORMAT) throw new Error(`Its format is ${format}.`);
      // Version 0.3.0 wrote no checksum.
      if (crc !== undefined && crc !== crc32(encodeJson(tables))) throw new Error("Its checksum is wrong.");
      for (const [table, entries] of tables) this.#tables.set(table, new Map(entries));
    } catch (cause) {
      this.#tables.clear();
      await this.#disk.rename(FILE, `${FILE}.damaged`);
      const message = `${FILE} is damaged or was written by a newer version, so it was moved aside. Acknowledge and silence your alerts again.`;
      throw new TardigradeError("STATE_CORRUPT", message, { cause });
    }
  }

  all<T extends Table>(table: T): ReadonlyMap<string, Tables[T]> {
    return this.#tables.of(table);
  }

  async write<T extends Table>(table: T, key: string, value: Tables[T] | undefined): Promise<void> {
    if (value === undefined) this.#tables.of(table).delete(key);
    else this.#tables.of(table).set(key, value);
    this.#isDirty = true;
    this.onChange(table);
  }

  async replace<T extends Table>(table: T, entries: ReadonlyMap<string, Tables[T]>): Promise<void> {
    for (const [key, value] of entries) void this.write(table, key, value);
  }

  flush(): Promise<void> {
    const save = async (): Promise<void> => {
      if (!this.#isDirty) return;
      this.#isDirty = false;
      await this.#save().catch((error: unknown) => {
        this.#isDirty = true;
        throw error;
      });
    };
    this.#writing = this.#writing.then(save, save);
    return this.#writing;
  }

  async #save(): Promise<void> {
    const tables = [...this.#tables].map(([table, entries]) => [table, [...entries]]);
    await replaceFile(
      this.#disk,
      FILE,
      encodeJson({ format: FORMAT, tables, crc: crc32(encodeJson(tables)) }),
    );
  }
}

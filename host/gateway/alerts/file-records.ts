/**
 * alerts.json of the data folder. A change counts at once and is written behind: the alert that the disk is
 * full cannot wait for the disk.
 *
 * A full disk takes no new file. A restart would then forget a leak, or that people were told of its end. So what
 * differs from the file goes into a reserve, together with the checksum of that file.
 *
 * The table `patience` has a file of its own (patience-file.ts).
 */

import { crc32 } from "../../../protocols/crc.ts";
import { DISK_FAILURES, handledElsewhere, ignoring } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { replaceFile } from "../../io/replace-file.ts";
import type { Disk } from "../../io/seams.ts";
import { SlotFile } from "../../io/slot-file.ts";
import { type Records, type Table, TableMaps, type Tables } from "../../model/alerts/records.ts";
import { ALERTS_RESERVE, codeOf } from "../../model/ports.ts";
import { encodeJson } from "../data/state/checkpoint.ts";
import { PatienceFile } from "./patience-file.ts";

const FILE = "alerts.json";
const FORMAT = 1;
const SLOT_BYTES = 128 * 1024;
/** If not all changes fit into the reserve, only these tables go there. */
const ESSENTIAL: readonly string[] = ["conditions", "alerts", "sent", "deliveries", "acknowledgements"];

/** A change without a value is a removal. */
type Change = readonly [table: Table, key: string, value?: unknown];

export class FileRecords implements Records {
  readonly isLocal = true;
  readonly isLoaded = true;
  readonly #disk: Disk;
  readonly #patience: PatienceFile;
  readonly #tables = new TableMaps();
  readonly #reserve: SlotFile;
  /** The keys of each table that differ from the file. */
  #unsaved = new Map<Table, Set<string>>();
  /** The checksum of the file's tables, or 0 without a file. */
  #savedCrc = 0;
  #reserved = "";
  #isDirty = false;
  #writing: Promise<void> = Promise.resolve();
  onChange: (table: Table) => void = () => undefined;

  constructor(disk: Disk) {
    this.#disk = disk;
    this.#patience = new PatienceFile(disk);
    this.#reserve = new SlotFile(disk, ALERTS_RESERVE, SLOT_BYTES);
  }

  /** Rejects with STATE_CORRUPT after it has set the file aside; it can be used all the same. */
  async load(): Promise<void> {
    const reserved = await this.#reserve.load();
    await this.#loadFile().finally(() => this.#loadPatience());
    const { crc, changes = [] }: { crc?: number; changes?: Change[] } = JSON.parse(reserved || "{}");
    this.#reserved = reserved ?? "";
    if (crc === this.#savedCrc)
      for (const [table, key, value] of changes) void this.write(table, key, value as never);
  }

  get damagedPatienceLines(): number {
    return this.#patience.damagedLines;
  }

  /** Takes the reserve's space. A disk that is full already has an alert of its own. */
  prepare(): void {
    if (this.#reserve.isPrepared) return;
    const prepare = async (): Promise<void> =>
      void (await this.#reserve.prepare().catch(ignoring(DISK_FAILURES)));
    this.#writing = this.#writing.then(prepare, prepare);
  }

  async close(): Promise<void> {
    await this.#writing.catch(handledElsewhere);
    await this.#reserve.close();
  }

  /** Version 0.6.0 and earlier had the patience in alerts.json, and the next flush moves it. */
  #loadPatience(): Promise<void> {
    const entries = this.#tables.of("patience");
    for (const device of entries.keys()) this.#patience.changed(device);
    this.#isDirty ||= entries.size > 0;
    return this.#patience.load(entries);
  }

  async #loadFile(): Promise<void> {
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
      this.#savedCrc = crc ?? 0;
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
    if (table === "patience") this.#patience.changed(key);
    else {
      this.#isDirty = true;
      this.#noteUnsaved(table, key);
    }
    this.onChange(table);
  }

  async replace<T extends Table>(table: T, entries: ReadonlyMap<string, Tables[T]>): Promise<void> {
    for (const [key, value] of entries) void this.write(table, key, value);
  }

  flush(): Promise<void> {
    const save = async (): Promise<void> => {
      // No alert depends on it, and a disk that is full or has failed has an alert of its own.
      await this.#patience.save(this.#tables.of("patience")).catch(ignoring(DISK_FAILURES));
      if (!this.#isDirty) return;
      this.#isDirty = false;
      const unsaved = this.#unsaved;
      this.#unsaved = new Map();
      await this.#save().catch(async (error: unknown) => {
        this.#isDirty = true;
        for (const [table, keys] of unsaved) for (const key of keys) this.#noteUnsaved(table, key);
        if (codeOf(error) !== "DISK_FULL" || !(await this.#saveInReserve())) throw error;
      });
    };
    this.#writing = this.#writing.then(save, save);
    return this.#writing;
  }

  #noteUnsaved(table: Table, key: string): void {
    this.#unsaved.set(table, (this.#unsaved.get(table) ?? new Set()).add(key));
  }

  async #save(): Promise<void> {
    const tables = [...this.#tables]
      .filter(([table]) => table !== "patience")
      .map(([table, entries]) => [table, [...entries]]);
    const crc = crc32(encodeJson(tables));
    await replaceFile(this.#disk, FILE, encodeJson({ format: FORMAT, tables, crc }));
    this.#savedCrc = crc;
    // The file may later get its former content again, and the old changes must not apply to that.
    await this.#writeReserve("").catch(ignoring(DISK_FAILURES));
  }

  /** Returns whether the reserve has all changes. */
  async #saveInReserve(): Promise<boolean> {
    const changes = [...this.#unsaved].flatMap(([table, keys]) =>
      Array.from(keys, (key): Change => {
        const value = this.#tables.of(table).get(key);
        return value === undefined ? [table, key] : [table, key, value];
      }),
    );
    const [whole, essential] = [changes, changes.filter(([table]) => ESSENTIAL.includes(table))].map((some) =>
      JSON.stringify({ crc: this.#savedCrc, changes: some }),
    ) as [string, string];
    const text = [whole, essential].find((one) => this.#reserve.fits(one));
    if (text !== undefined) await this.#writeReserve(text);
    return text === whole;
  }

  async #writeReserve(text: string): Promise<void> {
    if (text === this.#reserved) return;
    await this.#reserve.write(text);
    this.#reserved = text;
  }
}

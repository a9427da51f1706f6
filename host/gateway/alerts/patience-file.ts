/**
 * What a gateway that runs alone has learnt of each device's silences. Every device has an entry, so in
 * alerts.json each change of an alert would write all of them again. The state store is no place for them either,
 * because the log could not restore them there.
 *
 * Each change appends a line, which has a checksum and then `["device", patience]`, or `["device"]` for a removal.
 * A line that is torn or damaged is skipped, and the gateway learns that device's patience again. A torn last line
 * is normal after a power cut, so only the others count as damage.
 */
import { crc32 } from "../../../protocols/crc.ts";
import { replaceFile } from "../../io/replace-file.ts";
import type { Disk } from "../../io/seams.ts";
import type { Patience } from "../../model/alerts/records.ts";
import { codeOf } from "../../model/ports.ts";

const FILE = "patience.log";
/** The file is rewritten when it has this many lines more than twice its entries. */
const SPARE_LINES = 1000;
const utf8 = new TextEncoder();

export class PatienceFile {
  readonly #disk: Disk;
  #unsaved = new Set<string>();
  /** It is infinite while the file is missing or may have a bad line, so that the next save rewrites it. */
  #lines = Number.POSITIVE_INFINITY;
  #damagedLines = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** The number of damaged lines that `load()` has skipped. */
  get damagedLines(): number {
    return this.#damagedLines;
  }

  /** Applies the file's lines to `entries`. It changes nothing on the disk. */
  async load(entries: Map<string, Patience>): Promise<void> {
    const file = await this.#disk.open(FILE).catch((error: unknown) => {
      if (codeOf(error) !== "NOT_FOUND") throw error;
    });
    if (file === undefined) return;
    const bytes = await file.read(0, file.sizeBytes()).finally(() => file.close());
    const lines = new TextDecoder().decode(bytes).split("\n");
    this.#lines = lines.pop() === "" ? lines.length : Number.POSITIVE_INFINITY;
    for (const line of lines) {
      const json = line.slice(line.indexOf(" ") + 1);
      if (lineOf(json) !== `${line}\n`) {
        this.#damagedLines += 1;
        this.#lines = Number.POSITIVE_INFINITY;
        continue;
      }
      const [device, patience] = JSON.parse(json) as [string, Patience?];
      if (patience === undefined) entries.delete(device);
      else entries.set(device, patience);
    }
  }

  changed(device: string): void {
    this.#unsaved.add(device);
  }

  /** Makes the changes durable. What the disk refuses waits for the next call. Calls must not overlap. */
  async save(entries: ReadonlyMap<string, Patience>): Promise<void> {
    const devices = this.#unsaved;
    if (devices.size === 0) return;
    this.#unsaved = new Set();
    const isRewritten = this.#lines + devices.size > 2 * entries.size + SPARE_LINES;
    const lines = [...(isRewritten ? entries.keys() : devices)].map((device) =>
      lineOf(JSON.stringify(entries.has(device) ? [device, entries.get(device)] : [device])),
    );
    const bytes = utf8.encode(lines.join(""));
    try {
      await (isRewritten ? replaceFile(this.#disk, FILE, bytes) : this.#append(bytes));
      this.#lines = (isRewritten ? 0 : this.#lines) + lines.length;
    } catch (error) {
      for (const device of devices) this.#unsaved.add(device);
      this.#lines = Number.POSITIVE_INFINITY;
      throw error;
    }
  }

  async #append(bytes: Uint8Array): Promise<void> {
    const file = await this.#disk.open(FILE);
    try {
      file.write(file.sizeBytes(), bytes);
      await file.sync();
    } finally {
      await file.close();
    }
  }
}

function lineOf(json: string): string {
  return `${crc32(utf8.encode(json))} ${json}\n`;
}

/**
 * While the disk is full, readings whose senders do not wait for an acknowledgement are only in memory, and a stop
 * loses them. So their numbers go into a file that has its space already, and the next process reports them.
 * io/mqtt/incoming-messages.ts counts the messages that an external broker was told are stored.
 */
import { NamedAlarms } from "../../../io/named-alarms.ts";
import type { Clock, Disk } from "../../../io/seams.ts";
import { SlotFile } from "../../../io/slot-file.ts";
import { UNSTORED_READINGS } from "../../../model/ports.ts";
import { ignoreFullDisk } from "../../../store/disk-space.ts";
import type { Discards } from "../../data/storing/discards.ts";

const SLOT_BYTES = 4096;
const LOOK_MS = 1000;
/** Further devices share one number, under an empty id. */
const DEVICES_MAX = 32;
/** An earlier process's numbers stay in the file this long, so that another crash cannot swallow their alerts. */
const LOST_KEPT_MS = 300_000;
const LOST = "They were waiting in memory for a full disk when the gateway stopped. Keep room on its disk.";

type Counts = readonly (readonly [device: string, count: number])[];

export interface UnstoredReadingsParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly discards: Pick<Discards, "add">;
  readonly isFull: () => boolean;
  readonly count: () => Counts;
  readonly onError: (error: unknown) => void;
}

export class UnstoredReadings {
  readonly #parts: UnstoredReadingsParts;
  readonly #file: SlotFile;
  readonly #alarms: NamedAlarms;
  #lost: Counts = [];
  #saved = "[]";
  /** The file counts readings of this process. */
  #isBehind = false;
  #writing: Promise<void> = Promise.resolve();

  constructor(parts: UnstoredReadingsParts) {
    this.#parts = parts;
    this.#file = new SlotFile(parts.disk, UNSTORED_READINGS, SLOT_BYTES);
    this.#alarms = new NamedAlarms(parts.clock);
  }

  async open(): Promise<void> {
    this.#saved = (await this.#file.load()) ?? "[]";
    this.#lost = JSON.parse(this.#saved) as Counts;
    for (const [device, count] of this.#lost) {
      const sender = device === "" ? { name: "further devices" } : { device };
      this.#parts.discards.add({ sender, count, unit: "reading", reason: LOST });
    }
    if (this.#lost.length > 0)
      this.#alarms.once("forget", LOST_KEPT_MS, () => {
        this.#lost = [];
        this.#save();
      });
    await this.#file.prepare().catch(ignoreFullDisk);
    this.look();
  }

  /** Call it when the disk may have become full. It then looks again by itself. */
  look(): void {
    if (this.#isBehind || this.#parts.isFull()) this.#alarms.once("look", LOOK_MS, () => this.#save());
  }

  async close(): Promise<void> {
    this.#alarms.close();
    this.#save();
    await this.#writing;
    await this.#file.close();
  }

  #save(): void {
    const { isFull, count, onError } = this.#parts;
    const waiting = isFull() ? count() : [];
    this.#isBehind = waiting.length > 0;
    this.look();
    const sums = new Map<string, number>();
    for (const [device, more] of [...this.#lost, ...waiting]) {
      const key = sums.has(device) || sums.size < DEVICES_MAX ? device : "";
      sums.set(key, (sums.get(key) ?? 0) + more);
    }
    const text = JSON.stringify([...sums]);
    if (text === this.#saved) return;
    this.#saved = text;
    // A file system that copies on write may refuse even this.
    this.#writing = this.#writing.then(() => this.#file.write(text).catch(ignoreFullDisk)).catch(onError);
  }
}

/**
 * How much is written to the disk of a folder, by all programs, and how long a flash card lasts at that rate.
 * Linux counts the written sectors of each block device (Documentation/block/stat.rst).
 */
import { statSync } from "node:fs";
import { type ReadText, textOf } from "./cgroup.ts";

const SECTOR_BYTES = 512;
const WRITTEN_COLUMN = 6;
const HOUR_S = 3600;
const DAY_S = 86_400;
/** Right after a boot, the boot's own writes would pass for the rate of a whole day. */
const MEASURED_S_MIN = 600;
/**
 * A card is assumed to tolerate writes of this many times its size: 1,000 erase cycles, and five bytes of
 * flash for each byte that is written. Cards do not state either figure, so this is an estimate.
 */
const CARD_FILLS = 200;
const YEARS_MAX = 100;

export interface WearFigures {
  readonly diskWrittenPerDayBytes?: number;
  readonly cardWornShare?: number;
  readonly cardLifeLeftYears?: number;
}

/** Returns the folder in sysfs of the block device that holds a path (the numbering is makedev(3)'s). */
export function blockDeviceOf(path: string): string {
  const { dev } = statSync(path, { bigint: true });
  return `/sys/dev/block/${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xf_ff00n)}`;
}

export class DiskWear {
  readonly #read: ReadText;
  readonly #device: string;
  readonly #isCard: boolean;
  /** One for each hour of the last day. The kernel began to count at the boot. */
  readonly #samples = [{ uptimeS: 0, bytes: 0 }];

  constructor(device: string, isCard: boolean, read: ReadText = textOf) {
    this.#read = read;
    this.#isCard = isCard;
    // All partitions wear the same flash.
    this.#device = read(`${device}/partition`) === "" ? device : `${device}/..`;
  }

  /** Returns no figures where the system has no counter for the disk. */
  sample(uptimeS: number): WearFigures {
    const bytes = (this.#numbers("stat")[WRITTEN_COLUMN] ?? Number.NaN) * SECTOR_BYTES;
    const samples = this.#samples;
    const newest = samples.at(-1) ?? { uptimeS, bytes };
    if (Number.isNaN(bytes)) return {};
    // A 32-bit kernel's counter starts again after 2 TB.
    if (bytes < newest.bytes) samples.length = 0;
    if (samples.length === 0 || uptimeS - newest.uptimeS >= HOUR_S) samples.push({ uptimeS, bytes });
    if (samples.length > 2 && uptimeS - (samples[0]?.uptimeS ?? 0) > DAY_S + HOUR_S) samples.shift();
    const [oldest = newest] = samples;
    if (uptimeS - oldest.uptimeS < MEASURED_S_MIN) return {};
    const diskWrittenPerDayBytes = Math.round(((bytes - oldest.bytes) / (uptimeS - oldest.uptimeS)) * DAY_S);
    return { diskWrittenPerDayBytes, ...(this.#isCard && this.#life(diskWrittenPerDayBytes)) };
  }

  #life(bytesPerDay: number): WearFigures {
    const [sectors = 0] = this.#numbers("size");
    // An eMMC reports the tenth of its life that each of its two kinds of cell is in. An SD card reports
    // none.
    const worn = Math.min(Math.max(0, ...this.#numbers("device/life_time")) / 10, 1);
    const years = ((1 - worn) * sectors * SECTOR_BYTES * CARD_FILLS) / Math.max(bytesPerDay, 1) / 365;
    const cardLifeLeftYears = Number(Math.min(years, YEARS_MAX).toPrecision(2));
    return { ...(worn > 0 && { cardWornShare: worn }), cardLifeLeftYears };
  }

  #numbers(file: string): number[] {
    return (this.#read(`${this.#device}/${file}`).match(/\S+/g) ?? []).map(Number);
  }
}

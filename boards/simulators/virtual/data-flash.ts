/** The NOR flash of a virtual board's key-value storage and backlog. Only written sectors take memory. */

import { dataRegions } from "../../definitions/definition.ts";
import { type LayoutName, picoIn } from "../../definitions/layouts.ts";

const SECTOR_BYTES = 4096;
const ERASED = new Uint8Array(SECTOR_BYTES).fill(0xff);

/** Changes flash. With `random`, the power fails meanwhile, and only some of the bits change. */
export type FlashChange = (random?: () => number) => void;

export class DataFlash {
  /** The sizes of the storage and of the backlog. */
  readonly #bytes: readonly number[];
  readonly #areas = [new Map<number, Uint8Array>(), new Map<number, Uint8Array>()];

  /** The default sizes are those of a Pico. */
  constructor(
    options: {
      readonly takesUpdates?: boolean;
      readonly backlogBytes?: number;
      readonly layout?: LayoutName;
    } = {},
  ) {
    const regions = dataRegions(picoIn(options.layout), options.takesUpdates ?? false);
    const backlogBytes = regions?.backlog.reduce((sum, { bytes }) => sum + bytes, 0);
    this.#bytes = [regions?.values.bytes ?? 0, options.backlogBytes ?? backlogBytes ?? 0];
  }

  /** Returns the flash itself, not a copy. The range must lie within one sector. */
  range(area: number, offset: number, length: number): Uint8Array {
    const start = offset - (offset % SECTOR_BYTES);
    if (!this.#areas[area]?.has(start)) this.#areas[area]?.set(start, ERASED.slice());
    const inSector = offset - start;
    return this.#sector(area, offset, length).subarray(inSector, inSector + length);
  }

  hal(memory: (ptr: number, length: number) => Uint8Array, write: (change: FlashChange) => void) {
    let whole: Uint8Array = new Uint8Array(0);
    const change = (cells: Uint8Array, target: Uint8Array): void =>
      write((random) => cells.set(random ? torn(cells, target, random) : target));
    return {
      hal_data_bytes: (area: number) => this.#bytes[area],
      hal_data_unit: (): number => 0,
      // Each boot scans the logs in thousands of small reads, so a read makes no view.
      hal_data_read: (area: number, offset: number, ptr: number, length: number) => {
        if (ptr + length > whole.length) whole = new Uint8Array(memory(ptr, length).buffer);
        const [sector, from] = [this.#sector(area, offset, length), offset % SECTOR_BYTES];
        for (let at = 0; at < length; at += 1) whole[ptr + at] = sector[from + at] as number;
      },
      hal_data_erase: (area: number, offset: number) =>
        change(this.range(area, offset, SECTOR_BYTES), ERASED),
      hal_data_program: (area: number, offset: number, ptr: number, length: number) => {
        const cells = this.range(area, offset, length);
        const target = memory(ptr, length).map((byte, at) => byte & (cells[at] as number));
        change(cells, target);
      },
      // This flash takes no time.
      hal_feed_watchdog: () => {},
    };
  }

  #sector(area: number, offset: number, length: number): Uint8Array {
    const inSector = offset % SECTOR_BYTES;
    if (inSector + length > SECTOR_BYTES || offset >= (this.#bytes[area] ?? 0))
      throw new RangeError(`${length} bytes at ${offset} are not within a sector of flash area ${area}.`);
    return this.#areas[area]?.get(offset - inSector) ?? ERASED;
  }
}

/** A random share of the bytes has changed, and in some of those only a part of the bits. */
function torn(cells: Uint8Array, target: Uint8Array, random: () => number): Uint8Array {
  const share = random();
  return cells.map((old, at) => {
    const changed = random() > share ? 0 : random() % 2 === 0 ? 0xff : random();
    return (old & ~changed) | ((target[at] as number) & changed);
  });
}

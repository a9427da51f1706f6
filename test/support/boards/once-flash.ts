/** Flash with ECC for a virtual board. It takes each unit once between two erases, and notes every other write as a fault. */
import { onTestFinished, vi } from "vitest";
import { DataFlash, type FlashChange } from "../../../boards/simulators/virtual/data-flash.ts";

const SECTOR_BYTES = 4096;

export interface Geometry {
  readonly unit: number;
  readonly storageSectors: number;
  readonly backlogSectors: number;
}

export class OnceFlash extends DataFlash {
  /** Copies share this list, so a test checks it once. */
  faults: string[] = [];
  erases = 0;
  /** Programs and erases have no effect while this is set. */
  isProtected = false;
  readonly #geometry: Geometry;
  /** For each area, the offsets of the units that must be erased before they take a write. */
  #used = [new Set<number>(), new Set<number>()];

  constructor(geometry: Geometry) {
    super({ backlogBytes: geometry.backlogSectors * SECTOR_BYTES });
    this.#geometry = geometry;
  }

  /** Makes each virtual board use this flash until the test ends. The test board of an app has no option for that. */
  standIn(): this {
    const { hal } = DataFlash.prototype;
    const flash: DataFlash = this;
    const spy = vi.spyOn(DataFlash.prototype, "hal").mockImplementation(function (this: DataFlash, ...args) {
      return this === flash ? hal.apply(this, args) : flash.hal(...args);
    });
    onTestFinished(() => spy.mockRestore());
    return this;
  }

  /** Copies the storage, without the backlog. */
  copy(): OnceFlash {
    const copy = new OnceFlash(this.#geometry);
    copy.faults = this.faults;
    copy.#used[0] = new Set(this.#used[0]);
    for (let at = 0; at < this.#geometry.storageSectors * SECTOR_BYTES; at += SECTOR_BYTES)
      copy.range(0, at, SECTOR_BYTES).set(this.range(0, at, SECTOR_BYTES));
    return copy;
  }

  override hal(
    memory: (ptr: number, length: number) => Uint8Array,
    write: (change: FlashChange) => void,
  ): ReturnType<DataFlash["hal"]> {
    const { unit, storageSectors, backlogSectors } = this.#geometry;
    return {
      ...super.hal(memory, write),
      hal_data_bytes: (area) => (area === 0 ? storageSectors : backlogSectors) * SECTOR_BYTES,
      hal_data_unit: () => unit,
      hal_data_program: (area, offset, ptr, length) =>
        write((random) => {
          if (offset % unit !== 0 || length !== unit) this.faults.push(`${length} bytes at ${offset}`);
          if (this.#used[area]?.has(offset)) this.faults.push(`a second write at ${offset} of area ${area}`);
          if (this.isProtected) return;
          this.#used[area]?.add(offset);
          const cells = this.range(area, offset, length);
          cells.set(memory(ptr, length));
          if (random) tear(cells, random);
        }),
      hal_data_erase: (area, offset) =>
        write((random) => {
          if (this.isProtected) return;
          this.erases += 1;
          for (let at = offset; at < offset + SECTOR_BYTES; at += unit) {
            const cells = this.range(area, at, unit);
            const outcome = random === undefined ? 0 : random() % 3;
            if (outcome === 0) cells.fill(0xff);
            if (outcome === 1 && random) tear(cells, random);
            if (random) this.#used[area]?.add(at);
            else this.#used[area]?.delete(at);
          }
        }),
    };
  }
}

/** Some bits are still ones, or the ECC fails, which a component reads as zeros. A torn unit is never blank. */
function tear(cells: Uint8Array, random: () => number): void {
  const kind = random() % 4;
  const intactBytes = kind === 1 ? random() % cells.length : 0;
  for (let at = intactBytes; at < cells.length; at += 1)
    cells[at] = (cells[at] as number) | (kind === 2 ? random() & random() & random() : random());
  if (kind === 0 || cells.every((byte) => byte === 0xff)) cells.fill(0);
}

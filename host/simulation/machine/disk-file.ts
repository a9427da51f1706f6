/**
 * The bytes of one simulated file: what a reader sees (the page cache), what survives a power cut, and the
 * writes between the two.
 *
 *   cache    every write, at once                  pending  writes since the last sync began, oldest first
 *   durable  what syncs have carried over          flight   writes that a running sync is carrying
 *
 * At a power cut every 512-byte sector that a pending write touched ends, independently, at any of the
 * versions it went through since it was durable: writes tear, persist out of order and persist in part.
 */
export const SECTOR_BYTES = 512;

interface Write {
  readonly offset: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

export interface DiskRandom {
  below(bound: number): number;
  chance(probability: number): boolean;
}

/** Logs reserve megabytes by writing zeros. All such writes share this buffer, which nothing changes. */
const ZEROS = new ArrayBuffer(2 ** 21);

/** Returns where the zeros at the end of a large write begin, at the start of a sector. */
function reservedFrom(offset: number, { buffer, byteOffset, length }: Uint8Array): number {
  if (length < 4096 || length > ZEROS.byteLength || (offset | byteOffset | length) % SECTOR_BYTES !== 0)
    return length;
  const words = new Int32Array(buffer, byteOffset, length / 4);
  let count = words.length;
  while (count > 0 && words[count - 1] === 0) count -= 1;
  return Math.ceil((4 * count) / SECTOR_BYTES) * SECTOR_BYTES;
}

/** What lies between the end of `bytes` and `size` reads as zeros. */
class Growable {
  bytes = new Uint8Array(0);
  size = 0;

  set(offset: number, bytes: Uint8Array): void {
    const end = offset + bytes.length;
    this.size = Math.max(this.size, end);
    if (bytes.buffer === ZEROS) return void this.bytes.fill(0, offset, end);
    if (end > this.bytes.length) {
      const grown = new Uint8Array(Math.max(end, this.bytes.length * 2, 4096));
      grown.set(this.bytes);
      this.bytes = grown;
    }
    this.bytes.set(bytes, offset);
  }

  copyFrom(other: Growable): void {
    this.bytes = other.bytes.slice(0, other.size);
    this.size = other.size;
  }
}

export class SimulatedFileBytes {
  readonly #cache = new Growable();
  readonly #durable = new Growable();
  #pending: Write[] = [];
  #flight: Write[] = [];

  get sizeBytes(): number {
    return this.#cache.size;
  }

  read(offset: number, length: number): Uint8Array<ArrayBuffer> {
    const read = new Uint8Array(Math.max(0, Math.min(length, this.#cache.size - offset)));
    read.set(this.#cache.bytes.subarray(offset, offset + read.length));
    return read;
  }

  write(offset: number, bytes: Uint8Array): void {
    const end = reservedFrom(offset, bytes);
    if (end > 0) this.#add({ offset, bytes: new Uint8Array(bytes.subarray(0, end)) });
    if (end < bytes.length)
      this.#add({ offset: offset + end, bytes: new Uint8Array(ZEROS, 0, bytes.length - end) });
  }

  #add(write: Write): void {
    this.#cache.set(write.offset, write.bytes);
    this.#pending.push(write);
  }

  /** Begins a sync of pending writes; the returned call makes them durable, with abandoned ones. */
  beginSync(): () => void {
    this.#flight.push(...this.#pending);
    this.#pending = [];
    const covered = new Set(this.#flight);
    return () => {
      for (const write of this.#flight) {
        if (covered.has(write)) this.#durable.set(write.offset, write.bytes);
      }
      this.#flight = this.#flight.filter((write) => !covered.has(write));
    };
  }

  /** A failed sync: Linux marks pages clean, so readers see data that never reaches the disk. */
  failSync(dice: DiskRandom): void {
    this.#tear(dice);
  }

  /** Sectors persist or not, and what was in memory is gone. */
  powerCut(dice: DiskRandom): void {
    this.#tear(dice);
    this.#cache.copyFrom(this.#durable);
  }

  /** Damages a byte that the medium holds, for tests of rot. */
  corrupt(offset: number, mask: number): void {
    for (const side of [this.#cache, this.#durable]) {
      if (offset < side.size) side.set(offset, Uint8Array.of((side.bytes[offset] ?? 0) ^ mask));
    }
  }

  clone(): SimulatedFileBytes {
    const copy = new SimulatedFileBytes();
    copy.#cache.copyFrom(this.#cache);
    copy.#durable.copyFrom(this.#durable);
    copy.#pending = [...this.#flight, ...this.#pending];
    return copy;
  }

  #tear(dice: DiskRandom): void {
    const writes = [...this.#flight, ...this.#pending];
    this.#flight = [];
    this.#pending = [];
    const touching = new Map<number, Write[]>();
    for (const write of writes) {
      const last = Math.floor((write.offset + write.bytes.length - 1) / SECTOR_BYTES);
      for (let sector = Math.floor(write.offset / SECTOR_BYTES); sector <= last; sector += 1) {
        const list = touching.get(sector);
        if (list === undefined) touching.set(sector, [write]);
        else list.push(write);
      }
    }
    // Now and then all or nothing persists: histories that a fair coin for every sector would hardly ever
    // show.
    const mood = dice.below(4);
    for (const [sector, list] of touching) {
      const versions = mood === 0 ? list.length : mood === 1 ? 0 : dice.below(list.length + 1);
      for (const write of list.slice(0, versions)) {
        const from = Math.max(write.offset, sector * SECTOR_BYTES);
        const to = Math.min(write.offset + write.bytes.length, (sector + 1) * SECTOR_BYTES);
        this.#durable.set(from, write.bytes.subarray(from - write.offset, to - write.offset));
      }
    }
  }
}

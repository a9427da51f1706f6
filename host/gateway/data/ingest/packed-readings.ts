/**
 * Reads the commonest record of the log without allocating: a gateway's own message of packed readings
 * (record-context.ts), which names its metrics by their checksum. Each read overwrites the one before.
 */
import { CompactReader } from "./compact-bytes.ts";
import { COMPACT_HEAD_BYTES, COMPACT_VERSION } from "./record.ts";
import { FLAG, LAYOUT } from "./record-context.ts";

const FLAGS = FLAG.clock | FLAG.checksum | FLAG.packed | FLAG.age;

export class PackedReadings {
  wallMs = 0;
  life = 0;
  clock = 0;
  checksum = 0;
  boot = 0;
  seq = 0;
  uptimeUs = 0;
  originUs = 0;
  /** These lists have this many valid items. */
  count = 0;
  readonly metrics: number[] = [];
  readonly offsetsUs: number[] = [];
  readonly values: number[] = [];
  #buffer: ArrayBufferLike | undefined;
  #reader = new CompactReader(new DataView(new ArrayBuffer(0)), 0);

  /** Returns false if the record is of another kind, or cannot be read. */
  read(record: Uint8Array): boolean {
    const flags = record[3] ?? 0;
    if (record[0] !== COMPACT_VERSION || (flags & ~FLAG.life) !== FLAGS) return false;
    if (record.buffer !== this.#buffer) {
      this.#buffer = record.buffer;
      this.#reader = new CompactReader(new DataView(record.buffer), 0);
    }
    this.#reader.at = record.byteOffset + COMPACT_HEAD_BYTES + (record[2] ?? 0);
    try {
      this.#readContext(this.#reader, flags);
    } catch {
      return false;
    }
    return this.#reader.at <= record.byteOffset + record.length;
  }

  #readContext(reader: CompactReader, flags: number): void {
    this.wallMs = reader.number();
    this.life = flags & FLAG.life ? reader.u32() : 0;
    this.clock = reader.u32();
    this.checksum = reader.u32();
    this.boot = reader.count();
    this.seq = reader.count();
    this.uptimeUs = reader.count();
    const layout = reader.count();
    if (layout & LAYOUT.hlc) {
      reader.number();
      reader.count();
    }
    this.count = Math.floor(layout / LAYOUT.end);
    for (let at = 0; at < this.count; at += 1) {
      this.metrics[at] = layout & LAYOUT.metrics ? reader.count() : at;
      this.offsetsUs[at] = layout & LAYOUT.offsets ? reader.count() : 0;
      this.values[at] = reader.number();
    }
    this.originUs = Math.floor(this.wallMs) * 1000 - this.uptimeUs - reader.number();
  }
}

/** Returns a hash of the id of a compact record's device. */
export function deviceHashOf(record: Uint8Array): number {
  let hash = 0;
  const end = COMPACT_HEAD_BYTES + (record[2] ?? 0);
  for (let at = COMPACT_HEAD_BYTES; at < end; at += 1)
    hash = Math.imul(hash ^ (record[at] as number), 0x0100_0193);
  return hash >> 2;
}

export function isOfDevice(record: Uint8Array, device: string): boolean {
  if (record[2] !== device.length) return false;
  for (let at = 0; at < device.length; at += 1)
    if (record[COMPACT_HEAD_BYTES + at] !== device.charCodeAt(at)) return false;
  return true;
}

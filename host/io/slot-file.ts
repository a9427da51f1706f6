/**
 * A file for a text that must be saved even when the disk is full. Its space is taken while there is room, and it is
 * only ever overwritten in place. It has two slots, which are written in turns, so a torn write leaves the other one.
 *
 *   slot   CRC-32 of the rest u32 │ serial u32 │ length u32 │ text
 */
import { crc32 } from "../../protocols/crc.ts";
import type { Disk, DiskFile } from "./seams.ts";

const HEAD_BYTES = 12;
const ENCODER = new TextEncoder();

/** Its caller must let one call end before it makes the next. */
export class SlotFile {
  readonly #disk: Disk;
  readonly #name: string;
  readonly #slotBytes: number;
  #file: DiskFile | undefined;
  #serial = 0;

  constructor(disk: Disk, name: string, slotBytes: number) {
    this.#disk = disk;
    this.#name = name;
    this.#slotBytes = slotBytes;
  }

  /** The file has all its space. */
  get isPrepared(): boolean {
    return this.#file?.sizeBytes() === 2 * this.#slotBytes;
  }

  fits(text: string): boolean {
    return HEAD_BYTES + ENCODER.encode(text).length <= this.#slotBytes;
  }

  /** Returns the newest text, or undefined if none was written. */
  async load(): Promise<string | undefined> {
    if (!(await this.#disk.list(".")).includes(this.#name)) return undefined;
    this.#file = await this.#disk.open(this.#name);
    let text: string | undefined;
    for (const offset of [0, this.#slotBytes]) {
      const slot = await this.#file.read(offset, this.#slotBytes);
      if (slot.length < HEAD_BYTES) continue;
      const head = new DataView(slot.buffer, slot.byteOffset);
      const [serial, end] = [head.getUint32(4), HEAD_BYTES + head.getUint32(8)];
      if (serial <= this.#serial || head.getUint32(0) !== crc32(slot.subarray(4, end))) continue;
      this.#serial = serial;
      text = new TextDecoder().decode(slot.subarray(HEAD_BYTES, end));
    }
    return text;
  }

  /** Takes the file's space. Rejects with DISK_FULL. */
  async prepare(): Promise<DiskFile> {
    this.#file ??= await this.#disk.open(this.#name, { create: true });
    const sizeBytes = this.#file.sizeBytes();
    if (sizeBytes >= 2 * this.#slotBytes) return this.#file;
    this.#file.write(sizeBytes, new Uint8Array(2 * this.#slotBytes - sizeBytes));
    await this.#file.sync();
    await this.#disk.syncFolder(".");
    return this.#file;
  }

  /** The text must fit. */
  async write(text: string): Promise<void> {
    const file = await this.prepare();
    const bytes = ENCODER.encode(text);
    const slot = new Uint8Array(HEAD_BYTES + bytes.length);
    const head = new DataView(slot.buffer);
    slot.set(bytes, HEAD_BYTES);
    head.setUint32(4, this.#serial + 1);
    head.setUint32(8, bytes.length);
    head.setUint32(0, crc32(slot.subarray(4)));
    file.write((this.#serial % 2) * this.#slotBytes, slot);
    await file.sync();
    this.#serial += 1;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}

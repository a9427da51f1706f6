/**
 * The flash and the loader of a virtual board that takes updates. It has nothing to copy, and decides as
 * firmware/ports/bare/update/next-boot.h does: one table of cases tests both. The image that the board was made with is sequence 0, and takes no bytes.
 */
import { crc32 } from "../../../protocols/crc.ts";
import { ERRORS, LIMITS } from "../../../protocols/table.ts";
import { firstBootRecord, IMAGE, imageAt, RECORD, RECORD_BYTES } from "../../definitions/boot-record.ts";
import { type BoardImage, IMAGE_BYTES_MAX, imageOf } from "./image.ts";

/** Two for the loader, the spare one, and the sector that describes it (firmware/system/update/spare.ts). */
const SLOTS = 4;
const PAGE_BYTES = 256;
const SECTOR_BYTES = LIMITS.UPDATE_SECTOR_BYTES;

/** The flash that lets a virtual board take updates. Give it to the board as `slots`. */
export class VirtualSlots {
  /** @internal */
  readonly record: Uint8Array;
  readonly #words: DataView;
  /** Each as long as it was ever used. */
  readonly #slots = Array.from({ length: SLOTS }, () => new Uint8Array(0));

  /** `key` is the public one whose releases the board takes, as the 64 hexadecimal digits that `tardi key new` prints. */
  constructor({ key }: { readonly key: string }) {
    this.record = firstBootRecord(key);
    this.#words = new DataView(this.record.buffer);
  }

  /** @internal Returns the flash itself, not a copy. */
  range(slot: number, offset: number, length: number): Uint8Array<ArrayBuffer> {
    let bytes = this.#slots[slot] as Uint8Array<ArrayBuffer>;
    if (bytes.length < offset + length) {
      const grown = new Uint8Array(offset + length).fill(0xff);
      grown.set(bytes);
      bytes = grown;
      this.#slots[slot] = grown;
    }
    return bytes.subarray(offset, offset + length);
  }

  /** @internal Returns the image to run, or undefined if none is whole. */
  boot(flashed: BoardImage): BoardImage | undefined {
    const [active, trial] = [this.#get(RECORD.active), this.#get(RECORD.trial)];
    const image = this.#load(active, flashed);
    let code = this.#get(RECORD.leave);
    if (trial > LIMITS.UPDATE_TRIAL_BOOTS_MAX) code ||= ERRORS.UPDATE_CRASHED.number;
    if (image === undefined) code ||= ERRORS.UPDATE_DAMAGED.number;
    if (code === 0) {
      if (trial > 0) this.#set(RECORD.trial, trial + 1);
      return image;
    }
    const before = this.#load(active ^ 1, flashed);
    const next = before === undefined ? active : active ^ 1;
    this.#set(RECORD.failedSequence, this.#get(imageAt(active) + IMAGE.sequence));
    this.#set(RECORD.failedCode, code);
    this.#set(RECORD.active, next);
    for (const at of [imageAt(next ^ 1) + IMAGE.isFilled, RECORD.trial, RECORD.leave]) this.#set(at, 0);
    return before ?? image;
  }

  #load(slot: number, flashed: BoardImage): BoardImage | undefined {
    const field = (at: number) => this.#get(imageAt(slot) + at);
    if (field(IMAGE.isFilled) === 0) return undefined;
    if (field(IMAGE.sequence) === 0) return flashed;
    const bytes = this.range(slot, 0, field(IMAGE.appBytes)).slice();
    return crc32(bytes) === field(IMAGE.appCrc) ? imageOf(bytes) : undefined;
  }

  #get(at: number): number {
    return this.#words.getUint32(at, true);
  }
  #set(at: number, value: number): void {
    this.#words.setUint32(at, value, true);
  }
}

/** Thrown through the firmware when it restarts the board. */
export class Restart extends Error {}

export function slotsHal(
  slots: VirtualSlots | undefined,
  memory: (ptr: number, length: number) => Uint8Array,
  write: (change: () => void) => void,
) {
  return {
    hal_keeps_key: () => 0,
    hal_slot_bytes: (part: number) => (slots !== undefined && part === 1 ? IMAGE_BYTES_MAX : 0),
    hal_slot_read: (slot: number, offset: number, ptr: number) =>
      slots && memory(ptr, PAGE_BYTES).set(slots.range(slot, offset, PAGE_BYTES)),
    hal_slot_erase: (slot: number, offset: number) =>
      write(() => slots?.range(slot, offset, SECTOR_BYTES).fill(0xff)),
    hal_slot_program: (slot: number, offset: number, ptr: number) => {
      const page = slots?.range(slot, offset, PAGE_BYTES);
      write(() => page?.set(memory(ptr, PAGE_BYTES).map((byte, at) => byte & (page[at] as number))));
    },
    hal_record_read: (ptr: number) => slots && memory(ptr, RECORD_BYTES).set(slots.record),
    hal_record_write: (ptr: number) => write(() => slots?.record.set(memory(ptr, RECORD_BYTES))),
    hal_restart: () => {
      throw new Restart();
    },
  };
}

/** What base and app agree on: the app's place, its header (firmware/port/common/image.h), the jump table. */
import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { NativeDefinition } from "../../definitions/definition.ts";
import { abiEntries } from "./module.ts";
import type { SymbolSize } from "./stats.ts";

export interface NativeImage {
  /** Offset in flash. */
  readonly offset: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly flashBytes: number;
  readonly ramBytes: number;
  /** What takes flash and RAM, largest first. */
  readonly sizes: readonly SymbolSize[];
}

/** Offset of the base behind boot2. */
export const IMAGE_AT = 256;
/** Bytes of the vectors before the jump table, and of one entry of it (jump-table.h). */
const VECTORS_BYTES = 48 * 4;
const ENTRY_BYTES = 12;
const HEADER_LENGTH_AT = 8;
const HEADER_CRC_AT = 12;
const HEADER_CHECKED_FROM = 16;

/** Slot and RAM of an app, and what its linker script wants to know. */
export function placeOf({ name, flash, ram, stackReserveBytes }: NativeDefinition) {
  const [slot] = flash.slots;
  if (slot === undefined) throw new TardigradeError("BUILD_BOARD", `${name} has no slot for an app.`);
  const symbols = {
    SLOT_ADDRESS: flash.address + slot.offset,
    SLOT_BYTES: slot.bytes,
    RAM_ADDRESS: ram.address + ram.app.offset,
    RAM_BYTES: ram.app.bytes,
    app_stack_limit: ram.address + ram.base.offset + stackReserveBytes,
  };
  return { slot, symbols };
}

/** Addresses of the jump table's entries by name. */
export function baseAddresses({ flash, hasBoot2 }: NativeDefinition): ReadonlyMap<string, number> {
  const table = flash.address + flash.base.offset + (hasBoot2 ? IMAGE_AT : 0) + VECTORS_BYTES;
  return new Map(abiEntries().map(({ name }, index) => [name, table + index * ENTRY_BYTES]));
}

/** Writes length and CRC into the header. */
export function sealApp(image: Uint8Array): void {
  const view = new DataView(image.buffer, image.byteOffset, image.length);
  view.setUint32(HEADER_LENGTH_AT, image.length, true);
  view.setUint32(HEADER_CRC_AT, crc32(image.subarray(HEADER_CHECKED_FROM)), true);
}

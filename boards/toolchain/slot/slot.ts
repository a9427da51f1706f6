/** What base and app agree on: the app's place, its header (firmware/ports/bare/common/image.h), the jump table. */

import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { dataRegions, type FlashRegion, type NativeDefinition } from "../../definitions/definition.ts";
import type { SpareStack } from "../back-end/thumb/compile.ts";
import { jumpTableAt } from "./chip.ts";
import { abiEntries, type BaseKind, isExtended, isUpdatable } from "./module.ts";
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

export type FlashPart = Pick<NativeImage, "offset" | "bytes">;
/** Bytes of one entry of the jump table (jump-table.h). */
export const ENTRY_BYTES = 12;
const HEADER_LENGTH_AT = 8;
const HEADER_CRC_AT = 12;
const HEADER_CHECKED_FROM = 16;
/** This offset from the app's RAM lies beyond any window, which has 64 KB and begins inside the app's 64 KB. */
const SPARE_STACK_AT = 0x21000;
const SPARE_STACK_BYTES = 4096;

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

/** A base without updates has no boot records, and so also gets the sectors for those that follow it. */
export function baseRegion(board: NativeDefinition, kind: BaseKind): FlashRegion {
  if (isUpdatable(kind)) return updateRegions(board).base;
  let { offset, bytes } = board.flash.base;
  for (const record of board.flash.metadata) if (record.offset === offset + bytes) bytes += record.bytes;
  return { offset, bytes };
}

export function updateRegions({ name, flash }: NativeDefinition) {
  if (flash.updates !== undefined) return flash.updates;
  throw new TardigradeError(
    "UPDATE_BOARD",
    `A ${name} board does not support updates. The boards virtual, pico and pico2 do.`,
  );
}

/** The map of the flash for the C of firmware/ports/bare/update. */
export function updateDefines(board: NativeDefinition): Readonly<Record<string, number>> {
  const { address, metadata } = board.flash;
  const { base, slots } = updateRegions(board);
  const app = placeOf(board).slot;
  const both = (name: string, regions: readonly FlashRegion[]) =>
    Object.fromEntries(regions.map(({ offset }, index) => [`${name}_${index}_ADDRESS`, address + offset]));
  return {
    ...{ BASE_ADDRESS: address + base.offset, BASE_BYTES: base.bytes },
    ...{ APP_ADDRESS: address + app.offset, APP_BYTES: app.bytes },
    ...both("SLOT", slots),
    ...both("RECORD", metadata),
  };
}

/** The map of the flash for a port's key-value storage and backlog, if this base has them. */
export function dataDefines(
  board: NativeDefinition,
  kind: BaseKind,
): Readonly<Record<string, number>> | undefined {
  const regions = isExtended(kind) ? dataRegions(board, isUpdatable(kind)) : undefined;
  if (regions === undefined) return undefined;
  const named = { VALUES: regions.values, BACKLOG_0: regions.backlog[0], BACKLOG_1: regions.backlog[1] };
  return Object.fromEntries(
    Object.entries(named).flatMap(([name, { offset, bytes }]) => [
      [`${name}_ADDRESS`, board.flash.address + offset],
      [`${name}_BYTES`, bytes],
    ]),
  );
}

/** Addresses of the jump table's entries by name. */
export function baseAddresses(board: NativeDefinition, kind: BaseKind = "full"): ReadonlyMap<string, number> {
  const table = board.flash.address + baseRegion(board, kind).offset + jumpTableAt(board);
  return new Map(abiEntries().map(({ name }, index) => [name, table + index * ENTRY_BYTES]));
}

/** Writes length and CRC into the header. */
export function sealApp(image: Uint8Array): void {
  const view = new DataView(image.buffer, image.byteOffset, image.length);
  view.setUint32(HEADER_LENGTH_AT, image.length, true);
  view.setUint32(HEADER_CRC_AT, crc32(image.subarray(HEADER_CHECKED_FROM)), true);
}

/** Returns the RAM from the app's first byte on that nothing else uses. */
export function freeRamBytes({ ram }: NativeDefinition): number {
  return ram.base.offset < ram.app.offset ? ram.bytes - ram.app.offset : ram.app.bytes;
}

/** Returns the stack for an app with recursion. The large layout has a larger one, and no RAM to spare. */
export function spareStackOf(board: NativeDefinition): SpareStack | undefined {
  if (board.port !== "rp2" || board.isLarge) return undefined;
  const limit = placeOf(board).symbols.RAM_ADDRESS + SPARE_STACK_AT + board.stackReserveBytes;
  return { limit, top: limit + SPARE_STACK_BYTES };
}

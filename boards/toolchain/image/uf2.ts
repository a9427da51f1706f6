/**
 * Images as a UF2 file: what the RPI-RP2 drive of a Pico takes. 256 bytes a block, because the boot ROM
 * programs whole pages, and sixteen blocks for each sector that is touched, because it erases one for each
 * sixteen block numbers, whatever their addresses (erratum RP2040-E14).
 */
import { encodeBlock, UF2Flags } from "uf2";
import type { NativeDefinition } from "../../definitions/definition.ts";
import type { FlashPart } from "../slot/slot.ts";

const PAGE = 256;
const PAGES_A_SECTOR = 16;
const BLOCK = 512;

/** A base with its app, or an image that is all of it. */
export interface Flashed {
  readonly base: FlashPart;
  readonly app?: FlashPart;
  readonly more?: readonly FlashPart[];
}
const imagesOf = ({ base, app, more = [] }: Flashed) =>
  [base, ...(app ? [app] : []), ...more].sort((a, b) => a.offset - b.offset);

export function uf2Of(board: NativeDefinition, build: Flashed): Uint8Array<ArrayBuffer> {
  return uf2OfParts(board, imagesOf(build));
}

/** Each part begins a sector. All other sectors stay as they are. */
export function uf2OfParts(
  board: Pick<NativeDefinition, "uf2"> & { readonly flash: { readonly address: number } },
  parts: readonly { readonly offset: number; readonly bytes: Uint8Array }[],
): Uint8Array<ArrayBuffer> {
  const pages = parts.flatMap(({ offset, bytes }) => {
    const count = Math.ceil(bytes.length / PAGE / PAGES_A_SECTOR) * PAGES_A_SECTOR;
    return Array.from({ length: count }, (_, page) => {
      const payload = new Uint8Array(PAGE).fill(0xff);
      payload.set(bytes.subarray(page * PAGE, (page + 1) * PAGE));
      return { flashAddress: board.flash.address + offset + page * PAGE, payload };
    });
  });
  const file = new Uint8Array(pages.length * BLOCK);
  pages.forEach((page, blockNumber) => {
    encodeBlock(
      {
        ...page,
        flags: UF2Flags.familyIDPresent,
        blockNumber,
        totalBlocks: pages.length,
        boardFamily: board.uf2?.family ?? 0,
      },
      file,
      blockNumber * BLOCK,
    );
  });
  return file;
}

/** The whole flash as it is after the drive took the file: what is not in it is blank. */
export function flashOf(board: NativeDefinition, build: Flashed): Uint8Array<ArrayBuffer> {
  const flash = new Uint8Array(board.flash.bytes).fill(0xff);
  for (const { offset, bytes } of imagesOf(build)) flash.set(bytes, offset);
  return flash;
}

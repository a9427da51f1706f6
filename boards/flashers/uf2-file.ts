/** A boot ROM drops what it cannot use without a word, so a UF2 file is looked at before it is copied. */
import { decodeBlock, isUF2Block } from "uf2";
import { flashFailed } from "./flash-port.ts";

const BLOCK_BYTES = 512;

export interface Uf2Chip {
  readonly title: string;
  /** As its drive's INFO_UF2.TXT has it. */
  readonly boardId: string;
  readonly families: readonly number[];
}

export const RP2040: Uf2Chip = { title: "RP2040", boardId: "RPI-RP2", families: [0xe48bff56] };
/** Arm secure, RISC-V, Arm non-secure, data, absolute (data sheet, 5.5.3). */
export const RP2350: Uf2Chip = {
  title: "RP2350",
  boardId: "RP2350",
  families: [0xe48bff59, 0xe48bff5a, 0xe48bff5b, 0xe48bff58, 0xe48bff57],
};

/**
 * Returns the file up to the chip's last block. A file for several chips goes on after that, when the board has left with its
 * drive. Throws FLASH_FAILED.
 */
export function checkUf2(bytes: Uint8Array, chip: Uf2Chip): Uint8Array {
  const parts = Array.from({ length: Math.ceil(bytes.length / BLOCK_BYTES) }, (_, n) =>
    Uint8Array.from(bytes.subarray(n * BLOCK_BYTES, (n + 1) * BLOCK_BYTES)),
  );
  const decoded = parts.map((part) =>
    part.length === BLOCK_BYTES && isUF2Block(part) ? decodeBlock(part) : undefined,
  );
  const blocks = decoded.filter((block) => block !== undefined);
  if (blocks.length === 0) throw flashFailed("The file is not a UF2 image; download or build it again.");
  // The first family decides: a lone absolute block stands before an RP2350's program (erratum E10).
  const own = chip.families
    .map((family) => blocks.filter(({ boardFamily }) => boardFamily === family))
    .find((list) => list.length > 0);
  if (own === undefined)
    throw flashFailed(`The image was built for another chip. Use the image for the ${chip.title}.`);
  const total = own[0]?.totalBlocks ?? 0;
  if (own.length < total)
    throw flashFailed(`The file has ${own.length} of its ${total} blocks; download or build it again.`);
  const last = decoded.findLastIndex(
    (block) => block !== undefined && chip.families.includes(block.boardFamily),
  );
  return bytes.subarray(0, (last + 1) * BLOCK_BYTES);
}

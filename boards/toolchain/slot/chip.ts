/** What a build must know of the board's chip: its headers, its vectors and its second boot stage. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { NativeDefinition } from "../../definitions/definition.ts";
import { portFolder } from "./module.ts";

/** `sealAt` is where the second stage keeps the count of the image's words, followed by their sum. */
export const CHIPS = {
  rp2040: { boot2Bytes: 256, sealAt: 244, vectors: 48 },
  rp2350: { boot2Bytes: 512, sealAt: 8, vectors: 68 },
} as const;
const OTHER_CHIP = { boot2Bytes: 0, vectors: 48 };
const RP2040_CRC_AT = 252;

/** Returns the offset of the jump table in a base. */
export function jumpTableAt({ chip }: NativeDefinition): number {
  const { boot2Bytes, vectors } = chip === undefined ? OTHER_CHIP : CHIPS[chip];
  return boot2Bytes + 4 * vectors;
}

/** Returns the compiler's flags that select a chip within its port. */
export function chipFlags({ port, chip }: NativeDefinition): readonly string[] {
  if (chip === undefined) return [];
  const size = `BOOT2_BYTES=${CHIPS[chip].boot2Bytes}`;
  return [
    `-I${join(portFolder(), port, chip)}`,
    `-D${chip.toUpperCase()}`,
    `-D${size}`,
    `-Wl,--defsym=${size}`,
  ];
}

/** Writes the checksums by which the boot ROM and the second stage recognize a complete image. */
export async function sealBoot2({ chip }: NativeDefinition, folder: string): Promise<void> {
  if (chip === undefined) return;
  const { boot2Bytes, sealAt } = CHIPS[chip];
  const image = await readFile(join(folder, "image.bin"));
  const words = (image.length - boot2Bytes) >>> 2;
  let sum = 0;
  for (let word = 0; word < words; word += 1)
    sum = (((sum >>> 1) | (sum << 31)) + image.readUInt32LE(boot2Bytes + 4 * word)) | 0;
  image.writeUInt32LE(words, sealAt);
  image.writeInt32LE(sum, sealAt + 4);
  if (chip === "rp2040") image.writeUInt32LE(boot2Crc(image.subarray(0, RP2040_CRC_AT)), RP2040_CRC_AT);
  await writeFile(join(folder, "image.bin"), image);
}

/**
 * CRC-32 as the boot ROM wants it behind the second stage: 0x04c11db7, not reflected, no final inversion. The
 * emulated ROM has its own: one checks the other.
 */
function boot2Crc(bytes: Uint8Array): number {
  let crc = 0xffff_ffff;
  for (const byte of bytes) {
    crc ^= byte << 24;
    for (let bit = 0; bit < 8; bit += 1) crc = crc & 0x8000_0000 ? (crc << 1) ^ 0x04c1_1db7 : crc << 1;
  }
  return crc >>> 0;
}

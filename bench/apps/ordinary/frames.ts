/** Packs readings into a frame of bytes with escapes, and computes its CRC-16. */
import { samples, sizes } from "./input.ts";

function checksum(bytes: Uint8Array, length: number): number {
  let crc = 0xffff;
  for (let at = 0; at < length; at++) {
    crc ^= bytes[at];
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >> 1) ^ 0xa001 : crc >> 1;
  }
  return crc;
}

export function run(): number {
  const frame = new Uint8Array(4 * sizes.samples);
  let length = 0;
  const put = (byte: number): void => {
    const isSpecial = byte === 0x7d || byte === 0x7e;
    if (isSpecial) frame[length++] = 0x7d;
    frame[length++] = isSpecial ? byte ^ 0x20 : byte;
  };
  for (const sample of samples) {
    put(sample >> 8);
    put(sample & 0xff);
  }
  return checksum(frame, length);
}

/** Helpers for the bytes that parts send and receive. */

export function sumOf(bytes: readonly number[]): number {
  return bytes.reduce((sum, byte) => sum + byte, 0);
}

/** Returns two bytes for each word, with the high one first. */
export function bytesOf(words: readonly number[]): number[] {
  return words.flatMap((word) => [(word >> 8) & 0xff, word & 0xff]);
}

export function wordAt(bytes: readonly number[], at: number): number {
  return ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
}

/** Returns the CRC of Sensirion and Aosong. */
export function crc8Of(bytes: readonly number[]): number {
  let register = 0xff;
  for (const byte of bytes) {
    register ^= byte;
    for (let shifts = 0; shifts < 8; shifts += 1)
      register = register & 0x80 ? (register << 1) ^ 0x131 : register << 1;
  }
  return register;
}

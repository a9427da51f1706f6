/** Packs readings with a DataView, adds a CRC-32, encodes the frame with COBS, and undoes all that. */
import { samples } from "./input.ts";

const READINGS = 16;
const PAYLOAD_BYTES = 2 * READINGS;
const TABLE = new Uint32Array(256);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  TABLE[byte] = crc;
}

function crc32(bytes: Uint8Array, length: number): number {
  let crc = 0xffffffff;
  for (let at = 0; at < length; at++) crc = TABLE[(crc ^ bytes[at]) & 0xff] ^ (crc >>> 8);
  return ~crc >>> 0;
}

/** A frame has fewer than 254 bytes, so no block is ever full. */
function encode(frame: Uint8Array, wire: Uint8Array): number {
  let codeAt = 0;
  let length = 1;
  for (const byte of frame) {
    if (byte === 0) {
      wire[codeAt] = length - codeAt;
      codeAt = length++;
    } else wire[length++] = byte;
  }
  wire[codeAt] = length - codeAt;
  return length;
}

function decode(wire: Uint8Array, length: number, frame: Uint8Array): void {
  let count = 0;
  for (let at = 0; at < length;) {
    const code = wire[at++];
    for (let left = code - 1; left > 0; left--) frame[count++] = wire[at++];
    if (at < length) frame[count++] = 0;
  }
}

export function run(): number {
  const sent = new Uint8Array(PAYLOAD_BYTES + 4);
  const wire = new Uint8Array(PAYLOAD_BYTES + 5);
  const received = new Uint8Array(PAYLOAD_BYTES + 4);
  const writer = new DataView(sent.buffer);
  const reader = new DataView(received.buffer);
  let sum = 0;
  for (let first = 0; first < samples.length; first += READINGS) {
    for (let at = 0; at < READINGS; at++) writer.setUint16(2 * at, samples[first + at], true);
    writer.setUint32(PAYLOAD_BYTES, crc32(sent, PAYLOAD_BYTES), true);
    decode(wire, encode(sent, wire), received);
    if (reader.getUint32(PAYLOAD_BYTES, true) !== crc32(received, PAYLOAD_BYTES)) return -1;
    for (let at = 0; at < PAYLOAD_BYTES; at += 2) sum += reader.getUint16(at, true);
  }
  return sum;
}

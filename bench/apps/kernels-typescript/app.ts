/**
 * Integer kernels in ordinary TypeScript, without sized types. ../kernels-assemblyscript has the same by
 * hand.
 */
import { onCommand } from "tardigrade/firmware";

const block = new Uint8Array(1024);
const table = new Uint32Array(256);
const samples = new Int16Array(64);
const sorted = new Int16Array(64);
let state = 1;

function crc32(bytes: Uint8Array) {
  let crc = 0xffffffff;
  for (let at = 0; at < bytes.length; at++) crc = table[(crc ^ bytes[at]) & 0xff] ^ (crc >>> 8);
  return ~crc;
}

function crc8(bytes: Uint8Array) {
  let crc = 0xff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc & 0x80 ? (crc << 1) ^ 0x31 : crc << 1) & 0xff;
  }
  return crc;
}

/** Smooths noise with a fixed-point low-pass filter. */
function filter() {
  let level = 0;
  for (let at = 0; at < samples.length; at++) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    level = (level * 15 + (state & 0xfff)) >> 4;
    samples[at] = level;
  }
  return level;
}

function median() {
  for (let count = 0; count < samples.length; count++) {
    const value = samples[count];
    let at = count;
    for (; at > 0 && sorted[at - 1] > value; at--) sorted[at] = sorted[at - 1];
    sorted[at] = value;
  }
  return sorted[32];
}

function command(name: string, kernel: () => number) {
  onCommand(name, (args) => {
    const rounds = args.number("n", 0) & 0xffff;
    let sum = 0;
    for (let round = 0; round < rounds; round++) sum = (sum * 31 + kernel()) | 0;
    args.answer(sum >>> 0);
  });
}

export function setup() {
  for (let at = 0; at < block.length; at++) block[at] = at * 7;
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
    table[byte] = crc;
  }
  command("crc32", () => crc32(block));
  command("crc8", () => crc8(block));
  command("filter", filter);
  command("median", median);
}

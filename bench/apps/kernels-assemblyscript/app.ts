/** The kernels of ../kernels-typescript, written by hand in AssemblyScript with unchecked accesses. */
import { Args, onCommand } from "tardigrade/firmware";

const block = new StaticArray<u8>(1024);
const table = new StaticArray<u32>(256);
const samples = new StaticArray<i16>(64);
const sorted = new StaticArray<i16>(64);
let state: i32 = 1;

function crc32(bytes: StaticArray<u8>): i32 {
  let crc: u32 = 0xffffffff;
  for (let at = 0, length = bytes.length; at < length; at++)
    crc = unchecked(table[(crc ^ bytes[at]) & 0xff]) ^ (crc >>> 8);
  return ~crc;
}

function crc8(bytes: StaticArray<u8>): i32 {
  let crc: u32 = 0xff;
  for (let at = 0, length = bytes.length; at < length; at++) {
    crc ^= unchecked(bytes[at]);
    for (let bit = 0; bit < 8; bit++) crc = (crc & 0x80 ? (crc << 1) ^ 0x31 : crc << 1) & 0xff;
  }
  return crc;
}

function filter(): i32 {
  let level = 0;
  for (let at = 0; at < 64; at++) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    level = (level * 15 + (state & 0xfff)) >> 4;
    unchecked((samples[at] = i16(level)));
  }
  return level;
}

function median(): i32 {
  for (let count = 0; count < 64; count++) {
    const value = unchecked(samples[count]);
    let at = count;
    for (; at > 0 && unchecked(sorted[at - 1]) > value; at--) unchecked((sorted[at] = sorted[at - 1]));
    unchecked((sorted[at] = value));
  }
  return unchecked(sorted[32]);
}

function run(args: Args, kernel: () => i32): i32 {
  let sum = 0;
  for (let left = i32(args.number("n", 0)); left > 0; left--) sum = sum * 31 + kernel();
  args.answer(f64(u32(sum)));
  return 0;
}

export function setup(): void {
  for (let at = 0; at < block.length; at++) block[at] = u8(at * 7);
  for (let byte: u32 = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
    table[byte] = crc;
  }
  onCommand("crc32", (args: Args): i32 => run(args, (): i32 => crc32(block)));
  onCommand("crc8", (args: Args): i32 => run(args, (): i32 => crc8(block)));
  onCommand("filter", (args: Args): i32 => run(args, filter));
  onCommand("median", (args: Args): i32 => run(args, median));
}

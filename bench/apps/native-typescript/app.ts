/**
 * The algorithms of ../native in ordinary TypeScript. Those use 64-bit integers and 32-bit floats, and
 * JavaScript computes both as doubles.
 */
import { onCommand } from "tardigrade/firmware";

const NIBBLES = Uint32Array.of(
  0x00000000,
  0x1db71064,
  0x3b6e20c8,
  0x26d930ac,
  0x76dc4190,
  0x6b6b51f4,
  0x4db26158,
  0x5005713c,
  0xedb88320,
  0xf00f9344,
  0xd6d6a3e8,
  0xcb61b38c,
  0x9b64c2b0,
  0x86d3d2d4,
  0xa00ae278,
  0xbdbdf21c,
);
const FLOAT_MAX = 3.4028234663852886e38;

class TokenBucket {
  private readonly capacity: number;
  private level = 0;
  private lastUs = 0;

  constructor(
    private readonly limit: number,
    private readonly periodUs: number,
    burst: number,
  ) {
    this.capacity = burst * periodUs;
  }
  reset() {
    this.level = this.capacity;
    this.lastUs = 0;
  }
  take(tokens: number, nowUs: number) {
    if (nowUs > this.lastUs) {
      this.level = Math.min(this.level + (nowUs - this.lastUs) * this.limit, this.capacity);
      this.lastUs = nowUs;
    }
    const cost = tokens * this.periodUs;
    if (cost > this.level) return false;
    this.level -= cost;
    return true;
  }
}

/** Each step is rounded to 32 bits, so that the result equals that of the other versions. */
class Average {
  mean = 0;
  lastSquared = 0;
  private variance = 0;
  private count = 0;

  constructor(
    private readonly alpha: number,
    private readonly zSquared: number,
    private readonly varianceMin: number,
    private readonly warmup: number,
  ) {}
  reset() {
    this.mean = 0;
    this.variance = 0;
    this.count = 0;
  }
  isAnomaly(reading: number) {
    if (!Number.isFinite(reading)) return false;
    const count = this.count++;
    if (count === 0) {
      this.mean = reading;
      return false;
    }
    const difference = Math.fround(reading - this.mean);
    const squared = Math.fround(difference * difference);
    const yardstick = Math.max(this.variance, this.varianceMin);
    const kept = Math.fround(1 - this.alpha);
    this.lastSquared = Math.fround(squared / yardstick);
    this.mean = finite(this.mean + Math.fround(this.alpha * difference));
    this.variance = finite(kept * Math.fround(this.variance + Math.fround(this.alpha * squared)));
    return count >= this.warmup && squared > Math.fround(this.zSquared * yardstick);
  }
}

const block = new Uint8Array(1024);
const blockView = new DataView(block.buffer);
const readings = new Float32Array(64);
const bits = new DataView(new ArrayBuffer(4));
const bucket = new TokenBucket(100, 1_000_000, 20);
const average = new Average(Math.fround(0.1), 16, 0.25, 20);

function finite(value: number) {
  return Math.fround(value < -FLOAT_MAX ? -FLOAT_MAX : value > FLOAT_MAX ? FLOAT_MAX : value);
}

function crc32(bytes: Uint8Array) {
  let state = -1;
  for (const byte of bytes) {
    state ^= byte;
    state = NIBBLES[state & 15] ^ (state >>> 4);
    state = NIBBLES[state & 15] ^ (state >>> 4);
  }
  return ~state;
}

function runCrc(rounds: number) {
  let sum = 0;
  for (let round = 0; round < rounds; round++) {
    blockView.setUint32(0, round, true);
    sum = (sum * 31 + crc32(block)) | 0;
  }
  return sum >>> 0;
}

function runBucket(rounds: number) {
  bucket.reset();
  let granted = 0;
  for (let round = 1; round <= rounds; round++) if (bucket.take(1, round * 5000)) granted++;
  return granted;
}

function runEwma(rounds: number) {
  average.reset();
  let anomalies = 0;
  for (let round = 0; round < rounds; round++) if (average.isAnomaly(readings[round % 64])) anomalies++;
  bits.setFloat32(0, average.mean);
  return anomalies * 2 ** 20 + (bits.getUint32(0) >>> 12);
}

function command(name: string, run: (rounds: number) => number) {
  onCommand(name, (args) => args.answer(run(args.number("n", 0) & 0xffff)));
}

export function setup() {
  for (let at = 0; at < block.length; at++) block[at] = at * 7;
  for (let at = 0; at < readings.length; at++)
    readings[at] = (20 + ((at * 13) % 17) + (at === 40 ? 30 : 0)) / 4;
  command("crc", runCrc);
  command("bucket", runBucket);
  command("ewma", runEwma);
}

/** Finds earlier places whose bytes may match those at a place. Time and memory grow with the bytes alone. */

/** The nearest places with the same three bytes compress best. Twelve equal bytes find what has moved far. */
const TRIES_MAX = { short: 12, long: 4 };
const LONG_BYTES = 12;
export const SOURCES_MAX = 1 + TRIES_MAX.short + TRIES_MAX.long;

export class Sources {
  /** The places that `find()` has found, mostly from near to far. */
  readonly found = new Int32Array(SOURCES_MAX);
  readonly #words: DataView;
  readonly #shift: number;
  /** Each holds the last place with a hash, plus 1. */
  readonly #lastPair = new Int32Array(1 << 16);
  readonly #lastShort: Int32Array;
  readonly #lastLong: Int32Array;
  /** For each place, they hold the one before it with the same hash, plus 1. */
  readonly #earlierShort: Int32Array;
  readonly #earlierLong: Int32Array;
  readonly #end: number;
  #known = 0;

  constructor(bytes: Uint8Array) {
    this.#words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#shift = Math.clz32(bytes.length | 0xff);
    this.#lastShort = new Int32Array(2 ** (32 - this.#shift));
    this.#lastLong = new Int32Array(this.#lastShort.length);
    this.#earlierShort = new Int32Array(bytes.length);
    this.#earlierLong = new Int32Array(bytes.length);
    this.#end = bytes.length - LONG_BYTES;
  }

  /** Fills `found`, and returns how many there are. Call it with rising places. */
  find(at: number): number {
    if (at > this.#end) return 0;
    while (this.#known < at) this.#note(this.#known++);
    const { found } = this;
    let count = 0;
    const pair = this.#lastPair[this.#words.getUint16(at, true)] as number;
    if (pair > 0) found[count++] = pair - 1;
    this.#note(this.#known++);
    count = follow(this.#earlierShort, at, found, count, count + TRIES_MAX.short);
    return follow(this.#earlierLong, at, found, count, count + TRIES_MAX.long);
  }

  #note(at: number): void {
    const words = this.#words;
    const first = words.getInt32(at, true);
    const short = mixed(first << 8) >>> this.#shift;
    const long = mixed(mixed(mixed(first) ^ words.getInt32(at + 4)) ^ words.getInt32(at + 8)) >>> this.#shift;
    this.#earlierShort[at] = this.#lastShort[short] as number;
    this.#earlierLong[at] = this.#lastLong[long] as number;
    this.#lastPair[first & 0xffff] = at + 1;
    this.#lastShort[short] = at + 1;
    this.#lastLong[long] = at + 1;
  }
}

function follow(earlier: Int32Array, at: number, found: Int32Array, from: number, to: number): number {
  let count = from;
  for (let place = earlier[at] as number; place > 0 && count < to; place = earlier[place - 1] as number)
    found[count++] = place - 1;
  return count;
}

/** Fibonacci hashing: the upper bits depend on all bits of the word. */
function mixed(word: number): number {
  return Math.imul(word, 0x9e37_79b1);
}

/** What this gateway wrote last, so that sending it on needs no disk. */

export interface Written {
  readonly place: number;
  /** As copyOf() has it. */
  readonly record: Uint8Array;
  /** The record before it comes from the same payload. */
  readonly continues?: boolean;
}

export class RecentRecords {
  readonly #bytesMax: number;
  #records: Written[] = [];
  #bytes = 0;
  /** Place behind which all records are here. */
  after: number;

  constructor(bytesMax: number, after: number) {
    this.#bytesMax = bytesMax;
    this.after = after;
  }

  add(written: Written): void {
    this.#records.push(written);
    this.#bytes += written.record.length;
    if (this.#bytes <= this.#bytesMax) return;
    // Half at once: to take away one by one would cost more than to keep them.
    let count = 0;
    while (this.#bytes > this.#bytesMax / 2 && count < this.#records.length - 1) {
      this.#bytes -= (this.#records[count] as Written).record.length;
      count += 1;
    }
    this.after = (this.#records[count - 1] as Written).place;
    this.#records = this.#records.slice(count);
  }

  forgetThrough(place: number): void {
    for (const gone of this.#records.splice(0, this.#indexBehind(place))) {
      this.#bytes -= gone.record.length;
      this.after = gone.place;
    }
  }

  /**
   * Returns the next records, up to the end of the payload that reaches `bytesMax`, because the other node's
   * rules must see each payload whole. Returns undefined if some of them are gone.
   */
  behind(place: number, bytesMax: number): readonly Written[] | undefined {
    if (place < this.after) return undefined;
    const from = this.#indexBehind(place);
    let bytes = 0;
    let to = from;
    while (to < this.#records.length && (to === from || bytes < bytesMax || this.#records[to]?.continues)) {
      bytes += (this.#records[to] as Written).record.length;
      to += 1;
    }
    return this.#records.slice(from, to);
  }

  #indexBehind(place: number): number {
    let [low, high] = [0, this.#records.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#records[middle] as Written).place <= place) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

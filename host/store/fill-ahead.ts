/**
 * Decides when to write zeros ahead of the log's end in a segment that was not filled with them beforehand.
 * Filling writes every byte twice. Without it, each sync also commits the file system's journal, which takes
 * longer and writes about 16 KB. So filling pays while syncs are small.
 */
const SMALL_BYTES = 16 * 1024;
const FILL_BYTES = 256 * 1024;
/** The weight of the newest sync in the mean size. */
const WEIGHT = 1 / 8;

export class FillAhead {
  #meanBytes = 0;
  /** The offset up to which zeros are written. */
  #filledEnd = 0;

  /** Returns how many zeros to write after a sync's `bytes`, which end at the offset `end`. */
  after(end: number, bytes: number, roomBytes: number): number {
    this.#meanBytes += WEIGHT * (bytes - this.#meanBytes);
    if (this.#meanBytes >= SMALL_BYTES || end < this.#filledEnd) return 0;
    this.#filledEnd = end + Math.min(FILL_BYTES, roomBytes);
    return this.#filledEnd - end;
  }
}

/**
 * Chooses the size of each new segment of a log. Every segment introduces its subjects again. With thousands
 * of subjects the introductions alone would fill it, and then every record would need one. So the next
 * segment is larger while they take much of a segment, and smaller again when they do not.
 */
/** Introductions may take this share of a segment. They come early, so half a segment is enough to judge. */
const SHARE_MAX = 1 / 16;

export class SegmentSizes {
  readonly #least: number;
  readonly #most: number;
  readonly #resumedBase: number;
  /** By the segment's base. Appending and preparing the file both ask, and must get the same answer. */
  readonly #chosen = new Map<number, number>();
  #introduced = { base: -1, bytes: 0 };

  /** `resumedBase` is the segment that an earlier process has begun, and whose introductions are not known. */
  constructor(least: number, most = least, resumedBase = -1) {
    this.#resumedBase = resumedBase;
    this.#least = least;
    this.#most = Math.max(1, Math.floor(most / least)) * least;
  }

  introduced(base: number, bytes: number): void {
    if (this.#introduced.base !== base) this.#introduced = { base, bytes: 0 };
    this.#introduced.bytes += bytes;
  }

  /** Returns the size of the segment that follows this one. */
  after({ base, bytes }: { readonly base: number; readonly bytes: number }): number {
    const known = this.#chosen.get(base + bytes);
    if (known !== undefined) return known;
    const needed = this.#introduced.base === base ? this.#introduced.bytes / SHARE_MAX : 0;
    let size = this.#least;
    while (size < needed || (base === this.#resumedBase && size < bytes)) size *= 2;
    size = Math.min(size, this.#most);
    this.#chosen.set(base + bytes, size);
    return size;
  }

  /** The segment's file exists, so nobody asks for its size again. */
  opened(base: number): void {
    this.#chosen.delete(base);
  }
}

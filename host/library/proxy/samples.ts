/** How the last requests to a version fared. */

export interface Sample {
  readonly isFailure: boolean;
  readonly tookMs: number;
  /** When it ended. */
  readonly atMs: number;
}

export interface Tally {
  readonly count: number;
  readonly failed: number;
  /** Of those that did not fail. */
  readonly slow: number;
}

export class Samples {
  readonly #ring: Sample[] = [];
  readonly #size: number;
  added = 0;
  /** Time of the newest that has made room for another. */
  forgottenMs = Number.NEGATIVE_INFINITY;

  constructor(size: number) {
    this.#size = size;
  }

  add(sample: Sample): void {
    const at = this.added % this.#size;
    this.forgottenMs = this.#ring[at]?.atMs ?? this.forgottenMs;
    this.#ring[at] = sample;
    this.added += 1;
  }

  /** A failure's time says nothing: a refusal takes none, and a time-out all. */
  medianMs(): number | undefined {
    const times = this.#ring.filter(({ isFailure }) => !isFailure).map(({ tookMs }) => tookMs);
    return new Float32Array(times).sort()[times.length >> 1];
  }

  tally(sinceMs: number, slowMs: number): Tally {
    const tally = { count: 0, failed: 0, slow: 0 };
    for (const { isFailure, tookMs, atMs } of this.#ring) {
      if (atMs < sinceMs) continue;
      tally.count += 1;
      if (isFailure) tally.failed += 1;
      else if (tookMs > slowMs) tally.slow += 1;
    }
    return tally;
  }
}

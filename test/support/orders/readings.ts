/**
 * The readings that the site's thermometer has taken. Each has a value of its own, so the stored ones show which
 * are missing and which are there twice. A reading is owed once the gateway or its broker has taken it over.
 */

export interface Reading {
  readonly celsius: number;
  readonly atMs: number;
  isOwed: boolean;
  /** It may still wait in the device or in the broker, whose crash would lose it. */
  isUnderWay: boolean;
}

export class Readings {
  readonly #nowMs: () => number;
  readonly #all: Reading[] = [];

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  take(isOwed: boolean): Reading {
    const reading = { celsius: (this.#all.length + 1) / 10, atMs: this.#nowMs(), isOwed, isUnderWay: true };
    this.#all.push(reading);
    return reading;
  }

  /** Notes that all readings from before this time have had their chance to be stored. */
  arrivedBefore(timeMs: number): void {
    for (const reading of this.#all) if (reading.atMs < timeMs) reading.isUnderWay = false;
  }

  /** Notes that these readings were lost where the gateway cannot know of them. */
  excuse(isLost: (reading: Reading) => boolean): void {
    for (const reading of this.#all) if (isLost(reading)) reading.isOwed = false;
  }

  compare(stored: readonly number[]): { readonly lost: number[]; readonly doubled: number[] } {
    const counts = Map.groupBy(stored, (celsius) => Math.round(celsius * 10) / 10);
    return {
      lost: this.#all.filter((one) => one.isOwed && !counts.has(one.celsius)).map(({ celsius }) => celsius),
      doubled: [...counts].filter(([, copies]) => copies.length > 1).map(([celsius]) => celsius),
    };
  }
}

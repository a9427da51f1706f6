/** What the devices have measured, noted outside the product. */

/** An estimated boot is off by the time from its last reading to the reset, and several can add up. */
const OFF_MS_MAX = 3000;

export interface StoredReading {
  readonly device: string;
  readonly metric: string;
  readonly timeMs: number;
  readonly value: number;
}

export class Ledger {
  readonly entries: StoredReading[] = [];
  readonly #offMsMax: number;

  constructor(offMsMax = OFF_MS_MAX) {
    this.#offMsMax = offMsMax;
  }

  /** Returns the reading's value, which no other reading has. */
  note(device: string, metric: string, timeMs: number): number {
    return this.entries.push({ device, metric, timeMs, value: this.entries.length + 1 });
  }

  /** Returns a sentence for each reading that is lost, duplicated, renamed or mis-timed. */
  problemsOf(stored: readonly StoredReading[]): string[] {
    const byValue = Map.groupBy(stored, ({ value }) => value);
    return this.entries.flatMap(({ device, metric, timeMs, value }) => {
      const [found, again] = byValue.get(value) ?? [];
      const reading = `reading ${value} of ${device}`;
      if (found === undefined) return `${reading} is lost`;
      if (again !== undefined) return `${reading} is there twice`;
      if (found.device !== device || found.metric !== metric) return `${reading} is called ${found.metric}`;
      return Math.abs(found.timeMs - timeMs) > this.#offMsMax
        ? `${reading} is ${found.timeMs - timeMs} ms late`
        : [];
    });
  }
}

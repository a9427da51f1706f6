/** Limits the messages to a device whose radio network carries only a few of them in a day. */

const DAY_MS = 86_400_000;

export class Downlinks {
  readonly #perDay: number;
  /** When those of the last day were sent, the oldest first. */
  readonly #sentMs: number[] = [];

  constructor(perDay = Number.POSITIVE_INFINITY) {
    this.#perDay = perDay;
  }

  /** Takes one of the day's messages. 0: it may go; else in how many ms the next one may. */
  take(nowMs: number): number {
    if (this.#perDay === Number.POSITIVE_INFINITY) return 0;
    while ((this.#sentMs[0] ?? nowMs) <= nowMs - DAY_MS) this.#sentMs.shift();
    if (this.#sentMs.length >= this.#perDay) return (this.#sentMs[0] as number) + DAY_MS - nowMs;
    this.#sentMs.push(nowMs);
    return 0;
  }
}

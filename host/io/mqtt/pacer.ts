/**
 * Keeps publishes within a broker's rate limits. The limits are configured, or learnt from a broker that
 * discards what exceeds them.
 */

/** The rate and the burst are shares of the limit. The rest is for publishes that the network bunches up. */
const RATE_SHARE = 0.9;
const BURST_MS = 30;
/** A broker that fails below this rate has another problem than a rate limit. */
const LEARNT_MIN = 5;
/** A learnt limit grows slowly at first, has doubled after this time, and then soon stops mattering. */
const DOUBLING_MS = 600_000;

export interface RateLimits {
  readonly publishesPerSecond?: number | undefined;
  readonly bytesPerSecond?: number | undefined;
}

export class Pacer {
  readonly #limits: RateLimits;
  #learnt: { readonly perSecond: number; readonly atMs: number } | undefined;
  /** The time at which everything sent so far is paid for. */
  #freeMs = Number.NEGATIVE_INFINITY;
  /** The publishes that were accepted in the last two seconds in which there were any. */
  #accepted = { fromMs: Number.NEGATIVE_INFINITY, count: 0, before: 0 };

  constructor(limits: RateLimits) {
    this.#limits = limits;
  }

  /** Returns how long the next publish must wait. */
  waitMs(nowMs: number): number {
    return Math.max(0, this.#freeMs - BURST_MS - nowMs);
  }

  /** `leastSeconds` is what the publish uses up of a further limit. */
  sent(bytes: number, nowMs: number, leastSeconds = 0): void {
    const { bytesPerSecond = Number.POSITIVE_INFINITY } = this.#limits;
    const seconds = Math.max(1 / this.#perSecond(nowMs), bytes / bytesPerSecond, leastSeconds);
    this.#freeMs = Math.max(this.#freeMs, nowMs) + (1000 * seconds) / RATE_SHARE;
  }

  accepted(nowMs: number): void {
    const { fromMs, count } = this.#accepted;
    if (nowMs - fromMs >= 1000) this.#accepted = { fromMs: nowMs, count: 0, before: count };
    this.#accepted.count += 1;
  }

  /** Takes the rate at which the broker last accepted publishes as its limit. Returns it, if it is one. */
  slowDown(nowMs: number): number | undefined {
    const { count, before } = this.#accepted;
    const perSecond = Math.min(Math.max(count, before), Math.floor(this.#perSecond(nowMs) * RATE_SHARE));
    if (perSecond < LEARNT_MIN) return undefined;
    this.#learnt = { perSecond, atMs: nowMs };
    return perSecond;
  }

  #perSecond(nowMs: number): number {
    const { publishesPerSecond = Number.POSITIVE_INFINITY } = this.#limits;
    if (this.#learnt === undefined) return publishesPerSecond;
    const { perSecond, atMs } = this.#learnt;
    return Math.min(publishesPerSecond, perSecond * 2 ** (((nowMs - atMs) / DOUBLING_MS) ** 2));
  }
}

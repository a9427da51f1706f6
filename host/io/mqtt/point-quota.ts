/**
 * A broker's limit on data points, as ThingsBoard has it. A publish with more points than the limit allows in
 * a second can never pass, but gets the same "quota exceeded" as one that only has to wait.
 */
import type { Clock } from "../seams.ts";

/** A publish has at most this share of a second's points, so that it fits beside the one before it. */
const SHARE = 0.5;
/** A broker that refuses so few points has another reason. */
const LEARNT_MIN = 8;
/** The limit may have been a passing one, so what was learnt doubles in this time. */
const DOUBLING_MS = 3_600_000;

export type CountPoints = (topic: string, payload: Uint8Array) => number;

interface Publish {
  readonly topic: string;
  readonly payload: Uint8Array;
}

export class PointQuota {
  readonly #count: CountPoints;
  readonly #clock: Clock;
  readonly #configured: number;
  #learnt = { points: Number.POSITIVE_INFINITY, atMs: 0 };

  constructor(count: CountPoints, clock: Clock, perSecond = Number.POSITIVE_INFINITY) {
    this.#count = count;
    this.#clock = clock;
    this.#configured = perSecond;
  }

  get #perSecond(): number {
    const { points, atMs } = this.#learnt;
    return Math.min(this.#configured, points * 2 ** ((this.#clock.monotonicMs() - atMs) / DOUBLING_MS));
  }

  /** Returns the seconds of the quota that a publish uses up. */
  secondsOf({ topic, payload }: Publish): number {
    const perSecond = this.#perSecond;
    return Number.isFinite(perSecond) ? this.#count(topic, payload) / perSecond : 0;
  }

  isTooLarge(publish: Publish): boolean {
    return this.secondsOf(publish) > SHARE;
  }

  /** Takes a publish that the broker keeps refusing as a sign that its limit is lower. */
  learn({ topic, payload }: Publish): void {
    const points = this.#count(topic, payload);
    if (points >= LEARNT_MIN && points < this.#perSecond)
      this.#learnt = { points, atMs: this.#clock.monotonicMs() };
  }
}

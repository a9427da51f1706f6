/**
 * Finds a sensor whose readings are impossible or stuck. It has no clock: the times are the readings' own.
 */

import type { Finding } from "../../../model/alerts/records.ts";
import { isInRange } from "../../../model/impossible-values.ts";
import { quantity } from "../../../model/wording/amounts.ts";

const HOUR_MS = 3_600_000;
/** This many readings show how much a sensor usually varies. */
const LEARNT = 60;

/** One check finds both faults, because an impossible value is usually stuck too. */
export class SensorCheck {
  readonly #unit: string;
  #value = Number.NaN;
  #timeMs = 0;
  #count = 0;
  #changes = 0;
  #changedMs = 0;
  #same = 0;
  #sameMax = 0;
  #impossible = 0;
  #impossibleMs = 0;

  constructor(unit: string) {
    this.#unit = unit;
  }

  add(value: number, timeMs: number): void {
    if (isInRange(this.#unit, value)) this.#impossible = 0;
    else if (this.#impossible++ === 0) this.#impossibleMs = timeMs;
    if (value === this.#value) this.#same += 1;
    else {
      if (!this.#isStuck) this.#sameMax = Math.max(this.#sameMax, this.#same);
      else this.#count -= this.#same;
      this.#same = 0;
      this.#changes += 1;
      this.#changedMs = timeMs;
    }
    this.#count += 1;
    this.#value = value;
    this.#timeMs = timeMs;
  }

  /** 0 and 100 are where sensors saturate. */
  get #isStuck(): boolean {
    if (this.#same < Math.max(LEARNT, 10 * this.#sameMax) || this.#timeMs - this.#changedMs < HOUR_MS)
      return false;
    const isNoisy = this.#changes >= LEARNT && 2 * this.#changes >= this.#count - this.#same;
    return isNoisy && this.#value !== 0 && Math.abs(this.#value - 100) > 0.2;
  }

  /** Returns undefined while it cannot tell. The summary follows "temperature of DEVICE". */
  verdict(): Finding | "well" | undefined {
    if (this.#impossible >= 3)
      return {
        code: "READING_IMPOSSIBLE",
        summary: `has the impossible value ${quantity(this.#value, this.#unit)}`,
        sinceMs: this.#impossibleMs,
      };
    if (this.#isStuck)
      return {
        code: "READING_STUCK",
        summary: `is stuck at ${quantity(this.#value, this.#unit)}`,
        sinceMs: this.#changedMs,
      };
    return this.#changes > 1 && this.#impossible === 0 ? "well" : undefined;
  }
}

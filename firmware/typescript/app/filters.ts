/** Filters. */
import * as sdk from "tardigrade/firmware";
import { powersDown, retainObject } from "../library/primitives";
import { FILTER } from "./retained.ts";

const WINDOW_MAX = 255;
const DAY_MS = 86_400_000;
const PERIOD_MS_MAX = 4_294_967_295;
/** After this many failed or dropped readings in a row, what a filter remembers is too old to use. */
const GAP_READINGS = 3;
/** The limit of the modified z-score that Iglewicz and Hoaglin recommend. */
const OUTLIER_Z = 3.5;
/** The median absolute deviation of a normal distribution, in standard deviations. */
const MAD_SIGMA = 0.6745;

/**
 * Returns the value to pass on, or undefined to drop the reading. `isAfterGap` says that the last three or
 * more readings failed or were dropped before this filter, so it should forget the earlier ones.
 */
export type Filter = (value: number, isAfterGap: boolean) => number | undefined;

/**
 * Converts readings along straight lines between two or more points, whose measured values must ascend. The
 * first and the last line continue beyond their points.
 * @example calibrate([[0.4, 0], [99.1, 100]])
 */
export function calibrate(points: readonly (readonly [measured: number, actual: number])[]): Filter {
  if (points.length < 2 || !points.every((point, at) => at === 0 || point[0] > points[at - 1][0]))
    throw new RangeError("calibrate() needs two or more points whose measured values ascend.");
  return (value) => {
    let at = 1;
    while (at < points.length - 1 && value > points[at][0]) at += 1;
    const low = points[at - 1];
    const high = points[at];
    return low[1] + ((high[1] - low[1]) * (value - low[0])) / (high[0] - low[0]);
  };
}

/** Gives the mean of the last `count` readings (1 to 255), which smooths noise. @setup */
export function average(count: number): Filter {
  const recent = new Recent(count);
  const summary = new sdk.Summary();
  return (value, isAfterGap) => {
    recent.add(value, isAfterGap);
    summary.reset();
    for (let at = 0; at < recent.count; at += 1) summary.update(recent.values[at]);
    return summary.mean;
  };
}

/** Gives the median of the last `count` readings (1 to 255), which removes spikes and keeps steps sharp. */
export function median(count: number): Filter {
  // The core's median has single precision, and would turn 21.3 into 21.299999.
  const recent = new Recent(count);
  const sorted = new Float64Array(count);
  return (value, isAfterGap) => {
    recent.add(value, isAfterGap);
    for (let from = 0; from < recent.count; from += 1) {
      const next = recent.values[from];
      let to = from;
      for (; to > 0 && sorted[to - 1] > next; to -= 1) sorted[to] = sorted[to - 1];
      sorted[to] = next;
    }
    return (sorted[(recent.count - 1) >> 1] + sorted[recent.count >> 1]) / 2;
  };
}

/**
 * Drops a reading that is further from the median of the `count` readings before it (3 to 255) than both
 * `tolerance` and 3.5 times their noise. The first `count` readings pass. So does a lasting step, once it
 * fills half of the window.
 * @setup
 */
export function dropOutliers(count: number, tolerance: number): Filter {
  const detector = new sdk.Hampel(count, OUTLIER_Z, (tolerance * MAD_SIGMA) / OUTLIER_Z);
  if (detector.status < 0)
    throw new RangeError("dropOutliers() needs a count of 3 to 255, and a tolerance of 0 or more.");
  return (value) => (detector.update(value) ? undefined : value);
}

export interface Anomaly {
  /** A spike is one reading that is far off. The other kinds are lasting shifts. */
  readonly kind: "spike" | "risen" | "fallen";
  readonly value: number;
  /** The usual value at this time of the period. */
  readonly expected: number;
}

export interface AnomalyOptions {
  /** The sensor's resolution, or the smallest deviation that is more than noise. The default is 0. */
  readonly resolution?: number;
  /** The time after which the pattern repeats, up to 49 days. The default is a day. */
  readonly periodMs?: number;
  /** The number of parts into which the period is divided, from 1 to 1,024. The default is 24. */
  readonly slots?: number;
}

/**
 * Passes every reading on, learns the daily pattern, and calls `listener` when readings depart from it. That
 * happens at most once a day, and not in the first three periods after the app has started. A power-down is no start.
 * @example detectAnomalies(({ value }) => event("odd-flow", { value, severity: "warning" }), { resolution: 0.1 })
 * @setup
 */
export function detectAnomalies(listener: (anomaly: Anomaly) => void, options?: AnomalyOptions): Filter {
  const periodMs = options?.periodMs ?? DAY_MS;
  const monitor = new sdk.AnomalyMonitor(options?.resolution ?? 0, periodMs, options?.slots ?? 24);
  if (monitor.status < 0 || periodMs > PERIOD_MS_MAX)
    throw new RangeError(
      "detectAnomalies() needs a resolution of 0 or more, a periodMs of up to 49 days, and 1 to 1,024 slots.",
    );
  return (value) => {
    const found = monitor.update(value);
    const kind = found === sdk.SPIKE ? "spike" : found === sdk.RISEN ? "risen" : "fallen";
    if (found > 0) listener({ kind, value, expected: monitor.expected });
    return value;
  };
}

/** Drops readings below `min` or above `max`, such as those of a broken wire. */
export function dropOutside(min: number, max: number): Filter {
  if (!(min <= max)) throw new RangeError("dropOutside() takes the lower limit first.");
  return (value) => (value >= min && value <= max ? value : undefined);
}

/** Rounds readings to 0 to 9 decimals. */
export function round(decimals: number): Filter {
  if (!(Number.isInteger(decimals) && decimals >= 0 && decimals <= 9))
    throw new RangeError("round() takes a whole number of decimals from 0 to 9.");
  let scale = 1;
  for (let left = decimals; left > 0; left -= 1) scale *= 10;
  // Adding 0 turns -0 into 0.
  return (value) => Math.round(value * scale) / scale + 0;
}

export class FilterChain {
  /** How many readings in a row have not reached each filter. In an app that powers down, `dropped` follows them. */
  private readonly missed: Uint8Array | Uint32Array;
  /** How many readings were dropped since one passed all filters. */
  private dropped = 0;

  constructor(
    private readonly name: string,
    private readonly filters: readonly Filter[],
    private readonly maxDropped: number,
  ) {
    if (!(Number.isInteger(maxDropped) && maxDropped >= 0))
      throw new RangeError("maxDropped must be a whole number of 0 or more.");
    const { length } = filters;
    this.missed = powersDown()
      ? retainObject(new Uint32Array(length + 1), FILTER, name)
      : new Uint8Array(length);
    if (powersDown()) this.dropped = this.missed[length];
  }

  apply(reading: number): number | undefined {
    let value = reading;
    for (let at = 0; at < this.filters.length; at += 1) {
      const filter = this.filters[at];
      const next = filter(value, this.missed[at] === GAP_READINGS);
      this.missed[at] = 0;
      if (next === undefined || !Number.isFinite(next)) {
        this.noteFailure(at + 1);
        return undefined;
      }
      value = next;
    }
    this.dropped = 0;
    if (powersDown()) this.missed[this.filters.length] = 0;
    return value;
  }

  /** Counts a dropped reading, and returns whether the last good one still stands. */
  toleratesDrop(): boolean {
    if (this.dropped === this.maxDropped) sdk.reportError(sdk.PART_DATA, this.name);
    this.dropped += 1;
    if (powersDown()) this.missed[this.filters.length] = this.dropped;
    return this.dropped <= this.maxDropped;
  }

  noteFailure(firstMissed = 0): void {
    for (let at = firstMissed; at < (powersDown() ? this.filters : this.missed).length; at += 1)
      if (this.missed[at] < GAP_READINGS) this.missed[at] += 1;
  }
}

/** The last readings. A new one replaces the oldest. In an app that powers down, one more element has `count` and `next`. */
class Recent {
  readonly values: Float64Array;
  count = 0;
  private next = 0;

  constructor(capacity: number) {
    if (!(Number.isInteger(capacity) && capacity >= 1 && capacity <= WINDOW_MAX))
      throw new RangeError("The count of a filter must be a whole number from 1 to 255.");
    this.values = powersDown()
      ? retainObject(new Float64Array(capacity + 1), FILTER, "")
      : new Float64Array(capacity);
    if (!powersDown()) return;
    this.count = this.values[capacity] >> 8;
    this.next = this.values[capacity] & 0xff;
  }

  add(value: number, isAfterGap: boolean): void {
    if (isAfterGap) this.count = this.next = 0;
    this.values[this.next] = value;
    const capacity = this.values.length - (powersDown() ? 1 : 0);
    this.next = (this.next + 1) % capacity;
    if (this.count < capacity) this.count += 1;
    if (powersDown()) this.values[capacity] = (this.count << 8) | this.next;
  }
}

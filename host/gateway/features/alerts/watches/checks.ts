/** What is asked of one metric of one device, reading by reading. No clock: times are the readings' own. */
import type { MetricModel } from "../../../device-model.ts";
import { quantity } from "../wording.ts";
import type { Finding } from "./findings.ts";
import { MINUTE_MS } from "./watch.ts";

/** `summary` follows "temperature of pot ". Undefined: not known, and what stands stays. */
export type Verdict = Finding | "well" | undefined;

export interface Check {
  /** The group of its conditions. */
  readonly name: string;
  add(value: number, timeMs: number): void;
  /** `newestMs`: of the newest reading of the device, whatever its metric. */
  verdict(times: { readonly newestMs: number; readonly nowMs: number }): Verdict;
}

const HOUR_MS = 60 * MINUTE_MS;
/** Readings that make a habit. */
const LEARNT = 60;
/**
 * A gap undoes so many of them: a sensor with a loose wire has gaps before it dies, and one that speaks on
 * change has one in every few readings.
 */
const GAP_COSTS = 12;

/**
 * Only for what is measured in nature: a power of 0 W all night, or a set point that never moves, is no
 * fault.
 */
export function builtInChecks(described: MetricModel, batteryLowPercent: () => number): Check[] {
  const { name: metric, unit } = described;
  if (described.class === "battery" && unit === "%") return [new Battery(batteryLowPercent)];
  const isHumidity = unit === "%" && /humidity/i.test(metric);
  if (!(isHumidity || /^(Cel|[hk]?Pa)$/.test(unit)) || /set_?point|target|offset|calibration/i.test(metric))
    return [];
  const isPossible = isHumidity ? isHumidityValue : unit === "Cel" ? isTemperature : Number.isFinite;
  return [new Sensor(unit, isPossible)];
}

/** Sensors are some percent off at the ends. */
const isHumidityValue = (percent: number): boolean => percent >= -5 && percent <= 110;
const isTemperature = (celsius: number): boolean => celsius >= -273.15 && celsius <= 2500 && celsius !== -127;

/** One check for three faults, since an impossible value is mostly stuck too. */
class Sensor implements Check {
  readonly name = "sensor";
  readonly #unit: string;
  readonly #isPossible: (value: number) => boolean;
  #value = Number.NaN;
  #timeMs = 0;
  #count = 0;
  #changes = 0;
  #changedMs = 0;
  #same = 0;
  #sameMax = 0;
  #pauseMs = 0;
  #steady = 0;
  /** For how long the device has spoken without it, as of `#heardMs`. */
  #missedMs = 0;
  #heardMs = 0;
  #impossible = 0;
  #impossibleMs = 0;

  constructor(unit: string, isPossible: (value: number) => boolean) {
    this.#unit = unit;
    this.#isPossible = isPossible;
  }

  add(value: number, timeMs: number): void {
    const pauseMs = timeMs - this.#timeMs;
    const gain = pauseMs <= 2.5 * this.#pauseMs ? 1 : -GAP_COSTS;
    this.#steady = Math.min(Math.max(this.#steady + gain, 0), 2 * LEARNT);
    if (this.#isPossible(value)) this.#impossible = 0;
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
    this.#pauseMs = pauseMs;
    this.#value = value;
    this.#timeMs = timeMs;
    this.#heardMs = timeMs;
    this.#missedMs = 0;
  }

  /** No one gap is enough: after an outage another metric may come first. */
  #isStale(newestMs: number): boolean {
    const limitMs = Math.max(5 * MINUTE_MS, 10 * this.#pauseMs);
    this.#missedMs += Math.min(Math.max(newestMs - this.#heardMs, 0), limitMs / 2);
    this.#heardMs = newestMs;
    return this.#steady >= LEARNT && this.#missedMs >= limitMs;
  }

  /** 0 and 100 are where sensors saturate. */
  get #isStuck(): boolean {
    if (this.#same < Math.max(LEARNT, 10 * this.#sameMax) || this.#timeMs - this.#changedMs < HOUR_MS)
      return false;
    const isNoisy = this.#changes >= LEARNT && 2 * this.#changes >= this.#count - this.#same;
    return isNoisy && this.#value !== 0 && Math.abs(this.#value - 100) > 0.2;
  }

  verdict({ newestMs }: { readonly newestMs: number }): Verdict {
    const ofMany = "have failing sensors";
    if (this.#impossible >= 3)
      return {
        code: "READING_IMPOSSIBLE",
        ofMany,
        summary: `has the impossible value ${quantity(this.#value, this.#unit)}`,
        sinceMs: this.#impossibleMs,
      };
    if (this.#isStale(newestMs))
      return { code: "READING_STALE", ofMany, summary: "is no longer being reported", sinceMs: this.#timeMs };
    if (this.#isStuck)
      return {
        code: "READING_STUCK",
        ofMany,
        summary: `is stuck at ${quantity(this.#value, this.#unit)}`,
        sinceMs: this.#changedMs,
      };
    return this.#changes > 1 && this.#impossible === 0 ? "well" : undefined;
  }
}

/** A battery recovers by some percent when it gets warmer. */
const BATTERY_HYSTERESIS_PERCENT = 10;

class Battery implements Check {
  readonly name = "battery";
  readonly #lowPercent: () => number;
  #percent = Number.NaN;
  #lowMs: number | undefined;

  constructor(lowPercent: () => number) {
    this.#lowPercent = lowPercent;
  }

  add(percent: number, timeMs: number): void {
    this.#percent = percent;
    this.#lowMs = percent <= this.#lowPercent() ? (this.#lowMs ?? timeMs) : undefined;
  }

  verdict({ nowMs }: { readonly nowMs: number }): Verdict {
    // The setting may have changed since the last reading.
    this.add(this.#percent, nowMs);
    if (this.#percent > this.#lowPercent() + BATTERY_HYSTERESIS_PERCENT) return "well";
    if (this.#lowMs === undefined || nowMs - this.#lowMs < 10 * MINUTE_MS) return undefined;
    return {
      code: "BATTERY_LOW",
      summary: `is at ${quantity(this.#percent, "%")}`,
      ofMany: "have low batteries",
      sinceMs: this.#lowMs,
    };
  }
}

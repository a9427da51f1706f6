/** Decides whether a sample is good or bad: by its value, by its slope, or by an objective's burn rate. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Violation } from "../../../model/alerts/breach.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import type { Sample } from "../../../model/sample.ts";
import { comparableOf, isSameValue, type Worded } from "../../../model/value-words.ts";

export interface Signal {
  /** Takes the samples in the order of time. "undecided" neither begins a breach nor ends one. */
  judge(sample: Sample): Violation | "good" | "undecided";
  /** Whether it has seen all the earlier samples that it needs. It is absent if it needs none. */
  readonly isPrimed?: boolean;
}

const MINUTE_MS = 60_000;
/** A slope starts at the first reading of such a span, so that a fast sensor needs little memory. */
const SLOPE_STEP_MS = 10_000;
const BUCKET_MS = 5 * MINUTE_MS;
/** The windows in buckets, from "Alerting on SLOs" in Google's SRE workbook. */
const WINDOWS = [
  { long: 12, short: 1, factor: 14.4 },
  { long: 72, short: 6, factor: 6 },
] as const;

/** Returns whether a value of a state or an event is what the rule asks for. True is 1, and false is 0. */
export function fits(rule: Rule, value: Value | undefined, words: Worded = {}): boolean {
  const { equals, notEquals, above, below } = rule;
  if ((equals ?? notEquals ?? above ?? below) === undefined) return true;
  if (value === undefined) return false;
  if (equals !== undefined) return isSameValue(value, equals, words);
  if (notEquals !== undefined) return !isSameValue(value, notEquals, words);
  const number = comparableOf(value);
  return typeof number === "number" && judgeLevel(rule, number) !== "good";
}

export function judgeLevel({ above, below }: Rule, value: number): Violation | "good" {
  if (above !== undefined && value > above) return { limit: "above", excess: value - above };
  return below !== undefined && value < below ? { limit: "below", excess: below - value } : "good";
}

/**
 * Compares each reading with one from at least a minute before, because noise is steep between neighbours.
 */
export class SlopeSignal implements Signal {
  isPrimed = false;
  readonly #rule: Rule;
  readonly #starts: Sample[] = [];

  constructor(rule: Rule) {
    this.#rule = rule;
  }

  judge(sample: Sample): ReturnType<Signal["judge"]> {
    const [starts, { timeMs }, value] = [this.#starts, sample, Number(sample.value)];
    if (Math.floor(timeMs / SLOPE_STEP_MS) > (starts.at(-1)?.timeMs ?? -1) / SLOPE_STEP_MS)
      starts.push(sample);
    while (timeMs - (starts[1]?.timeMs ?? timeMs) >= MINUTE_MS) {
      starts.shift();
      this.isPrimed = true;
    }
    const [level, start = sample] = [judgeLevel(this.#rule, value), starts[0]];
    if (level !== "good") return level;
    if (timeMs - start.timeMs < MINUTE_MS) return "undecided";
    const perMinute = ((value - Number(start.value)) * MINUTE_MS) / (timeMs - start.timeMs);
    const limit = perMinute > 0 ? "risesPerMinute" : "fallsPerMinute";
    // Without an excess, any value beyond `above` or `below` counts as worse than a slope.
    return Math.abs(perMinute) > (this.#rule[limit] ?? Number.NaN) ? { limit, excess: 0 } : "good";
  }
}

/** Its excess is the burn rate. It is good again when half an hour has kept the objective. */
export class BurnSignal implements Signal {
  readonly #inner: Signal;
  readonly #budget: number;
  /** The share of bad readings in each bucket that is over. */
  #shares: number[] = [];
  #verdict: ReturnType<Signal["judge"]> = "undecided";
  #bucket: number | undefined;
  /** The first bucket may lack readings, and its share counts until this one. */
  #primedBucket: number | undefined;
  #bad = 0;
  #all = 0;

  constructor(inner: Signal, objectivePercent: number) {
    this.#inner = inner;
    this.#budget = 1 - objectivePercent / 100;
  }

  get isPrimed(): boolean {
    return (this.#bucket ?? 0) > (this.#primedBucket ?? Number.POSITIVE_INFINITY);
  }

  judge(sample: Sample): ReturnType<Signal["judge"]> {
    const [bucket, { long }] = [Math.floor(sample.timeMs / BUCKET_MS), WINDOWS[1]];
    if (this.#bucket !== undefined && bucket > this.#bucket) {
      // A bucket without a reading has the share of the one before.
      const passed = new Array<number>(Math.min(bucket - this.#bucket, long)).fill(this.#bad / this.#all);
      this.#shares = [...this.#shares, ...passed].slice(-long);
      this.#primedBucket ??= bucket + long;
      this.#verdict = this.#judgeShares();
      this.#bad = 0;
      this.#all = 0;
    }
    this.#bucket = bucket;
    this.#bad += Number(typeof this.#inner.judge(sample) === "object");
    this.#all += 1;
    return this.#verdict;
  }

  #judgeShares(): ReturnType<Signal["judge"]> {
    const over = (buckets: number): number =>
      this.#shares.slice(-buckets).reduce((sum, share) => sum + share, 0) / buckets / this.#budget;
    const burning = WINDOWS.find(({ long, short, factor }) => over(long) >= factor && over(short) >= factor);
    if (burning !== undefined) return { excess: over(burning.long) };
    return this.#shares.length >= WINDOWS[1].short && over(WINDOWS[1].short) <= 1 ? "good" : "undecided";
  }
}

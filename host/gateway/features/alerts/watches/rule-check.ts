/** A rule of the settings on one metric of one device: bounds, slopes, age, or an objective's burn rate. */
import type { Rule } from "../settings.ts";
import { duration, quantity } from "../wording.ts";
import type { Check, Verdict } from "./checks.ts";
import type { Finding } from "./findings.ts";
import { MINUTE_MS } from "./watch.ts";

/** Back within bounds for so long, so that a value at the edge is one alert. */
const CALM_MS = 5 * MINUTE_MS;

type Bound = "above" | "below" | "risesPerMinute" | "fallsPerMinute";

export class RuleCheck implements Check {
  readonly name: string;
  readonly #rule: Rule;
  readonly #unit: string;
  readonly #burn: BurnRate | undefined;
  #timeMs: number | undefined;
  /** A reading of a minute or more ago: between two that are close, noise is a steep slope. */
  #before: { readonly value: number; readonly timeMs: number } | undefined;
  #perMinute = 0;
  #bound: Bound | undefined;
  #value = 0;
  /** Since when it is out of bounds, or within. */
  #sinceMs = 0;
  /** A breach that was over before anybody looked. */
  #missed: Finding | undefined;

  constructor(rule: Rule, unit: string) {
    this.name = `rule ${rule.name}`;
    this.#rule = rule;
    this.#unit = unit;
    this.#burn = rule.objective === undefined ? undefined : new BurnRate(rule.objective);
  }

  add(value: number, timeMs: number): void {
    this.#before ??= { value, timeMs };
    const spanMs = timeMs - this.#before.timeMs;
    if (Math.abs(spanMs) >= MINUTE_MS) {
      this.#perMinute = ((value - this.#before.value) * MINUTE_MS) / spanMs;
      this.#before = { value, timeMs };
    }
    const bound = this.#boundOf(value);
    this.#burn?.add(bound !== undefined, timeMs);
    if (this.#timeMs === undefined || (bound === undefined) !== (this.#bound === undefined)) {
      this.#missed ??= this.#breach(this.#timeMs ?? timeMs);
      this.#sinceMs = timeMs;
    }
    // The clock may have been set back.
    this.#sinceMs = Math.min(this.#sinceMs, timeMs);
    this.#bound = bound;
    this.#value = value;
    this.#timeMs = timeMs;
  }

  /** A device that speaks on change alone says a breach once: its last reading stands until `nowMs`. */
  verdict({ nowMs }: { readonly nowMs: number }): Verdict {
    const { staleSeconds = Number.POSITIVE_INFINITY, objective } = this.#rule;
    if (this.#timeMs === undefined) return undefined;
    const breach = this.#missed ?? this.#breach(nowMs);
    this.#missed = undefined;
    if (breach !== undefined) return breach;
    if (nowMs - this.#timeMs >= staleSeconds * 1000)
      return this.#finding("READING_STALE", `is older than ${duration(staleSeconds * 1000)}`, this.#timeMs);
    if (this.#burn === undefined)
      return this.#bound === undefined && nowMs - this.#sinceMs >= CALM_MS ? "well" : undefined;
    const rate = this.#burn.rate();
    if (rate === undefined || rate === 0) return rate === 0 ? "well" : undefined;
    return this.#finding(
      "BURN_RATE",
      `is outside its limits ${Math.round(rate)} times as often as the objective of ${objective} % allows`,
      nowMs,
    );
  }

  #boundOf(value: number): Bound | undefined {
    const {
      above = Number.NaN,
      below = Number.NaN,
      risesPerMinute = Number.NaN,
      fallsPerMinute = Number.NaN,
    } = this.#rule;
    if (value > above) return "above";
    if (value < below) return "below";
    if (this.#perMinute > risesPerMinute) return "risesPerMinute";
    return -this.#perMinute > fallsPerMinute ? "fallsPerMinute" : undefined;
  }

  #breach(atMs: number): Finding | undefined {
    const [bound, { forSeconds = 60 }] = [this.#bound, this.#rule];
    if (bound === undefined || this.#burn !== undefined || atMs - this.#sinceMs < forSeconds * 1000)
      return undefined;
    const limit = quantity(this.#rule[bound] ?? 0, this.#unit);
    if (bound === "above" || bound === "below")
      return this.#finding(
        "THRESHOLD",
        `is ${quantity(this.#value, this.#unit)}, ${bound} ${limit}`,
        this.#sinceMs,
      );
    const verb = bound === "risesPerMinute" ? "rises" : "falls";
    return this.#finding("RATE_OF_CHANGE", `${verb} by more than ${limit} a minute`, this.#sinceMs);
  }

  #finding(code: Finding["code"], summary: string, sinceMs: number): Finding {
    const { name, severity = "error", advice } = this.#rule;
    return {
      code,
      severity,
      sinceMs,
      summary: `${summary} (${name})`,
      ofMany: `break the rule ${name}`,
      ...(advice && { advice }),
    };
  }
}

const BUCKET_MS = 5 * MINUTE_MS;
/**
 * In buckets. Google's SRE workbook, "Alerting on SLOs": 2 % of a month's budget in an hour, or 5 % in six.
 */
const WINDOWS = [
  { long: 12, short: 1, factor: 14.4 },
  { long: 72, short: 6, factor: 6 },
] as const;

class BurnRate {
  readonly #budget: number;
  /** Share of the readings that were out of bounds, in each bucket that is over. */
  readonly #shares: number[] = [];
  #bucket: number | undefined;
  #bad = 0;
  #all = 0;

  constructor(objectivePercent: number) {
    this.#budget = 1 - objectivePercent / 100;
  }

  add(isBad: boolean, timeMs: number): void {
    const bucket = Math.floor(timeMs / BUCKET_MS);
    if (this.#bucket !== undefined && bucket !== this.#bucket) {
      // Buckets without a reading are as the last one was.
      const passed = Math.min(Math.max(bucket - this.#bucket, 1), WINDOWS[1].long);
      this.#shares.push(...new Array<number>(passed).fill(this.#bad / this.#all));
      this.#shares.splice(0, this.#shares.length - WINDOWS[1].long);
      this.#bad = 0;
      this.#all = 0;
    }
    this.#bucket = bucket;
    this.#bad += Number(isBad);
    this.#all += 1;
  }

  /** 0 once half an hour kept the objective; undefined in between. */
  rate(): number | undefined {
    const over = (buckets: number): number =>
      this.#shares.slice(-buckets).reduce((sum, share) => sum + share, 0) / buckets / this.#budget;
    const burning = WINDOWS.find(({ long, short, factor }) => over(long) >= factor && over(short) >= factor);
    if (burning !== undefined) return over(burning.long);
    return this.#shares.length >= WINDOWS[1].short && over(WINDOWS[1].short) <= 1 ? 0 : undefined;
  }
}

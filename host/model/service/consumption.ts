/** What a gateway answers about the consumption that a meter has counted. */
import type { ReadOptions } from "../long-reads.ts";

export const PERIOD_UNITS = ["hour", "day", "week", "month"] as const;
export type PeriodUnit = (typeof PERIOD_UNITS)[number];
/** The words for a period that moves with the calendar. `back` counts periods before the present one. */
export const RELATIVE_PERIODS = {
  today: { unit: "day", back: 0 },
  yesterday: { unit: "day", back: 1 },
  "this-week": { unit: "week", back: 0 },
  "last-week": { unit: "week", back: 1 },
  "this-month": { unit: "month", back: 0 },
  "last-month": { unit: "month", back: 1 },
  "this-year": { unit: "year", back: 0 },
  "last-year": { unit: "year", back: 1 },
} as const;
export type RelativePeriod = keyof typeof RELATIVE_PERIODS;
/** One answer has at most so many periods. */
export const PERIODS_MAX = 1000;
/** An answer lists the newest so many doubtful readings. */
export const DOUBTS_MAX = 20;
/** A device can have so many corrections, including those that were undone. */
export const CORRECTIONS_MAX = 500;
export const COMMENT_CHARS_MAX = 200;
export const CORRECTION_KINDS = ["exclude", "value", "replaced"] as const;
/** An import notes at most this many missing spans of a metric. Beyond that, the nearest ones are joined. */
export const MISSING_SPANS_MAX = 50;
export const VERDICTS = ["left out", "restart", "jump counted", "jump left out"] as const;

export interface ConsumptionQuery {
  readonly device: string;
  readonly metric: string;
  /** The default is day. */
  readonly by?: PeriodUnit | undefined;
  /**
   * The first and the last day, week, month or year in the site's time zone, such as 2026-03-01, 2026-W09, 2026-03,
   * 2026 or last-week. The default is the last 24 hours, 31 days, 12 weeks or 12 months.
   */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

export interface Period {
  /** The local name, such as 2026-03, 2026-W13, 2026-03-29 or "2026-03-29 03:00 +02:00". */
  readonly name: string;
  readonly fromMs: number;
  /** The start of the next period, or the end of the range. */
  readonly toMs: number;
  /** The days that it covers, such as "2026-03-30 to 2026-03-31", if the range has only a part of it. */
  readonly cutTo?: string;
}

export interface ConsumptionPeriod extends Period {
  /** In the metric's unit. It is absent if the period is before the first reading or after the last. */
  readonly amount?: number;
  /** A gap in the readings spans the period's start or end, and its consumption was spread evenly. */
  readonly isEstimated?: boolean;
  /** The consumption of a part of the period is unknown, or the period has not ended. */
  readonly isIncomplete?: boolean;
  /** The readings can be understood in several ways, so somebody should look at the answer's `doubts`. */
  readonly isUncertain?: boolean;
  /** An operator's correction applies to the period. */
  readonly isCorrected?: boolean;
  /** How often the counter was reset or set back, or wrapped. */
  readonly resets?: number;
  /** How often the meter sent a value far off and then returned. Such values are left out. */
  readonly glitches?: number;
}

export interface Consumption {
  readonly device: string;
  readonly metric: string;
  readonly unit: string;
  readonly by: PeriodUnit;
  readonly timeZone: string;
  /** The sum of the periods' amounts. */
  readonly total: number;
  /** Oldest first. */
  readonly periods: readonly ConsumptionPeriod[];
  readonly doubts?: readonly Doubt[];
}

/** A reading that was not simply counted. Its time is approximate if the single readings have expired. */
export interface Doubt {
  readonly timeMs: number;
  readonly value: number;
  readonly verdict: (typeof VERDICTS)[number];
}

/** What an operator knows better than a meter's readings. Those stay in the history as they are. */
export interface Correction {
  readonly id: string;
  readonly metric: string;
  /** Readings are left out, one has another value, the meter was replaced, or an import has added up amounts. */
  readonly kind: (typeof CORRECTION_KINDS)[number] | "imported";
  readonly timeMs: number;
  /** The readings in this span, including both ends, are affected. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly value?: number;
  /** The stored value, if the correction is about one reading that was still kept. */
  readonly original?: number;
  /** Only the kind "imported" has these two. Its own span is empty, so it leaves no reading out. */
  readonly importId?: string;
  readonly amounts?: ImportedAmounts;
  readonly by: string;
  readonly madeMs: number;
  readonly comment?: string;
  readonly undone?: { readonly by: string; readonly timeMs: number };
}

/** What the readings that an import has made of amounts cannot show. */
export interface ImportedAmounts {
  /** The spans for which it has added readings. They replace what earlier imports have noted of them. */
  readonly covered: readonly TimeSpan[];
  /** The counter stands still in these spans only because their amounts are unknown. */
  readonly missing: readonly TimeSpan[];
  /** The counter falls at these times only because the sum has ended above the meter's later readings. */
  readonly fallsMs: readonly number[];
}

/** It ends before `toMs`. */
export type TimeSpan = Pick<Period, "fromMs" | "toMs">;

export interface CorrectionRequest extends Pick<Correction, "metric" | "value" | "by" | "comment"> {
  readonly kind: (typeof CORRECTION_KINDS)[number];
  readonly device: string;
  /** Milliseconds since 1970, or a time such as "2026-03-01 14:30:05" in the site's time zone. */
  readonly at: string | number;
  /** Excludes all readings from `at` to this time. */
  readonly until?: string | number;
}

export interface ConsumptionService {
  /** Rejects with DEVICE_UNKNOWN, or with REQUEST_INVALID if the metric is neither a counter nor a total. */
  consumption(query: ConsumptionQuery, options?: ReadOptions): Promise<Consumption>;
  /** Returns the corrections of a device's meters, oldest first. Throws DEVICE_UNKNOWN. */
  corrections(device: string): readonly Correction[];
  /** Resolves when the correction is on disk. Rejects like consumption(). */
  correct(request: CorrectionRequest): Promise<Correction>;
  undoCorrection(device: string, id: string, options: { readonly by: string }): Promise<Correction>;
}

/** Returns whether a metric has a consumption. */
export function isMeter({ kind }: { readonly kind?: string }): boolean {
  return kind === "counter" || kind === "total";
}

/** Returns what a reader should know about a period's amount, or an empty string. */
export function remarksOf(period: ConsumptionPeriod): string {
  const { amount, isEstimated, isIncomplete, isUncertain, isCorrected, resets = 0, glitches = 0 } = period;
  if (amount === undefined) return "no readings";
  return [
    period.cutTo && `only ${period.cutTo}`,
    isEstimated && "estimated",
    isIncomplete && "incomplete",
    isUncertain && "uncertain",
    isCorrected && "corrected",
    resets > 0 && `${resets} ${resets === 1 ? "reset" : "resets"}`,
    glitches > 0 && `${glitches} ${glitches === 1 ? "glitch" : "glitches"} left out`,
  ]
    .filter(Boolean)
    .join(", ");
}

/** Describes a correction in one sentence. */
export function correctionText(correction: Correction, timeText: (ms: number) => string): string {
  const { kind, timeMs, fromMs, toMs, value, original, amounts } = correction;
  if (amounts !== undefined) return importText(amounts, timeText);
  const at = timeText(timeMs);
  if (kind === "replaced") return `The meter was replaced at ${at}.`;
  const reading = original === undefined ? `The reading at ${at}` : `The reading ${original} at ${at}`;
  if (kind === "value") return `${reading} counts as ${value}.`;
  return fromMs === timeMs && toMs > fromMs
    ? `The readings from ${at} to ${timeText(toMs)} are excluded.`
    : `${reading} is excluded.`;
}

/** Says in whole sentences what an import's amounts lack, and where their sum falls. */
export function importText({ missing, fallsMs }: ImportedAmounts, timeText: (ms: number) => string): string {
  const [first, ...others] = missing;
  const more =
    others.length > 0 ? `, and of ${others.length} more ${others.length === 1 ? "span" : "spans"}` : "";
  const sentences = fallsMs.map((ms) => `The imported sum falls at ${timeText(ms)}, which does not count.`);
  if (first !== undefined)
    sentences.unshift(
      `The import lacks the amounts from ${timeText(first.fromMs)} to ${timeText(first.toMs)}${more}, so that time is marked as incomplete.`,
    );
  return sentences.join(" ") || "An import has added amounts that an earlier one lacked.";
}

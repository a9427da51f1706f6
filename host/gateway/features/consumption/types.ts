/** What a gateway answers about the consumption that a meter has counted. */

export const PERIOD_UNITS = ["hour", "day", "month"] as const;
export type PeriodUnit = (typeof PERIOD_UNITS)[number];
/** One answer has at most so many periods. */
export const PERIODS_MAX = 1000;

export interface ConsumptionQuery {
  readonly device: string;
  readonly metric: string;
  /** The default is day. */
  readonly by?: PeriodUnit | undefined;
  /**
   * The first and the last day, month or year in the site's time zone, such as 2026-03-01, 2026-03 or 2026.
   * The default is the last 24 hours, 31 days or 12 months.
   */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

export interface Period {
  /** The local name, such as 2026-03, 2026-03-29 or "2026-03-29 03:00 +02:00". */
  readonly name: string;
  readonly fromMs: number;
  /** The start of the next period. */
  readonly toMs: number;
}

export interface ConsumptionPeriod extends Period {
  /** In the metric's unit. It is absent if the period is before the first reading or after the last. */
  readonly amount?: number;
  /** A gap in the readings spans the period's start or end, and its consumption was spread evenly. */
  readonly isEstimated?: boolean;
  /** The consumption of a part of the period is unknown, or the period has not ended. */
  readonly isIncomplete?: boolean;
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
}

export interface ConsumptionService {
  /** Rejects with DEVICE_UNKNOWN, or with REQUEST_INVALID if the metric is neither a counter nor a total. */
  consumption(query: ConsumptionQuery): Promise<Consumption>;
}

/** Returns whether a metric has a consumption. */
export function isMeter({ kind }: { readonly kind?: string }): boolean {
  return kind === "counter" || kind === "total";
}

/** Returns what a reader should know about a period's amount, or an empty string. */
export function remarksOf(period: ConsumptionPeriod): string {
  const { amount, isEstimated, isIncomplete, resets = 0, glitches = 0 } = period;
  if (amount === undefined) return "no readings";
  return [
    isEstimated && "estimated",
    isIncomplete && "incomplete",
    resets > 0 && `${resets} ${resets === 1 ? "reset" : "resets"}`,
    glitches > 0 && `${glitches} ${glitches === 1 ? "glitch" : "glitches"} left out`,
  ]
    .filter(Boolean)
    .join(", ");
}

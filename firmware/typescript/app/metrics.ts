/** Readings and events. */
import * as sdk from "tardigrade/firmware";
import { labelMetric, lastingUs, retainObject, sendWithinByDefault } from "../library/primitives";
import { noteChange } from "./changes.ts";
import { type Filter, FilterChain } from "./filters.ts";
import { SEND_RULE } from "./retained.ts";

const SEND_WITHIN_MS = 1000;
const DROPPED_MAX = 5;
const UNCHANGED_EVERY_MS = 300_000;

/** A named series of readings. */
export interface Metric {
  /** The last filtered reading. It is undefined before the first one, and after a failed measurement. */
  readonly value: number | undefined;
  /** Filters a reading and sends it. Undefined, NaN and the infinities mean that the measurement failed. */
  record(value: number | undefined): void;
  /** Adds a listener for each filtered reading, sent or not. It gets undefined for a failed measurement. */
  onReading(listener: (value: number | undefined) => void): void;
}

export interface MetricOptions {
  /** The name that people see. */
  readonly label?: string;
  /** Each reading passes these in their order. A filter has a memory, so do not share one between metrics. */
  readonly filters?: readonly Filter[];
  /**
   * How many readings in a row the filters may drop, which is 5 by default. Each further one counts as a
   * failed measurement, and the first of those is reported as PART_DATA.
   */
  readonly maxDropped?: number;
  /** Sends a reading that differs from the last one sent by this or more. With 0, any change counts. */
  readonly sendOnChange?: number;
  /**
   * Sends one reading in each period of this length, even if it has not changed. With `sendOnChange` the
   * default is five minutes. Without both options, every reading is sent.
   */
  readonly sendEveryMs?: number;
}

/**
 * Declares one of up to 16 metrics, or 64 in the large layout and on Wi-Fi boards.
 * The unit has up to 8 bytes in UCUM style, such as "Cel" or "%". Readings
 * are sent within a second, unless `sendWithin()` sets another time. It needs the capability `telemetry`.
 * @example const level = metric("level", "m", { filters: [median(5)], sendOnChange: 0.01 });
 * @setup
 */
export function metric(name: string, unit: string, options?: MetricOptions): Metric {
  const series = sdk.metric(name, unit);
  const label = options?.label;
  if (label !== undefined) labelMetric(series.index, label);
  sendWithinByDefault(SEND_WITHIN_MS);
  const filters = options?.filters;
  const change = options?.sendOnChange;
  const periodMs = options?.sendEveryMs ?? (change === undefined ? undefined : UNCHANGED_EVERY_MS);
  return new FilteredMetric(
    series,
    filters === undefined ? undefined : new FilterChain(name, filters, options?.maxDropped ?? DROPPED_MAX),
    periodMs === undefined
      ? undefined
      : retainObject(new SendRule(change ?? Infinity, periodMs * 1000), SEND_RULE, name),
  );
}

export interface EventOptions {
  readonly value?: number;
  /** The default is "info". */
  readonly severity?: "info" | "warning" | "error" | "critical";
}

/**
 * Tells the gateway that something has happened. If the event is refused, as with a name of more than 24 bytes,
 * the gateway gets an error, which is at least as severe. It needs the capability `events`.
 */
export function event(name: string, options?: EventOptions): void {
  const value = options?.value;
  const severity = severityOf(options?.severity);
  const status = value === undefined ? sdk.event(name, severity) : sdk.eventWith(name, value, severity);
  // A full queue counts what it drops.
  if (status < 0 && (-status | 0) !== sdk.QUEUE_FULL)
    sdk.reportError(-status, "event", 0, severity === sdk.INFO ? sdk.WARNING : severity);
}

function severityOf(name: EventOptions["severity"]): number {
  if (name === "warning") return sdk.WARNING;
  if (name === "error") return sdk.ERROR;
  return name === "critical" ? sdk.CRITICAL : sdk.INFO;
}

class FilteredMetric implements Metric {
  value: number | undefined = undefined;
  private listeners: ((value: number | undefined) => void)[] | undefined = undefined;

  constructor(
    private readonly series: sdk.Metric,
    private readonly chain: FilterChain | undefined,
    private readonly rule: SendRule | undefined,
  ) {}

  record(given: number | undefined): void {
    const { chain, rule, listeners } = this;
    let value: number | undefined;
    if (given !== undefined && Number.isFinite(given)) {
      value = chain === undefined ? given : chain.apply(given);
      if (value === undefined) {
        if (chain?.toleratesDrop()) return;
      } else if (rule === undefined || rule.admits(value)) this.series.record(value);
    } else chain?.noteFailure();
    this.value = value;
    noteChange();
    if (listeners !== undefined) for (const listener of listeners) listener(value);
  }

  onReading(listener: (value: number | undefined) => void): void {
    this.listeners ??= [];
    this.listeners.push(listener);
  }
}

class SendRule {
  private sent = 0;
  private sentPeriod = -1;

  constructor(
    private readonly change: number,
    private readonly periodUs: number,
  ) {
    if (!(change >= 0 && periodUs > 0))
      throw new RangeError("sendOnChange must be 0 or more, and sendEveryMs must be above 0.");
  }

  /** Periods count from the start, so that jitter in the readings' times does not stretch them. */
  admits(value: number): boolean {
    const period = Math.floor(lastingUs() / this.periodUs);
    // The margin lets a step from 20.1 to 20.2 count as 0.1, although doubles make it a little less.
    const hasChanged = Math.abs(value - this.sent) > this.change * 0.999_999;
    if (period === this.sentPeriod && !hasChanged) return false;
    this.sent = value;
    this.sentPeriod = period;
    return true;
  }
}

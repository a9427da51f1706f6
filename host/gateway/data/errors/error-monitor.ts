/**
 * Every refused frame, failed delivery and device error ends here as a typed code: counted, rated over the
 * last minute and kept with its context in a ring per (code, component). Two kinds of condition come of it: a
 * rate above its threshold, and one that a component raises and clears itself (disk full, forwarder
 * blocked). Reporting never throws.
 */
import { ERRORS, type ErrorCode, type Severity } from "../../../../protocols/table.ts";
import { recoveryOf } from "../../../core/recovery.ts";
import { dueWhile, every } from "../../../io/every.ts";
import type { Clock, Dispose, Logger, Meter } from "../../../io/seams.ts";
import type { ErrorReports, Raised, Report } from "../../../model/ports.ts";
import type { AlertView, ErrorView } from "../../../model/service/service.ts";

/** Kept of one code and component. */
export const LAST_MAX = 16;
/** Pairs of code and component; what comes beyond is counted under the component "other". */
export const PAIRS_MAX = 512;
/** Conditions that stand at a time, and ended ones that are kept. */
export const ALERTS_MAX = 200;
const BUCKETS = 6;
const BUCKET_MS = 10_000;
/** One line in the log for a pair in this time, however often it happens. */
const LOG_QUIET_MS = 10_000;
/** The alert about a frequent error names this many devices. */
const NAMED_MAX = 5;

export interface Threshold {
  readonly code?: ErrorCode;
  readonly severity?: Severity;
  /** Raised at so many in the last minute, cleared when below. */
  readonly perMinute: number;
}

/** The first that matches counts. */
export const DEFAULT_THRESHOLDS: readonly Threshold[] = [
  { severity: "fatal", perMinute: 1 },
  { severity: "critical", perMinute: 1 },
  { severity: "error", perMinute: 10 },
  { severity: "warning", perMinute: 600 },
];

interface Pair {
  readonly code: ErrorCode;
  readonly component: string;
  readonly severity: Severity;
  readonly buckets: number[];
  bucketAt: number;
  count: number;
  lastMs: number;
  loggedMs: number;
  quiet: number;
  readonly last: ErrorView["last"][number][];
  /**
   * The rate at which its alert began, and the devices that have had the error since. One more than it names.
   */
  alert?: { readonly perMinute: number; readonly devices: Set<string> } | undefined;
}

export class ErrorMonitor implements ErrorReports {
  readonly #clock: Clock;
  readonly #meter: Meter;
  readonly #logger: Logger;
  #thresholds: readonly Threshold[];
  readonly #pairs = new Map<string, Pair>();
  readonly #active = new Map<string, AlertView>();
  readonly #causes = new Map<string, string | undefined>();
  readonly #past: AlertView[] = [];
  readonly #reportListeners = new Set<(code: ErrorCode, report: Report) => void>();
  readonly #listeners = new Set<(alert: AlertView) => void>();
  readonly #stop: Dispose;
  #total = 0;

  constructor(options: {
    readonly clock: Clock;
    readonly meter: Meter;
    readonly logger: Logger;
    readonly thresholds?: readonly Threshold[];
  }) {
    this.#clock = options.clock;
    this.#meter = options.meter;
    this.#logger = options.logger;
    this.#thresholds = options.thresholds ?? DEFAULT_THRESHOLDS;
    const checkAll = (): void => {
      const nowMs = this.#clock.monotonicMs();
      for (const pair of this.#pairs.values()) this.#check(pair, nowMs);
    };
    const dueMs = (): number => dueWhile(this.#pairs.values().some((pair) => rate(pair) > 0));
    this.#stop = every(BUCKET_MS, this.#clock, checkAll, dueMs);
  }

  get total(): number {
    return this.#total;
  }

  report(code: ErrorCode, report: Report): void {
    const nowMs = this.#clock.monotonicMs();
    const pair = this.#pair(code, report);
    roll(pair, nowMs);
    const times = report.times ?? 1;
    pair.buckets[BUCKETS - 1] = (pair.buckets[BUCKETS - 1] ?? 0) + times;
    pair.count += times;
    this.#total += times;
    pair.lastMs = this.#clock.wallMs();
    pair.last.unshift({
      timeMs: pair.lastMs,
      message: report.message ?? ERRORS[code].help,
      context: report.context ?? {},
      ...(report.device === undefined ? {} : { device: report.device }),
    });
    if (pair.last.length > LAST_MAX) pair.last.pop();
    this.#meter.count("tardigrade_errors_total", { code }, times);
    this.#log(pair, report, nowMs);
    for (const listener of this.#reportListeners) listener(code, report);
    this.#check(pair, nowMs);
  }

  setThresholds(thresholds: readonly Threshold[]): void {
    this.#thresholds = thresholds;
    const nowMs = this.#clock.monotonicMs();
    for (const pair of this.#pairs.values()) this.#check(pair, nowMs);
  }

  /**
   * Raises a condition that lasts until its id is cleared. Raising it again replaces its code and text, and
   * keeps the time at which it began. Listeners are notified of a new code, but not of each new text.
   */
  raise(id: string, alert: Raised): void {
    const before = this.#active.get(id);
    if (before === undefined && this.#active.size >= ALERTS_MAX) return;
    const raised: AlertView = {
      id,
      code: alert.code,
      severity: ERRORS[alert.code].severity,
      message: alert.message,
      ...(alert.advice === undefined ? {} : { advice: alert.advice }),
      ...(alert.reads === undefined ? {} : { reads: alert.reads }),
      raisedMs: before?.raisedMs ?? this.#clock.wallMs(),
      ...(alert.device === undefined ? {} : { devices: [alert.device] }),
    };
    this.#active.set(id, raised);
    this.#causes.set(id, alert.causedBy);
    if (before?.code !== alert.code) this.#notify(raised);
  }

  clear(id: string): void {
    const raised = this.#active.get(id);
    if (raised === undefined) return;
    this.#active.delete(id);
    this.#causes.delete(id);
    const cleared: AlertView = { ...raised, clearedMs: this.#clock.wallMs() };
    this.#remember(cleared);
    this.#notify(cleared);
  }

  /** Alerts of an earlier life, from the log; what was still raised then counts as ended with it. */
  restore(alerts: readonly AlertView[]): void {
    const nowMs = this.#clock.wallMs();
    for (const alert of alerts.toReversed()) this.#remember({ clearedMs: nowMs, ...alert });
  }

  isRaised(id: string): boolean {
    return this.#active.has(id);
  }

  /** Returns the `causedBy` of a raised condition. */
  causeOf(id: string): string | undefined {
    return this.#causes.get(id);
  }

  onAlert(listener: (alert: AlertView) => void): Dispose {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onReport(listener: (code: ErrorCode, report: Report) => void): Dispose {
    this.#reportListeners.add(listener);
    return () => this.#reportListeners.delete(listener);
  }

  errors(): readonly ErrorView[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#pairs.values()]
      .map((pair): ErrorView => {
        roll(pair, nowMs);
        return {
          code: pair.code,
          component: pair.component,
          severity: pair.severity,
          recovery: recoveryOf(pair),
          count: pair.count,
          perMinute: rate(pair),
          lastMs: pair.lastMs,
          last: pair.last.slice(),
        };
      })
      .sort((a, b) => b.lastMs - a.lastMs);
  }

  /** The conditions that stand, oldest first. */
  raised(): readonly AlertView[] {
    return [...this.#active.values()];
  }

  /** This node's alone: those that stand, then the ended, newest first. */
  alerts(): readonly AlertView[] {
    return [...this.raised().toSorted((a, b) => b.raisedMs - a.raisedMs), ...this.#past];
  }

  close(): void {
    this.#stop();
    this.#listeners.clear();
  }

  #pair(code: ErrorCode, report: Report): Pair {
    const severity = report.severity ?? ERRORS[code].severity;
    let component = report.component;
    let key = keyOf({ code, component, severity });
    let pair = this.#pairs.get(key);
    if (pair === undefined && this.#pairs.size >= PAIRS_MAX) {
      component = "other";
      key = keyOf({ code, component, severity });
      pair = this.#pairs.get(key);
    }
    if (pair === undefined) {
      pair = {
        code,
        component,
        severity,
        buckets: new Array<number>(BUCKETS).fill(0),
        bucketAt: 0,
        count: 0,
        lastMs: 0,
        loggedMs: Number.NEGATIVE_INFINITY,
        quiet: 0,
        last: [],
      };
      this.#pairs.set(key, pair);
    }
    return pair;
  }

  #log(pair: Pair, report: Report, nowMs: number): void {
    if (nowMs - pair.loggedMs < LOG_QUIET_MS) {
      pair.quiet += 1;
      return;
    }
    const fields = {
      code: pair.code,
      component: pair.component,
      ...(report.device === undefined ? {} : { device: report.device }),
      ...(pair.quiet === 0 ? {} : { alsoSinceLastLine: pair.quiet }),
      ...report.context,
    };
    pair.loggedMs = nowMs;
    pair.quiet = 0;
    const message = report.message ?? ERRORS[pair.code].help;
    if (pair.severity === "info") this.#logger.debug(message, fields);
    else if (pair.severity === "warning") this.#logger.warn(message, fields);
    else this.#logger.error(message, fields);
  }

  #threshold(pair: Pair): number {
    for (const threshold of this.#thresholds) {
      if (threshold.code !== undefined && threshold.code !== pair.code) continue;
      if (threshold.severity !== undefined && threshold.severity !== pair.severity) continue;
      return threshold.perMinute;
    }
    return Number.POSITIVE_INFINITY;
  }

  #check(pair: Pair, nowMs: number): void {
    const id = `rate ${keyOf(pair)}`;
    roll(pair, nowMs);
    const perMinute = rate(pair);
    if (perMinute < this.#threshold(pair)) {
      pair.alert = undefined;
      return this.clear(id);
    }
    // Each new text of an alert is stored, so the text follows the devices but not the rate.
    pair.alert ??= { perMinute, devices: new Set() };
    const { code, component, last, lastMs, alert } = pair;
    const known = alert.devices.size;
    for (const { device, timeMs } of last)
      if (device && lastMs - timeMs <= BUCKETS * BUCKET_MS && alert.devices.size <= NAMED_MAX)
        alert.devices.add(device);
    if (this.isRaised(id) && alert.devices.size === known) return;
    const times = alert.perMinute === 1 ? "once" : `${alert.perMinute} times`;
    const reads = [...alert.devices].slice(0, NAMED_MAX).sort();
    const where =
      reads.length === 0
        ? ""
        : ` on ${reads.join(", ")}${alert.devices.size > NAMED_MAX ? " and others" : ""}`;
    this.raise(id, {
      code,
      message: `The error ${code} occurred ${times} within a minute${where} (source: ${component}). ${ERRORS[code].help}`,
      advice: `Search the gateway's log for ${code} to see the details.`,
      ...(reads.length > 0 && { reads }),
    });
  }

  #remember(alert: AlertView): void {
    this.#past.unshift(alert);
    if (this.#past.length > ALERTS_MAX) this.#past.pop();
  }

  #notify(alert: AlertView): void {
    for (const listener of this.#listeners) listener(alert);
  }
}

function keyOf({ code, component, severity }: Pick<Pair, "code" | "component" | "severity">): string {
  return severity === ERRORS[code].severity ? `${code} ${component}` : `${code} ${component} ${severity}`;
}

/** Moves the buckets on to `nowMs`; the last one is the current. */
function roll(pair: Pair, nowMs: number): void {
  const at = Math.floor(nowMs / BUCKET_MS);
  const steps = Math.min(at - pair.bucketAt, BUCKETS);
  pair.bucketAt = at;
  for (let step = 0; step < steps; step += 1) {
    pair.buckets.shift();
    pair.buckets.push(0);
  }
}

function rate(pair: Pair): number {
  let sum = 0;
  for (const count of pair.buckets) sum += count;
  return sum;
}

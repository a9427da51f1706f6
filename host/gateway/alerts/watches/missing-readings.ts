/**
 * Decides whether a metric has stopped although its device is alive. The evidence is stored: the metric's
 * last readings, and the errors that the board's drivers have reported since.
 */

import { hasSelector, matches } from "../../../model/alerts/match.ts";
import type { Finding } from "../../../model/alerts/records.ts";
import { isNatural } from "../../../model/impossible-values.ts";
import type { LogEntry } from "../../../model/service/log-search.ts";
import { keyOfName } from "../../control/expressions/translation.ts";
import { NO_RHYTHM_MS } from "../../data/presence/presence-rhythm.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { searchLogs } from "../../data/state/log-index.ts";
import { CADENCE_READINGS, type Cadence, cadenceOf } from "./cadence.ts";
import { MINUTE_MS, type WatchParts } from "./watch.ts";

/**
 * A metric is missing after so many pauses and so much time, and sooner if a driver has reported an error.
 */
const LIMIT = { pauses: 10, ms: 5 * MINUTE_MS };
const LIMIT_AFTER_ERROR = { pauses: 3, ms: MINUTE_MS };
/** These errors mean that the part is not there. The others may be a single disturbed transfer. */
const PART_GONE = /^(PART_MISSING|PART_WRONG|BUS_STUCK)$/;
const PART_ERROR = /^(PART_(?!BUSY)|BUS_|SENSOR_)/;
const UPLOAD_LAG_MS_MAX = 60 * MINUTE_MS;
const FIRST_READING_MS = 60 * MINUTE_MS;
const ERRORS_MAX = 50;
/** The cadence is read from the shortest of these spans that has enough readings. */
const SPANS_MS = [60 * MINUTE_MS, 24 * 60 * MINUTE_MS, 32 * 24 * 60 * MINUTE_MS];

/** What was last read from the store about a metric, and for which newest reading and count of errors. */
export interface Evidence extends Cadence {
  readonly newestMs: number;
  readonly errors: number;
  readonly error: LogEntry | undefined;
  /**
   * The metric has no even pace, but it stopped just when the error came. That counts if the part is gone, or if the
   * metric is too new to have a pace. `pauseMs` is then the median, because a loose probe has several outages.
   */
  readonly isSuspect: boolean;
}

export interface Absence {
  readonly row: DeviceRow;
  readonly metric: string;
  /** How long ago the last good reading came, or the board started if there was none. */
  readonly ageMs: number;
  /** How old that reading was when it came. */
  readonly lagMs: number;
  /** For how long the device has been able to deliver to this node. */
  readonly presentMs: number;
  readonly cache: { evidence?: Evidence };
}

/** Returns the age below which no metric of the device is missing. */
export function shortestAbsenceMs(row: DeviceRow): number {
  return (row.counts.errors > 0 ? LIMIT_AFTER_ERROR : LIMIT).ms;
}

/** Returns the age below which the evidence that was read before rules out that a metric is missing. */
export function earliestAbsenceMs(row: DeviceRow, lagMs: number, { evidence }: Absence["cache"]): number {
  if (evidence?.errors !== row.counts.errors) return 0;
  return limitMsOf(evidence) - (evidence.error ? lagMs : 0);
}

/** The summary follows "temperature of DEVICE". */
export function judgeAbsence(parts: WatchParts, absence: Absence): Finding | undefined {
  const [{ host, settings }, { row, metric, presentMs, cache }] = [parts, absence];
  // A board sends in order, so behind an error no older reading waits, and the last one counts with its true age.
  const ageOf = ({ error }: Evidence): number => absence.ageMs + (error ? absence.lagMs : 0);
  const [heard, newest, isBoard] = [host.heard(row.id), row.values[metric], row.model === undefined];
  const known = cache.evidence?.errors === row.counts.errors ? cache.evidence : undefined;
  if (heard === undefined || absence.ageMs < earliestAbsenceMs(row, absence.lagMs, cache)) return undefined;
  // A sleeper may send its readings only when it connects, so it is judged when it has said that it has sent all.
  if (row.sleep !== undefined && (row.sleep.hasWoken || host.presence(row.id) === "online")) return undefined;
  const device = { device: row.id, tags: row.tags ?? [], place: row.place ?? "" };
  const rules = settings().rules.filter(
    (rule) => matches(rule, device) && keyOfName(rule.metric ?? "") === keyOfName(metric),
  );
  const isMeasured = isNatural(metric, newest?.unit ?? "");
  if (!isBoard && !isMeasured && rules.length === 0) return undefined;
  cache.evidence = known?.newestMs === (newest?.timeMs ?? 0) ? known : readEvidence(parts, absence);
  const { pauseMs, isScheduled, isEven, isSuspect, repeats, error } = cache.evidence;
  const ageMs = ageOf(cache.evidence);
  // A battery app sends on change to save energy, so a steady pace is no promise that it will go on.
  const mayRest = row.sleep !== undefined && error === undefined && !cache.evidence.repeatsAtPace;
  const limitMs =
    Math.max(limitMsOf(cache.evidence), mayRest ? NO_RHYTHM_MS : 0) +
    (error ? 0 : uploadLagMsOf(row, cache.evidence));
  if (ageMs < limitMs || presentMs < graceMsOf(cache.evidence)) return undefined;
  const outlivedMs = ageMs - (host.clock.monotonicMs() - (heard.aliveMs ?? heard.atMs));
  // A device with a last will is alive for as long as it is online.
  const isAlive =
    host.presence(row.id) === "online"
      ? outlivedMs > 2 * pauseMs || (repeats && heard.limitMs === Number.POSITIVE_INFINITY)
      : outlivedMs >= limitMs;
  if (!isAlive) return undefined;
  const lastMs = host.clock.wallMs() - ageMs;
  const isMute = isBoard && Object.values(row.values).every(({ timeMs }) => timeMs <= lastMs + limitMs / 2);
  const hasFailed =
    error &&
    (isEven ||
      (isSuspect && (isMeasured || rules.length > 0)) ||
      (PART_GONE.test(error.name) && (isMute || newest === undefined)));
  const isExpected = isMeasured || isMute || (rules.length > 0 && (isBoard || repeats));
  // A rule that selects this device counts on a value that the device has declared.
  const neverCame = newest === undefined && rules.some(hasSelector) && ageMs >= FIRST_READING_MS;
  if (!hasFailed && !neverCame && !(isExpected && (isScheduled || (isMute && isEven && repeats))))
    return undefined;
  return {
    code: "READING_STALE",
    severity: hasFailed || isMute ? "error" : "warning",
    summary: newest === undefined ? "has never been reported" : "is no longer being reported",
    sinceMs: Math.round(lastMs),
    // If no other device has the value either, its rules have said so already.
    ...(neverCame && !hasFailed && { follows: rules.map(({ name }) => `idle ${name}`) }),
    ...(hasFailed && {
      cause: `The device is online, but its driver has reported ${error.name} (${error.text?.split(":")[0]}).`,
    }),
  };
}

/** Returns how long the last readings had waited on a device that uploads them in batches. */
function uploadLagMsOf({ late }: DeviceRow, { newestMs }: Evidence): number {
  const { fromMs = 0, storedMs = 0 } = late?.at(-1) ?? {};
  return storedMs < newestMs ? 0 : Math.min(storedMs - fromMs, UPLOAD_LAG_MS_MAX);
}

/** Returns how soon after a reading an error must come to explain that the next one is missing. */
function dueMsOf(pauseMs: number): number {
  return Math.max(LIMIT.ms, 3 * pauseMs);
}

function limitMsOf({ pauseMs, slowestMs, isEven, isSuspect, error }: Evidence): number {
  if (isSuspect) return dueMsOf(pauseMs);
  const { pauses, ms } = error !== undefined && isEven ? LIMIT_AFTER_ERROR : LIMIT;
  return Math.max(ms, pauses * pauseMs, error === undefined ? 3 * slowestMs : 0);
}

/**
 * Returns the time that a device gets for its next reading after an outage or a restart of the gateway. If
 * its driver has reported an error, one more missed reading confirms it.
 */
function graceMsOf({ pauseMs, isEven, error }: Evidence): number {
  return Math.max(MINUTE_MS, (error !== undefined && isEven ? 1.2 : 3) * pauseMs);
}

function readEvidence({ host }: WatchParts, { row, metric, ageMs }: Absence): Evidence {
  const [newestMs, { errors }] = [row.values[metric]?.timeMs ?? 0, row.counts];
  const query = {
    device: row.id,
    metric,
    toMs: newestMs + 1,
    resolution: "raw",
    limit: CADENCE_READINGS,
  } as const;
  let cadence = cadenceOf([]);
  for (const spanMs of SPANS_MS) {
    const { points } = host.history.newest(host.state, { ...query, fromMs: Math.max(newestMs - spanMs, 0) });
    cadence = cadenceOf(points);
    if (points.length === CADENCE_READINGS) break;
  }
  const fromMs = Math.min(newestMs || Number.POSITIVE_INFINITY, host.clock.wallMs() - ageMs);
  // An error explains the absence only if it came when the next reading was due, or soon after the start.
  const dueMs = newestMs === 0 || cadence.isEven ? dueMsOf(cadence.pauseMs) : ageMs;
  const search = { device: row.id, type: "error", limit: ERRORS_MAX } as const;
  // A part can also fail while its board is off.
  const startMs = row.boots.find(({ boot }) => boot === row.helloBoot)?.originMs ?? fromMs;
  const timesMs = startMs > newestMs || newestMs > host.clock.wallMs() ? [fromMs, startMs] : [fromMs];
  const entries = (errors === 0 ? [] : timesMs).flatMap(
    (ms) => searchLogs(host.state, { ...search, fromMs: Math.floor(ms), toMs: ms + dueMs }).entries,
  );
  const error = entries.find(({ name }) => PART_ERROR.test(name));
  const { isEven, isNew, medianMs } = cadence;
  const isSuspect =
    !isEven &&
    entries.some(
      ({ name, timeMs }) =>
        (isNew ? PART_ERROR : PART_GONE).test(name) && timeMs - newestMs <= dueMsOf(medianMs),
    );
  return { ...cadence, ...(isSuspect && { pauseMs: medianMs }), newestMs, errors, error, isSuspect };
}

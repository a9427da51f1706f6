/** Computes the times of a schedule. A local time that daylight saving time repeats counts once. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { timeOfLocal, timesOfLocal, WEEKDAYS, zoneOffsetMs } from "../../../../core/time-zone.ts";
import type { Start } from "../../../../model/service/automations.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { sunTimesOf } from "../../expressions/sun.ts";
import { type DayTime, msOfDay, readTime } from "./settings.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** The sun rises and sets everywhere within this many days. */
const EMPTY_DAYS_MAX = 370;
/** No offset moves a time to before this local time of the previous day. */
const SETTLED_MS = 9 * 3_600_000;
/** A skipped hour passes this much faster. So even two such hours fit into the last minute before them. */
const SKIPPED_SPEED = 150;

export interface Surroundings {
  readonly location?: GatewayHost["location"];
  /** The value of each expression in `at`. */
  readonly values?: ReadonlyMap<string, Value | undefined>;
}

/** Yields the scheduled times after a time, and infinity if there are no more. */
export function* timesAfter(
  { at = [], everyMinutes, days = WEEKDAYS }: Start,
  zone: string | undefined,
  afterMs: number,
  surroundings: Surroundings = {},
): Generator<number, never> {
  const entries = at.map(readTime);
  const mayCrossDays = entries.some(({ sun, expression }) => sun ?? expression);
  let dayMs = (Math.floor((afterMs + zoneOffsetMs(zone, afterMs)) / DAY_MS) - Number(mayCrossDays)) * DAY_MS;
  let times: number[] = [];
  for (let lastMs = afterMs; dayMs - lastMs < EMPTY_DAYS_MAX * DAY_MS; dayMs += DAY_MS) {
    if (!days.some((one) => one === WEEKDAYS[new Date(dayMs).getUTCDay()])) continue;
    times.push(...entries.map((entry) => timeOn(dayMs, entry, zone, surroundings)));
    if (everyMinutes !== undefined) {
      const endMs = timeOfLocal(zone, dayMs + DAY_MS);
      for (let timeMs = timeOfLocal(zone, dayMs); timeMs < endMs; timeMs += everyMinutes * MINUTE_MS)
        times.push(timeMs);
    }
    times = [...new Set(times)].filter((timeMs) => timeMs > lastMs).sort((a, b) => a - b);
    for (const timeMs of times) {
      if (mayCrossDays && timeMs > timeOfLocal(zone, dayMs + SETTLED_MS)) break;
      lastMs = timeMs;
      yield timeMs;
    }
  }
  for (;;) yield Number.POSITIVE_INFINITY;
}

/** Returns the time since midnight for a string such as `06:30` or a number of hours, and otherwise NaN. */
export function msOfValue(value: Value | undefined): number {
  if (typeof value !== "number") return msOfDay(String(value));
  return value >= -12 && value <= 36 ? Math.round(value * 60) * MINUTE_MS : Number.NaN;
}

/** Returns NaN if the day has no such time. */
function timeOn(
  dayMs: number,
  { sun, expression, offsetMs }: DayTime,
  zone: string | undefined,
  { location, values }: Surroundings,
): number {
  if (sun !== undefined)
    return ((location && sunTimesOf(location, zone, dayMs)[sun]) ?? Number.NaN) + offsetMs;
  const localMs = dayMs + offsetMs + (expression === undefined ? 0 : msOfValue(values?.get(expression)));
  return Number.isNaN(localMs) ? localMs : (timesOfLocal(zone, localMs)[0] ?? timeOfSkipped(zone, localMs));
}

/** The times that daylight saving time skips keep their order, just before the clocks change. */
function timeOfSkipped(zone: string | undefined, localMs: number): number {
  for (let endMs = Math.ceil(localMs / MINUTE_MS) * MINUTE_MS; ; endMs += MINUTE_MS) {
    const [changeMs] = timesOfLocal(zone, endMs);
    if (changeMs !== undefined) return changeMs - Math.ceil((endMs - localMs) / SKIPPED_SPEED);
  }
}

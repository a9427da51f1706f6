/** The times of sunrise and sunset at the site, and the sun's height. The package suncalc computes them. */
import { getPosition, getTimes } from "suncalc";
import { timeOfLocal } from "../../../core/time-zone.ts";
import type { SiteLocation } from "../../../model/site-location.ts";

/** The times are whole minutes, in milliseconds since 1970. A polar day or night has none. */
export interface SunTimes {
  readonly sunrise?: number;
  readonly sunset?: number;
  readonly isAlwaysUp: boolean;
}

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/** Returns the times around the noon of the day that has this local time. The sun may set after midnight. */
export function sunTimesOf(location: SiteLocation, timeZone: string | undefined, localMs: number): SunTimes {
  const noonMs = timeOfLocal(timeZone, (Math.floor(localMs / DAY_MS) + 0.5) * DAY_MS);
  const { sunrise, sunset, alwaysUp } = getTimes(new Date(noonMs), location.latitude, location.longitude);
  const minuteOf = (date: Date): number => Math.round(date.getTime() / MINUTE_MS) * MINUTE_MS;
  return {
    ...(sunrise && { sunrise: minuteOf(sunrise) }),
    ...(sunset && { sunset: minuteOf(sunset) }),
    isAlwaysUp: alwaysUp === true,
  };
}

/** Returns the sun's height above the horizon in degrees. It is negative at night. */
export function sunElevationAt({ latitude, longitude }: SiteLocation, timeMs: number): number {
  return getPosition(new Date(timeMs), latitude, longitude).altitude;
}

/** The values of hour(), sunset() and the other functions that depend only on the time and the place. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { WEEKDAYS, zoneOffsetMs } from "../../../core/time-zone.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { ClockKind } from "./functions.ts";
import { hoursOf } from "./quantities.ts";
import { sunElevationAt, sunTimesOf } from "./sun.ts";

type Place = Pick<GatewayHost, "timeZone" | "location">;

const DAY_MS = 86_400_000;
/** The hours of the day that each site last asked for. */
const sunDays = new WeakMap<
  Place,
  { readonly dayMs: number; readonly sunrise: number; readonly sunset: number }
>();

/** Returns undefined for the sun at a site without a location, and for random(), which a formula draws. */
export function clockValueAt(kind: ClockKind, place: Place, timeMs: number): Value | undefined {
  if (kind === "random") return undefined;
  if (kind === "now") return Math.floor(timeMs / 1000);
  if (kind === "sunElevation") return place.location && sunElevationAt(place.location, timeMs);
  const local = new Date(timeMs + zoneOffsetMs(place.timeZone, timeMs));
  switch (kind) {
    case "hour":
      return local.getUTCHours() + local.getUTCMinutes() / 60;
    case "second":
      return local.getUTCSeconds();
    case "time":
      return local.toISOString().slice(11, 16);
    case "date":
      return local.toISOString().slice(0, 10);
    case "weekday":
      return WEEKDAYS[local.getUTCDay()];
    case "day":
      return local.getUTCDate();
    case "month":
      return local.getUTCMonth() + 1;
    default:
      return sunHourOf(kind, place, Math.floor(local.getTime() / DAY_MS) * DAY_MS);
  }
}

/** A polar day lasts from 0 to 24, and a polar night from 24 to 0. So comparisons with hour() stay right. */
function sunHourOf(kind: "sunrise" | "sunset", place: Place, dayMs: number): number | undefined {
  const { location, timeZone } = place;
  if (location !== undefined && sunDays.get(place)?.dayMs !== dayMs) {
    const { sunrise, sunset, isAlwaysUp } = sunTimesOf(location, timeZone, dayMs);
    const isNight = !isAlwaysUp && (sunrise ?? sunset) === undefined;
    const hourOf = (timeMs: number | undefined, inPolarDay: number): number => {
      if (timeMs === undefined) return isNight ? 24 - inPolarDay : inPolarDay;
      return hoursOf((timeMs + zoneOffsetMs(timeZone, timeMs) - dayMs) / 1000);
    };
    sunDays.set(place, { dayMs, sunrise: hourOf(sunrise, 0), sunset: hourOf(sunset, 24) });
  }
  return sunDays.get(place)?.[kind];
}

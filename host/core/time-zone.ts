/**
 * Converts between times and the local time of an IANA time zone. A *local time* is what the zone's clocks
 * show, as the milliseconds since 1970 at which UTC shows the same. An undefined zone is the machine's.
 */

const DAY_MS = 86_400_000;
/** A formatter takes a millisecond to make, so the last one is kept. */
let last: { readonly zone: string; readonly format: Intl.DateTimeFormat } | undefined;

/** In the order of Date's getUTCDay(). */
export const WEEKDAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"] as const;

/** Returns whether the name is one of the IANA database, such as Europe/Berlin. */
export function isTimeZone(name: string): boolean {
  try {
    // Intl also accepts a fixed offset such as +01:00, which would miss daylight saving time.
    return /^[A-Za-z]/.test(name) && formatOf(name) !== undefined;
  } catch {
    return false;
  }
}

/** Returns the zone's name. The first call loads the time zone database, which takes memory. */
export function nameOfZone(zone: string | undefined): string {
  return zone ?? new Intl.DateTimeFormat().resolvedOptions().timeZone ?? "UTC";
}

/** Returns how far the zone's clocks are ahead of UTC at that time. */
export function zoneOffsetMs(zone: string | undefined, timeMs: number): number {
  if (zone === undefined) return 0 - new Date(timeMs).getTimezoneOffset() * 60_000;
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /GMT([+-])(\d+):(\d+)(?::(\d+))?$/.exec(formatOf(zone).format(timeMs)) ?? [];
  return (sign === "-" ? -1000 : 1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
}

/**
 * Returns the times at which the zone's clocks show the local time, the earliest first. There are two in the
 * hour that is repeated when daylight saving time ends, and none in the hour that is skipped when it begins.
 */
export function timesOfLocal(zone: string | undefined, localMs: number): readonly number[] {
  const offsets = new Set([-DAY_MS, DAY_MS].map((awayMs) => zoneOffsetMs(zone, localMs + awayMs)));
  return [...offsets]
    .map((offsetMs) => localMs - offsetMs)
    .filter((timeMs) => timeMs + zoneOffsetMs(zone, timeMs) === localMs);
}

/** Returns the first time at which the zone's clocks show the local time. A skipped time is moved forward. */
export function timeOfLocal(zone: string | undefined, localMs: number): number {
  return timesOfLocal(zone, localMs)[0] ?? localMs - zoneOffsetMs(zone, localMs - DAY_MS);
}

function formatOf(zone: string): Intl.DateTimeFormat {
  if (last?.zone !== zone)
    last = {
      zone,
      format: new Intl.DateTimeFormat("en-US", {
        timeZone: zone,
        hour: "numeric",
        timeZoneName: "longOffset",
      }),
    };
  return last.format;
}

/** Local time. */
import * as sdk from "tardigrade/firmware";

/**
 * The time of day in a time zone. The zone is a POSIX TZ rule, which is the last line of the zone's file in
 * /usr/share/zoneinfo, such as "CET-1CEST,M3.5.0,M10.5.0/3" or "IST-5:30".
 */
export class LocalTime {
  private readonly time: sdk.LocalTime;

  /** @setup */
  constructor(zone: string) {
    this.time = new sdk.LocalTime(zone);
    if (this.time.status < 0) throw new RangeError('The zone must be a POSIX TZ rule, such as "IST-5:30".');
  }
  /** Changes the zone. An invalid rule changes nothing, and gives false. */
  setZone(zone: string): boolean {
    return this.time.setZone(zone) === 0;
  }
  /** Minutes since local midnight. It is undefined until a gateway or `setClock()` has given the time. */
  get minuteOfDay(): number | undefined {
    const { minuteOfDay } = this.time;
    return minuteOfDay < 0 ? undefined : minuteOfDay;
  }
  /** The local days since 1 January 1970, or undefined while the time is unknown. */
  get day(): number | undefined {
    const { weekday } = this.time;
    const utcDay = Math.floor(sdk.wallMs() / 86_400_000);
    // The local day is at most one away, and 1 January 1970 was a Thursday.
    return weekday < 0 ? undefined : utcDay + ((weekday + 11 - (utcDay % 7)) % 7) - 1;
  }
  /** The local weekday from 0 for Sunday to 6 for Saturday, or undefined while the time is unknown. */
  get weekday(): number | undefined {
    const { weekday } = this.time;
    return weekday < 0 ? undefined : weekday;
  }
}

/** The local time of day at the board's location. */
import { TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";
import { Text } from "./text-buffer";
import { TimeZone } from "./time-zone";

const DAY_MINUTES: i32 = 1440;

/**
 * An origin is a clock's time at uptime 0. Only the keeper of time in `tardigrade/app` changes these, so the
 * optimizer removes them from any other app.
 */
let hasKeeper = false;
let appOrigin: f64 = 0;
let keptOrigin: f64 = 0;

/** Returns `now()` as milliseconds since 1970, or 0 if no gateway has sent the time since this boot. */
export function wallMs(): f64 {
  return keptOrigin == 0 ? tardi.wall_ms() : Math.round(keptOrigin + uptimeMs());
}

/**
 * The time of day in a time zone. `zone` is a POSIX TZ rule, which is the last line of the zone's file in
 * /usr/share/zoneinfo: "CET-1CEST,M3.5.0,M10.5.0/3", "EST5EDT,M3.2.0,M11.1.0" or "IST-5:30". For other forms,
 * such as "Europe/Berlin" or "UTC+1", `status` is -ARGUMENT.
 */
export class LocalTime {
  private readonly zone: TimeZone = new TimeZone();
  status: i32 = -ARGUMENT;

  constructor(zone: string) {
    this.setZone(new Text(TEXT_VALUE_BYTES_MAX).text(zone));
  }
  /** Changes the time zone. Returns 0, or -ARGUMENT for an invalid rule, which leaves the zone unchanged. */
  setZone(zone: Text): i32 {
    if (!this.zone.parse(zone)) return -ARGUMENT;
    this.status = 0;
    return 0;
  }
  /** Minutes since local midnight (0 to 1439), or -1 if the time or the zone is unknown. */
  get minuteOfDay(): i32 {
    const minutes = this.minutes();
    return minutes < 0 ? -1 : minutes % DAY_MINUTES;
  }
  /** The local weekday, from 0 for Sunday to 6 for Saturday, or -1 if the time or the zone is unknown. */
  get weekday(): i32 {
    const minutes = this.minutes();
    return minutes < 0 ? -1 : (minutes / DAY_MINUTES + 4) % 7;
  }

  private minutes(): i32 {
    const ms = wallMs();
    if (ms == 0 || this.status < 0) return -1;
    const utc = <i32>(<i64>ms / 60_000);
    return utc + this.zone.offsetAt(utc);
  }
}

/**
 * Sets the board's clock to `ms` since 1970, for example from a DS3231 or a GPS receiver. It counts until a
 * gateway sends the time, and gives readings that wait in flash their true times after a power cut. Returns
 * 0, or -ARGUMENT for NaN or a time before 2020.
 */
export function setClock(ms: f64): i32 {
  const status = tardi.clock_set(ms);
  if (hasKeeper && status == 0) appOrigin = ms - <f64>tardi.exact_us() / 1000;
  return status;
}

/** Returns the origin of the system's clock, which is the gateway's or else the app's, or 0 if it has none. */
export function systemOriginMs(): f64 {
  const ms = tardi.wall_ms();
  return ms == 0 ? 0 : ms - uptimeMs();
}

/** Returns the origin of the last `setClock()`. */
export function appOriginMs(): f64 {
  return appOrigin;
}

/** Makes `wallMs()` count from this origin, whatever a gateway says. With 0, it shows the system's clock. */
export function keepOrigin(originMs: f64): void {
  hasKeeper = true;
  keptOrigin = originMs;
}

function uptimeMs(): f64 {
  return <f64>tardi.now_us() / 1000;
}

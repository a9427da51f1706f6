/** The time of day where the board stands. */
import { TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";
import { Text } from "./text-buffer";
import { TimeZone } from "./time-zone";

const DAY_MINUTES: i32 = 1440;

/** Milliseconds since 1970 at `now()`; 0 until a gateway has told the time after this boot. */
export function wallMs(): f64 {
  return tardi.wall_ms();
}

/**
 * `zone` is the last line of its file in /usr/share/zoneinfo: "CET-1CEST,M3.5.0,M10.5.0/3",
 * "EST5EDT,M3.2.0,M11.1.0", "IST-5:30". `status` is -ARGUMENT for others, as "Europe/Berlin" or "UTC+1".
 */
export class LocalTime {
  private readonly zone: TimeZone = new TimeZone();
  status: i32 = -ARGUMENT;

  constructor(zone: string) {
    this.setZone(new Text(TEXT_VALUE_BYTES_MAX).text(zone));
  }
  /** 0, or -ARGUMENT, and then the zone stays. */
  setZone(zone: Text): i32 {
    if (!this.zone.parse(zone)) return -ARGUMENT;
    this.status = 0;
    return 0;
  }
  /** 0 to 1439; -1 without a time or a zone. */
  get minuteOfDay(): i32 {
    const minutes = this.minutes();
    return minutes < 0 ? -1 : minutes % DAY_MINUTES;
  }
  /** 0 for Sunday to 6; -1 without a time or a zone. */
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

/** Local time. The gateway sends the offsets of the site's time zone for ten years, and the board keeps them. */
import * as sdk from "tardigrade/firmware";
import { setFactWord } from "../library/primitives";
import { digestOf, ZONE } from "./app-data.ts";
import { CONTENTS_AT, numberAt, onRequest } from "./requests.ts";
import { SavedBytes } from "./saved-bytes.ts";

/** The date and the time of day at some place. Each is undefined while the time or the zone is unknown. */
export interface LocalClock {
  /** The days since 1 January 1970. It rises at local midnight. */
  readonly day: number | undefined;
  readonly minuteOfDay: number | undefined;
  /** It is 0 for Sunday, and 6 for Saturday. */
  readonly weekday: number | undefined;
}

const DAY_MINUTES = 1440;
const ZONE_WORD = 2;
const OFFSET_BYTES = 6;
let shared: SiteTime | undefined;

/**
 * Returns the local time in the site's `timeZone`, which the board keeps in flash from its first connection on. After a
 * power cut, the time comes from a gateway or from `setClock()`. It needs the capability `storage`.
 * @setup
 */
export function siteTime(): LocalClock {
  shared ??= new SiteTime();
  return shared;
}

class SiteTime implements LocalClock {
  private readonly saved = new SavedBytes("#zone");

  constructor() {
    this.tell();
    onRequest(ZONE, 0, (message, length) => {
      const offsets = message.slice(CONTENTS_AT, length);
      this.saved.save(offsets);
      this.tell();
    });
  }

  get day(): number | undefined {
    const minutes = this.minutes();
    return minutes === undefined ? undefined : Math.floor(minutes / DAY_MINUTES);
  }
  get minuteOfDay(): number | undefined {
    const minutes = this.minutes();
    return minutes === undefined ? undefined : minutes % DAY_MINUTES;
  }
  get weekday(): number | undefined {
    const { day } = this;
    return day === undefined ? undefined : (day + 4) % 7;
  }

  private tell(): void {
    const { bytes } = this.saved;
    setFactWord(ZONE_WORD, (bytes && digestOf(bytes, bytes.length)) || 1);
  }

  private minutes(): number | undefined {
    const { bytes } = this.saved;
    const utc = Math.floor(sdk.wallMs() / 60_000);
    if (bytes === undefined || utc === 0) return undefined;
    let offset = 0;
    for (let at = 0; at < bytes.length && numberAt(bytes, at, 4) <= utc; at += OFFSET_BYTES)
      offset = numberAt(bytes, at + 4, 2) - DAY_MINUTES;
    return utc + offset;
  }
}

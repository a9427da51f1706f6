/** Sensors. This is Aosong's DHT11. */
import { PartError } from "../buses/attempts.ts";
import { PulsePart } from "../buses/pulse-part.ts";
import { celsiusWithin } from "./range.ts";
import { untilUptime, uptimeMs } from "./warm-up.ts";

const START_SIGNAL_US = 19_000;
const SAMPLING_PERIOD_MS = 2000;
/** The part answers with what it measured at the request before. An answer that is older than this is discarded. */
const AGE_MS_MAX = 5000;
/** Without this allowance, an app that measures every 2 s would fall further behind with each call. */
const JITTER_MS = 20;
/** The line is high once before the response signal, and once in it. */
const PULSES_BEFORE_DATA = 2;
/** A 0 is high for about 26 µs, and a 1 for 70. */
const ONE_US = 50;
const BELOW_ZERO = 0x80;
/** A DHT22 sends tenths in two bytes, so its first byte is at most 3. */
const HUMIDITY_MIN = 4;

/**
 * A thermometer and hygrometer on one pin. It needs the capability `pulses`, and blocks the app for 24 ms.
 * It measures from -40 to 80 °C, and is rated from -20 to 60.
 */
export class Dht11 {
  private readonly part: PulsePart;
  private lastMs = 0;
  private staleMs = 0;

  /** @setup */
  constructor(pin: number) {
    this.part = new PulsePart("dht11", pin);
  }
  /** Takes up to 4 s, and gives values that are at most 5 s old. A failure is reported, and gives undefined. */
  measure(): Promise<{ celsius: number; humidity: number } | undefined> {
    return this.part.attempt(async () => {
      let widthsUs: Uint8Array | undefined;
      while (widthsUs === undefined) {
        await untilUptime(this.lastMs + SAMPLING_PERIOD_MS - JITTER_MS);
        widthsUs = this.request();
      }
      const [percent, percentTenths, degrees, degreeTenths, checksum] = bytesOf(widthsUs);
      if (((percent + percentTenths + degrees + degreeTenths) & 0xff) !== checksum)
        throw new PartError("PART_DATA");
      if (percent < HUMIDITY_MIN) throw new PartError("PART_WRONG");
      if (percent > 100) throw new PartError("SENSOR_RANGE");
      const magnitude = degrees + (degreeTenths & ~BELOW_ZERO) / 10;
      return {
        celsius: celsiusWithin(degreeTenths & BELOW_ZERO ? -magnitude : magnitude, -40, 80),
        humidity: percent + percentTenths / 10,
      };
    });
  }

  /** Returns undefined for a stale answer. */
  private request(): Uint8Array | undefined {
    this.lastMs = uptimeMs();
    const isStale = this.lastMs >= this.staleMs;
    // A part that fails to answer may have lost its power.
    this.staleMs = 0;
    const widthsUs = this.part.read(START_SIGNAL_US, PULSES_BEFORE_DATA + 40);
    this.staleMs = this.lastMs + AGE_MS_MAX;
    return isStale ? undefined : widthsUs;
  }
}

function bytesOf(widthsUs: Uint8Array): number[] {
  const bytes = [0, 0, 0, 0, 0];
  for (let bit = 0; bit < 40; bit += 1) {
    if (widthsUs[PULSES_BEFORE_DATA + bit] > ONE_US) bytes[bit >> 3] |= 0x80 >> (bit & 7);
  }
  return bytes;
}

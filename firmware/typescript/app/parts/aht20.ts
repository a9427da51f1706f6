/** Sensors. This is Aosong's AHT20. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { I2cPart } from "../buses/i2c-part.ts";
import { crc8Of } from "./checksums.ts";
import { celsiusWithin } from "./range.ts";
import { untilUptime } from "./warm-up.ts";

const ADDRESS = 0x38;
const INITIALIZE = [0xbe, 0x08, 0x00];
const TRIGGER_MEASUREMENT = [0xac, 0x33, 0x00];
const BUSY = 0x80;
const CAL_ENABLE = 0x08;
const POWER_ON_MS = 100;
const INITIALIZE_MS = 10;
const MEASUREMENT_MS = 80;
/** Some parts take longer than the data sheet says. One that is still busy after these waits has failed. */
const WAITS_MAX = 3;
const FULL_SCALE = 0x10_0000;

/** A thermometer and hygrometer on I2C, for -40 to 85 °C. It warms itself if it measures more often than every 2 s. */
export class Aht20 {
  private readonly part: I2cPart;

  /** @setup */
  constructor(bus: sdk.I2c) {
    this.part = new I2cPart("aht20", bus, ADDRESS);
  }
  /** Usually takes 83 ms. A failure is reported, and gives undefined. */
  measure(): Promise<{ celsius: number; humidity: number } | undefined> {
    const { part } = this;
    return part.attempt(async () => {
      await untilUptime(POWER_ON_MS);
      if ((this.readStatus() & CAL_ENABLE) === 0) {
        part.write(INITIALIZE);
        await sdk.sleep(INITIALIZE_MS);
      }
      part.write(TRIGGER_MEASUREMENT);
      for (let waits = 0; waits < WAITS_MAX; waits += 1) {
        await sdk.sleep(MEASUREMENT_MS);
        if ((this.readStatus() & BUSY) === 0) break;
      }
      const data = part.read(7);
      if (crc8Of(data, 0, 6) !== data.getUint8(6)) throw new PartError("PART_DATA");
      if ((data.getUint8(0) & (BUSY | CAL_ENABLE)) !== CAL_ENABLE) throw new PartError("PART_DATA");
      const temperature = data.getUint32(2) & (FULL_SCALE - 1);
      // Zero would be -50 °C, which is outside the range. The part has restarted, and measured nothing.
      if (temperature === 0) throw new PartError("PART_DATA");
      return {
        celsius: celsiusWithin((200 * temperature) / FULL_SCALE - 50, -40, 85),
        humidity: (100 * (data.getUint32(1) >>> 12)) / FULL_SCALE,
      };
    });
  }

  private readStatus(): number {
    return this.part.read(1).getUint8(0);
  }
}

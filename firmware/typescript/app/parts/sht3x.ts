/** Sensors. This is Sensirion's SHT3x-DIS, in single shots without clock stretching. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { I2cPart } from "../buses/i2c-part.ts";
import { crc8Of } from "./checksums.ts";
import { celsiusWithin } from "./range.ts";
import { untilUptime } from "./warm-up.ts";

const SINGLE_SHOT_HIGH_REPEATABILITY = [0x24, 0x00];
const POWER_UP_MS = 2;
const MEASUREMENT_MS = 16;

/** An SHT30, SHT31 or SHT35 thermometer and hygrometer on I2C, at 0x44 (the default) or 0x45. */
export class Sht3x {
  private readonly part: I2cPart;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x44) {
    this.part = new I2cPart("sht3x", bus, address);
  }
  /** Takes 18 ms, and measures from -40 to 125 °C. A failure is reported, and gives undefined. */
  measure(): Promise<{ celsius: number; humidity: number } | undefined> {
    const { part } = this;
    return part.attempt(async () => {
      await untilUptime(POWER_UP_MS);
      part.write(SINGLE_SHOT_HIGH_REPEATABILITY);
      await sdk.sleep(MEASUREMENT_MS);
      const data = part.read(6);
      if (crc8Of(data, 0, 2) !== data.getUint8(2)) throw new PartError("PART_DATA");
      if (crc8Of(data, 3, 5) !== data.getUint8(5)) throw new PartError("PART_DATA");
      return {
        celsius: celsiusWithin(-45 + (175 * data.getUint16(0)) / 65_535, -40, 125),
        humidity: (100 * data.getUint16(3)) / 65_535,
      };
    });
  }
}

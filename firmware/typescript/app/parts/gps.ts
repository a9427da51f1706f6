/** Time, position and motion. This is the SDK's driver of GPS receivers, with each fix as a value. */
import type * as sdk from "tardigrade/firmware";
import { Gps as GpsDriver } from "tardigrade/firmware/drivers/gps";

/** A position. What the receiver left out is undefined. */
export interface Fix {
  /** In degrees. South and west are negative. */
  readonly latitude: number;
  readonly longitude: number;
  /** In metres above sea level. */
  readonly altitude: number | undefined;
  /** In metres a second. */
  readonly speed: number | undefined;
  /** In degrees from true north. */
  readonly course: number | undefined;
  /** In milliseconds since 1970, for `setClock()`. A date before 2020, as after a week rollover, is reported as PART_DATA. */
  readonly timeMs: number | undefined;
  readonly satellites: number;
}

/** A satellite receiver that sends NMEA sentences, usually at 9,600 baud. A silence of 5 s is reported. */
export class Gps {
  private readonly driver: GpsDriver;

  /** @setup */
  constructor(uart: sdk.Uart) {
    this.driver = new GpsDriver(uart);
  }
  /** The present position, or undefined while the receiver has none or is silent. */
  get fix(): Fix | undefined {
    return this.driver.hasFix ? fixOf(this.driver) : undefined;
  }
  /** Calls `callback` for each new position, usually once a second. @setup */
  onFix(callback: (fix: Fix) => void): void {
    this.driver.onFix(() => callback(fixOf(this.driver)));
  }
}

function fixOf(driver: GpsDriver): Fix {
  return {
    latitude: driver.latitude,
    longitude: driver.longitude,
    altitude: known(driver.altitude),
    speed: known(driver.speed),
    course: known(driver.course),
    timeMs: known(driver.timeMs),
    satellites: driver.satellites,
  };
}

function known(value: number): number | undefined {
  return Number.isNaN(value) ? undefined : value;
}

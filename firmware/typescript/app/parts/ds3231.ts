/** Time, position and motion. This is the SDK's driver of the DS3231 without status codes. */
import * as sdk from "tardigrade/firmware";
import { Ds3231 as Ds3231Driver } from "tardigrade/firmware/drivers/ds3231";
import { timeKeeper } from "../time-keeper.ts";

const ADDRESS = 0x68;

/** A clock with a battery on I2C, which keeps UTC. A failure is reported, and gives undefined or false. */
export class Ds3231 {
  private readonly driver: Ds3231Driver;

  /** @setup */
  constructor(bus: sdk.I2c) {
    this.driver = new Ds3231Driver(bus);
  }
  /**
   * Returns the milliseconds since 1970, for `setClock()`. It fails if the clock was never set, or stopped.
   */
  read(): number | undefined {
    const ms = this.driver.read();
    return Number.isNaN(ms) ? undefined : ms;
  }
  /** Sets the clock to a time in the years 2000 to 2099, and cancels its alarm. */
  write(ms: number): boolean {
    return this.succeeded(this.driver.write(ms));
  }
  /**
   * Gives the board this clock's time, which a gateway with a wrong clock cannot change. A gateway that agrees, or whose
   * clock is synchronised, corrects this clock.
   * @setup
   */
  keepTime(): void {
    timeKeeper().useChip(this);
  }
  /** Releases the pin SQW, and pulls it low after a time from 2 seconds to 27 days. */
  wakeAfter(seconds: number): boolean {
    return this.succeeded(this.driver.wakeAfter(seconds));
  }

  /** The driver reports only what fails in a read. */
  private succeeded(status: number): boolean {
    if (status < 0 && status !== this.driver.status) sdk.reportError(-status, "ds3231", ADDRESS);
    return status >= 0;
  }
}

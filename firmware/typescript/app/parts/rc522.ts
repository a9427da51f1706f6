/** Card readers. This is the SDK's driver of the RC522, with the identifier as a string. */
import * as sdk from "tardigrade/firmware";
import { Rc522 as Rc522Driver } from "tardigrade/firmware/drivers/rc522";
import { turnsOf } from "../buses/turns.ts";
import { succeeded } from "./status.ts";

/** An RFID reader on SPI, in mode 0. An identifier can be copied, so it does not prove who holds a card. */
export class Rc522 {
  private readonly driver: Rc522Driver;

  /** @setup */
  constructor(bus: sdk.Spi) {
    this.driver = new Rc522Driver(bus);
  }
  /**
   * Looks for a card for 90 ms. `uid` has 8, 14 or 20 hexadecimal digits, or is undefined without a card. A
   * failure is reported, and gives undefined.
   */
  async read(): Promise<{ uid: string | undefined } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    const status = await driver.read();
    if (status !== -sdk.PART_BUSY) turnsOf(driver).pass();
    if (!succeeded(status, "rc522")) return undefined;
    return { uid: driver.uid.length > 0 ? driver.uid.toString() : undefined };
  }
}

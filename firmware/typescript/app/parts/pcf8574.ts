/** Pin expanders. This is the PCF8574, whose only register is its port. */
import * as sdk from "tardigrade/firmware";
import { I2cPart } from "../buses/i2c-part.ts";

/**
 * Eight pins on I2C, at 0x20 (the default) to 0x27, or 0x38 to 0x3f for a PCF8574A. A high pin is only pulled
 * up, and serves as an input. All begin high, and go high when the app stops, so connect only loads that are on
 * at the low level. A failure is reported, and gives undefined or false.
 */
export class Pcf8574 {
  private readonly part: I2cPart;
  private port = 0xff;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x20) {
    this.part = new I2cPart("pcf8574", bus, address);
    // It has no registers, and takes each byte as its port.
    bus.releaseWhenStopped(address, 0xff, 0xff);
  }
  /** Sets a pin from 0 to 7. If that fails, the next call that reaches the part sets it. */
  write(pin: number, level: "low" | "high"): boolean {
    if (!checkPin(pin)) return false;
    this.port = level === "high" ? this.port | (1 << pin) : this.port & ~(1 << pin);
    return this.readAll() !== undefined;
  }
  read(pin: number): "low" | "high" | undefined {
    const levels = checkPin(pin) ? this.readAll() : undefined;
    if (levels === undefined) return undefined;
    return levels & (1 << pin) ? "high" : "low";
  }
  /** Returns the levels of all pins, with P0 in the lowest bit. */
  readAll(): number | undefined {
    // The port is written each time, because the part may have lost its power.
    return this.part.attemptNow(() => this.part.writeRead([this.port], 1).getUint8(0));
  }
}

function checkPin(pin: number): boolean {
  const exists = (pin & 7) === pin;
  if (!exists) sdk.reportError(sdk.ARGUMENT, "pcf8574");
  return exists;
}

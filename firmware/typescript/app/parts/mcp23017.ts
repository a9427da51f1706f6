/** Pin expanders. This is the SDK's driver of the MCP23017 without status codes. */
import type * as sdk from "tardigrade/firmware";
import { Mcp23017 as Mcp23017Driver } from "tardigrade/firmware/drivers/mcp23017";
import { succeeded } from "./status.ts";

/**
 * Sixteen pins on I2C, at 0x20 (the default) to 0x27. GPA0 is pin 0, and GPB0 is pin 8. All begin as inputs
 * with a pull-up. When the app stops, its outputs float, as they do at power-on. A failure is reported, and
 * gives undefined or false.
 */
export class Mcp23017 {
  private readonly driver: Mcp23017Driver;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x20) {
    this.driver = new Mcp23017Driver(bus, address);
  }
  /** Makes a pin an output with this level. */
  write(pin: number, level: "low" | "high"): boolean {
    return succeeded(this.driver.write(pin, level === "high"), "mcp23017");
  }
  /** Makes a pin an input, by default with a pull-up. */
  release(pin: number, hasPullUp = true): boolean {
    return succeeded(this.driver.release(pin, hasPullUp), "mcp23017");
  }
  read(pin: number): "low" | "high" | undefined {
    const level = this.driver.read(pin);
    if (!succeeded(level, "mcp23017")) return undefined;
    return level === 1 ? "high" : "low";
  }
  /** Returns the levels of all pins, with pin 0 in the lowest bit. */
  readAll(): number | undefined {
    const levels = this.driver.readAll();
    return levels < 0 ? undefined : levels;
  }
}

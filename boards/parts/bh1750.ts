/**
 * Rohm BH1750FVI on I2C: its one-time modes of high resolution. Other modes are not modelled, and refused.
 */
import { checkOptionsOrWarn } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";

const POWER_DOWN = 0x00;
const POWER_ON = 0x01;
const COUNTS_A_LUX = new Map([
  [0x20, 1.2],
  [0x21, 2.4],
]);
const MEASURE_NS = 180 * MS;

export class Bh1750 implements Part {
  readonly title = "BH1750";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  lux = 300;
  #result = 0;
  #sending: number[] = [];
  #abort = (): void => {};

  constructor(options: I2cPins & { readonly address?: number }) {
    checkOptionsOrWarn("parts", options, { sda: "number", scl: "number", address: "number" });
    this.i2c = new I2cTarget(options, options.address ?? 0x23, {
      begin: () => {
        this.#sending = [this.#result >> 8, this.#result & 0xff];
        return true;
      },
      write: (command) => this.#command(command),
      read: () => this.#sending.shift() ?? 0xff,
    });
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#abort();
    this.#result = 0;
  }

  #command(command: number): boolean {
    const scale = COUNTS_A_LUX.get(command);
    this.#abort();
    if (scale === undefined) return command === POWER_DOWN || command === POWER_ON;
    this.#abort = this.leads.sda.time.after(MEASURE_NS, () => {
      this.#result = counts(this.lux * scale);
    });
    return true;
  }
}

/** The PCF8574 on I2C, with its quasi-bidirectional pins and its interrupt output. */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { Lead } from "./wire.ts";

export class Pcf8574 implements Part {
  readonly title = "PCF8574";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"] & { readonly int?: Lead };
  #port = 0xff;
  #grounded = 0;
  /** The levels at the last read or write. INT is low while the pins differ from them. */
  #seen = 0xff;

  constructor(options: I2cPins & { readonly address?: number; readonly int?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number", int: "number" });
    this.i2c = new I2cTarget(options, options.address ?? 0x20, {
      begin: () => true,
      write: (byte) => {
        this.#port = byte;
        this.#sample();
        return true;
      },
      read: () => this.#sample(),
    });
    const { int } = options;
    this.leads = { ...this.i2c.leads, ...(int !== undefined && { int: new Lead(int, { pullUp: true }) }) };
  }

  /** A bit set of the pins that are high. P0 is the lowest bit. */
  get levels(): number {
    return this.#port & ~this.#grounded;
  }
  /** A bit set of the pins that a switch connects to ground. */
  get grounded(): number {
    return this.#grounded;
  }
  set grounded(pins: number) {
    this.#grounded = pins;
    this.leads.int?.drive(this.levels === this.#seen ? undefined : 0);
  }

  show(): readonly string[] {
    return [`levels ${this.levels.toString(2).padStart(8, "0")}`];
  }

  reset(): void {
    this.i2c.reset();
    this.#port = 0xff;
    this.#sample();
  }

  #sample(): number {
    this.#seen = this.levels;
    this.leads.int?.drive(undefined);
    return this.#seen;
  }
}

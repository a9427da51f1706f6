/** Rohm BH1750FVI on I2C, with all its modes and its measurement time register. */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";

const POWER_DOWN = 0x00;
const POWER_ON = 0x01;
const RESET = 0x07;
const MODES = [0x10, 0x11, 0x13, 0x20, 0x21, 0x23];
const CONTINUOUSLY = 0x10;
const H_RESOLUTION_2 = 1;
const L_RESOLUTION = 3;
const MTREG_HIGH = 0x40;
const MTREG_LOW = 0x60;
const MTREG_DEFAULT = 69;

export class Bh1750 implements Part {
  readonly title = "BH1750";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  lux = 300;
  /** How long a measurement at high resolution takes. 180 is the data sheet's maximum, and 120 is typical. */
  measureMs = 180;
  #mtreg = MTREG_DEFAULT;
  #isOn = false;
  /** The mode in which it measures continuously, once the first result is there. */
  #repeated: number | undefined;
  #result = 0;
  #sending: number[] = [];
  #abort = (): void => {};

  constructor(options: I2cPins & { readonly address?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number" });
    this.i2c = new I2cTarget(options, options.address ?? 0x23, {
      begin: () => {
        if (this.#repeated !== undefined) this.#measure(this.#repeated);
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
    this.#command(POWER_DOWN);
    this.#mtreg = MTREG_DEFAULT;
    this.#result = 0;
  }

  #command(command: number): boolean {
    if ((command & 0xf8) === MTREG_HIGH) this.#mtreg = ((command & 7) << 5) | (this.#mtreg & 0x1f);
    else if ((command & 0xe0) === MTREG_LOW) this.#mtreg = (this.#mtreg & 0xe0) | (command & 0x1f);
    else if ([POWER_DOWN, POWER_ON, ...MODES].includes(command)) this.#enter(command);
    else if (command !== RESET) return false;
    else if (this.#isOn) this.#result = 0;
    return true;
  }

  #enter(mode: number): void {
    this.#abort();
    this.#repeated = undefined;
    this.#isOn = mode !== POWER_DOWN;
    if (!MODES.includes(mode)) return;
    const ms = (this.measureMs * this.#mtreg) / MTREG_DEFAULT / ((mode & 3) === L_RESOLUTION ? 7.5 : 1);
    this.#abort = this.leads.sda.time.after(ms * MS, () => {
      this.#measure(mode);
      if (mode & CONTINUOUSLY) this.#repeated = mode;
      else this.#isOn = false;
    });
  }

  #measure(mode: number): void {
    const scale = ((mode & 3) === H_RESOLUTION_2 ? 2.4 : 1.2) * (this.#mtreg / MTREG_DEFAULT);
    this.#result = counts(this.lux * scale) & ((mode & 3) === L_RESOLUTION ? ~3 : ~0);
  }
}

/**
 * Texas Instruments INA219 on I2C (SBOS448), triggered. Not modelled: averaging, continuous modes,
 * calibration.
 */
import { checkOptionsOrWarn } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import { wordRegisters } from "./buses/word-registers.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { US } from "./timeline.ts";

const AT_RESET = 0x399f;
const SHUNT_AND_BUS = 3;
const READY = 2;
const CONVERT_NS = 2 * 586 * US;

export class Ina219 implements Part {
  readonly title = "INA219";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  volts = 12;
  amperes = 0.5;
  readonly #shuntOhms: number;
  /** Configuration, shunt voltage, bus voltage. */
  #words: [number, number, number] = [AT_RESET, 0, 0];
  #abort = (): void => {};

  constructor(options: I2cPins & { readonly address?: number; readonly shuntOhms?: number }) {
    checkOptionsOrWarn("parts", options, {
      sda: "number",
      scl: "number",
      address: "number",
      shuntOhms: "number",
    });
    this.#shuntOhms = options.shuntOhms ?? 0.1;
    const registers = wordRegisters({
      read: (register) => this.#words[register] ?? 0,
      write: (register, word) => register === 0 && this.#configure(word),
    });
    this.i2c = new I2cTarget(options, options.address ?? 0x40, registers);
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#abort();
    this.#words = [AT_RESET, 0, 0];
  }

  #configure(word: number): void {
    this.#abort();
    this.#words = [word, this.#words[1], this.#words[2] & ~READY];
    if ((word & SHUNT_AND_BUS) !== SHUNT_AND_BUS) return;
    this.#abort = this.leads.sda.time.after(CONVERT_NS, () => {
      const range = 4000 << ((word >> 11) & 3);
      const bus = counts(this.volts / 0.004, [0, word & 0x2000 ? 8000 : 4000]);
      this.#words = [
        word,
        counts((this.amperes * this.#shuntOhms) / 10e-6, [-range, range]),
        (bus << 3) | READY,
      ];
    });
  }
}

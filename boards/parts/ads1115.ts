/** Texas Instruments ADS1115 on I2C (SBAS444). It stores its thresholds, but has no pin ALERT. */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import { wordRegisters } from "./buses/word-registers.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { SECOND } from "./timeline.ts";

const AT_RESET = 0x8583;
/** Written it starts a conversion; read it says that none is under way. */
const OS = 0x8000;
const SINGLE_SHOT = 0x0100;
const FULL_SCALES = [6.144, 4.096, 2.048, 1.024, 0.512, 0.256, 0.256, 0.256];
const RATES = [8, 16, 32, 64, 128, 250, 475, 860];
/** Its oscillator at its slowest. */
const SLOW = 0.9;

export class Ads1115 implements Part {
  readonly title = "ADS1115";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  /** The voltages at the analog inputs, in volts. */
  a0 = 0;
  a1 = 0;
  a2 = 0;
  a3 = 0;
  #config = AT_RESET;
  #conversion = 0;
  #thresholds = [0x8000, 0x7fff];
  /** Whether it converts continuously, and has a first result. Each read then gets a new one. */
  #isRepeating = false;
  #abort = (): void => {};

  constructor(options: I2cPins & { readonly address?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number" });
    const registers = wordRegisters({
      read: (register) => {
        if (this.#isRepeating) this.#convert();
        return [this.#conversion, this.#config, ...this.#thresholds][register & 3] as number;
      },
      write: (register, word) => {
        if (register === 1) this.#configure(word);
        if (register & 2) this.#thresholds[register & 1] = word;
      },
    });
    this.i2c = new I2cTarget(options, options.address ?? 0x48, registers);
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#configure(AT_RESET & ~OS);
    this.#thresholds = [0x8000, 0x7fff];
    this.#conversion = 0;
  }

  #configure(word: number): void {
    const isContinuous = (word & SINGLE_SHOT) === 0;
    const starts = isContinuous || (word & OS) !== 0;
    this.#abort();
    this.#isRepeating = false;
    this.#config = starts ? word & ~OS : word | OS;
    if (!starts) return;
    this.#abort = this.leads.sda.time.after(SECOND / this.#field(RATES, 5) / SLOW, () => {
      this.#convert();
      this.#isRepeating = isContinuous;
      if (!isContinuous) this.#config = word;
    });
  }

  #convert(): void {
    const { a0, a1, a2, a3 } = this;
    const volts = this.#field([a0 - a1, a0 - a3, a1 - a3, a2 - a3, a0, a1, a2, a3], 12);
    this.#conversion = counts((volts / this.#field(FULL_SCALES, 9)) * 32_768, [-32_768, 32_767]);
  }

  #field(values: readonly number[], shift: number): number {
    return values[(this.#config >> shift) & 7] as number;
  }
}

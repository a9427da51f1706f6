/** Texas Instruments INA219 on I2C (SBOS448). The ADC settings change its times, but not its resolution. */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import { wordRegisters } from "./buses/word-registers.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { US } from "./timeline.ts";

const AT_RESET = 0x399f;
const CONFIGURATION = 0;
const POWER = 3;
const CALIBRATION = 5;
const RST = 0x8000;
const MODE = { shunt: 1, bus: 2, continuous: 4 } as const;
const CNVR = 2;
/** The longest conversion of 9 to 12 bits. */
const CONVERT_US = [93, 163, 304, 586];

export class Ina219 implements Part {
  readonly title = "INA219";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  volts = 12;
  amperes = 0.5;
  readonly #shuntOhms: number;
  #configuration = AT_RESET;
  #calibration = 0;
  #shunt = 0;
  #bus = 0;
  #isReady = false;
  /**
   * When the running conversion ends. Continuous modes are worked out at each read, so they need no timer.
   */
  #dueNs = 0;
  #abort = (): void => {};

  constructor(options: I2cPins & { readonly address?: number; readonly shuntOhms?: number }) {
    checkOptions("parts", options, {
      sda: "number",
      scl: "number",
      address: "number",
      shuntOhms: "number",
    });
    this.#shuntOhms = options.shuntOhms ?? 0.1;
    const registers = wordRegisters({
      read: (register) => this.#read(register),
      write: (register, word) => {
        if (register === CONFIGURATION) this.#configure(word);
        if (register === CALIBRATION) this.#calibration = word & ~1;
      },
    });
    this.i2c = new I2cTarget(options, options.address ?? 0x40, registers);
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#configure(RST);
  }

  #configure(word: number): void {
    const { time } = this.leads.sda;
    this.#abort();
    if (word & RST) this.#calibration = this.#shunt = this.#bus = 0;
    this.#configuration = word & RST ? AT_RESET : word;
    this.#isReady = false;
    const ns = this.#conversionNs();
    this.#dueNs = ns === 0 ? Number.POSITIVE_INFINITY : time.nowNs + ns;
    if (ns > 0 && (this.#configuration & MODE.continuous) === 0)
      this.#abort = time.after(ns, () => this.#convert());
  }

  #conversionNs(): number {
    const word = this.#configuration;
    const usOf = (adc: number): number => (adc & 8 ? 586 << (adc & 7) : (CONVERT_US[adc & 3] as number));
    return ((word & MODE.shunt ? usOf(word >> 3) : 0) + (word & MODE.bus ? usOf(word >> 7) : 0)) * US;
  }

  #convert(): void {
    const word = this.#configuration;
    const range = 4000 << ((word >> 11) & 3);
    if (word & MODE.shunt) this.#shunt = counts((this.amperes * this.#shuntOhms) / 10e-6, [-range, range]);
    if (word & MODE.bus) this.#bus = counts(this.volts / 0.004, [0, word & 0x2000 ? 8000 : 4000]);
    this.#isReady = true;
    this.#dueNs = this.leads.sda.time.nowNs + this.#conversionNs();
  }

  #read(register: number): number {
    if (this.#configuration & MODE.continuous && this.leads.sda.time.nowNs >= this.#dueNs) this.#convert();
    const current = Math.trunc((this.#shunt * this.#calibration) / 4096);
    const power = Math.trunc((Math.abs(current) * this.#bus) / 5000);
    const bus = (this.#bus << 3) | (this.#isReady ? CNVR : 0) | Number(Math.abs(current) > 0x7fff);
    if (register === POWER) this.#isReady = false;
    return [this.#configuration, this.#shunt, bus, power, current, this.#calibration][register] ?? 0;
  }
}

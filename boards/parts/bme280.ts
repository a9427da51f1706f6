/**
 * Bosch BME280 on I2C (data sheet BST-BME280-DS002). Raw values are found by inverting the sheet's formulas
 * in double precision (8.1), which drivers in whole numbers do not use. Not modelled: noise, the IIR filter,
 * the lower resolution without oversampling, the standby time of normal mode.
 */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { MS } from "./timeline.ts";

/** dig_T and dig_P are the worked example of the BMP280's sheet (3.12); dig_H are usual values. */
// biome-ignore format: a line for each quantity
export const BME280_TRIM = {
  T1: 27504, T2: 26435, T3: -1000,
  P1: 36477, P2: -10685, P3: 3024, P4: 2855, P5: 140, P6: -7, P7: 15500, P8: -14600, P9: 6000,
  H1: 75, H2: 362, H3: 0, H4: 313, H5: 50, H6: 30,
};
export type Bme280Trim = Readonly<typeof BME280_TRIM>;

const ID = 0xd0;
const RESET = 0xe0;
const CTRL_HUM = 0xf2;
const STATUS = 0xf3;
const CTRL_MEAS = 0xf4;
const CONFIG = 0xf5;
const DATA = 0xf7;
const RESET_WORD = 0xb6;
const MEASURING = 1 << 3;
const NORMAL_MODE = 3;
const SKIPPED = 0x80000;
const START_UP_NS = 2 * MS;
const SAMPLES = [0, 1, 2, 4, 8, 16, 16, 16] as const;

export function fineTemperature(adc: number, { T1, T2, T3 }: Bme280Trim): number {
  return (adc / 2 ** 14 - T1 / 2 ** 10) * T2 + (adc / 2 ** 17 - T1 / 2 ** 13) ** 2 * T3;
}

export function pascalsOf(adc: number, fine: number, trim: Bme280Trim): number {
  const t = fine / 2 - 64_000;
  const offset = ((t * t * trim.P6) / 2 ** 15 + 2 * t * trim.P5) / 4 + trim.P4 * 2 ** 16;
  const sensitivity = (1 + ((trim.P3 * t * t) / 2 ** 19 + trim.P2 * t) / 2 ** 34) * trim.P1;
  const p = ((2 ** 20 - adc - offset / 2 ** 12) * 6250) / sensitivity;
  return p + ((trim.P9 * p * p) / 2 ** 31 + (p * trim.P8) / 2 ** 15 + trim.P7) / 16;
}

function humidityOf(adc: number, fine: number, { H1, H2, H3, H4, H5, H6 }: Bme280Trim): number {
  const t = fine - 76_800;
  const h =
    (adc - H4 * 64 - (H5 * t) / 2 ** 14) *
    (H2 / 2 ** 16) *
    (1 + ((H6 * t) / 2 ** 26) * (1 + (H3 * t) / 2 ** 26));
  return h * (1 - (H1 * h) / 2 ** 19);
}

/** The highest number of so many bits for which it holds. */
function highest(bits: number, holds: (adc: number) => boolean): number {
  let adc = 0;
  for (let bit = 1 << (bits - 1); bit > 0; bit >>= 1) if (holds(adc | bit)) adc |= bit;
  return adc;
}

export class Bme280 implements Part {
  readonly title = "BME280";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  celsius = 20;
  humidity = 50;
  pascals = 101_325;
  /** The chip's id register. Set it to 0x58 to simulate a BMP280, which is often sold as a BME280. */
  chipId = 0x60;
  readonly #trim: Bme280Trim;
  readonly #registers = new DataView(new ArrayBuffer(256));
  #pointer = 0;
  #expectsValue = false;
  #readyNs = 0;
  #measurement: { readonly endNs: number; readonly samples: readonly number[] } | undefined;

  constructor(options: I2cPins & { readonly address?: number; readonly trim?: Bme280Trim }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number", trim: "object" });
    this.#trim = options.trim ?? BME280_TRIM;
    this.i2c = new I2cTarget(options, options.address ?? 0x76, {
      begin: () => this.#begin(),
      write: (byte) => this.#write(byte),
      read: () => this.#registers.getUint8(this.#pointer++ & 0xff),
    });
    this.leads = this.i2c.leads;
    this.#burnTrim();
  }

  reset(): void {
    this.i2c.reset();
    this.#restart();
  }

  #restart(): void {
    this.#registers.setUint32(CTRL_HUM, 0);
    this.#convert([0, 0, 0]);
    this.#measurement = undefined;
    this.#readyNs = this.leads.sda.time.nowNs + START_UP_NS;
  }

  /** Table 16. */
  #burnTrim(): void {
    const { T1, T2, T3, P1, P2, P3, P4, P5, P6, P7, P8, P9, H1, H2, H3, H4, H5, H6 } = this.#trim;
    for (const [at, word] of [T1, T2, T3, P1, P2, P3, P4, P5, P6, P7, P8, P9].entries())
      this.#registers.setUint16(0x88 + 2 * at, word, true);
    this.#registers.setUint8(0xa1, H1);
    for (const [at, byte] of [H2, H2 >> 8, H3, H4 >> 4, (H5 << 4) | (H4 & 15), H5 >> 4, H6].entries())
      this.#registers.setUint8(0xe1 + at, byte);
  }

  /** Registers change between transfers only, as the sheet's shadowing has it (4.1). */
  #begin(): boolean {
    const { nowNs } = this.leads.sda.time;
    const registers = this.#registers;
    this.#expectsValue = false;
    registers.setUint8(ID, this.chipId);
    if (this.#measurement !== undefined && nowNs >= this.#measurement.endNs) {
      this.#convert(this.#measurement.samples);
      registers.setUint8(STATUS, 0);
      const control = registers.getUint8(CTRL_MEAS);
      if ((control & 3) !== NORMAL_MODE) this.#control(control & ~3);
    }
    return nowNs >= this.#readyNs;
  }

  /** Writes are pairs of register and value; only reads count the register up (6.2.1). */
  #write(byte: number): boolean {
    const register = this.#pointer;
    if (!this.#expectsValue) this.#pointer = byte;
    else if (register === RESET && byte === RESET_WORD) this.#restart();
    else if (register === CTRL_MEAS) this.#control(byte);
    else if (register === CTRL_HUM || register === CONFIG) this.#registers.setUint8(register, byte);
    this.#expectsValue = !this.#expectsValue;
    return true;
  }

  /** ctrl_hum takes effect here (5.4.3), and the measurement takes its longest (9.1). */
  #control(control: number): void {
    const settings = [control >> 5, control >> 2, this.#registers.getUint8(CTRL_HUM)];
    const samples = settings.map((setting) => SAMPLES[setting & 7] as number);
    const ms = samples.reduce(
      (sum, count, at) => sum + 2.3 * count + (at > 0 && count > 0 ? 0.575 : 0),
      1.25,
    );
    this.#measurement = control & 3 ? { endNs: this.leads.sda.time.nowNs + ms * MS, samples } : undefined;
    this.#registers.setUint8(CTRL_MEAS, control);
    this.#registers.setUint8(STATUS, control & 3 ? MEASURING : 0);
  }

  #convert([ofTemperature, ofPressure, ofHumidity]: readonly number[]): void {
    const trim = this.#trim;
    const adcT = highest(20, (adc) => fineTemperature(adc - 0.5, trim) / 5120 <= this.celsius);
    const fine = fineTemperature(adcT, trim);
    const adcP = highest(20, (adc) => pascalsOf(adc - 0.5, fine, trim) >= this.pascals);
    const adcH = highest(16, (adc) => humidityOf(adc - 0.5, fine, trim) <= this.humidity);
    this.#registers.setUint32(DATA, (ofPressure ? adcP : SKIPPED) << 12);
    this.#registers.setUint32(DATA + 3, (ofTemperature ? adcT : SKIPPED) << 12);
    this.#registers.setUint16(DATA + 6, ofHumidity ? adcH : SKIPPED >> 4);
  }
}

/**
 * Sensirion SCD41 on I2C. It stores all settings, but pressure and self-calibration do not change its values.
 */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import { wordAt } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { sensirionBytes, sensirionCrc } from "./sht4x.ts";
import { MS } from "./timeline.ts";

const START = 0x21b1;
const START_LOW_POWER = 0x21ac;
const STOP = 0x3f86;
const DATA_READY = 0xe4b8;
const READ = 0xec05;
const SINGLE_SHOT = 0x219d;
const SINGLE_SHOT_RHT_ONLY = 0x2196;
const FORCED_RECALIBRATION = 0x362f;
const PERSIST_SETTINGS = 0x3615;
const GET_SERIAL_NUMBER = 0x3682;
const GET_SENSOR_VARIANT = 0x202f;
const SELF_TEST = 0x3639;
const FACTORY_RESET = 0x3632;
const REINIT = 0x3646;
const POWER_DOWN = 0x36e0;
const WAKE_UP = 0x36f6;
const SETTINGS = {
  temperatureOffset: { set: 0x241d, get: 0x2318, initial: 1498 },
  altitude: { set: 0x2427, get: 0x2322, initial: 0 },
  pressure: { set: 0xe000, get: 0xe000, initial: 1013 },
  selfCalibration: { set: 0x2416, get: 0x2313, initial: 1 },
  selfCalibrationTarget: { set: 0x243a, get: 0x233f, initial: 400 },
  initialPeriod: { set: 0x2445, get: 0x2340, initial: 44 },
  standardPeriod: { set: 0x244e, get: 0x234b, initial: 156 },
};
const WHILE_MEASURING = [STOP, DATA_READY, READ, SETTINGS.pressure.set];
const START_UP_MS = 30;
const NEVER = Number.POSITIVE_INFINITY;

export class Scd4x implements Part {
  readonly title = "SCD4x";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  /** The sensor sends 0 for a sample that has failed its own check. */
  ppm = 500;
  celsius = 20;
  humidity = 50;
  /** Simulates a fault: one bit of each word is flipped. */
  isNoisy = false;
  /** When the next unread measurement is there; Infinity while it is idle. */
  #measuredNs = NEVER;
  #periodNs = NEVER;
  #measuresCo2 = true;
  #isAsleep = false;
  #correctionPpm = 0;
  /** The settings that were changed, by the command that sets them. */
  #settings: Record<number, number> = {};
  #eeprom: Record<number, number> = {};
  #busyUntilNs = 0;
  #received: number[] = [];
  #answer: number[] = [];

  constructor(pins: I2cPins) {
    checkOptions("parts", pins, { sda: "number", scl: "number" });
    this.i2c = new I2cTarget(pins, 0x62, {
      begin: (isRead) => {
        this.#received = [];
        return this.leads.sda.time.nowNs >= this.#busyUntilNs && (!isRead || this.#answer.length > 0);
      },
      write: (byte) => this.#write(byte),
      read: () => this.#answer.shift() ?? 0xff,
    });
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#isAsleep = false;
    this.#measureAfter(NEVER, NEVER);
    this.#reload(START_UP_MS);
  }

  /** Takes two bytes of a command. A word and its CRC may follow. */
  #write(byte: number): boolean {
    const count = this.#received.push(byte);
    const command = wordAt(this.#received, 0);
    if (count === 2) return this.#command(command);
    if (count !== 5) return count < 5;
    const word = wordAt(this.#received, 2);
    if (sensirionCrc(word) !== byte) return false;
    if (command === FORCED_RECALIBRATION) {
      this.#work(400, [counts(0x8000 + word - this.ppm - this.#correctionPpm)]);
      this.#correctionPpm = word - this.ppm;
    } else {
      this.#settings[command] = word;
      this.#work(1, []);
    }
    return true;
  }

  #command(command: number): boolean {
    if (this.#isAsleep) {
      this.#isAsleep = command !== WAKE_UP;
      if (!this.#isAsleep) this.#work(START_UP_MS, []);
      return false;
    }
    if (this.#periodNs !== NEVER && !WHILE_MEASURING.includes(command)) return false;
    const setting = Object.values(SETTINGS).find(({ set, get }) => command === set || command === get);
    if (command === setting?.get) this.#work(1, [this.#settings[setting.set] ?? setting.initial]);
    return setting !== undefined || this.#runMeasurement(command) || this.#runMaintenance(command);
  }

  #runMeasurement(command: number): boolean {
    const { nowNs } = this.leads.sda.time;
    const isReady = nowNs >= this.#measuredNs;
    if (command === START) this.#measureAfter(5000, 5000);
    else if (command === START_LOW_POWER) this.#measureAfter(30_000, 30_000);
    else if (command === SINGLE_SHOT) this.#measureOnce(5000, true);
    else if (command === SINGLE_SHOT_RHT_ONLY) this.#measureOnce(50, false);
    else if (command === DATA_READY) this.#work(1, [isReady ? 0x8006 : 0x8000]);
    else if (command === READ) this.#work(1, isReady ? this.#take(nowNs) : []);
    else if (command === STOP) {
      this.#measureAfter(NEVER, NEVER);
      this.#work(500, []);
    } else return false;
    return true;
  }

  #runMaintenance(command: number): boolean {
    if (command === GET_SERIAL_NUMBER) this.#work(1, [0xf896, 0x9f07, 0x3bbe]);
    else if (command === GET_SENSOR_VARIANT) this.#work(1, [0x1440]);
    else if (command === SELF_TEST) this.#work(10_000, [0]);
    else if (command === POWER_DOWN) this.#isAsleep = true;
    else if (command === REINIT) this.#reload(START_UP_MS);
    else if (command === PERSIST_SETTINGS) {
      this.#eeprom = this.#settings;
      this.#reload(800);
    } else if (command === FACTORY_RESET) {
      this.#eeprom = {};
      this.#correctionPpm = 0;
      this.#reload(1200);
    } else return command === FORCED_RECALIBRATION;
    return true;
  }

  #measureAfter(ms: number, periodMs: number): void {
    this.#measuredNs = this.leads.sda.time.nowNs + ms * MS;
    this.#periodNs = periodMs * MS;
    this.#measuresCo2 = true;
  }
  #measureOnce(ms: number, measuresCo2: boolean): void {
    this.#measureAfter(ms, NEVER);
    this.#measuresCo2 = measuresCo2;
    this.#work(ms, []);
  }
  #take(nowNs: number): readonly number[] {
    const { set, initial } = SETTINGS.temperatureOffset;
    this.#measuredNs = nowNs + this.#periodNs - ((nowNs - this.#measuredNs) % this.#periodNs);
    return [
      this.#measuresCo2 ? counts(this.ppm + this.#correctionPpm) : 0,
      counts(((this.celsius + 45) / 175) * 65_535 + initial - (this.#settings[set] ?? initial)),
      counts(this.humidity * 655.35),
    ];
  }
  #reload(ms: number): void {
    this.#settings = { ...this.#eeprom };
    this.#work(ms, []);
  }
  #work(ms: number, words: readonly number[]): void {
    this.#busyUntilNs = this.leads.sda.time.nowNs + ms * MS;
    this.#answer = sensirionBytes(words, this.isNoisy);
  }
}

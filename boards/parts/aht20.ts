/** Aosong AHT20 on I2C. It acknowledges and ignores commands that it does not know. */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import { crc8Of } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";

const INITIALIZE = 0xbe;
const TRIGGER_MEASUREMENT = 0xac;
const SOFT_RESET = 0xba;
const BUSY = 0x80;
const CALIBRATED = 0x18;
const START_UP_MS = 20;
const INITIALIZE_MS = 10;

export class Aht20 implements Part {
  readonly title = "AHT20";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  celsius = 20;
  humidity = 50;
  /** How long a measurement takes. Until then, the part shows its busy bit and the previous result. */
  measureMs = 80;
  /** Set this to false for a part that needs the command to initialize. */
  isCalibrated = true;
  /** Simulates a fault: one bit of each result is flipped. */
  isNoisy = false;
  #awakeNs = 0;
  #result = [0, 0, 0, 0, 0];
  #bytes: number[] = [];
  #abort: (() => void) | undefined;

  constructor(pins: I2cPins) {
    checkOptions("parts", pins, { sda: "number", scl: "number" });
    this.i2c = new I2cTarget(pins, 0x38, {
      begin: (isRead) => {
        this.#bytes = isRead ? this.#answer() : [];
        return this.leads.sda.time.nowNs >= this.#awakeNs;
      },
      write: (byte) => this.#write(byte),
      read: () => this.#bytes.shift() ?? 0xff,
    });
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#restart();
  }

  #restart(): void {
    this.#abort?.();
    this.#abort = undefined;
    this.#result.fill(0);
    this.#awakeNs = this.leads.sda.time.nowNs + START_UP_MS * MS;
  }

  #answer(): number[] {
    const bytes = [(this.#abort ? BUSY : 0) | (this.isCalibrated ? CALIBRATED : 0), ...this.#result];
    return [...bytes.map((byte, at) => (this.isNoisy && at === 4 ? byte ^ 1 : byte)), crc8Of(bytes)];
  }

  #write(byte: number): boolean {
    const isComplete = this.#bytes.push(byte) === 3;
    const [command] = this.#bytes;
    if (command === SOFT_RESET) this.#restart();
    if (isComplete && command === TRIGGER_MEASUREMENT) this.#work(this.measureMs, () => this.#measure());
    if (isComplete && command === INITIALIZE)
      this.#work(INITIALIZE_MS, () => {
        this.isCalibrated = true;
      });
    return true;
  }

  #work(ms: number, finish: () => void): void {
    this.#abort ??= this.leads.sda.time.after(ms * MS, () => {
      this.#abort = undefined;
      finish();
    });
  }

  #measure(): void {
    const rh = counts((this.humidity / 100) * 2 ** 20, [0, 0xf_ffff]);
    const t = counts(((this.celsius + 50) / 200) * 2 ** 20, [0, 0xf_ffff]);
    this.#result = [rh >> 12, rh >> 4, (rh << 4) | (t >> 16), t >> 8, t].map((byte) => byte & 0xff);
  }
}

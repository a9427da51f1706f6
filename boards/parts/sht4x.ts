/**
 * Sensirion SHT4x on I2C (data sheet, chapters 3 and 4). The heater takes its time, but warms nothing.
 */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import { bytesOf, crc8Of } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";

/** Longest measurement by command: high, medium and low repeatability, and then with the heater. */
const MEASURE_MS = new Map([
  [0xfd, 8.3],
  [0xf6, 4.5],
  [0xe0, 1.6],
  [0x39, 1100],
  [0x32, 110],
  [0x2f, 1100],
  [0x24, 110],
  [0x1e, 1100],
  [0x15, 110],
]);
const READ_SERIAL = 0x89;
const SOFT_RESET = 0x94;
const START_UP_MS = 1;
const SERIAL = [0x1234, 0xbeef];

export function sensirionCrc(word: number): number {
  return crc8Of(bytesOf([word]));
}

/** Each word with its CRC. */
export function sensirionBytes(words: readonly number[], isNoisy: boolean): number[] {
  return words.flatMap((word) => [word >> 8, (word & 0xff) ^ Number(isNoisy), sensirionCrc(word)]);
}

const ticks = (share: number): number => counts(share * 65_535);

export class Sht4x implements Part {
  readonly title = "SHT4x";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  celsius = 20;
  humidity = 50;
  /** Simulates a fault: one bit of each word is flipped. */
  isNoisy = false;
  #busyUntilNs = 0;
  #result: number[] = [];
  #sending: number[] = [];

  constructor(options: I2cPins & { readonly address?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number" });
    this.i2c = new I2cTarget(options, options.address ?? 0x44, {
      begin: (isRead) => this.#begin(isRead),
      write: (command) => this.#command(command),
      read: () => this.#sending.shift() ?? 0xff,
    });
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#work(START_UP_MS, []);
  }

  /** It never stretches the clock: while it is busy it does not answer. A result is read once. */
  #begin(isRead: boolean): boolean {
    if (this.leads.sda.time.nowNs < this.#busyUntilNs) return false;
    if (isRead) this.#sending = this.#result.splice(0);
    return !isRead || this.#sending.length > 0;
  }

  #command(command: number): boolean {
    const ms = MEASURE_MS.get(command);
    if (ms !== undefined)
      this.#work(ms, [ticks((this.celsius + 45) / 175), ticks((this.humidity + 6) / 125)]);
    else if (command === READ_SERIAL) this.#work(0, SERIAL);
    else if (command === SOFT_RESET) this.#work(START_UP_MS, []);
    else return false;
    return true;
  }

  #work(ms: number, words: readonly number[]): void {
    this.#busyUntilNs = this.leads.sda.time.nowNs + ms * MS;
    this.#result = sensirionBytes(words, this.isNoisy);
  }
}

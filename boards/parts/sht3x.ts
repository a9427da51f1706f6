/** Sensirion SHT3x-DIS on I2C. The alert limits are refused, and the heater changes only its status bit. */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import { wordAt } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { sensirionBytes } from "./sht4x.ts";
import { MS, US } from "./timeline.ts";

/** The longest measurement at high, medium and low repeatability. Each list of commands has that order. */
const MEASURE_MS = [15, 6, 4];
const SINGLE_SHOT = [0x2400, 0x240b, 0x2416];
const STRETCHING = [0x2c06, 0x2c0d, 0x2c10];
const PERIODIC = [
  { periodMs: 2000, commands: [0x2032, 0x2024, 0x202f] },
  { periodMs: 1000, commands: [0x2130, 0x2126, 0x212d] },
  { periodMs: 500, commands: [0x2236, 0x2220, 0x222b] },
  { periodMs: 250, commands: [0x2334, 0x2322, 0x2329] },
  { periodMs: 250, commands: [0x2b32] },
  { periodMs: 100, commands: [0x2737, 0x2721, 0x272a] },
];
const FETCH_DATA = 0xe000;
const BREAK = 0x3093;
const SOFT_RESET = 0x30a2;
const HEATER_ENABLE = 0x306d;
const HEATER_DISABLE = 0x3066;
const READ_STATUS = 0xf32d;
const CLEAR_STATUS = 0x3041;
const READ_SERIAL = [0x3780, 0x3682];
const ALERT_AND_RESET = 0x8010;
const HEATER = 0x2000;
/** Sensirion's driver waits for this bit, which the data sheet calls reserved. */
const DATA_READY = 0x0040;
const RESET_MS = 1;

export class Sht3x implements Part {
  readonly title = "SHT3x";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  celsius = 20;
  humidity = 50;
  /** Simulates a fault: one bit of each word is flipped. */
  isNoisy = false;
  #status = ALERT_AND_RESET;
  #periodic: { readonly periodNs: number; dueNs: number } | undefined;
  #stretches = false;
  #busyUntilNs = 0;
  #result: number[] = [];
  #bytes: number[] = [];

  constructor(options: I2cPins & { readonly address?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number" });
    this.i2c = new I2cTarget(options, options.address ?? 0x44, {
      begin: (isRead) => this.#begin(isRead),
      write: (byte) => this.#bytes.push(byte) !== 2 || this.#command(wordAt(this.#bytes, 0)),
      read: () => this.#bytes.shift() ?? 0xff,
    });
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#command(SOFT_RESET);
  }

  get #nowNs(): number {
    return this.leads.sda.time.nowNs;
  }

  #begin(isRead: boolean): boolean {
    const busyNs = Math.max(0, this.#busyUntilNs - this.#nowNs);
    if (busyNs > 0 && !(isRead && this.#stretches)) return false;
    if (this.#stretches) this.i2c.stretchUs = busyNs / US;
    this.#bytes = isRead ? this.#result.splice(0) : [];
    return !isRead || this.#bytes.length > 0;
  }

  #command(command: number): boolean {
    if (this.#stretches) this.i2c.stretchUs = 0;
    this.#stretches = STRETCHING.includes(command);
    const isReady = this.#periodic !== undefined && this.#nowNs >= this.#periodic.dueNs;
    if (command === SOFT_RESET) this.#status = ALERT_AND_RESET;
    if (command === SOFT_RESET || command === BREAK) {
      this.#periodic = undefined;
      this.#work(RESET_MS, []);
    } else if (command === FETCH_DATA) this.#work(0, isReady ? this.#take() : []);
    else if (command === READ_STATUS) this.#work(0, [this.#status | (isReady ? DATA_READY : 0)]);
    else if (command === CLEAR_STATUS) this.#status &= HEATER;
    else if (command === HEATER_ENABLE) this.#status |= HEATER;
    else if (command === HEATER_DISABLE) this.#status &= ~HEATER;
    else if (READ_SERIAL.includes(command)) this.#work(0, [0x1234, 0xbeef]);
    else return this.#periodic === undefined && this.#start(command);
    return true;
  }

  #start(command: number): boolean {
    const mode = PERIODIC.find(({ commands }) => commands.includes(command));
    const ms = MEASURE_MS[(mode?.commands ?? (this.#stretches ? STRETCHING : SINGLE_SHOT)).indexOf(command)];
    if (ms === undefined) return false;
    if (mode === undefined) this.#work(ms, this.#take());
    else this.#periodic = { periodNs: mode.periodMs * MS, dueNs: this.#nowNs + ms * MS };
    return true;
  }

  #take(): readonly number[] {
    const mode = this.#periodic;
    if (mode) mode.dueNs = this.#nowNs + mode.periodNs - ((this.#nowNs - mode.dueNs) % mode.periodNs);
    return [counts(((this.celsius + 45) / 175) * 65_535), counts(this.humidity * 655.35)];
  }

  #work(ms: number, words: readonly number[]): void {
    this.#busyUntilNs = this.#nowNs + ms * MS;
    this.#result = sensirionBytes(words, this.isNoisy);
  }
}

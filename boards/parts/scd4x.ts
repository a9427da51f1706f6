/** Sensirion SCD4x on I2C: periodic measurement. Other commands are not modelled, and refused. */
import { checkOptionsOrWarn } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { sensirionBytes } from "./sht4x.ts";
import { MS, SECOND } from "./timeline.ts";

const START = 0x21b1;
const STOP = 0x3f86;
const DATA_READY = 0xe4b8;
const READ = 0xec05;
const PERIOD_NS = 5 * SECOND;
const BUSY_MS = { startUp: 30, command: 1, stop: 500 } as const;

export class Scd4x implements Part {
  readonly title = "SCD4x";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  ppm = 500;
  celsius = 20;
  humidity = 50;
  /** Simulates a fault: one bit of each word is flipped. */
  isNoisy = false;
  /** When the next unread measurement is there; Infinity while it is idle. */
  #measuredNs = Number.POSITIVE_INFINITY;
  #busyUntilNs = 0;
  #received: number[] = [];
  #answer: number[] = [];

  constructor(pins: I2cPins) {
    checkOptionsOrWarn("parts", pins, { sda: "number", scl: "number" });
    this.i2c = new I2cTarget(pins, 0x62, {
      begin: (isRead) => {
        this.#received = [];
        return this.leads.sda.time.nowNs >= this.#busyUntilNs && (!isRead || this.#answer.length > 0);
      },
      write: (byte) =>
        this.#received.push(byte) === 1 || this.#command(((this.#received[0] as number) << 8) | byte),
      read: () => this.#answer.shift() ?? 0xff,
    });
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#stop(BUSY_MS.startUp);
  }

  #command(command: number): boolean {
    const { nowNs } = this.leads.sda.time;
    const isReady = nowNs >= this.#measuredNs;
    if (command === START && this.#measuredNs === Number.POSITIVE_INFINITY)
      this.#measuredNs = nowNs + PERIOD_NS;
    else if (command === STOP) this.#stop(BUSY_MS.stop);
    else if (command === DATA_READY) this.#work(BUSY_MS.command, [isReady ? 0x8006 : 0x8000]);
    else if (command === READ) this.#work(BUSY_MS.command, isReady ? this.#take(nowNs) : []);
    else return false;
    return true;
  }
  #take(nowNs: number): readonly number[] {
    this.#measuredNs = nowNs + PERIOD_NS - ((nowNs - this.#measuredNs) % PERIOD_NS);
    return [
      counts(this.ppm, [0, 40_000]),
      counts(((this.celsius + 45) / 175) * 65_535),
      counts(this.humidity * 655.35),
    ];
  }
  #stop(ms: number): void {
    this.#measuredNs = Number.POSITIVE_INFINITY;
    this.#work(ms, []);
  }
  #work(ms: number, words: readonly number[]): void {
    this.#busyUntilNs = this.leads.sda.time.nowNs + ms * MS;
    this.#answer = sensirionBytes(words, this.isNoisy);
  }
}

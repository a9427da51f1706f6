/**
 * Plantower PMS5003 and its relatives. Both sets of concentrations are equal, and the particle counts are 0.
 */
import { checkOptions } from "../../protocols/options.ts";
import { type SerialPins, SerialPort } from "./buses/serial-port.ts";
import { bytesOf, sumOf, wordAt } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";

const START = 0x424d;
const CHANGE_MODE = 0xe1;
const READ_IN_PASSIVE_MODE = 0xe2;
const SLEEP_SET = 0xe4;
/** The longest time between two frames, which the sensor takes in steady air. */
const PERIOD_NS = 2300 * MS;
const REPLY_MS = 5;

export class Pmsx003 implements Part {
  readonly title = "PMSx003";
  readonly leads: SerialPort["leads"];
  /** PM1.0, PM2.5 and PM10, in µg/m³. */
  pm1 = 5;
  pm25 = 8;
  pm10 = 12;
  /** For this long after the fan starts, the values are too low. */
  warmUpMs: number;
  /** Simulates a fault: one bit of each frame is flipped. */
  isNoisy = false;
  /** Simulates a fault: a number other than 0 is sent as the error code. */
  errorCode = 0;
  readonly #port: SerialPort;
  readonly #frameBytes: number;
  #isActive = true;
  #wokeNs: number | undefined;
  #stop = (): void => {};

  /** The options and their defaults are those of the driver. */
  constructor(options: SerialPins & { readonly frameBytes?: 24 | 32 | 40; readonly warmUpMs?: number }) {
    checkOptions("parts", options, { tx: "number", rx: "number", frameBytes: "number", warmUpMs: "number" });
    this.#frameBytes = options.frameBytes ?? 32;
    this.warmUpMs = options.warmUpMs ?? 30_000;
    this.#port = new SerialPort(options, {
      baud: 9600,
      pauseMs: 50,
      lengthOf: ([first]) => (first === START >> 8 ? 7 : 0),
      onFrame: (frame) => sumOf(frame.slice(0, 5)) === wordAt(frame, 5) && this.#execute(frame),
    });
    this.leads = this.#port.leads;
  }

  get isAsleep(): boolean {
    return this.#wokeNs === undefined;
  }

  reset(): void {
    this.#port.reset();
    this.#wake();
  }

  #wake(): void {
    this.#isActive = true;
    this.#wokeNs = this.leads.txd.time.nowNs;
    this.#schedule();
  }

  #schedule(): void {
    this.#stop();
    this.#stop = this.leads.txd.time.after(PERIOD_NS, () => {
      if (this.#isActive) this.#sendValues();
      this.#schedule();
    });
  }

  #execute([, , command = 0, , data = 0]: readonly number[]): void {
    const isWakeup = command === SLEEP_SET && data === 1;
    if (isWakeup && this.isAsleep) this.#wake();
    if (isWakeup || this.isAsleep) return;
    if (command === READ_IN_PASSIVE_MODE && !this.#isActive) this.#sendValues();
    if (command === CHANGE_MODE || command === SLEEP_SET) this.#send([(command << 8) | data]);
    if (command === CHANGE_MODE) this.#isActive = data === 1;
    if (command !== SLEEP_SET) return;
    this.#wokeNs = undefined;
    this.#stop();
  }

  #sendValues(): void {
    const awakeMs = (this.leads.txd.time.nowNs - (this.#wokeNs ?? 0)) / MS;
    const flow = Math.min(1, awakeMs / this.warmUpMs);
    const values = [this.pm1, this.pm25, this.pm10].map((value) => counts(value * flow));
    this.#send([
      ...values,
      ...values,
      ...new Array<number>(this.#frameBytes / 2 - 10).fill(0),
      this.errorCode,
    ]);
  }

  #send(words: readonly number[]): void {
    const bytes = bytesOf([START, 2 * words.length + 2, ...words]);
    this.#port.send([...bytes, ...bytesOf([sumOf(bytes)])], REPLY_MS, this.isNoisy);
  }
}

/** Winsen MH-Z19B on its UART. The span calibration and the drift of self-calibration are not modelled. */
import { checkOptions } from "../../protocols/options.ts";
import { type SerialPins, SerialPort } from "./buses/serial-port.ts";
import { bytesOf, sumOf, wordAt } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";

const START_BYTE = 0xff;
const READ_CONCENTRATION = 0x86;
const CALIBRATE_ZERO = 0x87;
const SELF_CALIBRATION = 0x79;
const DETECTION_RANGE = 0x99;
const PREHEAT_PPM = 410;
const ZERO_PPM = 400;
const STARTING = 15_000;
const REPLY_MS = 5;

export class MhZ19 implements Part {
  readonly title = "MH-Z19";
  readonly leads: SerialPort["leads"];
  ppm = 500;
  celsius = 20;
  hasSelfCalibration = true;
  /** For this long after power-on, the sensor sends 410 ppm whatever the air has. */
  preheatMs: number;
  /** Simulates a fault: one bit of each response is flipped. */
  isNoisy = false;
  /** Simulates a fault: the sensor has restarted, and marks its responses as it does then. */
  isStarting = false;
  /** The highest value that it sends. */
  rangePpm = 5000;
  readonly #port: SerialPort;
  #poweredNs = 0;
  #offsetPpm = 0;

  constructor(options: SerialPins & { readonly preheatMs?: number }) {
    checkOptions("parts", options, { tx: "number", rx: "number", preheatMs: "number" });
    this.preheatMs = options.preheatMs ?? 180_000;
    this.#port = new SerialPort(options, {
      baud: 9600,
      pauseMs: 50,
      lengthOf: ([first]) => (first === START_BYTE ? 9 : 0),
      onFrame: (frame) => (sumOf(frame.slice(1)) & 0xff) === 0 && this.#execute(frame),
    });
    this.leads = this.#port.leads;
  }

  reset(): void {
    this.#port.reset();
    this.#poweredNs = this.leads.txd.time.nowNs;
  }

  #execute(frame: readonly number[]): void {
    const [, , command = 0, value] = frame;
    if (command === CALIBRATE_ZERO) this.#offsetPpm = ZERO_PPM - this.ppm;
    if (command === SELF_CALIBRATION) this.hasSelfCalibration = value !== 0;
    // Editions of the manual put the range in different places.
    if (command === DETECTION_RANGE) this.rangePpm = wordAt(frame, 6) || wordAt(frame, 3);
    if (command !== READ_CONCENTRATION) return;
    const isWarm = this.leads.txd.time.nowNs - this.#poweredNs >= this.preheatMs * MS;
    const ppm = isWarm ? counts(this.ppm + this.#offsetPpm, [0, this.rangePpm]) : PREHEAT_PPM;
    const data = [
      command,
      ...bytesOf([ppm]),
      counts(this.celsius + 40, [0, 255]),
      0,
      ...bytesOf([this.isStarting ? STARTING : 0]),
    ];
    this.#port.send([START_BYTE, ...data, -sumOf(data) & 0xff], REPLY_MS, this.isNoisy);
  }
}

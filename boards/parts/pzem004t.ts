/** Peacefair PZEM-004T V3. Its factory calibration is not modelled. */
import { checkOptions } from "../../protocols/options.ts";
import { type SerialPins, SerialPort } from "./buses/serial-port.ts";
import { bytesOf, wordAt } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { EnergyCounter } from "./energy-counter.ts";
import { modbusCrc } from "./modbus-device.ts";

const BROADCAST = 0;
const GENERAL_ADDRESS = 0xf8;
const READ_HOLDING = 0x03;
const READ_INPUT = 0x04;
const WRITE_SINGLE = 0x06;
const RESET_ENERGY = 0x42;
const ALARM_THRESHOLD = 1;
const ADDRESS = 2;
const ILLEGAL = { function: 1, address: 2, data: 3 } as const;
const VOLTS_MIN = 80;
const REPLY_MS = 30;

/** The mains supply the meter, so it is silent below 80 V. It keeps its energy and address without power. */
export class Pzem004t implements Part {
  readonly title = "PZEM-004T";
  readonly leads: SerialPort["leads"];
  volts = 230;
  hertz = 50;
  powerFactor = 1;
  /** Simulates a fault: one bit of each response is flipped. */
  isNoisy = false;
  readonly #port: SerialPort;
  readonly #energy = new EnergyCounter();
  address: number;
  #alarmWatts = 23_000;

  constructor(options: SerialPins & { readonly address?: number }) {
    checkOptions("parts", options, { tx: "number", rx: "number", address: "number" });
    this.address = options.address ?? 1;
    this.#port = new SerialPort(options, {
      baud: 9600,
      pauseMs: 4,
      lengthOf: ([, code]) => (code === RESET_ENERGY ? 4 : 8),
      onFrame: (frame) => this.#answer(frame),
    });
    this.leads = this.#port.leads;
  }

  /** The active power, from which the current follows. */
  get watts(): number {
    return this.#energy.watts;
  }
  set watts(watts: number) {
    this.#energy.watts = watts;
  }
  /** The energy, which grows as time passes. */
  get kwh(): number {
    return this.#energy.kwh;
  }
  set kwh(kwh: number) {
    this.#energy.kwh = kwh;
  }

  reset(): void {
    this.#port.reset();
    this.#energy.start(this.leads.txd.time);
  }

  #answer(frame: readonly number[]): void {
    const [address = 0, code = 0] = frame;
    if (this.volts < VOLTS_MIN || modbusCrc(frame).some((byte) => byte !== 0)) return;
    if (![BROADCAST, GENERAL_ADDRESS, this.address].includes(address)) return;
    const outcome = this.#execute(code, wordAt(frame, 2), wordAt(frame, 4));
    const reply = typeof outcome === "number" ? [address, code | 0x80, outcome] : [address, code, ...outcome];
    if (address !== BROADCAST) this.#port.send([...reply, ...modbusCrc(reply)], REPLY_MS, this.isNoisy);
  }

  /** Returns the reply's data, or an exception's code. */
  #execute(code: number, register: number, value: number): readonly number[] | number {
    if (code === RESET_ENERGY) {
      this.kwh = 0;
      return [];
    }
    if (code === WRITE_SINGLE) return this.#write(register, value);
    if (code !== READ_INPUT && code !== READ_HOLDING) return ILLEGAL.function;
    const words = code === READ_INPUT ? this.#inputs() : [0, this.#alarmWatts, this.address];
    if (register + value > words.length) return ILLEGAL.address;
    return [2 * value, ...bytesOf(words.slice(register, register + value))];
  }

  #write(register: number, value: number): readonly number[] | number {
    if (register === ALARM_THRESHOLD) this.#alarmWatts = value;
    else if (register !== ADDRESS) return ILLEGAL.address;
    else if (value === BROADCAST || value >= GENERAL_ADDRESS) return ILLEGAL.data;
    else this.address = value;
    return bytesOf([register, value]);
  }

  #inputs(): readonly number[] {
    const watts = Math.abs(this.watts);
    const lowThenHigh = (value: number) => [Math.round(value) & 0xffff, Math.round(value) >>> 16];
    return [
      counts(this.volts * 10),
      ...lowThenHigh((1000 * watts) / this.volts / this.powerFactor),
      ...lowThenHigh(watts * 10),
      ...lowThenHigh(Math.floor(this.kwh * 1000) % 10_000_000),
      counts(this.hertz * 10),
      counts(this.powerFactor * 100),
      watts > this.#alarmWatts ? 0xffff : 0,
    ];
  }
}

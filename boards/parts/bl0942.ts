/**
 * Belling BL0942 on a UART. It stores its settings, but only the write protection, the soft reset and
 * CF_CNT_CLR_SEL take effect. The waveforms and the fast RMS read 0.
 */
import { checkOptions } from "../../protocols/options.ts";
import { type SerialPins, SerialPort } from "./buses/serial-port.ts";
import { sumOf } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { EnergyCounter } from "./energy-counter.ts";
import { MS } from "./timeline.ts";

const READ = 0x58;
const WRITE = 0xa8;
const FULL_PACKET = 0xaa;
const HEAD = 0x55;
const I_RMS = 0x03;
const V_RMS = 0x04;
const I_FAST_RMS = 0x05;
const WATT = 0x06;
const CF_CNT = 0x07;
const FREQ = 0x08;
const STATUS = 0x09;
const WA_CREEP = 0x14;
const I_FAST_RMS_TH = 0x15;
const I_FAST_RMS_CYC = 0x16;
const FREQ_CYC = 0x17;
const OT_FUNX = 0x18;
const MODE = 0x19;
const GAIN_CR = 0x1a;
const SOFT_RESET = 0x1c;
const USR_WRPROT = 0x1d;
const PACKET = [I_RMS, V_RMS, I_FAST_RMS, WATT, CF_CNT, FREQ, STATUS];
const AT_RESET = {
  [WA_CREEP]: 0x0b,
  [I_FAST_RMS_TH]: 0xffff,
  [I_FAST_RMS_CYC]: 1,
  [FREQ_CYC]: 3,
  [OT_FUNX]: 0x24,
  [MODE]: 0x87,
  [GAIN_CR]: 2,
};
const CF_CNT_CLR_SEL = 0x40;
const UNLOCKED = 0x55;
const RESET_KEY = 0x5a_5a5a;
const VREF = 1.218;
const REFRESH_NS = 400 * MS;
const REPLY_MS = 0.15;

/** It forgets its energy without power. */
export class Bl0942 implements Part {
  readonly title = "BL0942";
  readonly leads: SerialPort["leads"];
  volts = 230;
  hertz = 50;
  powerFactor = 1;
  /** Simulates a fault: one bit of each response is flipped. */
  isNoisy = false;
  readonly #port: SerialPort;
  readonly #energy = new EnergyCounter();
  readonly #address: number;
  /** The millivolts at the chip's pins for one ampere and for one volt, divided by its reference. */
  readonly #gains: { readonly current: number; readonly voltage: number };
  #settings: Record<number, number> = { ...AT_RESET };
  #refreshedNs = 0;

  /** The default is 4,800 baud. The other options and their defaults are those of the driver. */
  constructor(
    options: SerialPins &
      Readonly<Partial<Record<"baud" | "address" | "shuntOhms" | "dividerRatio", number>>>,
  ) {
    checkOptions("parts", options, {
      tx: "number",
      rx: "number",
      baud: "number",
      address: "number",
      shuntOhms: "number",
      dividerRatio: "number",
    });
    const { baud = 4800, address = 0, shuntOhms = 0.001, dividerRatio = 3824.5 } = options;
    this.#address = address;
    this.#gains = { current: (1000 * shuntOhms) / VREF, voltage: 1000 / dividerRatio / VREF };
    this.#port = new SerialPort(options, {
      baud,
      pauseMs: 20,
      lengthOf: ([command = 0]) => ({ [READ]: 2, [WRITE]: 6 })[command & ~3] ?? 0,
      onFrame: (frame) => this.#execute(frame),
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
    const { time } = this.leads.txd;
    this.#port.reset();
    this.#energy.start(time);
    this.kwh = 0;
    this.#settings = { ...AT_RESET };
    this.#refreshedNs = time.nowNs + REFRESH_NS;
  }

  #execute(frame: readonly number[]): void {
    const [command = 0, register = 0, low = 0, middle = 0, high = 0] = frame;
    if (command === (READ | this.#address)) this.#read(command, register);
    if (command !== (WRITE | this.#address) || (sumOf(frame) & 0xff) !== 0xff) return;
    if (register !== USR_WRPROT && this.#settings[USR_WRPROT] !== UNLOCKED) return;
    this.#settings[register] = low | (middle << 8) | (high << 16);
    if (this.#settings[SOFT_RESET] === RESET_KEY) this.reset();
  }

  #read(command: number, register: number): void {
    const isPacket = register === FULL_PACKET;
    const registers = isPacket ? PACKET : [register];
    const values = { ...this.#settings, ...this.#measure() };
    const data = registers.flatMap((at) => [0, 8, 16].map((shift) => ((values[at] ?? 0) >> shift) & 0xff));
    const checksum = ~(command + (isPacket ? HEAD : register) + sumOf(data)) & 0xff;
    this.#port.send([...(isPacket ? [HEAD] : []), ...data, checksum], REPLY_MS, this.isNoisy);
    if (registers.includes(CF_CNT) && (values[MODE] ?? 0) & CF_CNT_CLR_SEL) this.kwh %= this.#kwhAPulse();
  }

  #kwhAPulse(): number {
    return (1638.4 * 256) / (3537 * this.#gains.current * this.#gains.voltage) / 3_600_000;
  }

  #measure(): Record<number, number> {
    if (this.leads.txd.time.nowNs < this.#refreshedNs) return { [FREQ]: 20_000 };
    const { current, voltage } = this.#gains;
    const amperes = this.volts > 0 ? Math.abs(this.watts) / this.volts / this.powerFactor : 0;
    return {
      [I_RMS]: counts(305_978 * amperes * current, [0, 0xff_ffff]),
      [V_RMS]: counts(73_989 * this.volts * voltage, [0, 0xff_ffff]),
      [WATT]: counts(3537 * this.watts * current * voltage, [-0x80_0000, 0x7f_ffff]),
      [CF_CNT]: Math.floor(this.kwh / this.#kwhAPulse()),
      [FREQ]: counts(1_000_000 / this.hertz),
      [STATUS]: Number(this.watts < 0),
    };
  }
}

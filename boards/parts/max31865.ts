/**
 * Maxim MAX31865 with a platinum probe of IEC 60751. The pin DRDY and the resistance of the cable are left
 * out.
 */
import { checkOptions } from "../../protocols/options.ts";
import { SpiTarget } from "./buses/spi-target.ts";
import { wordAt } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS, US } from "./timeline.ts";

const WRITE = 0x80;
const FIRST_THRESHOLD = 3;
const VBIAS = 0x80;
const AUTO = 0x40;
const ONE_SHOT = 0x20;
const DETECTION = 0x0c;
const MANUAL_DETECTION_BEGUN = 0x08;
const FAULT_CLEAR = 0x02;
const FILTER_50_HZ = 0x01;
const FAULTS = { high: 0x80, low: 0x40, refinHigh: 0x20, voltage: 0x04 } as const;
const DETECTION_NS = 600 * US;
const NEVER = Number.POSITIVE_INFINITY;

export class Max31865 implements Part {
  readonly title = "MAX31865";
  readonly leads: SpiTarget["leads"];
  celsius = 20;
  /** Simulates a fault of the probe. Only the fault detection cycle finds an open FORCE wire. */
  fault: "open" | "short" | "force-open" | "overvoltage" | undefined;
  /** The probe's resistance at 0 °C, divided by the reference. */
  readonly #nominalShare: number;
  #configuration = 0;
  #code = 0;
  #thresholds = [0xff, 0xff, 0, 0];
  #faults = 0;
  #convertedNs = NEVER;
  #detectedNs = NEVER;

  /** The resistances and their defaults are those of the driver. */
  constructor(
    options: Readonly<Record<"sck" | "mosi" | "miso" | "cs", number>> & {
      readonly nominalOhms?: number;
      readonly referenceOhms?: number;
    },
  ) {
    checkOptions("parts", options, {
      sck: "number",
      mosi: "number",
      miso: "number",
      cs: "number",
      nominalOhms: "number",
      referenceOhms: "number",
    });
    const { nominalOhms = 100, referenceOhms = 4.3 * nominalOhms, ...pins } = options;
    this.#nominalShare = nominalOhms / referenceOhms;
    const spi: SpiTarget = new SpiTarget({
      ...pins,
      mode: 1,
      detectsPolarity: true,
      answer: ([address = WRITE, ...rest]) => this.#registers()[address + rest.length] ?? 0xff,
      onSelect: (isSelected) => (isSelected ? this.#catchUp() : this.#write(spi.received.splice(0))),
    });
    this.leads = spi.leads;
  }

  /** Whether current flows through the probe, which would warm a real one. */
  get isBiased(): boolean {
    return (this.#configuration & VBIAS) !== 0;
  }

  reset(): void {
    this.#configure(FAULT_CLEAR);
    this.#code = 0;
    this.#thresholds = [0xff, 0xff, 0, 0];
  }

  #registers(): readonly number[] {
    const rtd = (this.#code << 1) | Number(this.#faults !== 0);
    return [this.#configuration, rtd >> 8, rtd & 0xff, ...this.#thresholds, this.#faults];
  }

  #write([address = 0, ...bytes]: readonly number[]): void {
    if (address < WRITE) return;
    for (const [at, byte] of bytes.entries()) {
      const register = address - WRITE + at;
      if (register === 0) this.#configure(byte);
      if (register - FIRST_THRESHOLD in this.#thresholds) this.#thresholds[register - FIRST_THRESHOLD] = byte;
    }
  }

  #configure(byte: number): void {
    const { nowNs } = this.leads.cs.time;
    if (byte & FAULT_CLEAR) this.#faults = 0;
    if ((byte & this.#configuration & AUTO) === 0)
      this.#convertedNs = byte & (AUTO | ONE_SHOT) ? nowNs + (byte & FILTER_50_HZ ? 66 : 55) * MS : NEVER;
    const detection = byte & DETECTION;
    this.#detectedNs = detection === 0 || detection === MANUAL_DETECTION_BEGUN ? NEVER : nowNs + DETECTION_NS;
    this.#configuration = byte & ~FAULT_CLEAR;
  }

  #catchUp(): void {
    const { nowNs } = this.leads.cs.time;
    if (this.fault === "overvoltage") this.#faults |= FAULTS.voltage;
    if (nowNs >= this.#detectedNs) {
      if (this.fault === "open" || this.fault === "force-open") this.#faults |= FAULTS.refinHigh;
      this.#configuration &= ~DETECTION;
      this.#detectedNs = NEVER;
    }
    if (nowNs < this.#convertedNs || this.fault === "overvoltage") return;
    if ((this.#configuration & AUTO) === 0) this.#convertedNs = NEVER;
    this.#configuration &= ~ONE_SHOT;
    this.#code = counts(this.#share() * 32_768, [0, 32_767]);
    if (this.#code >= wordAt(this.#thresholds, 0) >> 1) this.#faults |= FAULTS.high;
    if (this.#code <= wordAt(this.#thresholds, 2) >> 1) this.#faults |= FAULTS.low;
  }

  #share(): number {
    if (!this.isBiased) return 0;
    // A shorted cable keeps a little resistance. Without FORCE, the result is arbitrary.
    if (this.fault !== undefined)
      return { open: 1, short: 0.001, "force-open": 0.3, overvoltage: 0 }[this.fault];
    const t = this.celsius;
    const belowZero = t < 0 ? -4.183e-12 * (t - 100) * t ** 3 : 0;
    return this.#nominalShare * (1 + 3.9083e-3 * t - 5.775e-7 * t ** 2 + belowZero);
  }
}

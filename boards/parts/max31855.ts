/** Maxim MAX31855K. Its thermocouple follows NIST's ITS-90 function, which the chip takes to be linear. */
import { checkOptions } from "../../protocols/options.ts";
import { SpiTarget } from "./buses/spi-target.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";

const POWER_UP_NS = 200 * MS;
const CONVERSION_NS = 100 * MS;
const MILLIVOLTS_A_DEGREE = 0.041276;
const FAULT = 0x1_0000;
const FAULT_BITS = { open: 1, "short-to-ground": 2, "short-to-supply": 4 } as const;
const BELOW_ZERO = [
  0, 3.9450128025e-2, 2.3622373598e-5, -3.2858906784e-7, -4.9904828777e-9, -6.7509059173e-11,
  -5.7410327428e-13, -3.1088872894e-15, -1.0451609365e-17, -1.9889266878e-20, -1.6322697486e-23,
];
const ABOVE_ZERO = [
  -1.7600413686e-2, 3.8921204975e-2, 1.8558770032e-5, -9.9457592874e-8, 3.1840945719e-10, -5.6072844889e-13,
  5.6075059059e-16, -3.2020720003e-19, 9.7151147152e-23, -1.2104721275e-26,
];

export class Max31855 implements Part {
  readonly title = "MAX31855";
  readonly leads: Omit<SpiTarget["leads"], "mosi">;
  celsius = 20;
  coldJunctionCelsius = 20;
  /** Simulates a fault of the thermocouple. */
  fault: "open" | "short-to-ground" | "short-to-supply" | undefined;
  #bits = 0;
  #convertedNs = 0;

  constructor(pins: Readonly<Record<"sck" | "miso" | "cs", number>>) {
    checkOptions("parts", pins, { sck: "number", miso: "number", cs: "number" });
    const { sck, miso, cs } = new SpiTarget({
      ...pins,
      // The chip has no input, so this lead is never connected.
      mosi: 0,
      answer: ({ length }) => (length < 4 ? (this.#bits >> (24 - 8 * length)) & 0xff : 0),
      onSelect: (isSelected) => isSelected && this.#convert(),
    }).leads;
    this.leads = { sck, miso, cs };
  }

  reset(): void {
    this.#bits = 0;
    this.#convertedNs = this.leads.cs.time.nowNs + POWER_UP_NS;
  }

  #convert(): void {
    const { nowNs } = this.leads.cs.time;
    if (nowNs < this.#convertedNs) return;
    this.#convertedNs = nowNs + CONVERSION_NS;
    const cold = this.coldJunctionCelsius;
    const linear = cold + (millivoltsAt(this.celsius) - millivoltsAt(cold)) / MILLIVOLTS_A_DEGREE;
    const hot = this.fault === "open" ? 0x1fff : counts(linear * 4, [-0x2000, 0x1fff]);
    const faults = this.fault === undefined ? 0 : FAULT | FAULT_BITS[this.fault];
    this.#bits = (hot << 18) | ((counts(cold * 16, [-0x800, 0x7ff]) & 0xfff) << 4) | faults;
  }
}

function millivoltsAt(celsius: number): number {
  const sum = (celsius < 0 ? BELOW_ZERO : ABOVE_ZERO).reduceRight((total, next) => total * celsius + next);
  return celsius < 0 ? sum : sum + 0.1185976 * Math.exp(-1.183432e-4 * (celsius - 126.9686) ** 2);
}

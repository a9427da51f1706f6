/** An NTC thermistor that follows its B constant, in a divider across 3.3 V. */
import { checkOptions } from "../../protocols/options.ts";
import type { AnalogOutput, Part } from "./circuit.ts";

const ZERO_CELSIUS_KELVIN = 273.15;

/** Unplugging removes the thermistor, and leaves the fixed resistor. */
export class Ntc implements Part {
  readonly title = "NTC";
  readonly leads = {};
  readonly analog: AnalogOutput;
  celsius = 20;
  /** Simulates a fault of the probe's cable. */
  fault: "open" | "short" | undefined;

  /** The options and their defaults are those of the driver. */
  constructor(options: {
    readonly channel: number;
    readonly nominalOhms?: number;
    readonly beta?: number;
    readonly seriesOhms?: number;
    readonly wiredTo?: "ground" | "supply";
  }) {
    checkOptions("parts", options, {
      channel: "number",
      nominalOhms: "number",
      beta: "number",
      seriesOhms: "number",
      wiredTo: ["ground", "supply"],
    });
    const { channel, nominalOhms = 10_000, beta = 3950, seriesOhms = 10_000, wiredTo } = options;
    const share = (isUnplugged: boolean): number => {
      const exponent = beta / (this.celsius + ZERO_CELSIUS_KELVIN) - beta / (25 + ZERO_CELSIUS_KELVIN);
      const ohms = this.fault === "short" ? 0 : nominalOhms * Math.exp(exponent);
      const across = isUnplugged || this.fault === "open" ? 1 : ohms / (ohms + seriesOhms);
      return wiredTo === "supply" ? 1 - across : across;
    };
    this.analog = { channel, share, supplyVolts: 3.3 };
  }
}

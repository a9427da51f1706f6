/** Sensors. This is an NTC thermistor in a voltage divider. */
import * as sdk from "tardigrade/firmware";
import { AnalogPart } from "../buses/analog-part.ts";
import { PartError } from "../buses/attempts.ts";

const ZERO_CELSIUS_KELVIN = 273.15;
/** The samples are 1 ms apart, so their mean covers about one period of mains hum. */
const SAMPLES = 20;
/** An ADC has an offset, so a broken or shorted probe may read this far from an end of the scale. */
const END_SHARE = 0.02;

export interface NtcOptions {
  /** The thermistor's resistance at 25 °C. The default is 10,000. */
  readonly nominalOhms?: number;
  /** The B constant in kelvins. The default is 3,950. */
  readonly beta?: number;
  /** The coefficients A, B and C. They replace `nominalOhms` and `beta`, and fit a wider range. */
  readonly steinhartHart?: readonly [number, number, number];
  /** The divider's fixed resistor. The default is 10,000. */
  readonly seriesOhms?: number;
  /** Where the thermistor's other end is. The default is "ground". */
  readonly wiredTo?: "ground" | "supply";
  /** The divider's supply. The default is 3.3. */
  readonly supplyVolts?: number;
  /** The ADC's full scale, divided by the divider's supply. With it, the driver ignores the chip's calibration. */
  readonly fullScaleShare?: number;
}

/** A thermistor with a fixed resistor on an ADC channel. It needs the capability `adc`. */
export class Ntc {
  private readonly part: AnalogPart;
  private readonly coefficients: readonly [number, number, number];
  private readonly seriesOhms: number;
  private readonly supplyVolts: number;
  private readonly fullScaleShare: number | undefined;
  private readonly isToSupply: boolean;

  /** @setup */
  constructor(channel: number, options?: NtcOptions) {
    const nominalOhms = options?.nominalOhms ?? 10_000;
    const beta = options?.beta ?? 3950;
    this.seriesOhms = options?.seriesOhms ?? 10_000;
    this.fullScaleShare = options?.fullScaleShare;
    this.supplyVolts = options?.supplyVolts ?? 3.3;
    if (
      !(nominalOhms > 0 && beta > 0 && this.seriesOhms > 0 && (this.fullScaleShare ?? this.supplyVolts) > 0)
    )
      throw new RangeError("The numbers of an Ntc must be above 0.");
    const a = 1 / (ZERO_CELSIUS_KELVIN + 25) - Math.log(nominalOhms) / beta;
    this.coefficients = options?.steinhartHart ?? [a, 1 / beta, 0];
    this.isToSupply = options?.wiredTo === "supply";
    this.part = new AnalogPart("ntc", channel);
  }
  /**
   * Takes 20 ms. Outside the ADC's range, or within 2 % of ground or the supply, the probe counts as broken or
   * shorted. That is reported as SENSOR_RANGE, and gives undefined. The defaults measure from -42 to 148 °C on a
   * Pico, but only from 2 °C on an ESP32-C3. There, `seriesOhms` of 47,000 reach -24 °C.
   */
  measure(): Promise<{ celsius: number; ohms: number } | undefined> {
    return this.part.attempt(async () => {
      let share = 0;
      for (let samples = 0; samples < SAMPLES; samples += 1) {
        share += this.sample() / SAMPLES;
        await sdk.sleep(1);
      }
      const ohms = this.seriesOhms * (this.isToSupply ? (1 - share) / share : share / (1 - share));
      const [a, b, c] = this.coefficients;
      const ln = Math.log(ohms);
      return { celsius: 1 / (a + b * ln + c * ln * ln * ln) - ZERO_CELSIUS_KELVIN, ohms };
    });
  }

  /** Returns a share of the supply. Each sample is checked, because a loose contact has a plausible mean. */
  private sample(): number {
    const { part, supplyVolts, fullScaleShare } = this;
    const read = fullScaleShare === undefined ? part.volts(supplyVolts) / supplyVolts : part.read();
    const share = read * (fullScaleShare ?? 1);
    if (read < END_SHARE || Math.max(read, share) > 1 - END_SHARE) throw new PartError("SENSOR_RANGE");
    return share;
  }
}

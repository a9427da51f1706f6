/** Your own drivers. This is their base on an analog input. */
import * as sdk from "tardigrade/firmware";
import { Attempts, checked } from "./attempts.ts";

const FULL_SCALE = 65_535;

/** A part on an ADC channel. It needs the capability `adc`. */
export class AnalogPart {
  private readonly attempts: Attempts;
  private readonly input: sdk.Analog;

  /** Error records have the `name` and the `channel`. @setup */
  constructor(name: string, channel: number) {
    this.input = new sdk.Analog(channel);
    this.attempts = new Attempts(name, channel);
  }

  /** Works like `I2cPart.attempt()`. */
  attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined> {
    return this.attempts.run(steps);
  }
  /**
   * Returns the voltage by the chip's calibration, and throws SENSOR_RANGE outside the ADC's range. If the board's
   * firmware knows no voltages, it takes the full scale for `fullScaleVolts`, or throws without that.
   */
  volts(fullScaleVolts?: number): number {
    const microvolts = this.input.microvolts();
    if (microvolts === -sdk.NOT_SUPPORTED && fullScaleVolts !== undefined)
      return this.read() * fullScaleVolts;
    return checked(microvolts) / 1e6;
  }
  /** Returns the raw reading as a share of the full scale, from 0 to 1. */
  read(): number {
    return checked(this.input.read()) / FULL_SCALE;
  }
}

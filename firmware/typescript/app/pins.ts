/** Outputs and analog inputs. */
import * as sdk from "tardigrade/firmware";
import { announceOutput, drivePin } from "../library/primitives";
import { addWaiter, waitsForSettings } from "./first-start.ts";

const FULL_SCALE = 65_535;

/** The ADC channels whose failure has been reported, as a bit set. */
let failedChannels = 0;

export interface OutputOptions {
  /**
   * The level at which the load is off. The board drives the pin to it at the start, and when the app stops. Without it, "on"
   * is the high level, and the pin floats when the app stops, as it does at power-on.
   */
  readonly offLevel?: "low" | "high";
  /** The board switches the load off after this time (up to a day), until the app has switched it off too. It needs `offLevel`. */
  readonly maxOnMs?: number;
}

/**
 * A digital output without a state. Without `offLevel`, it leaves its pin alone until the first write. For a load, use a
 * `Switch`. It needs the capability `pins`.
 */
export class Output {
  private readonly load: sdk.Output | undefined = undefined;
  private isWanted = false;
  private isDriven = false;

  /** @setup */
  constructor(
    private readonly pin: number,
    options?: OutputOptions,
  ) {
    // Any level could switch a relay on, so the board drives none that the app has not named.
    if (options === undefined || (options.offLevel ?? options.maxOnMs) === undefined) announceOutput(pin);
    else {
      this.load = new sdk.Output(pin, offLevelOf(options), options.maxOnMs ?? 0);
      addWaiter(this);
    }
  }
  /** Whether the output really is on. It is false after `maxOnMs`. */
  get isOn(): boolean {
    return this.load?.isOn ?? this.isWanted;
  }
  write(on: boolean): void {
    const { load } = this;
    this.isWanted = on;
    if (load !== undefined) load.write(on && !waitsForSettings());
    else this.isDriven = drivePin(this.pin, on, !this.isDriven) === 0;
  }
  toggle(): void {
    this.write(!this.isWanted);
  }
  /** @internal */
  followWait(): void {
    this.write(this.isWanted);
  }
}

/** A PWM output. It needs the capability `pins`. */
export class Pwm {
  private readonly pin: sdk.Pwm;
  private readonly isLoad: boolean;
  private share = 0;

  /** `hz` is 10 to 1,000,000, and 1,907 by default. @setup */
  constructor(pin: number, options?: OutputOptions & { hz?: number }) {
    this.pin = new sdk.Pwm(pin, offLevelOf(options), options?.maxOnMs ?? 0);
    const hz = options?.hz;
    if (hz !== undefined) this.pin.setFrequency(hz);
    this.isLoad = options?.offLevel !== undefined;
    if (options?.offLevel !== undefined) addWaiter(this);
  }
  /** Sets the share of the time for which the load is on. It is limited to 0 to 1, and NaN means off. */
  setDuty(share: number): void {
    this.share = share;
    const isOn = share > 0 && !(waitsForSettings() && this.isLoad);
    this.pin.write(isOn ? Math.round(Math.min(share, 1) * FULL_SCALE) : 0);
  }
  /** @internal */
  followWait(): void {
    this.setDuty(this.share);
  }
}

/** An ADC channel. On a Pico, channels 0 to 3 are at pins 26 to 29. It needs the capability `adc`. */
export class Analog {
  private readonly channel: sdk.Analog;

  /** @setup */
  constructor(channel: number) {
    this.channel = new sdk.Analog(channel);
  }
  /**
   * Returns the voltage by the chip's calibration. A failure is reported, and gives undefined. A voltage outside
   * the ADC's range is the failure SENSOR_RANGE. The table of targets has each range.
   */
  volts(): number | undefined {
    const { channel } = this.channel;
    const microvolts = this.channel.microvolts();
    const bit = 1 << channel;
    if (microvolts < 0 && (failedChannels & bit) === 0) sdk.reportError(-microvolts, "adc", channel);
    failedChannels = microvolts < 0 ? failedChannels | bit : failedChannels & ~bit;
    return microvolts < 0 ? undefined : microvolts / 1e6;
  }
  /**
   * Returns the raw reading, scaled to `low` at 0 V and `high` at full scale, by default 0 and 1. It returns
   * undefined if it fails. The full scale differs from one ESP32 to the next, so prefer `volts()` there.
   */
  measure(low = 0, high = 1): number | undefined {
    const value = this.channel.scaled(low, high);
    return Number.isNaN(value) ? undefined : value;
  }
}

function offLevelOf(options: OutputOptions | undefined): number {
  const level = options?.offLevel;
  if (level === undefined) return sdk.RELEASED;
  return level === "high" ? sdk.HIGH : sdk.LOW;
}

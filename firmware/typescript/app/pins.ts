/** Outputs and analog inputs. */
import * as sdk from "tardigrade/firmware";
import { Relay as RelayDriver } from "tardigrade/firmware/drivers/relay";
import { isSmallestForm } from "../library/primitives";
import { isNotifying } from "./changes.ts";

const FULL_SCALE = 65_535;
const DAY_MS = 86_400_000;

/** The ADC channels whose failure has been reported, as a bit set. */
let failedChannels = 0;

export interface OutputOptions {
  /**
   * The level at which the load is off. The board drives the pin to it when the app stops. Without it, the
   * load is off at the low level, and the pin floats when the app stops.
   */
  readonly offLevel?: "low" | "high";
  /** The board switches the load off after this time (up to a day), until the app has switched it off too. */
  readonly maxOnMs?: number;
}

/** A digital output. It needs the capability `pins`. */
export class Output {
  private readonly pin: sdk.Output;

  /** @setup */
  constructor(pin: number, options?: OutputOptions) {
    this.pin = new sdk.Output(pin, offLevelOf(options), options?.maxOnMs ?? 0);
  }
  /** Whether the output really is on. It is false after `maxOnMs`. */
  get isOn(): boolean {
    return this.pin.isOn;
  }
  write(on: boolean): void {
    this.pin.write(on);
  }
  toggle(): void {
    this.pin.toggle();
  }
}

export interface RelayOptions extends OutputOptions {
  /** Most relay modules are off at the high level. */
  readonly offLevel: "low" | "high";
  /** The relay rests for this time before each start, also the first. */
  readonly minOffMs?: number;
  /** An earlier `write(false)` takes effect only at the end of this time (up to a day or `maxOnMs`). */
  readonly minOnMs?: number;
}

/** An output with minimum times, but without a state. A `Switch` has both. It needs the capability `pins`. */
export class Relay {
  private readonly driver: RelayDriver;
  private readonly run: MinimumRun | LateStart | undefined;
  private status = 0;

  /** @setup */
  constructor(pin: number, options: RelayOptions) {
    const { minOnMs, maxOnMs = 0 } = options;
    this.driver = new RelayDriver(pin, offLevelOf(options), maxOnMs, options.minOffMs ?? 0);
    const run = minOnMs === undefined ? undefined : new MinimumRun(this.driver, minOnMs, maxOnMs);
    this.run = isSmallestForm() || options.minOffMs === undefined ? run : new LateStart(this.driver, run);
  }
  /** Whether the relay really is on. */
  get isOn(): boolean {
    return this.driver.isOn;
  }
  /** Whether the last `write(true)` was ignored because of `maxOnMs`. */
  get hasTripped(): boolean {
    return this.status === -sdk.OUTPUT_TRIPPED;
  }
  /**
   * A relay that still rests ignores true, so write it again later. Only a listener of `onChange()` need not do that.
   * `isUrgent` overrides `minOnMs`.
   */
  write(on: boolean, isUrgent?: boolean): void {
    const { run } = this;
    this.status = run === undefined ? this.driver.write(on) : run.write(on, isUrgent === true);
  }
}

/** Repeats an "on" that a state's listener has written during the rest, because the state already shows it. */
class LateStart {
  private timer = 0;

  constructor(
    private readonly driver: RelayDriver,
    private readonly run: MinimumRun | undefined,
  ) {}

  write(on: boolean, isUrgent: boolean): number {
    const status = this.run === undefined ? this.driver.write(on) : this.run.write(on, isUrgent);
    const isWaiting = status === -sdk.PART_BUSY && (this.timer !== 0 || isNotifying());
    clearTimeout(this.timer);
    this.timer = isWaiting ? setTimeout(() => void this.write(true, false), 1000) : 0;
    return status;
  }
}

/** Delays an early "off". It must not be ignored, because an app may write it only once. */
class MinimumRun {
  private startedUs = 0;
  private timer = 0;

  constructor(
    private readonly driver: RelayDriver,
    private readonly minOnMs: number,
    maxOnMs: number,
  ) {
    if (!(minOnMs >= 0 && minOnMs <= (maxOnMs || DAY_MS)))
      throw new RangeError("minOnMs must be 0 to a day, and at most maxOnMs.");
  }

  write(on: boolean, isUrgent: boolean): number {
    const { driver } = this;
    clearTimeout(this.timer);
    if (!driver.isOn) this.startedUs = sdk.now();
    const leftMs = this.minOnMs - (sdk.now() - this.startedUs) / 1000;
    if (on || isUrgent || !driver.isOn || leftMs <= 0) return driver.write(on);
    this.timer = setTimeout(() => driver.write(false), Math.ceil(leftMs));
    return 0;
  }
}

/** A PWM output. It needs the capability `pins`. */
export class Pwm {
  private readonly pin: sdk.Pwm;

  /** `hz` is 10 to 1,000,000, and 1,907 by default. @setup */
  constructor(pin: number, options?: OutputOptions & { hz?: number }) {
    this.pin = new sdk.Pwm(pin, offLevelOf(options), options?.maxOnMs ?? 0);
    const hz = options?.hz;
    if (hz !== undefined) this.pin.setFrequency(hz);
  }
  /** Sets the share of the time for which the load is on. It is limited to 0 to 1, and NaN means off. */
  setDuty(share: number): void {
    this.pin.write(share > 0 ? Math.round(Math.min(share, 1) * FULL_SCALE) : 0);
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

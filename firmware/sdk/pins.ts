/** Pins and ADC, by the board's numbers. */
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";

const MODE_INPUT: u32 = 1;
/** Added to an input's mode. */
const PULLED_UP: u32 = 4;
const MODE_OUTPUT: u32 = 2;
const MODE_OUTPUT_HIGH: u32 = 6;
const MODE_PWM: u32 = 3;

/**
 * Levels at which what hangs on an output is off: it begins so, and the base drives it so when the app is
 * gone.
 */
export const LOW: u32 = 0;
export const HIGH: u32 = 1;
/** Off is low, and without its app the pin floats, as at power-on. */
export const RELEASED: u32 = 2;

/**
 * Pull of an input while nothing drives it; a button to ground wants PULL_UP, and reads false while it is
 * pressed.
 */
export const PULL_DOWN: u32 = 0;
export const PULL_UP: u32 = 1;

/** A digital output. `status` is 0 or the negative of an error code. */
export class Output {
  readonly status: i32;
  private on: bool = false;

  /** `maxOnMs`: how long it may be on, up to a day; then the base switches it off. 0 for ever. */
  constructor(
    readonly pin: u32,
    private readonly off: u32 = RELEASED,
    maxOnMs: u32 = 0,
  ) {
    this.status = tardi.pin_output(pin, MODE_OUTPUT, off, maxOnMs);
  }
  /** What was written last. */
  get value(): bool {
    return this.on;
  }
  /** What the pin does: off, too, after the base has switched it off. */
  get isOn(): bool {
    return tardi.pin_read(this.pin) == <i32>(1 ^ (this.off & HIGH));
  }
  /** 0, or -OUTPUT_TRIPPED: it was on for as long as it may, and stays off until off was written. */
  write(on: bool): i32 {
    this.on = on;
    return tardi.pin_write(this.pin, <u32>on ^ (this.off & HIGH));
  }
  toggle(): i32 {
    return this.write(!this.on);
  }
}

/** A digital input. */
export class Input {
  readonly status: i32;
  constructor(
    readonly pin: u32,
    pull: u32 = PULL_DOWN,
  ) {
    this.status = tardi.pin_mode(pin, pull == PULL_UP ? MODE_INPUT + PULLED_UP : MODE_INPUT);
  }
  read(): bool {
    return tardi.pin_read(this.pin) > 0;
  }
}

/**
 * A pin that changes its direction at run time. It floats until the first call; each gives 0 or -PIN_INVALID.
 */
export class Pin {
  constructor(readonly pin: u32) {}
  /** Makes it an output that has this level from the first moment. */
  drive(level: bool): i32 {
    return tardi.pin_mode(this.pin, level ? MODE_OUTPUT_HIGH : MODE_OUTPUT);
  }
  /** Makes it an input. */
  release(pull: u32 = PULL_UP): i32 {
    return tardi.pin_mode(this.pin, pull == PULL_UP ? MODE_INPUT + PULLED_UP : MODE_INPUT);
  }
  /** Drives it low, or releases it: others on the wire may still hold it low. */
  openDrain(level: bool): i32 {
    return level ? this.release() : this.drive(false);
  }
  read(): bool {
    return tardi.pin_read(this.pin) > 0;
  }
}

/** An output with a duty cycle; its levels and its time are an Output's. */
export class Pwm {
  readonly status: i32;
  private duty: u32 = 0;
  private hz: u32 = 0;
  constructor(
    readonly pin: u32,
    private readonly off: u32 = RELEASED,
    maxOnMs: u32 = 0,
  ) {
    this.status = tardi.pin_output(pin, MODE_PWM, off, maxOnMs);
  }
  /** Share of full scale, 0 to 65535: how much of the time it is on. */
  write(duty: u32): i32 {
    if (duty <= 65535) this.duty = duty;
    return tardi.pin_write(this.pin, this.off == HIGH ? 65535 - duty : duty);
  }
  /**
   * 10 to 1,000,000 Hz instead of 1,907; the duty stays. An even pin and the next share one frequency, also
   * 16 pins on: -PIN_INVALID where it would change another Pwm's. -ARGUMENT, -NOT_SUPPORTED.
   */
  setFrequency(hz: u32): i32 {
    const status = tardi.pwm_frequency(this.pin, hz);
    if (status < 0) return status;
    this.hz = hz;
    return this.write(this.duty);
  }
  /** How long it is on in each period. -ARGUMENT before `setFrequency()`, and for more than a period. */
  writeMicroseconds(us: f64): i32 {
    const share = (us * <f64>this.hz) / 1_000_000;
    return this.hz != 0 && share >= 0 && share <= 1 ? this.write(<u32>(share * 65535 + 0.5)) : -ARGUMENT;
  }
}

/** An ADC channel. */
export class Analog {
  constructor(readonly channel: u32) {}
  /** Share of full scale, 0 to 65535, or the negative of an error code. */
  read(): i32 {
    return tardi.adc_read(this.channel);
  }
  /** The reading on a scale from `low` (0) to `high` (65535); NaN on error. */
  scaled(low: f64, high: f64): f64 {
    const raw = this.read();
    return raw < 0 ? NaN : low + ((high - low) * <f64>raw) / 65535;
  }
}

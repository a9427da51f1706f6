/** Pins and ADC channels. They have the board's own numbers. */
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import { announce, USES_ADC_CHANNEL, USES_PIN } from "./announce";
import * as tardi from "./tardi";

const MODE_INPUT: u32 = 1;
/** Added to an input's mode. */
const PULLED_UP: u32 = 4;
const MODE_OUTPUT: u32 = 2;
const MODE_OUTPUT_HIGH: u32 = 6;
const MODE_PWM: u32 = 3;
/** Added to an ADC channel. */
const IN_MICROVOLTS: u32 = 128;

/**
 * The level at which an output's load is off. The output starts at this level, and the base drives it to this
 * level when the app stops.
 */
export const LOW: u32 = 0;
export const HIGH: u32 = 1;
/** The load is off at the low level, and the pin floats when the app stops, as it does at power-on. */
export const RELEASED: u32 = 2;

/**
 * The pull resistor of an input. Use PULL_UP for a button to ground; the input then reads false while the
 * button is pressed.
 */
export const PULL_DOWN: u32 = 0;
export const PULL_UP: u32 = 1;

/** A digital output. `status` is 0 or a negative error code. */
export class Output {
  readonly status: i32;
  private on: bool = false;

  /**
   * `maxOnMs` is how long the output may stay on (up to a day) before the base switches it off. 0 means no
   * limit. Runs add up, unless the output rests for as long as it was on.
   */
  constructor(
    readonly pin: u32,
    private readonly off: u32 = RELEASED,
    maxOnMs: u32 = 0,
  ) {
    this.status = tardi.pin_output(pin, MODE_OUTPUT, off, maxOnMs);
  }
  /** The value that was last written. */
  get value(): bool {
    return this.on;
  }
  /** Whether the output really is on. It is false after the base has switched it off because of `maxOnMs`. */
  get isOn(): bool {
    return tardi.pin_read(this.pin) == <i32>(1 ^ (this.off & HIGH));
  }
  /**
   * Switches the output. Returns 0, or -OUTPUT_TRIPPED if it has reached `maxOnMs`. It then stays off until
   * you have written false.
   */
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
 * A pin that can change its direction at run time. It floats until the first call. The calls that set it
 * return 0 or -PIN_INVALID.
 */
export class Pin {
  constructor(readonly pin: u32) {
    announce(USES_PIN, pin);
  }
  /** Makes the pin an output that has `level` from the first moment. */
  drive(level: bool): i32 {
    return tardi.pin_mode(this.pin, level ? MODE_OUTPUT_HIGH : MODE_OUTPUT);
  }
  /** Makes the pin an input. */
  release(pull: u32 = PULL_UP): i32 {
    return tardi.pin_mode(this.pin, pull == PULL_UP ? MODE_INPUT + PULLED_UP : MODE_INPUT);
  }
  /**
   * Drives the pin low for false, and releases it for true. Other parts on the wire may still hold it low.
   */
  openDrain(level: bool): i32 {
    return level ? this.release() : this.drive(false);
  }
  read(): bool {
    return tardi.pin_read(this.pin) > 0;
  }
}

/** A PWM output. `off` and `maxOnMs` have the same meaning as for an Output. */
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
  /** Sets the duty cycle, from 0 (always off) to 65535 (always on). */
  write(duty: u32): i32 {
    if (duty <= 65535) this.duty = duty;
    return tardi.pin_write(this.pin, this.off == HIGH ? 65535 - duty : duty);
  }
  /**
   * Sets the frequency (10 to 1,000,000 Hz; the default is 1,907) and keeps the duty cycle. An even pin
   * shares its frequency with the next pin, and with the two pins whose numbers differ from theirs by 16.
   * Returns -PIN_INVALID if the call would change the frequency of another Pwm. It can also return -ARGUMENT
   * or -NOT_SUPPORTED.
   */
  setFrequency(hz: u32): i32 {
    const status = tardi.pwm_frequency(this.pin, hz);
    if (status < 0) return status;
    this.hz = hz;
    return this.write(this.duty);
  }
  /**
   * Sets the time for which the output is on in each period. Returns -ARGUMENT if `setFrequency()` has not
   * been called, or if the time is longer than a period.
   */
  writeMicroseconds(us: f64): i32 {
    const share = (us * <f64>this.hz) / 1_000_000;
    return this.hz != 0 && share >= 0 && share <= 1 ? this.write(<u32>(share * 65535 + 0.5)) : -ARGUMENT;
  }
}

/** An ADC channel. On a Pico, channels 0 to 3 are at pins 26 to 29. */
export class Analog {
  constructor(readonly channel: u32) {
    announce(USES_ADC_CHANNEL, channel);
  }
  /** Returns the reading, from 0 to 65535 (full scale), or a negative error code. */
  read(): i32 {
    return tardi.adc_read(this.channel);
  }
  /**
   * Returns the voltage by the chip's calibration. It returns -SENSOR_RANGE outside the ADC's range, and
   * -NOT_SUPPORTED if the board's firmware knows no voltages.
   */
  microvolts(): i32 {
    return tardi.adc_read(this.channel + IN_MICROVOLTS);
  }
  /** Returns the reading scaled so that 0 gives `low` and 65535 gives `high`, or NaN on an error. */
  scaled(low: f64, high: f64): f64 {
    const raw = this.read();
    return raw < 0 ? NaN : low + ((high - low) * <f64>raw) / 65535;
  }
}

/** A hobby servo: one pulse each 20 ms, whose width is the angle. */
import { ARGUMENT, LOW, Pwm, reported } from "tardigrade/firmware";

/**
 * `lowUs` is the pulse for 0°, `highUs` for 180°; every servo bears the defaults, and many want 500 and 2,500
 * for their whole way. Limp until the first `write`. `status`: that of `Pwm.setFrequency`.
 */
export class Servo {
  readonly status: i32;
  private readonly pwm: Pwm;

  constructor(
    pin: u32,
    private readonly lowUs: f64 = 1000,
    private readonly highUs: f64 = 2000,
  ) {
    const pwm = new Pwm(pin, LOW);
    this.pwm = pwm;
    this.status = reported(pwm.status < 0 ? pwm.status : pwm.setFrequency(50), "servo", pin);
  }
  /** 0 to 180, else -ARGUMENT. */
  write(degrees: f64): i32 {
    if (this.status < 0) return this.status;
    if (!(degrees >= 0 && degrees <= 180)) return -ARGUMENT;
    return this.pwm.writeMicroseconds(this.lowUs + ((this.highUs - this.lowUs) * degrees) / 180);
  }
  /** Ends the pulses: it stops holding, and humming. */
  release(): i32 {
    return this.pwm.write(0);
  }
}

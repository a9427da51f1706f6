/** Avia HX711 with a load cell on channel A, at a gain of 128 (its data sheet, figures 2 and 3). */
import {
  Driver,
  exactNow,
  Input,
  Output,
  PART_DATA,
  PART_MISSING,
  PULL_UP,
  SENSOR_RANGE,
  Steps,
  waitMicroseconds,
} from "tardigrade/firmware";

const BITS: i32 = 24;
/** A clock that stays high for 60 microseconds powers the part down. */
const HIGH_US_MAX: u64 = 55;
/** About a second. The first conversion after power-up takes 400 ms, and the others 100 ms. */
const POLLS_MAX: i32 = 40;
const FULL_SCALE: i32 = 0x7f_ffff;

/** A scale, on the pins DOUT and PD_SCK. Readings are NaN after a fault. */
export class Hx711 implements Driver {
  /** The converter's signed 24-bit result. */
  counts: f64 = NaN;
  /** The counts of the empty scale. To tare it, set this to `counts`. */
  zero: f64 = 0;
  /** The counts for one unit of `weight`. Find it with a known weight. */
  countsAUnit: f64 = 1;
  private readonly data: Input;
  private readonly clock: Output;
  private readonly steps: Steps;

  constructor(dout: u32, sck: u32) {
    this.data = new Input(dout, PULL_UP);
    this.clock = new Output(sck);
    this.steps = new Steps("hx711", dout);
  }
  get weight(): f64 {
    return (this.counts - this.zero) / this.countsAUnit;
  }
  /**
   * Calls `done` with the next conversion, usually within 130 ms: 0, -PART_MISSING, -PART_DATA, or
   * -SENSOR_RANGE if the cell is overloaded or one of its wires is broken.
   */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    let status = min(this.data.status, this.clock.write(false));
    if (status == 0) status = step == POLLS_MAX ? -PART_MISSING : this.data.read() ? 1 : this.collect();
    if (status < 0) this.counts = NaN;
    return status;
  }

  /** Returns 1 to try again, if an interrupt has stretched a pulse. */
  private collect(): i32 {
    let bits = 0;
    let isStretched = false;
    for (let pulse = 0; pulse <= BITS; pulse += 1) {
      const beganUs = exactNow();
      this.clock.write(true);
      waitMicroseconds(1);
      this.clock.write(false);
      if (exactNow() - beganUs > HIGH_US_MAX) isStretched = true;
      bits = (bits << 1) | i32(this.data.read());
    }
    if (isStretched) return 1;
    // The last pulse selects the gain, and sets DOUT high.
    if ((bits & 1) == 0) return -PART_DATA;
    const counts = (bits << 7) >> 8;
    this.counts = counts;
    return abs(counts) >= FULL_SCALE ? -SENSOR_RANGE : 0;
  }
}

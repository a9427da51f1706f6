/** Texas Instruments ADS1115 (SBAS444): single shots against ground. */
import { ARGUMENT, Driver, I2c, PART_DATA, SENSOR_RANGE, Steps } from "tardigrade/firmware";

const CONVERSION: u32 = 0;
const CONFIG: u32 = 1;
/** Start, AIN0 against ground, ±4.096 V, single shot, 128 a second, no comparator. */
const SINGLE_SHOT: i32 = 0xc383;
/** Its oscillator may be a tenth slow. */
const CONVERT_MS: i32 = 9;

/** Four analog inputs over I2C, at 0x48 to 0x4b. */
export class Ads1115 implements Driver {
  /** 0 to the part's supply, 4.096 at most, in steps of 125 µV; NaN after a fault. */
  volts: f64 = NaN;
  private readonly steps: Steps;
  private config: i32 = SINGLE_SHOT;

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x48,
  ) {
    this.steps = new Steps("ads1115", address);
  }
  /**
   * `channel` is 0 to 3, else -ARGUMENT. Calls `done` after 35 ms with 0, a code of I2c, -PART_DATA or
   * -SENSOR_RANGE.
   */
  measure(channel: u32, done: (status: i32) => void): i32 {
    const status = channel > 3 ? -ARGUMENT : this.steps.run(this, done);
    if (status == 0) this.config = SINGLE_SHOT | (channel << 12);
    return status;
  }
  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.bus.writeWord(this.address, CONFIG, this.config) : this.collect();
    if (status < 0) this.volts = NaN;
    return step == 0 && status == 0 ? CONVERT_MS : status;
  }

  private collect(): i32 {
    const config = this.bus.readWord(this.address, CONFIG);
    const word = config < 0 ? config : this.bus.readWord(this.address, CONVERSION);
    if (word < 0) return word;
    // Still converting, or reset since.
    if (config != this.config) return -PART_DATA;
    this.volts = f64(i16(word)) / 8000;
    return word == 0x7fff || word == 0x8000 ? -SENSOR_RANGE : 0;
  }
}

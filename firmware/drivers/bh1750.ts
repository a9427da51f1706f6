/** Rohm BH1750FVI: one measurement at high resolution, after which the part powers down. */
import { Driver, I2c, SENSOR_RANGE, Steps } from "tardigrade/firmware";

const POWER_ON: u8 = 0x01;
const ONE_TIME_HIGH_RESOLUTION: u8 = 0x20;
const MEASURE_MS: i32 = 180;
const FULL_SCALE: i32 = 0xffff;
const COUNTS_A_LUX: f64 = 1.2;

const bytes = new StaticArray<u8>(2);

/** Illuminance over I2C, at 0x23 or 0x5c. */
export class Bh1750 implements Driver {
  /** 0 to 54,612, which full sun exceeds; NaN after a fault. */
  lux: f64 = NaN;
  private readonly steps: Steps;

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x23,
  ) {
    this.steps = new Steps("bh1750", address);
  }
  /** Calls `done` after 206 ms with 0, a code of I2c, or -SENSOR_RANGE in brighter light. */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    let status = step == 0 ? this.command(POWER_ON) : this.bus.transfer(this.address, bytes, 0, 2);
    if (step == 0 && status == 0) status = this.command(ONE_TIME_HIGH_RESOLUTION);
    if (step == 0 && status == 0) return MEASURE_MS;
    const counts = (i32(bytes[0]) << 8) | bytes[1];
    if (status == 0 && counts == FULL_SCALE) status = -SENSOR_RANGE;
    this.lux = status < 0 ? NaN : f64(counts) / COUNTS_A_LUX;
    return status;
  }

  private command(command: u8): i32 {
    bytes[0] = command;
    return this.bus.transfer(this.address, bytes, 1);
  }
}

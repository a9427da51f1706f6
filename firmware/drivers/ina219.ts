/**
 * Texas Instruments INA219 (SBOS448). The current is worked out here, so no calibration register can get
 * lost.
 */
import { Driver, I2c, PART_DATA, SENSOR_RANGE, Steps } from "tardigrade/firmware";

const CONFIGURATION: u32 = 0;
const SHUNT_VOLTAGE: u32 = 1;
const BUS_VOLTAGE: u32 = 2;
/** 32 V, ±320 mV, twelve bits each, both once. */
const TRIGGER: u32 = 0x399b;
const MEASURE_MS: i32 = 2;
const CONVERSION_READY: i32 = 2;
const SHUNT_FULL_SCALE: i32 = 32_000;
const BUS_FULL_SCALE: i32 = 8000;

/** Voltage and current over I2C, at 0x40 to 0x4f. Readings are NaN after a fault. */
export class Ina219 implements Driver {
  /** At the load, 0 to 32, in steps of 4 mV. The part is rated up to 26. */
  volts: f64 = NaN;
  /** Up to 0.32 V across the shunt, either way. */
  amperes: f64 = NaN;
  private readonly steps: Steps;

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x40,
    private readonly shuntOhms: f64 = 0.1,
  ) {
    this.steps = new Steps("ina219", address);
  }
  /** Calls `done` after 28 ms with 0, a code of I2c, -PART_DATA, or -SENSOR_RANGE for too high a current or voltage. */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.bus.writeWord(this.address, CONFIGURATION, TRIGGER) : this.collect();
    if (status < 0) this.volts = this.amperes = NaN;
    return step == 0 && status == 0 ? MEASURE_MS : status;
  }

  private collect(): i32 {
    const load = this.bus.readWord(this.address, BUS_VOLTAGE);
    const word = load < 0 ? load : this.bus.readWord(this.address, SHUNT_VOLTAGE);
    if (word < 0) return word;
    if ((load & CONVERSION_READY) == 0) return -PART_DATA;
    const shunt = i32(i16(word));
    this.volts = f64(load >> 3) / 250;
    this.amperes = f64(shunt) / 100_000 / this.shuntOhms;
    return abs(shunt) >= SHUNT_FULL_SCALE || load >> 3 >= BUS_FULL_SCALE ? -SENSOR_RANGE : 0;
  }
}

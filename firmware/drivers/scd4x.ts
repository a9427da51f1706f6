/** Sensirion SCD40 and SCD41, measuring periodically, which their self-calibration counts on. */
import { Driver, I2c, PART_DATA, SENSOR_RANGE, Steps } from "tardigrade/firmware";
import { checkedWord, isInRange } from "./sht4x";

const ADDRESS: u32 = 0x62;
const START_PERIODIC_MEASUREMENT: i32 = 0x21b1;
const GET_DATA_READY_STATUS: i32 = 0xe4b8;
const READ_MEASUREMENT: i32 = 0xec05;
const READY_BITS: i32 = 0x7ff;
const COMMAND_MS: i32 = 1;
const POLL_MS: i32 = 500;
/** More than its period of five seconds. */
const POLLS: i32 = 12;
/** The sensor sends this for a sample that fails its own check, as after a strong vibration (Sensirion's example). */
const INVALID_SAMPLE: i32 = 0;
const PPM_MAX: i32 = 40_000;

const bytes = new StaticArray<u8>(9);

/** Carbon dioxide, temperature and humidity over I2C, at 0x62. Readings are NaN after a fault. */
export class Scd4x implements Driver {
  /** 1 to 40,000. */
  ppm: f64 = NaN;
  /** -40 to 125. The part is rated from -10 to 60, but a cold room must not lose its gas alarm. */
  celsius: f64 = NaN;
  /** Relative, 0 to 100 %. */
  humidity: f64 = NaN;
  private readonly steps: Steps = new Steps("scd4x", ADDRESS);
  /** The command whose answer is to be read, else 0. */
  private asked: i32 = 0;
  private polls: i32 = 0;

  constructor(private readonly bus: I2c) {}
  /**
   * Calls `done` with its next measurement, within 6 s, after power-on 12: 0, a code of I2c, -PART_DATA
   * or -SENSOR_RANGE.
   */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    if (step == 0) this.asked = this.polls = 0;
    const asked = this.asked;
    const status =
      asked == 0 ? this.ask(GET_DATA_READY_STATUS) : asked == READ_MEASUREMENT ? this.collect() : this.poll();
    if (status < 0) this.ppm = this.celsius = this.humidity = NaN;
    return status;
  }

  private ask(command: i32): i32 {
    this.asked = command;
    const status = this.bus.writeRegister(ADDRESS, command >> 8, command);
    return status < 0 ? status : COMMAND_MS;
  }
  /** No command tells whether it measures, and while it does it must not be started: silence tells. */
  private poll(): i32 {
    let status = this.bus.transfer(ADDRESS, bytes, 0, 3);
    if (status < 0) return status;
    const ready = checkedWord(bytes, 0);
    if (ready < 0 || this.polls == 2 * POLLS) return -PART_DATA;
    if ((ready & READY_BITS) != 0) return this.ask(READ_MEASUREMENT);
    this.polls += 1;
    if (this.polls == POLLS) status = this.ask(START_PERIODIC_MEASUREMENT);
    this.asked = 0;
    return status < 0 ? status : POLL_MS;
  }
  private collect(): i32 {
    const status = this.bus.transfer(ADDRESS, bytes, 0, 9);
    if (status < 0) return status;
    const co2 = checkedWord(bytes, 0);
    const temperature = checkedWord(bytes, 3);
    const humidity = checkedWord(bytes, 6);
    this.ppm = co2;
    this.celsius = -45 + (175 * f64(temperature)) / 65535;
    this.humidity = (100 * f64(humidity)) / 65535;
    if ((co2 | temperature | humidity) < 0 || co2 == INVALID_SAMPLE) return -PART_DATA;
    return co2 <= PPM_MAX && isInRange(temperature) ? 0 : -SENSOR_RANGE;
  }
}

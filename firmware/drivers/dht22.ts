/** Aosong DHT22 (AM2302 product manual, chapter 7). */
import {
  Driver,
  now,
  PART_DATA,
  PART_MISSING,
  PART_WRONG,
  Pulses,
  SENSOR_RANGE,
  Steps,
} from "tardigrade/firmware";

const START_US: u32 = 1100;
/** Between two readings, and after power-on. */
const REST_US: u64 = 2_000_000;
/** The part answers with what it measured at the request before. An answer that is older than this is discarded. */
const AGE_US_MAX: u64 = 5_000_000;
/** The line is high before the answer, in the answer's beginning, and in each of 40 bits. */
const BEFORE_DATA: i32 = 2;
/** A 0 is high for 22 to 30 µs, a 1 for 68 to 75. */
const ONE_US: u8 = 50;
/** Beyond it a make has written frost in a third way, as with twelve bits: 400 °C is no reading. */
const TENTHS_MAX: i32 = 1250;
/** The lower end of the range, with the part's error of one degree. */
const TENTHS_MIN: i32 = -410;
/** A part that has measured nothing sends 0 or 0.1 °C with a humidity of up to 2 %, and a right checksum. */
const EMPTY_HUMIDITY_MAX: i32 = 20;

const widths = new StaticArray<u8>(BEFORE_DATA + 40);

/**
 * Temperature and humidity on one pin, with 4.7 kΩ to 3V3; capability `pulses`. Readings are at most 5 s old,
 * and NaN after a fault.
 */
export class Dht22 implements Driver {
  /** -40 to 125, in tenths. The part is rated up to 80. */
  celsius: f64 = NaN;
  /** Relative, 0 to 100 %. */
  humidity: f64 = NaN;
  private readonly steps: Steps;
  private readonly wire: Pulses;
  private restedUs: u64 = now() + REST_US;
  private staleUs: u64 = 0;

  constructor(pin: u32) {
    this.wire = new Pulses(pin);
    this.steps = new Steps("dht22", pin);
  }
  /**
   * Calls `done` within 4 s, and 2 s after the last time at the earliest, with 0, -PART_MISSING, -PART_DATA,
   * -PART_WRONG or -SENSOR_RANGE.
   */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(_step: i32): i32 {
    if (now() < this.restedUs) return i32((this.restedUs - now()) / 1000) + 1;
    this.restedUs = now() + REST_US;
    const isStale = now() >= this.staleUs;
    const count = this.wire.read(START_US, widths);
    this.staleUs = count > 0 ? now() + AGE_US_MAX : 0;
    if (isStale && count > 0) return i32(REST_US / 1000);
    this.celsius = this.humidity = NaN;
    if (count < widths.length) return count < 0 ? count : count == 0 ? -PART_MISSING : -PART_DATA;
    if (((byte(0) + byte(1) + byte(2) + byte(3)) & 0xff) != byte(4)) return -PART_DATA;
    const humidity = (byte(0) << 8) | byte(1);
    const word = (byte(2) << 8) | byte(3);
    // The manual has sign and magnitude; some makes send two's complement.
    const temperature = word >= 0xc000 ? word - 0x10000 : word >= 0x8000 ? 0x8000 - word : word;
    // A DHT11 has whole percent in its first byte.
    if (humidity > 1000) return -PART_WRONG;
    if (abs(temperature) > TENTHS_MAX || (word <= 1 && humidity <= EMPTY_HUMIDITY_MAX)) return -PART_DATA;
    if (temperature < TENTHS_MIN) return -SENSOR_RANGE;
    this.humidity = f64(humidity) / 10;
    this.celsius = f64(temperature) / 10;
    return 0;
  }
}

function byte(index: i32): i32 {
  let value = 0;
  for (let bit = 0; bit < 8; bit += 1)
    value = (value << 1) | i32(widths[BEFORE_DATA + 8 * index + bit] > ONE_US);
  return value;
}

/** Sensirion SHT40, SHT41 and SHT45 (data sheet SHT4x, chapter 4). */
import { Driver, I2c, PART_DATA, SENSOR_RANGE, Steps } from "tardigrade/firmware";

const MEASURE_HIGH_PRECISION: u8 = 0xfd;
/** 8.3 ms at most; until then the part does not acknowledge its address. */
const MEASURE_MS: i32 = 9;

/** Temperature and humidity over I2C, at 0x44 to 0x46. Readings are NaN after a fault. */
export class Sht4x implements Driver {
  /** -40 to 125. */
  celsius: f64 = NaN;
  /** Relative, 0 to 100 %. */
  humidity: f64 = NaN;
  private readonly steps: Steps;
  private readonly bytes: StaticArray<u8> = new StaticArray<u8>(6);

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x44,
  ) {
    this.steps = new Steps("sht4x", address);
  }
  /** Calls `done` after 35 ms with 0, a code of I2c, -PART_DATA or -SENSOR_RANGE. */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.begin() : this.collect();
    if (status < 0) this.celsius = this.humidity = NaN;
    return status;
  }

  private begin(): i32 {
    this.bytes[0] = MEASURE_HIGH_PRECISION;
    const status = this.bus.transfer(this.address, this.bytes, 1);
    return status < 0 ? status : MEASURE_MS;
  }
  private collect(): i32 {
    const status = this.bus.transfer(this.address, this.bytes, 0, 6);
    if (status < 0) return status;
    const temperature = checkedWord(this.bytes, 0);
    const humidity = checkedWord(this.bytes, 3);
    if (temperature < 0 || humidity < 0) return -PART_DATA;
    this.celsius = -45 + (175 * f64(temperature)) / 65535;
    this.humidity = min(max(-6 + (125 * f64(humidity)) / 65535, 0), 100);
    return isInRange(temperature) ? 0 : -SENSOR_RANGE;
  }
}

/** Whether a temperature's word is within one degree of the range from -40 to 125 °C. */
export function isInRange(word: i32): bool {
  return word >= (4 * 65_535) / 175 && word <= (171 * 65_535) / 175;
}

/** Two bytes, or -1 when the CRC behind them is wrong: polynomial 0x31, from 0xff. */
export function checkedWord(bytes: StaticArray<u8>, at: i32): i32 {
  const word = (i32(bytes[at]) << 8) | bytes[at + 1];
  let crc = word ^ 0xff00;
  for (let bit = 0; bit < 16; bit += 1) crc = (crc << 1) ^ ((crc >> 15) * 0x13100);
  return crc >> 8 == i32(bytes[at + 2]) ? word : -1;
}

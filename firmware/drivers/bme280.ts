/**
 * Bosch BME280 (data sheet BST-BME280-DS002): forced mode without oversampling, as 3.5.1 advises for weather.
 */
import { Driver, I2c, PART_DATA, PART_WRONG, SENSOR_RANGE, Steps } from "tardigrade/firmware";

const CALIB_00: u32 = 0x88;
const ID: u32 = 0xd0;
const CALIB_26: u32 = 0xe1;
const CTRL_HUM: u32 = 0xf2;
const CTRL_MEAS: u32 = 0xf4;
const PRESS_MSB: u32 = 0xf7;
const CHIP_ID: i32 = 0x60;
const ONCE: u32 = 1;
const FORCED: u32 = 1;
/** 9.3 ms at most (9.1). */
const MEASURE_MS: i32 = 10;
/** What the registers hold after a reset. */
const NO_VALUE: i32 = 0x80000;
/** The limits of Bosch's own driver, widened by the part's error of one degree and 100 pascals. */
const HUNDREDTHS_MIN: i32 = -4100;
const HUNDREDTHS_MAX: i32 = 8600;
const PASCALS_MIN: i32 = 29_900;
const PASCALS_MAX: i32 = 110_100;

/** One buffer for all sensors, since each step reads what it needs; a part may be swapped between them. */
const bytes = new StaticArray<u8>(26);

/** Temperature, humidity and pressure over I2C, at 0x76 or 0x77. Readings are NaN after a fault. */
export class Bme280 implements Driver {
  private readonly steps: Steps;
  /** Hundredths of a degree, pascals, and 1,024ths of a percent; 0 pascals for no reading. */
  private temperature: i32 = 0;
  private pressure: i32 = 0;
  private moisture: i32 = 0;

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x76,
  ) {
    this.steps = new Steps("bme280", address);
  }
  /** Calls `done` after 36 ms with 0, a code of I2c, -PART_WRONG (a BMP280, too), -PART_DATA or -SENSOR_RANGE. */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** -40 to 85. */
  get celsius(): f64 {
    return this.reading(this.temperature, 100);
  }
  /** 30,000 to 110,000, where the sensor is. */
  get pascals(): f64 {
    return this.reading(this.pressure, 1);
  }
  /** Relative, 0 to 100 %. */
  get humidity(): f64 {
    return this.reading(this.moisture, 1024);
  }

  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.begin() : this.collect();
    if (status < 0) this.pressure = 0;
    return status;
  }

  private reading(value: i32, scale: i32): f64 {
    return this.pressure == 0 ? NaN : <f64>value / <f64>scale;
  }
  private read(register: u32, count: i32): i32 {
    return this.bus.readRegisters(this.address, register, bytes, count);
  }
  private write(register: u32, value: u32): i32 {
    return this.bus.writeRegister(this.address, register, value);
  }

  private begin(): i32 {
    let status = this.read(ID, 1);
    if (status == 0) status = byte(0) == CHIP_ID ? this.write(CTRL_HUM, ONCE) : -PART_WRONG;
    // ctrl_hum acts only when ctrl_meas is written after it (5.4.3).
    if (status == 0) status = this.write(CTRL_MEAS, (ONCE << 5) | (ONCE << 2) | FORCED);
    return status < 0 ? status : MEASURE_MS;
  }

  private collect(): i32 {
    let status = this.read(PRESS_MSB, 8);
    const adcP = twentyBits(0);
    const adcT = twentyBits(3);
    const adcH = twentyBits(6) >> 4;
    if (status == 0) status = this.read(CALIB_00, 26);
    if (status < 0) return status;
    const fine = fineTemperature(adcT);
    const pascals = pascalsOf(adcP, fine);
    const h1 = byte(25);
    this.temperature = (fine * 5 + 128) >> 8;
    this.pressure = pascals;
    status = this.read(CALIB_26, 7);
    this.moisture = humidityOf(adcH, fine, h1);
    if (pascals == 0 || (adcP == NO_VALUE && adcT == NO_VALUE)) return -PART_DATA;
    const isInRange =
      this.temperature >= HUNDREDTHS_MIN &&
      this.temperature <= HUNDREDTHS_MAX &&
      pascals >= PASCALS_MIN &&
      pascals <= PASCALS_MAX;
    return status < 0 || isInRange ? status : -SENSOR_RANGE;
  }
}

function byte(at: i32): i32 {
  return bytes[at];
}
function signed(at: i32): i32 {
  return <i16>(byte(at) | (byte(at + 1) << 8));
}
function twentyBits(at: i32): i32 {
  return (byte(at) << 12) | (byte(at + 1) << 4) | (byte(at + 2) >> 4);
}

// The sheet's compensation in 32 bits (4.2.3, 8.2). From calib00 on lie dig_T1 to T3, then dig_P1 to P9.

function fineTemperature(adc: i32): i32 {
  const t1 = signed(0) & 0xffff;
  const x = (adc >> 4) - t1;
  return ((((adc >> 3) - 2 * t1) * signed(2)) >> 11) + ((((x * x) >> 12) * signed(4)) >> 14);
}

function pascalsOf(adc: i32, fine: i32): i32 {
  const t = (fine >> 1) - 64_000;
  const square = (t >> 2) * (t >> 2);
  const offset = (((square >> 11) * signed(16) + 2 * t * signed(14)) >> 2) + (signed(12) << 16);
  const drift = (((signed(10) * (square >> 13)) >> 3) + ((signed(8) * t) >> 1)) >> 18;
  const sensitivity = <u32>((32_768 + drift) * (signed(6) & 0xffff)) >> 15;
  if (sensitivity == 0) return 0;
  const scaled = <u32>(1_048_576 - adc - (offset >> 12)) * 3125;
  const linear: u32 = scaled >> 31 == 0 ? (scaled << 1) / sensitivity : (scaled / sensitivity) << 1;
  const p = <i32>linear;
  const bend = ((signed(22) * (((p >> 3) * (p >> 3)) >> 13)) >> 12) + (((p >> 2) * signed(20)) >> 13);
  return p + ((bend + signed(18)) >> 4);
}

/** From calib26 on: dig_H2, H3, then H4 and H5 with twelve bits each, H6. */
function humidityOf(adc: i32, fine: i32, h1: i32): i32 {
  const t = fine - 76_800;
  const h4 = (byte(3) << 4) | (byte(4) & 15);
  const raw = ((adc << 14) - (h4 << 20) - (signed(4) >> 4) * t + 16_384) >> 15;
  const drift = (((t * (signed(5) >> 8)) >> 10) * (((t * byte(2)) >> 11) + 32_768)) >> 10;
  const h = raw * (((drift + 2_097_152) * signed(0) + 8192) >> 14);
  return min(max(h - (((((h >> 15) * (h >> 15)) >> 7) * h1) >> 4), 0), 100 << 22) >> 12;
}

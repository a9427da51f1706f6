/** InvenSense MPU-6050. It samples by its own clock into its FIFO, so a busy board misses no sample. */
import {
  Alarm,
  AlarmListener,
  ARGUMENT,
  I2c,
  INPUT_LOST,
  PART_DATA,
  PART_WRONG,
  reported,
} from "tardigrade/firmware";

/** CONFIG, GYRO_CONFIG and ACCEL_CONFIG follow it. */
const SMPLRT_DIV: u8 = 0x19;
const FIFO_EN: u32 = 0x23;
const USER_CTRL: u32 = 0x6a;
const PWR_MGMT_1: u32 = 0x6b;
const FIFO_COUNT: u32 = 0x72;
const FIFO_R_W: u32 = 0x74;
const WHO_AM_I: u32 = 0x75;
const IDENTITY: i32 = 0x68;
const CLOCK_OF_GYRO: u32 = 0x01;
const SLEEP: u32 = 0x40;
const GYRO_AND_ACCEL: u32 = 0x78;
const FIFO_RESET: u32 = 0x04;
const FIFO_ENABLE: u32 = 0x40;
const SAMPLE_BYTES: i32 = 12;
/** The FIFO has 1,024 bytes. A fuller one than this may overflow while it is read, which shifts the axes. */
const FIFO_BYTES_MAX: i32 = 960;
const SAMPLES_A_READ: i32 = 16;
const POLL_MS: u32 = 10;
/** More than the longest period. A part that has lost its supply is asleep, and its FIFO stays empty. */
const EMPTY_POLLS_MAX: i32 = 50;
const WAKE_MS: u32 = 100;
const RETRY_MS: u32 = 500;
/** The bandwidths of the low-pass filter's settings 1 to 5. Setting 6 has 5 Hz. */
const FILTER_HZ: StaticArray<u8> = [188, 98, 42, 20, 10];

const STOPPED: i32 = 0;
const ASLEEP: i32 = 1;
const AWAKE: i32 = 2;
const SAMPLING: i32 = 3;

const bytes = new StaticArray<u8>(SAMPLES_A_READ * SAMPLE_BYTES);

/**
 * Acceleration and rotation over I2C, at 0x68 or 0x69. `rangeG` is 2, 4, 8 or 16, and `rangeDegrees` is 250,
 * 500, 1,000 or 2,000 a second. Values beyond a range are clipped to it. Readings are NaN after a fault.
 */
export class Mpu6050 implements AlarmListener {
  /** The acceleration along each axis, in g. */
  x: f64 = NaN;
  y: f64 = NaN;
  z: f64 = NaN;
  /** The rotation around each axis, in degrees a second. */
  gyroX: f64 = NaN;
  gyroY: f64 = NaN;
  gyroZ: f64 = NaN;
  private readonly alarm: Alarm = new Alarm();
  private callback: ((status: i32) => void) | null = null;
  private hz: u32 = 0;
  private state: i32 = STOPPED;
  private emptyPolls: i32 = 0;
  private fault: i32 = 0;

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x68,
    private readonly rangeG: u32 = 4,
    private readonly rangeDegrees: u32 = 500,
  ) {}

  /**
   * Calls `callback` with 0 for each sample, in groups every 10 ms. After a fault it passes a code of I2c,
   * -PART_WRONG, -PART_DATA, or -INPUT_LOST if more than 80 samples were waiting, and starts again by itself.
   */
  onSample(callback: (status: i32) => void): void {
    this.callback = callback;
  }
  /**
   * Takes `hz` samples a second, beginning after 100 ms. `hz` is a divisor of 1,000, from 4 on. More than 250
   * need a bus of 400 kHz. Returns 0, or -ARGUMENT for another rate or range.
   */
  start(hz: u32): i32 {
    const hasRanges = settingOf(this.rangeG, 2) >= 0 && settingOf(this.rangeDegrees, 250) >= 0;
    if (hz < 4 || 1000 % hz != 0 || !hasRanges) return reported(-ARGUMENT, "mpu6050", this.address);
    this.hz = hz;
    this.state = ASLEEP;
    this.alarm.set(0, this);
    return 0;
  }
  /** Puts the part to sleep. Returns 0, or a code of I2c. */
  stop(): i32 {
    this.state = STOPPED;
    this.alarm.cancel();
    return this.write(PWR_MGMT_1, SLEEP);
  }
  /** @internal */
  onAlarm(): void {
    const state = this.state;
    this.state = min(state + 1, SAMPLING);
    this.alarm.set(state == ASLEEP ? WAKE_MS : POLL_MS, this);
    const status = state == ASLEEP ? this.wake() : state == AWAKE ? this.configure() : this.collect();
    if (status == 0) return;
    if (status != this.fault) this.fault = reported(status, "mpu6050", this.address);
    this.x = this.y = this.z = this.gyroX = this.gyroY = this.gyroZ = NaN;
    this.state = status == -INPUT_LOST ? AWAKE : ASLEEP;
    if (this.state == ASLEEP) this.alarm.set(RETRY_MS, this);
    this.notify(status);
  }

  private wake(): i32 {
    const identity = this.bus.readRegister(this.address, WHO_AM_I);
    if (identity != IDENTITY) return identity < 0 ? identity : -PART_WRONG;
    return this.write(PWR_MGMT_1, CLOCK_OF_GYRO);
  }
  private configure(): i32 {
    let filter = 0;
    while (filter < FILTER_HZ.length && u32(FILTER_HZ[filter]) > this.hz / 2) filter += 1;
    bytes[0] = SMPLRT_DIV;
    bytes[1] = u8(1000 / this.hz - 1);
    bytes[2] = u8(filter + 1);
    bytes[3] = u8(settingOf(this.rangeDegrees, 250) << 3);
    bytes[4] = u8(settingOf(this.rangeG, 2) << 3);
    this.emptyPolls = 0;
    let status = this.bus.transfer(this.address, bytes, 5);
    // The FIFO can be reset only while it is off.
    if (status == 0) status = this.write(FIFO_EN, 0);
    if (status == 0) status = this.write(USER_CTRL, 0);
    if (status == 0) status = this.write(USER_CTRL, FIFO_RESET);
    if (status == 0) status = this.write(USER_CTRL, FIFO_ENABLE);
    return status < 0 ? status : this.write(FIFO_EN, GYRO_AND_ACCEL);
  }
  private collect(): i32 {
    const waiting = this.bus.readWord(this.address, FIFO_COUNT);
    if (waiting < 0 || waiting > FIFO_BYTES_MAX) return waiting < 0 ? waiting : -INPUT_LOST;
    const length = min(waiting / SAMPLE_BYTES, SAMPLES_A_READ) * SAMPLE_BYTES;
    this.emptyPolls = length == 0 ? this.emptyPolls + 1 : 0;
    if (length == 0) return this.emptyPolls > EMPTY_POLLS_MAX ? -PART_DATA : 0;
    const status = this.bus.readRegisters(this.address, FIFO_R_W, bytes, length);
    if (status < 0) return status;
    this.fault = 0;
    const g = f64(this.rangeG) / 32_768;
    const degrees = f64(this.rangeDegrees) / 32_768;
    for (let at = 0; at < length && this.state == SAMPLING; at += SAMPLE_BYTES) {
      this.x = wordAt(at) * g;
      this.y = wordAt(at + 2) * g;
      this.z = wordAt(at + 4) * g;
      this.gyroX = wordAt(at + 6) * degrees;
      this.gyroY = wordAt(at + 8) * degrees;
      this.gyroZ = wordAt(at + 10) * degrees;
      this.notify(0);
    }
    return 0;
  }
  private notify(status: i32): void {
    const callback = this.callback;
    if (callback !== null) callback(status);
  }
  private write(register: u32, value: u32): i32 {
    return this.bus.writeRegister(this.address, register, value);
  }
}

/** Each of the four settings doubles the range. Returns -1 for another range. */
function settingOf(range: u32, smallest: u32): i32 {
  for (let setting = 0; setting < 4; setting += 1) if (smallest << setting == range) return setting;
  return -1;
}

function wordAt(at: i32): f64 {
  return f64((i32(i8(bytes[at])) << 8) | bytes[at + 1]);
}

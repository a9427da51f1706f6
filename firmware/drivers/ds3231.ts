/** Maxim DS3231, a clock that runs on its own battery. */
import { ARGUMENT, dateMs, I2c, PART_DATA, reported } from "tardigrade/firmware";

const ADDRESS: u32 = 0x68;
const TIME: u8 = 0x00;
const ALARM_1: u8 = 0x07;
const CONTROL: u32 = 0x0e;
const STATUS: u32 = 0x0f;
/** INT/SQW shows alarm 1, and the oscillator also runs on the battery. */
const INTERRUPT_ON_ALARM_1: u32 = 0x05;
const INTERRUPT_ONLY: u32 = 0x04;
const OSCILLATOR_STOPPED: u8 = 0x80;
const TWELVE_HOURS: i32 = 0x40;
const AFTERNOON: i32 = 0x20;
const DAY_MS: f64 = 86_400_000;
/** The alarm compares the day of the month, so it reaches as far as the shortest month. */
const ALARM_SECONDS_MAX: u32 = 27 * 86_400;

const bytes = new StaticArray<u8>(STATUS + 1);

/** A clock on I2C at 0x68, which keeps UTC in whole seconds. Calls return at once. */
export class Ds3231 {
  /** The outcome of the last `read()`: 0, a code of I2c, or -PART_DATA if the clock has to be set. */
  status: i32 = 0;

  constructor(private readonly bus: I2c) {}

  /**
   * Returns the time in milliseconds since 1970, as `setClock()` takes it. Returns NaN after a fault, and if
   * the clock was never set or has stopped since.
   */
  read(): f64 {
    let status = this.bus.readRegisters(ADDRESS, TIME, bytes, bytes.length);
    const ms = status < 0 || (bytes[STATUS] & OSCILLATOR_STOPPED) != 0 ? NaN : decode();
    if (status == 0 && isNaN(ms)) status = -PART_DATA;
    if (status != this.status) this.status = reported(status, "ds3231", ADDRESS);
    return ms;
  }
  /**
   * Sets the clock, for example to `wallMs()`, and cancels its alarm. Returns 0, a code of I2c, or -ARGUMENT
   * for a time outside the years 2000 to 2099.
   */
  write(ms: f64): i32 {
    if (!encode(ms + 500)) return -ARGUMENT;
    bytes[0] = TIME;
    return this.finish(this.bus.transfer(ADDRESS, bytes, 8), INTERRUPT_ONLY);
  }
  /**
   * Releases the pin SQW, and pulls it low after `seconds` (2 to 27 days). That can end `Sleep.powerDown()`.
   * Returns 0, -ARGUMENT, or the `status` of a clock that cannot be read.
   */
  wakeAfter(seconds: u32): i32 {
    if (seconds < 2 || seconds > ALARM_SECONDS_MAX) return -ARGUMENT;
    const ms = this.read();
    if (this.status < 0) return this.status;
    // The alarm matches only if both count the hours alike.
    const status = (bytes[2] & TWELVE_HOURS) != 0 ? this.write(ms) : 0;
    if (status < 0) return status;
    if (!encode(ms + f64(seconds) * 1000)) return -ARGUMENT;
    bytes[0] = ALARM_1;
    bytes[4] = bytes[5];
    return this.finish(this.bus.transfer(ADDRESS, bytes, 5), INTERRUPT_ON_ALARM_1);
  }

  private finish(written: i32, control: u32): i32 {
    const status = written < 0 ? written : this.bus.writeRegister(ADDRESS, STATUS, 0);
    return status < 0 ? status : this.bus.writeRegister(ADDRESS, CONTROL, control);
  }
}

function decode(): f64 {
  const raw = i32(bytes[2]);
  const hours =
    (raw & TWELVE_HOURS) == 0 ? fromBcd(raw) : (fromBcd(raw & 0x1f) % 12) + ((raw & AFTERNOON) != 0 ? 12 : 0);
  if (hours > 23 || bytes[1] > 0x59 || bytes[0] > 0x59) return NaN;
  const seconds = hours * 3600 + fromBcd(bytes[1]) * 60 + fromBcd(bytes[0]);
  return dateMs(2000 + fromBcd(bytes[6]), fromBcd(bytes[5] & 0x1f), fromBcd(bytes[4])) + f64(seconds) * 1000;
}

/** Fills bytes 1 to 7 with second, minute, hour, weekday, day, month and year. */
function encode(ms: f64): bool {
  if (!(ms >= dateMs(2000, 1, 1) && ms < dateMs(2099, 12, 31) + DAY_MS)) return false;
  let year = 2000;
  while (dateMs(year + 1, 1, 1) <= ms) year += 1;
  let month = 1;
  while (dateMs(year, month + 1, 1) <= ms) month += 1;
  const seconds = i32((ms - dateMs(year, month, 1)) / 1000);
  bytes[1] = toBcd(seconds % 60);
  bytes[2] = toBcd((seconds / 60) % 60);
  bytes[3] = toBcd((seconds / 3600) % 24);
  // Monday is 1, and 1970 began with a Thursday.
  bytes[4] = toBcd(((i32(ms / DAY_MS) + 3) % 7) + 1);
  bytes[5] = toBcd(seconds / 86_400 + 1);
  bytes[6] = toBcd(month);
  bytes[7] = toBcd(year - 2000);
  return true;
}

function fromBcd(byte: i32): i32 {
  return (byte >> 4) * 10 + (byte & 15);
}
function toBcd(value: i32): u8 {
  return u8(((value / 10) << 4) | (value % 10));
}

/** A GPS receiver that sends the NMEA 0183 sentences RMC and GGA, such as a u-blox NEO-6M. */
import {
  Alarm,
  AlarmListener,
  dateMs,
  PART_DATA,
  PART_MISSING,
  reported,
  Text,
  Uart,
} from "tardigrade/firmware";

/** The UART's buffer lasts 22 ms at 115,200 baud. */
const POLL_MS: u32 = 15;
const SILENT_POLLS_MAX: u32 = 5000 / POLL_MS;
const METERS_A_SECOND_A_KNOT: f64 = 1852.0 / 3600.0;
/** A receiver whose count of weeks has rolled over is 19.6 years behind. `setClock()` has the same limit. */
const YEAR_MIN: i32 = 2020;
const DOLLAR: i32 = 0x24;
const STAR: i32 = 0x2a;
const COMMA: i32 = 0x2c;
const MINUS: i32 = 0x2d;
const POINT: i32 = 0x2e;
const LETTER_A: i32 = 0x41;
const LETTER_E: i32 = 0x45;
const LETTER_N: i32 = 0x4e;
const LETTER_P: i32 = 0x50;
const LETTER_S: i32 = 0x53;
const LETTER_W: i32 = 0x57;
const RMC: i32 = 0x524d43;
const GGA: i32 = 0x474741;

const piece = new StaticArray<u8>(32);

/**
 * A receiver of any satellite system on a Uart, usually at 9,600 baud. Sentences with a wrong checksum are
 * skipped. Readings are NaN without a fix. After 5 s without an RMC sentence, it reports PART_MISSING.
 */
export class Gps implements AlarmListener {
  /** In degrees. South and west are negative. */
  latitude: f64 = NaN;
  longitude: f64 = NaN;
  /** In metres above sea level. */
  altitude: f64 = NaN;
  /** In metres a second. */
  speed: f64 = NaN;
  /** In degrees from true north. Receivers leave it out at rest. */
  course: f64 = NaN;
  /** The time of the fix in milliseconds since 1970, as `setClock()` takes it. A date before 2020 gives NaN and PART_DATA. */
  timeMs: f64 = NaN;
  satellites: i32 = 0;
  private readonly alarm: Alarm = new Alarm();
  /** The standard allows 82 characters, but precise receivers send more. */
  private readonly sentence: Text = new Text(120);
  private fixed: (() => void) | null = null;
  private silentPolls: u32 = 0;
  private isDateWrong: bool = false;

  constructor(private readonly uart: Uart) {
    if (reported(uart.status, "gps", 0) == 0) this.alarm.set(POLL_MS, this);
  }
  get hasFix(): bool {
    return !isNaN(this.latitude);
  }
  /** Calls `callback` for each new position, usually once a second. */
  onFix(callback: () => void): void {
    this.fixed = callback;
  }
  /** @internal */
  onAlarm(): void {
    this.alarm.set(POLL_MS, this);
    this.silentPolls += 1;
    for (let count = piece.length; count == piece.length;) {
      count = this.uart.read(piece);
      if (count < 0) this.sentence.clear();
      for (let at = 0; at < count; at += 1) this.take(piece[at]);
    }
    if (this.silentPolls != SILENT_POLLS_MAX) return;
    this.loseFix();
    this.satellites = 0;
    reported(-PART_MISSING, "gps", this.uart.baud);
  }

  private take(byte: i32): void {
    const sentence = this.sentence;
    if (byte == DOLLAR || sentence.length == sentence.bytes.length) sentence.clear();
    if (sentence.length == 0 && byte != DOLLAR) return;
    sentence.bytes[sentence.length] = u8(byte);
    sentence.length += 1;
    const star = sentence.length - 3;
    if (sentence.at(star) != STAR) return;
    let sum = (hexDigit(sentence.at(star + 1)) << 4) | hexDigit(byte);
    for (let at = 1; at < star; at += 1) sum ^= sentence.at(at);
    sentence.length = star;
    const type = (sentence.at(3) << 16) | (sentence.at(4) << 8) | sentence.at(5);
    // A vendor's own sentences begin with P, such as Garmin's PGRMC.
    const isValid = sum == 0 && sentence.at(1) != LETTER_P;
    if (isValid && type == RMC) this.takePosition();
    if (isValid && type == GGA) {
      this.satellites = this.number(7) > 0 ? i32(min(this.number(7), 255)) : 0;
      this.altitude = this.number(6) > 0 ? this.number(9) : NaN;
    }
    sentence.clear();
  }

  private takePosition(): void {
    this.silentPolls = 0;
    this.latitude = this.degrees(3, LETTER_N, LETTER_S);
    this.longitude = this.degrees(5, LETTER_E, LETTER_W);
    const isOnEarth = abs(this.latitude) <= 90 && abs(this.longitude) <= 180;
    // Since NMEA 2.3, the mode N in the twelfth field also says that the data are not valid.
    const isValid =
      this.sentence.at(this.startOf(2)) == LETTER_A && this.sentence.at(this.startOf(12)) != LETTER_N;
    if (!isValid || !isOnEarth) return this.loseFix();
    this.speed = this.number(7) * METERS_A_SECOND_A_KNOT;
    this.course = this.number(8);
    // The time is hhmmss.ss, and the date ddmmyy.
    const time = this.number(1);
    const seconds = time - 40 * floor(time / 100) - 2400 * floor(time / 10_000);
    const date = abs(this.number(9)) < 1e6 ? i32(this.number(9)) : 0;
    const year = (date % 100) + (date % 100 < 80 ? 2000 : 1900);
    this.timeMs = dateMs(year, (date / 100) % 100, date / 10_000) + floor(seconds * 1000 + 0.5);
    const isDateWrong = year < YEAR_MIN && !isNaN(this.timeMs);
    if (isDateWrong) this.timeMs = NaN;
    if (isDateWrong && !this.isDateWrong) reported(-PART_DATA, "gps", year);
    this.isDateWrong = isDateWrong;
    const fixed = this.fixed;
    if (fixed !== null) fixed();
  }
  private loseFix(): void {
    this.latitude = this.longitude = this.altitude = this.speed = this.course = this.timeMs = NaN;
  }

  /** Reads dddmm.mmmm, and the hemisphere in the next field. */
  private degrees(field: i32, positive: i32, negative: i32): f64 {
    const value = this.number(field);
    const whole = floor(value / 100);
    const degrees = whole + (value - 100 * whole) / 60;
    const side = this.sentence.at(this.startOf(field + 1));
    return side == positive ? degrees : side == negative ? -degrees : NaN;
  }
  /** Returns NaN for a field that is empty or not a number. */
  private number(field: i32): f64 {
    const sentence = this.sentence;
    let at = this.startOf(field);
    const isNegative = sentence.at(at) == MINUS;
    let value: f64 = NaN;
    let scale: f64 = 0;
    for (at += i32(isNegative); at < sentence.length && sentence.at(at) != COMMA; at += 1) {
      const digit = u32(sentence.at(at) - 0x30);
      if (digit > 9 && (sentence.at(at) != POINT || scale != 0)) return NaN;
      if (digit <= 9) value = (isNaN(value) ? 0 : value * 10) + f64(digit);
      scale = digit > 9 ? 1 : scale * 10;
    }
    return (isNegative ? -value : value) / max(scale, 1);
  }
  private startOf(field: i32): i32 {
    let at = 0;
    for (let commas = 0; commas < field && at < this.sentence.length; at += 1)
      commas += i32(this.sentence.at(at) == COMMA);
    return at;
  }
}

/** Returns -1 for a character that is not a hexadecimal digit. */
function hexDigit(character: i32): i32 {
  if (u32(character - 0x30) <= 9) return character - 0x30;
  return u32((character | 0x20) - 0x61) < 6 ? (character | 0x20) - 0x57 : -1;
}

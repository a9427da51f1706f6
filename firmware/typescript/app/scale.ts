/**
 * Converts between the unit in which the flash has a value, and the one that this version of the app declares.
 *
 * A difference of temperatures converts without the offset. Only kelvins show that a value is one, by being below 100. An
 * app in K goes by the value's default, and notes that beside the value, so that later versions in °C or °F agree with it.
 */
import {
  assumeUnit,
  factorFromFlash,
  forgetUnit,
  lastShift,
  namesTemperature,
  notedNumber,
  noteNumber,
  runningRelease,
} from "../library/primitives";

/** The app gets fewer digits than the flash, so that 70 °F are still 70 after their way through °C. */
const APP_DIGITS = 1e11;
const FLASH_DIGITS = 1e14;
/** As in protocols/units.ts. */
const KELVIN_MIN = 100;
/** Only a conversion from or to kelvins shifts a number by more. */
const KELVIN_SHIFT = 200;
/** The sign of the note, and its two values. */
const READING = 0x2d;
const DIFFERENCE = 1;
const TEMPERATURE = 2;

export class Scale {
  /** The two units do not convert, so the saved value means nothing to this version. */
  isForeign = false;
  private factor = 1;
  private shift = 0;
  /** The shift of a temperature, while `shift` may be that of a difference. */
  private plainShift = 0;

  /** `usual` is the value's default. The numbers 0 and 1 stand for `low` and `high`. Only a calibration gives these, as its references. */
  constructor(
    private readonly name: string,
    private readonly unit: string,
    private readonly usual = Infinity,
    private readonly low = 0,
    private readonly high = 1,
  ) {}

  /** Reads the flash's unit. The arguments say what an app has saved that noted none. */
  open(isOwn: boolean, wasUnit = this.unit, wasLow = this.low, wasHigh = this.high): Scale {
    assumeUnit(wasUnit, wasLow, wasHigh);
    const factor = factorFromFlash(this.name, this.unit, this.low, this.high, isOwn);
    this.isForeign = Number.isNaN(factor);
    this.factor = this.isForeign ? 1 : factor;
    this.shift = this.isForeign ? 0 : lastShift();
    if (!namesTemperature()) return this;
    this.plainShift = this.shift;
    const isKelvin = this.unit === "K" || this.shift > KELVIN_SHIFT;
    const reading = !isKelvin
      ? notedNumber(this.name, READING)
      : this.usual < KELVIN_MIN
        ? DIFFERENCE
        : TEMPERATURE;
    if (isKelvin && isOwn) noteNumber(this.name, READING, reading);
    if (reading === DIFFERENCE) this.shift = 0;
    return this;
  }

  /** Like toApp(), for the first look at a value. Apps of 0.7.0 and before have not noted whether it is a difference. */
  loaded(saved: number): number {
    if (!namesTemperature()) return this.toApp(saved);
    const { plainShift } = this;
    // Such an app has saved a few kelvins as a temperature near absolute zero.
    if (plainShift > KELVIN_SHIFT && saved * this.factor + plainShift < KELVIN_MIN) this.shift = plainShift;
    if (plainShift < -KELVIN_SHIFT && notedNumber(this.name, READING) === 0) {
      noteNumber(this.name, READING, saved < KELVIN_MIN ? DIFFERENCE : TEMPERATURE);
      if (saved < KELVIN_MIN) this.shift = 0;
    }
    return this.toApp(saved);
  }

  /**
   * Like loaded(), for a value that somebody has set. No plan precedes a flash by cable, so a number that goes between
   * °C and °F is foreign if it comes nearer to its default as a difference. One that has passed is never asked again.
   */
  setting(saved: number): number {
    const { name, shift } = this;
    if (!namesTemperature() || shift === 0 || Math.abs(shift) > KELVIN_SHIFT) return this.loaded(saved);
    if (notedNumber(name, READING) !== 0) return this.loaded(saved);
    const away = saved * this.factor - this.usual;
    if (runningRelease() === 0 && Math.abs(away) < Math.abs(away + shift)) {
      this.isForeign = true;
      this.factor = 1;
      this.shift = 0;
    } else noteNumber(name, READING, TEMPERATURE);
    return this.loaded(saved);
  }

  get converts(): boolean {
    return this.factor !== 1 || this.shift !== 0;
  }

  toApp(saved: number): number {
    return this.converts ? rounded(saved * this.factor + this.shift, this.shift, APP_DIGITS) : saved;
  }

  toFlash(value: number): number {
    return this.converts ? rounded((value - this.shift) / this.factor, 0, FLASH_DIGITS) : value;
  }

  /** Converts a difference of two values. */
  amountToFlash(amount: number): number {
    return amount / this.factor;
  }

  /** Call it when the value has been written. A foreign one has then been replaced by one in the app's own unit. */
  written(): void {
    // If nothing was saved before, the value has been written as a temperature.
    if (namesTemperature()) this.setting(Infinity);
    if (!this.isForeign) return;
    forgetUnit(this.name);
    this.open(true);
  }
}

export function roundedForApp(value: number): number {
  return rounded(value, 0, APP_DIGITS);
}

/** Keeps as many digits as `least` has, counted from the first digit of the value or of what was added to it. */
function rounded(value: number, added: number, least: number): number {
  const size = Math.abs(value) + Math.abs(added);
  let power = 1;
  while (size * power < least && power < 1e22) power *= 10;
  return size * power < least ? value : Math.round(value * power) / power;
}

/** Converts between the unit in which the flash has a value, and the one that this version of the app declares. */
import { assumeUnit, factorFromFlash, forgetUnit, lastShift } from "../library/primitives";

/** The app gets fewer digits than the flash, so that 70 °F are still 70 after their way through °C. */
const APP_DIGITS = 1e11;
const FLASH_DIGITS = 1e14;

export class Scale {
  /** The two units do not convert, so the saved value means nothing to this version. */
  isForeign = false;
  private factor = 1;
  private shift = 0;

  /** The numbers 0 and 1 stand for `low` and `high`. Only a calibration gives these, as its references. */
  constructor(
    private readonly name: string,
    private readonly unit: string,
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
    return this;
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

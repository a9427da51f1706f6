/** `Number`, `BigInt`, the parts of `Math` that are not compiled in place, and reading numbers from text. */
import { random } from "tardigrade/firmware";
import {
  bigintNumber,
  bigintOf,
  bigintText,
  digitOf,
  endOfNumber,
  exponentialText,
  fixedText,
  precisionText,
  readBigint,
  readDecimal,
  readDigits,
  unsupported,
  unsupportedKind,
  whole,
  wholeNumberText,
} from "./primitives";
import { skipSpace, unitAt } from "./string.ts";

const PLUS = 0x2b;
const MINUS = 0x2d;
/** Setting this bit turns an ASCII letter into lower case. */
const LOWER = 0x20;

export class NumberObject {
  static call(...values: unknown[]): number {
    return values.length === 0 ? 0 : NumberObject.call1(values[0]);
  }
  /** @specialize @exact */
  static call1(value: unknown): number {
    return typeof value === "bigint" ? bigintNumber(value) : +(value as never);
  }
  /** @specialize */
  static isNaN(value: unknown): boolean {
    // biome-ignore lint/suspicious/noSelfCompare: only NaN differs from itself.
    return typeof value === "number" && value !== value;
  }
  /** @specialize */
  static isFinite(value: unknown): boolean {
    return typeof value === "number" && Math.abs(value) < Infinity;
  }
  /** @specialize */
  static isInteger(value: unknown): boolean {
    return typeof value === "number" && Math.abs(value) < Infinity && Math.trunc(value) === value;
  }
  /** @specialize */
  static isSafeInteger(value: unknown): boolean {
    return (
      typeof value === "number" && Math.abs(value) <= Number.MAX_SAFE_INTEGER && Math.trunc(value) === value
    );
  }
  static parseFloat(text: unknown): number {
    return parseFloat(text);
  }
  static parseInt(text: unknown, radix?: number): number {
    return parseInt(text, radix);
  }

  toString(this: number, radix?: number): string {
    if (radix === undefined || whole(radix) === 10) return `${this}`;
    const base = checkedRadix(radix);
    if (!Number.isFinite(this)) return this < 0 ? "-Infinity" : this > 0 ? "Infinity" : "NaN";
    if (!Number.isSafeInteger(this))
      unsupported("toString with a radix other than 10 supports only safe integers");
    const digits = wholeNumberText(Math.abs(this), base);
    return this < 0 ? `-${digits}` : digits;
  }
  toFixed(this: number, decimals?: number): string {
    const count = whole(decimals);
    if (count < 0 || count > 100) throw new RangeError("toFixed() digits argument must be between 0 and 100");
    return fixedText(this, count);
  }
  toPrecision(this: number, precision?: number): string {
    if (precision === undefined || !Number.isFinite(this)) return `${this}`;
    const count = whole(precision);
    if (count < 1 || count > 100) throw new RangeError("toPrecision() argument must be between 1 and 100");
    return precisionText(this, count);
  }
  toExponential(this: number, decimals?: number): string {
    if (!Number.isFinite(this)) return `${this}`;
    const count = whole(decimals);
    if (count < 0 || count > 100) throw new RangeError("toExponential() argument must be between 0 and 100");
    return exponentialText(this, decimals === undefined ? -1 : count);
  }
}

/** A bigint holds 64 bits without a sign. It carries addresses, hashes and timestamps, and has no arithmetic. */
export class BigIntObject {
  static call(value: unknown): bigint {
    if (typeof value === "bigint") return value;
    if (typeof value === "string") return textToBigint(value);
    if (typeof value !== "number")
      return unsupportedKind(value, "BigInt() supports only safe integers from 0");
    if (Number.isSafeInteger(value) && value >= 0) return bigintOf(value);
    if (!Number.isInteger(value)) throw new RangeError("The number is not an integer");
    return unsupported("BigInt() supports only safe integers from 0");
  }
  toString(this: bigint, radix = 10): string {
    return bigintText(this, checkedRadix(radix));
  }
}

export class MathObject {
  static random(): number {
    return ((random() >>> 5) * 2 ** 26 + (random() >>> 6)) / 2 ** 53;
  }
  /** @loose @exact */
  static max(...values: number[]): number {
    let result = -Infinity;
    for (const value of values) result = Math.max(result, value);
    return result;
  }
  /** @loose @exact */
  static min(...values: number[]): number {
    let result = Infinity;
    for (const value of values) result = Math.min(result, value);
    return result;
  }
  /** The values are scaled so that no square overflows, and added with Kahan's compensation. @loose @exact */
  static hypot(...given: number[]): number {
    const values: number[] = [];
    for (const value of given) values.push(+value);
    let largest = 0;
    for (const value of values) if (Math.abs(value) > largest) largest = Math.abs(value);
    if (largest === Infinity) return largest;
    let sum = 0;
    let error = 0;
    for (const value of values) {
      const scaled = Math.abs(value) / (largest || 1);
      const term = scaled * scaled - error;
      const next = sum + term;
      error = next - sum - term;
      sum = next;
    }
    return Math.sqrt(sum) * largest;
  }
}

/** @specialize @exact */
export function isNaN(value: number): boolean {
  return Number.isNaN(+value);
}
/** @specialize @exact */
export function isFinite(value: number): boolean {
  return Number.isFinite(+value);
}

/** @exact */
export function parseFloat(given: unknown): number {
  const text = `${given}`;
  return readDecimal(text, skipSpace(text, 0));
}

/** @exact */
export function parseInt(given: unknown, radix?: number): number {
  const text = `${given}`;
  const start = skipSpace(text, 0);
  const sign = unitAt(text, start);
  let at = sign === PLUS || sign === MINUS ? start + 1 : start;
  let base = (radix as never) | 0;
  if ((base === 0 || base === 16) && prefixRadix(text, at) === 16) {
    base = 16;
    at += 2;
  }
  if (base === 1 || base < 0 || base > 36) return Number.NaN;
  const value = readInteger(text, at, base || 10);
  if (base !== 10 && (base & (base - 1)) !== 0 && value > Number.MAX_SAFE_INTEGER)
    unsupported("parseInt supports only safe integers in this radix");
  return sign === MINUS ? -value : value;
}

/** Implements `Number(text)`. */
export function textToNumber(text: string): number {
  const start = skipSpace(text, 0);
  if (start === text.length) return 0;
  const radix = prefixRadix(text, start);
  const value = radix === 0 ? readDecimal(text, start) : readInteger(text, start + 2, radix);
  return skipSpace(text, endOfNumber()) === text.length ? value : Number.NaN;
}

function textToBigint(text: string): bigint {
  const start = skipSpace(text, 0);
  const sign = unitAt(text, start);
  const prefixed = prefixRadix(text, start);
  const from = start + (prefixed !== 0 ? 2 : sign === PLUS || sign === MINUS ? 1 : 0);
  const value = readBigint(text, from, prefixed || 10);
  const end = endOfNumber();
  const isTooLarge = digitOf(unitAt(text, end)) < (prefixed || 10);
  if (!isTooLarge && (skipSpace(text, end) < text.length || (end === from && from > start)))
    throw new SyntaxError(`Cannot convert ${text} to a BigInt`);
  if (isTooLarge || (sign === MINUS && value)) throw new RangeError("A bigint must be from 0 to 2 ** 64 - 1");
  return value;
}

function readInteger(text: string, from: number, radix: number): number {
  const value = readDigits(text, from, radix);
  return endOfNumber() === from ? Number.NaN : value;
}

/** Returns the radix that 0x, 0o or 0b stands for, or 0. */
function prefixRadix(text: string, at: number): number {
  const letter = unitAt(text, at) === 0x30 ? unitAt(text, at + 1) | LOWER : 0;
  return letter === 0x78 ? 16 : letter === 0x6f ? 8 : letter === 0x62 ? 2 : 0;
}

function checkedRadix(radix: number): number {
  const base = whole(radix);
  if (base < 2 || base > 36) throw new RangeError("toString() radix argument must be between 2 and 36");
  return base;
}

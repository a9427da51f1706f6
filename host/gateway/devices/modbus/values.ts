/** Converts between a device's registers and values: byte and word order, scale, names, and "no value". */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { shortest } from "../../../../protocols/state-descriptions.ts";
import { isBitTable, type Register } from "./register-map.ts";

/** SunSpec's scale factors go this far. */
const EXPONENT_MAX = 10;
const DECIMALS_MAX = 20;
/** A double has this many reliable digits. */
const DOUBLE_DIGITS = 15;

/**
 * Returns a register's value, or undefined if the device has none. `words` are those of `register.span`, and
 * a coil is a word of 0 or 1. A number that an enum lacks is returned as the number.
 */
export function decodeValue(register: Register, words: readonly number[]): Value | undefined {
  const { type, entry, span, start, count, exponentStart, names } = register;
  const own = words.slice(start - span.start, start - span.start + count);
  if (isBitTable(register.table)) return own[0] === 1;
  const ordered = reordered(register, own);
  if (type === "string") return textOf(ordered);
  if (type === "bit") return (((ordered[0] as number) >> (entry.bit as number)) & 1) === 1;
  const bits = joined(ordered);
  const stored = numberOf(register, bits);
  if (meansNoValue(register, stored, bits)) return undefined;
  if (names !== undefined) return [...names].find(([, number]) => number === stored)?.[0] ?? stored;
  if (exponentStart === undefined) return scaled(register, stored, 0);
  const [word = 0] = reordered(register, [words[exponentStart - span.start] as number]);
  const exponent = (word << 16) >> 16;
  return Math.abs(exponent) > EXPONENT_MAX ? undefined : scaled(register, stored, exponent);
}

/**
 * Returns the words that store a value. A bit within a register takes its other bits from `before`. Throws
 * ARGUMENT if the value is out of range, or if the register cannot hold it exactly.
 */
export function encodeValue(register: Register, value: Value, before = 0): readonly number[] {
  const { name, type, entry, names } = register;
  const refuse = (wanted: string): never => {
    throw new TardigradeError("ARGUMENT", `${name} must be ${wanted}, not ${JSON.stringify(value)}.`);
  };
  if (type === "bit") {
    if (typeof value !== "boolean") return refuse("true or false");
    if (entry.bit === undefined) return [Number(value)];
    const [mask = 0] = reordered(register, [1 << entry.bit]);
    return [value ? before | mask : before & ~mask];
  }
  const { scale = 1, offset = 0, min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = entry;
  let stored: number;
  if (names !== undefined)
    stored =
      (typeof value === "string" ? names.get(value) : undefined) ??
      refuse(`one of ${[...names.keys()].join(", ")}`);
  else if (typeof value !== "number") return refuse("a number");
  else if (value < min || value > max) return refuse(value < min ? `at least ${min}` : `at most ${max}`);
  else stored = (value - offset) / scale;
  const bits = bitsOf(register, stored) ?? refuse(`within the range of its type ${type}`);
  const words = reordered(
    register,
    Array.from({ length: register.count }, (_, at) =>
      Number((bits >> BigInt(16 * (register.count - 1 - at))) & 0xffffn),
    ),
  );
  // A rounded value would never match the shadow, and would be written again and again.
  const readBack = decodeValue(register, words);
  if (readBack === value) return words;
  return refuse(
    readBack === undefined
      ? 'a number that does not mean "no value"'
      : `a value that the register can hold, such as ${readBack}`,
  );
}

/** Converts between the device's order and high-first. It is its own inverse. */
function reordered({ entry, type }: Register, words: readonly number[]): readonly number[] {
  const swapped =
    entry.byteOrder === "low-first" ? words.map((word) => ((word & 0xff) << 8) | (word >> 8)) : words;
  return entry.wordOrder === "low-first" && type !== "string" ? swapped.toReversed() : swapped;
}

function numberOf({ type, count }: Register, bits: bigint): number {
  if (type.includes("int")) return Number(type.startsWith("u") ? bits : BigInt.asIntN(16 * count, bits));
  const view = new DataView(new ArrayBuffer(8));
  view.setBigUint64(0, bits);
  return type === "float32" ? shortest(view.getFloat32(4)) : view.getFloat64(0);
}

function bitsOf({ type, count }: Register, stored: number): bigint | undefined {
  if (!Number.isFinite(type === "float32" ? Math.fround(stored) : stored)) return undefined;
  if (type.includes("int")) {
    const whole = BigInt(Math.round(stored));
    const held = (type.startsWith("u") ? BigInt.asUintN : BigInt.asIntN)(16 * count, whole);
    return held === whole ? BigInt.asUintN(16 * count, whole) : undefined;
  }
  const view = new DataView(new ArrayBuffer(8));
  if (type === "float32") view.setFloat32(4, stored);
  else view.setFloat64(0, stored);
  return view.getBigUint64(0);
}

/** Manuals give a marker either as a signed number or as its bits, such as -32768 or 0x8000. */
function meansNoValue(
  { entry, type, count, limitsMeanNoValue }: Register,
  stored: number,
  bits: bigint,
): boolean {
  if (!Number.isFinite(stored)) return true;
  if (entry.noValue?.some((marker) => marker === stored || marker === Number(bits))) return true;
  return limitsMeanNoValue === true && isLimit({ type, count }, bits);
}

/** Returns whether a wide integer is at its type's limit, and the map does not say what that means. */
export function isUnexplainedLimit(register: Register, words: readonly number[]): boolean {
  const { span, start, count, limitsMeanNoValue, names } = register;
  if (limitsMeanNoValue !== undefined || count < 2 || names !== undefined) return false;
  const own = reordered(register, words.slice(start - span.start, start - span.start + count));
  return isLimit(register, joined(own)) && decodeValue(register, words) !== undefined;
}

function joined(words: readonly number[]): bigint {
  return words.reduce((sum, word) => (sum << 16n) | BigInt(word), 0n);
}

function isLimit({ type, count }: Pick<Register, "type" | "count">, bits: bigint): boolean {
  if (!type.includes("int")) return false;
  const width = BigInt(16 * count);
  return bits === (type.startsWith("u") ? (1n << width) - 1n : 1n << (width - 1n));
}

/** The result is rounded to the decimals that its parts have, so that 3 × 0.1 is 0.3. */
function scaled({ entry: { scale = 1, offset = 0 } }: Register, stored: number, exponent: number): number {
  if (scale === 1 && offset === 0 && exponent === 0) return stored;
  const value = stored * scale * 10 ** exponent + offset;
  const decimals = Math.max(decimalsOf(stored) + decimalsOf(scale) - exponent, decimalsOf(offset));
  const rounded = decimals > DECIMALS_MAX ? value : Number(value.toFixed(decimals));
  // Adding 0 turns -0 into 0.
  return Number(rounded.toPrecision(DOUBLE_DIGITS)) + 0;
}

function decimalsOf(number: number): number {
  const [digits = "", exponent] = number.toExponential().split("e");
  return Math.max(0, (digits.split(".")[1]?.length ?? 0) - Number(exponent));
}

/** A string ends at its first NUL, and devices pad it with spaces. */
function textOf(words: readonly number[]): string {
  const bytes = Uint8Array.from(words.flatMap((word) => [word >> 8, word & 0xff]));
  const end = bytes.indexOf(0);
  return new TextDecoder().decode(end < 0 ? bytes : bytes.subarray(0, end)).trim();
}

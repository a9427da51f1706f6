/**
 * Arithmetic on words, simplified as it is built: constants are folded, products by powers of two become
 * shifts, and each result knows the most it can be, which is what spares an access its check.
 *
 *   (x & 15) * 4 + 604    ──►    at most 15, 60, 664
 */
import type { Builder } from "./builder.ts";
import {
  type Binary,
  CONDITIONS,
  type Condition,
  isCommutative,
  isRegister,
  isSigned,
  type Operand,
  type Pair,
  type Register,
  SIGN,
  type Value,
  WORD_MAX,
} from "./ir.ts";

const FOLD: Readonly<Record<Binary, (x: number, y: number) => number>> = {
  add: (x, y) => x + y,
  sub: (x, y) => x - y,
  mul: Math.imul,
  and: (x, y) => x & y,
  or: (x, y) => x | y,
  xor: (x, y) => x ^ y,
  lsl: (x, y) => x << y,
  lsr: (x, y) => x >>> y,
  asr: (x, y) => x >> y,
  ror: (x, y) => (x >>> y) | (x << -y),
};
const UNSIGNED: Partial<Record<Condition, Condition>> = { lt: "lo", le: "ls", gt: "hi", ge: "hs" };

export const isPowerOfTwo = (value: number): boolean => value !== 0 && (value & (value - 1)) === 0;
export const log2 = (value: number): number => 31 - Math.clz32(value);
/** Ones from bit 0 up, and no others. */
export const isLowMask = (value: number): boolean => (value & (value + 1)) === 0;
const maskOver = (value: number): number => 2 ** (log2(value) + 1) - 1;

/** The count of a shift is below 32. */
export function binary(b: Builder, op: Binary, x: Operand, y: Operand): Operand {
  if (!isRegister(x)) {
    if (!isRegister(y)) return FOLD[op](x, y) >>> 0;
    if (isCommutative(op)) return binary(b, op, y, x);
  } else if (!isRegister(y)) {
    const simpler = withConstant(b, op, x, y);
    if (simpler !== undefined) return simpler;
  }
  const max = Math.min(maxOf(b, op, x, y), WORD_MAX);
  return max === 0 ? 0 : b.compute(op, [x, y], max);
}

/** The register and the constant of which `op` made this word. */
export function madeBy(op: Binary, word: Operand): readonly [Register, number] | undefined {
  if (!isRegister(word) || word.definition?.op !== op) return undefined;
  const [x, y] = word.definition.uses;
  return isRegister(x) && typeof y === "number" ? [x, y] : undefined;
}

function withConstant(b: Builder, op: Binary, x: Register, y: number): Operand | undefined {
  if (y === 0) return op === "mul" || op === "and" ? 0 : x;
  if (op === "sub") return binary(b, "add", x, -y >>> 0);
  if (op === "mul" && isPowerOfTwo(y)) return binary(b, "lsl", x, log2(y));
  if (op === "and" && (maskOver(b.max(x)) & ~y) === 0) return x;
  if (op === "asr" && b.max(x) < SIGN) return binary(b, "lsr", x, y);
  const masked = op === "lsl" ? madeBy("and", x) : undefined;
  if (masked !== undefined && isLowMask(masked[1]) && Math.clz32(masked[1]) > y) {
    // Two shifts need no register for the mask.
    const up = Math.clz32(masked[1]);
    return b.compute("lsr", [b.compute("lsl", [masked[0], up]), up - y], b.max(x) * 2 ** y);
  }
  return undefined;
}

function maxOf(b: Builder, op: Binary, x: Operand, y: Operand): number {
  switch (op) {
    case "add":
      return b.max(x) + b.max(y);
    case "mul":
      return b.max(x) * b.max(y);
    case "and":
      return Math.min(b.max(x), b.max(y));
    case "or":
    case "xor":
      return maskOver(b.max(x) | b.max(y));
    case "lsl":
      return b.max(x) * 2 ** Math.min(b.max(y), 31);
    case "lsr":
      return b.max(x) >>> (isRegister(y) ? 0 : y);
    default:
      return WORD_MAX;
  }
}

export function signExtend(b: Builder, word: Operand, bytes: number): Operand {
  return bytes >= 4 ? word : b.compute(bytes === 1 ? "sxtb" : "sxth", [word]);
}

export function isZero(b: Builder, value: Value): Operand {
  return compare(
    b,
    "eq",
    value,
    value.map(() => 0),
  );
}

/** 1 or 0, for values of one word or two. */
export function compare(b: Builder, wanted: Condition, x: Value, y: Value): Operand {
  if (!x.some(isRegister) && y.some(isRegister)) return compare(b, CONDITIONS[wanted].swapped, y, x);
  const isNatural = [x, y].every((value) => b.max(value.at(-1) as Operand) < SIGN);
  const condition = (isNatural && UNSIGNED[wanted]) || wanted;
  const [[xLow, xHigh], [yLow, yHigh]] = [x as Pair, y as Pair];
  if (x.length === 1) return compareWords(b, condition, xLow, yLow);
  if (xHigh === yHigh) return compare(b, UNSIGNED[condition] ?? condition, [xLow], [yLow]);
  if (yLow === 0 && ["lt", "ge", "lo", "hs"].includes(condition))
    return compare(b, condition, [xHigh], [yHigh]);
  if (yLow === 0 && yHigh === 0 && (condition === "eq" || condition === "ne"))
    return compareWords(b, condition, binary(b, "or", xLow, xHigh), 0);
  // A subtraction with borrow tells "less" from "not less", and nothing about "equal".
  if (condition === "gt" || condition === "le")
    return b.set({ condition: CONDITIONS[condition].swapped, uses: [yLow, xLow, yHigh, xHigh] });
  return b.set({ condition, uses: [xLow, yLow, xHigh, yHigh] });
}

function compareWords(b: Builder, condition: Condition, x: Operand, y: Operand): Operand {
  if (isRegister(y)) return b.set({ condition, uses: [x, y] });
  if (!isRegister(x)) return Number(holds(condition, x, y));
  if (!isSigned(condition) && b.max(x) < y) return Number(holds(condition, 0, y));
  if (y === 0 && condition === "ne" && x.max === 1) return x;
  if (y === 0 && condition === "eq" && x.definition?.op === "set")
    return b.set({ condition: CONDITIONS[x.definition.condition].not, uses: [...x.definition.uses] });
  return b.set({ condition, uses: [x, y] });
}

export function holds(condition: Condition, x: number, y: number): boolean {
  const difference = isSigned(condition) ? (x | 0) - (y | 0) : x - y;
  if (condition === "vs" || condition === "vc")
    return (difference === (difference | 0)) === (condition === "vc");
  if (difference === 0) return ["eq", "hs", "ls", "ge", "le"].includes(condition);
  return (
    condition === "ne" ||
    ["lo", "ls", "lt", "le"].includes(difference < 0 ? condition : CONDITIONS[condition].swapped)
  );
}

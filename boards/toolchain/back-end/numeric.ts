/**
 * WebAssembly's numeric instructions as arithmetic on words. What takes more than a few instructions is a
 * call: into the base where its jump table has the function, else into the runtime
 * (firmware/wasm-runtime/runtime.ts), where `f32.min` is called f32_min.
 */
import type { Builder } from "./builder.ts";
import { type Condition, isRegister, type Operand, type Pair, SIGN, type Value, WORD_MAX } from "./ir.ts";
import { type Numeric, wordsOf } from "./opcodes.ts";
import { binary, compare, isPowerOfTwo, isZero, log2, signExtend } from "./words.ts";

export type CallRuntime = (name: string, values: readonly Value[]) => Value;
type Shift = "lsl" | "lsr" | "asr";

const COMPARISONS: Readonly<Record<string, Condition>> = {
  eq: "eq",
  ne: "ne",
  lt_s: "lt",
  lt_u: "lo",
  gt_s: "gt",
  gt_u: "hi",
  le_s: "le",
  le_u: "ls",
  ge_s: "ge",
  ge_u: "hs",
};
/** The run-time ABI's letters for what a float is converted from. */
const SOURCES: Readonly<Record<string, string>> = {
  convert_i32_s: "i",
  convert_i32_u: "ui",
  convert_i64_s: "l",
  convert_i64_u: "ul",
  demote_f64: "d",
  promote_f32: "f",
};

export function numeric(b: Builder, node: Numeric, values: readonly Value[], runtime: CallRuntime): Value {
  const [x, y] = values as [Value, Value];
  if (node.name.startsWith("reinterpret")) return x;
  const lower = node.type.startsWith("f") ? float : integer;
  return lower(b, node, x, y, runtime) ?? runtime(`${node.type}_${node.name}`, values);
}

const aeabi = (b: Builder, name: string, words: Value, resultWords: number): Value =>
  b.callBase(`__aeabi_${name}`, words, resultWords);

function float(
  b: Builder,
  { type, name }: Numeric,
  x: Value,
  y: Value,
  runtime: CallRuntime,
): Value | undefined {
  const letter = type === "f32" ? "f" : "d";
  if (name in SOURCES) return aeabi(b, `${SOURCES[name]}2${letter}`, x, wordsOf(type));
  if (name === "mul" && b.target.multipliesFloats) return undefined;
  const top = x.at(-1) as Operand;
  switch (name) {
    case "add":
    case "sub":
    case "mul":
    case "div":
      return aeabi(b, letter + name, [...x, ...y], x.length);
    case "abs":
      return x.with(-1, binary(b, "and", top, SIGN - 1));
    case "neg":
      return x.with(-1, binary(b, "xor", top, SIGN));
    case "copysign": {
      const sign = binary(b, "and", y.at(-1) as Operand, SIGN);
      return x.with(-1, binary(b, "or", binary(b, "and", top, SIGN - 1), sign));
    }
    case "ne":
      return [isZero(b, float(b, { type, name: "eq", operands: 2 }, x, y, runtime) as Value)];
    case "eq":
    case "lt":
    case "le":
    case "gt":
    case "ge":
      if (type === "f64") return aeabi(b, `dcmp${name}`, [...x, ...y], 1);
      return name.startsWith("g") ? runtime(`f32_l${name[1]}`, [y, x]) : runtime(`f32_${name}`, [x, y]);
    default:
      return undefined;
  }
}

function integer(
  b: Builder,
  { type, name }: Numeric,
  x: Value,
  y: Value,
  runtime: CallRuntime,
): Value | undefined {
  const condition = COMPARISONS[name];
  if (condition !== undefined) return [compare(b, condition, x, y)];
  const [low] = x as Pair;
  const widened = (word: Operand) => (type === "i32" ? [word] : [word, binary(b, "asr", word, 31)]);
  switch (name) {
    case "eqz":
      return [isZero(b, x)];
    case "and":
    case "or":
    case "xor":
      return wordwise(b, name, x, y);
    case "add":
    case "sub":
      return type === "i32" ? wordwise(b, name, x, y) : sum64(b, name, x as Pair, y as Pair);
    case "mul":
      return type === "i32" ? wordwise(b, name, x, y) : product64(b, x as Pair, y as Pair, runtime);
    case "div_s":
    case "div_u":
    case "rem_s":
    case "rem_u":
      return divide(b, name, x, y);
    case "shl":
      return shift(b, "lsl", x, y[0] as Operand);
    case "shr_u":
      return shift(b, "lsr", x, y[0] as Operand);
    case "shr_s":
      return shift(b, "asr", x, y[0] as Operand);
    case "rotr":
      return rotateRight(b, x, y[0] as Operand);
    case "rotl":
      return rotateRight(b, x, binary(b, "sub", 0, y[0] as Operand));
    case "wrap_i64":
      return [low];
    case "extend_i32_u":
      return [low, 0];
    case "extend_i32_s":
    case "extend32_s":
      return widened(low);
    case "extend8_s":
      return widened(signExtend(b, low, 1));
    case "extend16_s":
      return widened(signExtend(b, low, 2));
    default:
      return undefined;
  }
}

function wordwise(b: Builder, op: Parameters<typeof binary>[1], x: Value, y: Value): Value {
  return x.map((word, half) => binary(b, op, word, y[half] as Operand));
}

function sum64(b: Builder, op: "add" | "sub", x: Pair, y: Pair): Value {
  const hasNoCarry = y[0] === 0 || (op === "add" && b.max(x[0]) + b.max(y[0]) <= WORD_MAX);
  if (hasNoCarry) return wordwise(b, op, x, y);
  const defs = b.registers(2);
  b.emit({ op: `${op}64`, defs, uses: [x[0], y[0], x[1], y[1]] });
  return [...defs];
}

/** n where the value is the constant 2^n. */
function exponentOf([low, high = 0]: Value): number | undefined {
  if (typeof low !== "number" || isRegister(high)) return undefined;
  if (high === 0 && isPowerOfTwo(low)) return log2(low);
  return low === 0 && isPowerOfTwo(high) ? 32 + log2(high) : undefined;
}

function product64(b: Builder, x: Pair, y: Pair, runtime: CallRuntime): Value {
  const exponent = exponentOf(y);
  if (exponent !== undefined) return shift(b, "lsl", x, exponent);
  const crossed = binary(b, "add", binary(b, "mul", x[0], y[1]), binary(b, "mul", x[1], y[0]));
  if (b.max(x[0]) * b.max(y[0]) <= WORD_MAX) return [binary(b, "mul", x[0], y[0]), crossed];
  return runtime("multiply_long", [[x[0]], [y[0]], [crossed]]);
}

function divide(b: Builder, name: string, x: Value, y: Value): Value {
  const isQuotient = name.startsWith("div");
  const hasSign = name.endsWith("_s") && [x, y].some((value) => b.max(value.at(-1) as Operand) >= SIGN);
  if (x[1] === 0 && y[1] === 0)
    return [...divide(b, name.replace("_s", "_u"), x.slice(0, 1), y.slice(0, 1)), 0];
  const exponent = exponentOf(y);
  if (exponent !== undefined && !hasSign) {
    const mask = exponent < 32 ? [2 ** exponent - 1, 0] : [WORD_MAX, 2 ** (exponent - 32) - 1];
    return isQuotient ? shift(b, "lsr", x, exponent) : wordwise(b, "and", x, mask);
  }
  b.trapIf(isZero(b, y), "divide-by-zero");
  if (hasSign && isQuotient && y.every((word) => b.max(word) === WORD_MAX)) {
    // The least number by -1.
    const differences = wordwise(
      b,
      "or",
      wordwise(b, "xor", x, [0, SIGN].slice(-x.length)),
      wordwise(b, "xor", y, [WORD_MAX, WORD_MAX]),
    );
    b.trapIf(isZero(b, differences), "integer-overflow");
  }
  const both = aeabi(
    b,
    `${hasSign ? "" : "u"}${x.length === 1 ? "i" : "l"}divmod`,
    [...x, ...y],
    2 * x.length,
  );
  return isQuotient ? both.slice(0, x.length) : both.slice(x.length);
}

function shift(b: Builder, op: Shift, x: Value, by: Operand): Value {
  const count = binary(b, "and", by, 32 * x.length - 1);
  const [low, high] = x as Pair;
  if (x.length === 1) return [binary(b, op, low, count)];
  if (isRegister(count)) return aeabi(b, `l${op}`, [...x, count], 2);
  if (count === 0) return x;
  if (count >= 32) {
    if (op === "lsl") return [0, binary(b, op, low, count - 32)];
    return [binary(b, op, high, count - 32), op === "asr" ? binary(b, op, high, 31) : 0];
  }
  const right = op === "lsl" ? 32 - count : count;
  const middle = binary(b, "or", binary(b, "lsr", low, right), binary(b, "lsl", high, 32 - right));
  return op === "lsl" ? [binary(b, op, low, count), middle] : [middle, binary(b, op, high, count)];
}

function rotateRight(b: Builder, x: Value, by: Operand): Value {
  if (x.length === 1) return [binary(b, "ror", x[0] as Operand, isRegister(by) ? by : by & 31)];
  return wordwise(b, "or", shift(b, "lsr", x, by), shift(b, "lsl", x, binary(b, "sub", 0, by)));
}

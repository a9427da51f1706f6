/** WebAssembly's numeric instructions on what is known of their operands (core specification, 4.3). */
import type { Numeric } from "../back-end/opcodes.ts";
import {
  anything,
  computedFrom,
  isPointer,
  loosened,
  objectOf,
  objectsOf,
  oneOf,
  only,
  standsForMany,
  type Value,
} from "./values.ts";

type Result = bigint | boolean | undefined;
/** Returns undefined for what traps, and for the rare instructions that no table here has. */
type Evaluator = (a: bigint, b: bigint) => bigint | undefined;
/** Pairs of operands that are tried; with more, the result may be any. */
const PAIRS_MAX = 256;
/** With these, a reference goes into a box of 64 bits and out of it. */
const CHANGES_WIDTH = /^(wrap|extend_i32|and)/;

/** Signed instructions are given signed operands. */
const INTEGER: Readonly<Record<string, (a: bigint, b: bigint, bits: bigint) => Result>> = {
  eqz: (a) => a === 0n,
  eq: (a, b) => a === b,
  ne: (a, b) => a !== b,
  lt: (a, b) => a < b,
  gt: (a, b) => a > b,
  le: (a, b) => a <= b,
  ge: (a, b) => a >= b,
  add: (a, b) => a + b,
  sub: (a, b) => a - b,
  mul: (a, b) => a * b,
  div: (a, b) => (b === 0n ? undefined : a / b),
  rem: (a, b) => (b === 0n ? undefined : a % b),
  and: (a, b) => a & b,
  or: (a, b) => a | b,
  xor: (a, b) => a ^ b,
  shl: (a, b, bits) => a << (b & (bits - 1n)),
  shr: (a, b, bits) => a >> (b & (bits - 1n)),
  clz: (a, _, bits) => (a === 0n ? bits : bits - BigInt(a.toString(2).length)),
  wrap_i64: (a) => a,
  extend_i32: (a) => a,
  extend8: (a) => BigInt.asIntN(8, a),
  extend16: (a) => BigInt.asIntN(16, a),
};
const FLOAT: Readonly<Record<string, (a: number, b: number) => number | boolean>> = {
  eq: (a, b) => a === b,
  ne: (a, b) => a !== b,
  lt: (a, b) => a < b,
  gt: (a, b) => a > b,
  le: (a, b) => a <= b,
  ge: (a, b) => a >= b,
  add: (a, b) => a + b,
  sub: (a, b) => a - b,
  mul: (a, b) => a * b,
  div: (a, b) => a / b,
  neg: (a) => -a,
  ...{ abs: Math.abs, ceil: Math.ceil, floor: Math.floor, trunc: Math.trunc },
  ...{ sqrt: Math.sqrt, min: Math.min, max: Math.max },
};

export function compute(instruction: Numeric, a: Value, b: Value = a): Value {
  const inputs = a.inputs | b.inputs;
  const isInteger = instruction.type.startsWith("i");
  const seconds = instruction.operands === 1 ? [0n] : b.among;
  if (a.among && seconds && a.among.length * seconds.length <= (isInteger ? PAIRS_MAX : 1)) {
    const evaluate = evaluatorOf(instruction);
    const results: (bigint | undefined)[] = [];
    for (const x of a.among)
      for (const y of seconds)
        results.push(isPointer(x) || isPointer(y) ? evaluatePointers(instruction, x, y) : evaluate(x, y));
    if (results.every((bits) => bits !== undefined)) return oneOf(results, inputs);
  }
  const { type, name } = instruction;
  if (name === "and" && (only(a) === 0n || only(b) === 0n)) return oneOf([0n], inputs);
  // After these an address still points into its object.
  if (type === "i32" && name === "add") {
    const pointers = [a, b].filter((value) => objectsOf(value) !== 0n);
    return pointers.length === 0 ? computedFrom(a, b) : computedFrom(...pointers, anything(inputs));
  }
  if (CHANGES_WIDTH.test(name) && (type === "i64" || name !== "and") && objectsOf(a) !== 0n)
    return loosened(a);
  if (type === "i32" && (name === "sub" || name === "and"))
    return loosened(computedFrom(a, anything(inputs)));
  return anything(inputs);
}

function evaluatePointers(instruction: Numeric, a: bigint, b: bigint): bigint | undefined {
  const { name } = instruction;
  if (name === "eq" || name === "ne")
    return a === b && standsForMany(objectOf(a)) ? undefined : BigInt((a === b) === (name === "eq"));
  // Such a mask only proves to the compiler that an address is in range (firmware/typescript-runtime/roots.ts).
  if (name === "and" && !isPointer(b) && b >= 255n && (b & (b + 1n)) === 0n) return a;
  const bits = evaluatorOf(instruction)(BigInt.asUintN(64, a), BigInt.asUintN(64, b));
  const staysPointer =
    isPointer(a) !== isPointer(b) && (/^(add|sub|or)$/.test(name) || CHANGES_WIDTH.test(name));
  return bits && staysPointer ? (((a | b) >> 64n) << 64n) | bits : bits;
}

/** An instruction is evaluated many times, so its name is taken apart only once. */
const evaluators = new WeakMap<Numeric, Evaluator>();

function evaluatorOf(instruction: Numeric): Evaluator {
  return evaluators.getOrInsertComputed(instruction, newEvaluator);
}

function newEvaluator({ type, name }: Numeric): Evaluator {
  const bits = type.endsWith("64") ? 64 : 32;
  const fromBits = name.includes("64") ? 64 : name.includes("32") ? 32 : bits;
  const isSigned = name.endsWith("_s");
  const read = (x: bigint) => (isSigned ? BigInt.asIntN(fromBits, x) : x);
  if (name.startsWith("reinterpret")) return (a) => a;
  if (name.startsWith("convert"))
    return (a) => (Number.isSafeInteger(Number(read(a))) ? bitsOf(Number(read(a)), bits) : undefined);
  if (name.endsWith("mote_f32") || name.endsWith("mote_f64"))
    return (a) => bitsOf(floatOf(a, fromBits), bits);
  if (name.startsWith("trunc_"))
    return (a) => {
      const whole = Math.trunc(floatOf(a, fromBits));
      return Number.isFinite(whole) ? BigInt.asUintN(bits, BigInt(whole)) : undefined;
    };
  if (type.startsWith("f"))
    return (a, b) => {
      const result = FLOAT[name]?.(floatOf(a, bits), floatOf(b, bits));
      return typeof result === "boolean" ? BigInt(result) : bitsOf(result ?? Number.NaN, bits);
    };
  const operation = INTEGER[name.replace(/_[su]$/, "")];
  const width = BigInt(bits);
  return (a, b) => {
    const result = operation?.(read(a), read(b), width);
    if (typeof result === "boolean") return result ? 1n : 0n;
    return result === undefined ? undefined : BigInt.asUintN(bits, result);
  };
}

const scratch = new DataView(new ArrayBuffer(8));

function floatOf(pattern: bigint, bits: number): number {
  scratch.setBigUint64(0, pattern, true);
  return bits === 64 ? scratch.getFloat64(0, true) : scratch.getFloat32(0, true);
}

/** A NaN's bits differ between processors. */
function bitsOf(float: number, bits: number): bigint | undefined {
  if (Number.isNaN(float)) return undefined;
  if (bits === 64) scratch.setFloat64(0, float, true);
  else scratch.setFloat32(0, float, true);
  return BigInt.asUintN(bits, scratch.getBigUint64(0, true));
}

/** Shorter forms for the arithmetic that code from TypeScript does most. */
import type { Builder } from "../builder.ts";
import { type Condition, isRegister, type Operand, type Value, WORD_MAX } from "../ir.ts";
import type { Numeric } from "../opcodes.ts";
import { binary, isPowerOfTwo, isZero } from "../words.ts";

type CallRuntime = (name: string, values: readonly Value[]) => Value;

/** Returns undefined for an operation that has no shorter form. */
export function tunedInteger(
  b: Builder,
  { type, name }: Numeric,
  values: readonly Value[],
): Value | undefined {
  const [x, y] = values.map(([word]) => word);
  if (type !== "i32" || !isRegister(x) || typeof y !== "number") return undefined;
  if (y === 0 && (name === "lt_s" || name === "ge_s") && b.target.testsOverflow)
    return overflowTest(b, x, name === "lt_s" ? "vs" : "vc");
  if (name !== "div_u" && name !== "rem_u") return undefined;
  const quotient = quotientByProduct(b, x, y);
  if (quotient === undefined) return undefined;
  return [name === "div_u" ? quotient : binary(b, "sub", x, binary(b, "mul", quotient, y))];
}

/** Calls the runtime's routine for an operation on doubles. The base's routines are smaller, but slower. */
export function quickDouble(
  b: Builder,
  name: string,
  values: readonly Value[],
  runtime: CallRuntime,
): Value | undefined {
  const [x, y] = values as [Value, Value];
  if (["add", "sub", "mul", "div", "lt", "le", "eq", "convert_i32_s"].includes(name))
    return runtime(`f64_${name}`, values);
  if (name === "gt" || name === "ge") return runtime(`f64_l${name[1]}`, [y, x]);
  return name === "ne" ? [isZero(b, runtime("f64_eq", values))] : undefined;
}

/** The sign of `(x ^ y) & (x ^ z)`, where x = y + z, is the overflow flag of comparing x with y. */
function overflowTest(b: Builder, word: Operand, condition: Condition): Value | undefined {
  const [first, second] = operandsOf("and", word).map((half) => operandsOf("xor", half));
  const x = first?.find((one) => second?.includes(one));
  const [p, q] = [first, second].map((pair) => pair?.find((one) => one !== x));
  if (x === undefined || p === undefined || q === undefined) return undefined;
  const isMade = (op: string, result: Operand, left: Operand, right: Operand): boolean =>
    operandsOf(op, result)[0] === left && operandsOf(op, result)[1] === right;
  const addsUp = (z: Operand, y: Operand): boolean =>
    isMade("add", x, z, y) || isMade("sub", z, x, y) || (!isRegister(y) && isMade("add", z, x, -y >>> 0));
  const y = addsUp(p, q) ? q : addsUp(q, p) ? p : undefined;
  return y === undefined ? undefined : [b.set({ condition, uses: [x, y] })];
}

function operandsOf(op: string, word: Operand): readonly Operand[] {
  return isRegister(word) && word.definition?.op === op ? word.definition.uses : [];
}

/** Divides a small number by multiplying it with the reciprocal (Granlund and Montgomery, 1994). */
function quotientByProduct(b: Builder, dividend: Operand, divisor: number): Operand | undefined {
  const max = b.max(dividend);
  for (let shift = 1; shift < 32 && divisor > 0 && !isPowerOfTwo(divisor); shift += 1) {
    const factor = Math.ceil(2 ** shift / divisor);
    if (max * factor <= WORD_MAX && max * (factor * divisor - 2 ** shift) < 2 ** shift)
      return binary(b, "lsr", binary(b, "mul", dividend, factor), shift);
  }
  return undefined;
}

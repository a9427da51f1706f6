/**
 * Keeps apart the objects that a pointer may point to. What is computed from such a pointer has one case for
 * each object, and a test removes the cases that go the other way. Without this, `instanceof` and calls of
 * closures would hand each object to the code of all the others.
 */
import { dependingOn, isPointer, join, oneOf, type Value, withCases, withoutCases } from "./values.ts";

export function split(value: Value): Value {
  const { among, cases } = value;
  if (among === undefined || among.length < 2 || !among.some(isPointer)) return value;
  if (cases && [...cases.values.values()].every((one) => one.among?.length === 1)) return value;
  const values = new Map(among.map((bits) => [bits, oneOf([bits], 0n)]));
  return withCases(value, { source: Symbol(), values });
}

/** Applies `compute` to each case of the first operand that has cases. Undefined means that it traps. */
export function byCase(
  operands: readonly Value[],
  compute: (operands: readonly Value[], isOneOfMany: boolean) => Value | undefined,
): Value | undefined {
  if (!operands.some((one) => one.cases)) return compute(operands, false);
  const cases = operands.find((one) => one.cases && one.cases.values.size > 1)?.cases;
  if (cases === undefined) return compute(operands.map(withoutCases), false);
  const results = new Map<bigint, Value>();
  for (const key of cases.values.keys()) {
    const own = operands.map((one) => {
      if (one.cases?.source !== cases.source) return withoutCases(one);
      const value = one.cases.values.get(key);
      return value && dependingOn(value, one.inputs);
    });
    const result = own.every((one) => one !== undefined) ? compute(own, true) : undefined;
    if (result !== undefined) results.set(key, result);
  }
  return fromCases(cases.source, results);
}

/** Replaces operands on the stack with their result, and returns whether there is one. */
export function apply(
  stack: Value[],
  count: number,
  compute: Parameters<typeof byCase>[1],
  maySplit = true,
): boolean {
  const operands = stack.splice(stack.length - count);
  const result = byCase(maySplit ? operands : operands.map(withoutCases), compute);
  if (result !== undefined) stack.push(result);
  return result !== undefined;
}

/** Returns what the variables hold if `test` has a value that `accepts` takes. */
export function narrowed(locals: Value[], { cases }: Value, accepts: (bits: bigint) => boolean): Value[] {
  if (cases === undefined) return locals;
  const stays = (test: Value | undefined) => test !== undefined && (test.among?.some(accepts) ?? true);
  return locals.map((local) => {
    if (local.cases?.source !== cases.source) return local;
    const left = [...local.cases.values].filter(([key]) => stays(cases.values.get(key)));
    return dependingOn(fromCases(cases.source, new Map(left)) ?? local, local.inputs);
  });
}

export function joinCases(known: Value, other: Value): Value {
  if (known === other) return known;
  const value = join(withoutCases(known), withoutCases(other));
  if (known.cases === undefined || known.cases.source !== other.cases?.source) return value;
  const values = new Map(known.cases.values);
  for (const [key, one] of other.cases.values) values.set(key, join(values.get(key) ?? one, one));
  return withCases(value, { source: known.cases.source, values });
}

function fromCases(source: symbol, values: ReadonlyMap<bigint, Value>): Value | undefined {
  return values.size === 0 ? undefined : withCases([...values.values()].reduce(join), { source, values });
}

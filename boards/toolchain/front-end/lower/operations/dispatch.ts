/** Tests of what kind a value is, and code that does something different for each kind. */
import { type Body, type Condition, narrowed } from "../../infer/body.ts";
import {
  BOOLEAN,
  FALSE,
  type Inferred,
  isNever,
  NULL,
  NUMBER,
  restrict,
  STRING,
  TRUE,
  UNDEFINED,
  without,
} from "../../infer/inferred.ts";
import { type Shape, STRING_ID } from "../../infer/shapes.ts";
import { CONSTANT_REFERENCES, codeAs, NO_VALUE, type Value, withType } from "../../infer/values.ts";

/** One kind of value: the bits of a primitive kind, or the shape of an object. */
export type Variant = number | Shape;

/** What to do for a variant. Variants whose plans have the same key share their code. */
export interface Plan {
  readonly key: unknown;
  readonly run: (value: Value) => Value;
}

/** Tests whether a value is of one of these kinds or shapes. `kinds` has all of NUMBER or none of it. */
export function isOf(body: Body, given: Value, kinds: number, shapes = 0n): Condition {
  const yes = restrict(given.type, kinds, shapes);
  const no = without(given.type, kinds, shapes);
  if (isNever(yes) || isNever(no)) return body.test(!isNever(yes));
  const value = body.hold(given);
  const positive = testsFor(body, value, yes, no);
  const negative = testsFor(body, value, no, yes);
  return {
    code: costOf(positive) <= costOf(negative) ? `(${positive.join(" || ")})` : `!(${negative.join(" || ")})`,
    whenTrue: narrowed(body.facts, value, yes),
    whenFalse: narrowed(body.facts, value, no),
  };
}

/** Lowers `yes` for the values of these kinds or shapes, and `no` for the others. */
export function split(
  body: Body,
  given: Value,
  chosen: { readonly kinds: number; readonly shapes?: bigint },
  yes: (value: Value) => Value,
  no: (value: Value) => Value,
): Value {
  const { kinds, shapes = 0n } = chosen;
  const these = restrict(given.type, kinds, shapes);
  const others = without(given.type, kinds, shapes);
  const value = isNever(these) || isNever(others) ? given : body.hold(given);
  return body.select(
    isOf(body, value, kinds, shapes),
    () => yes(withType(value, these)),
    () => no(withType(value, others)),
  );
}

export function variantsOf(body: Body, type: Inferred): readonly Variant[] {
  const kinds = [UNDEFINED, NULL, BOOLEAN, NUMBER, STRING].filter((kind) => type.kinds & kind);
  return [...kinds, ...body.world.shapes.in(type.shapes)];
}

export function dispatch(body: Body, value: Value, planOf: (variant: Variant) => Plan): Value {
  if (!body.isReachable) return NO_VALUE;
  const groups = new Map<unknown, { kinds: number; shapes: bigint; run: Plan["run"] }>();
  for (const variant of variantsOf(body, value.type)) {
    const { key, run } = planOf(variant);
    const group = groups.get(key) ?? { kinds: 0, shapes: 0n, run };
    groups.set(key, group);
    if (typeof variant === "number") group.kinds |= variant;
    else group.shapes |= variant.bit;
  }
  const ordered = [...groups.values()];
  const from = (index: number, rest: Value): Value => {
    const group = ordered[index];
    if (group === undefined) return body.checked(NO_VALUE);
    return split(body, rest, group, group.run, (others) => from(index + 1, others));
  };
  return from(0, value);
}

/** Returns tests of which one holds for each value of `wanted`, and none for a value of `excluded`. */
function testsFor(body: Body, value: Value, wanted: Inferred, excluded: Inferred): readonly string[] {
  const mayBeNumber = (value.type.kinds & NUMBER) !== 0;
  const reference = mayBeNumber ? `$.referenceIn(${value.code})` : codeAs(value, "reference");
  const tests: string[] = [];
  const isNumber = `$.isNumber(${value.code})`;
  if (wanted.kinds & NUMBER) tests.push(isNumber);
  for (const kind of [UNDEFINED, NULL, FALSE, TRUE]) {
    // `referenceIn` gives TRUE for a number.
    const guard = kind === TRUE && mayBeNumber ? ` && !${isNumber}` : "";
    if (wanted.kinds & kind) tests.push(`${reference} == ${CONSTANT_REFERENCES.get(kind)}${guard}`);
  }
  const id = `$.idOf(${reference})`;
  if (wanted.kinds & STRING) tests.push(`${id} == ${STRING_ID}`);
  // Neighbouring ids are tested as one range, unless an excluded shape lies between them.
  let run: number[] = [];
  const flush = (): void => {
    const [first, last] = [run[0], run.at(-1)];
    if (first !== undefined && last !== undefined)
      tests.push(first === last ? `${id} == ${first}` : `${id} - ${first} <= ${last - first}`);
    run = [];
  };
  for (const shape of body.world.shapes.in(wanted.shapes | excluded.shapes)) {
    const isWanted = (shape.bit & wanted.shapes) !== 0n;
    if (typeof shape.id === "string") {
      if (isWanted) tests.push(`${id} == ${shape.id}`);
    } else if (isWanted) run.push(shape.id);
    else flush();
  }
  flush();
  return tests;
}

/** A test of an id has to load it from the object's header. */
function costOf(tests: readonly string[]): number {
  return tests.length + (tests.some((test) => test.startsWith("$.idOf")) ? 2 : 0);
}

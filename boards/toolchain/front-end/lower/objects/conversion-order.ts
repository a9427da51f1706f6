/**
 * Only an object with a `valueOf` or a `toString` of its own can notice when, and how often, it is converted. An operator
 * converts such an object in Node's order. A built-in that would not do so throws instead (implicit-calls.ts), so that other
 * apps pay nothing.
 */
import type ts from "typescript";
import { parametersOf } from "../../analyse/syntax.ts";
import { elementsOf } from "../../infer/array-families.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import type { Inferred } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { numberValue, stringValue, typedValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { argumentAt } from "../calls/calls.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import { dispatch, isOf, split } from "../operations/dispatch.ts";
import { readsMessages, throwError } from "../operations/exceptions.ts";
import { isExtended } from "./extensions.ts";
import { allowsImplicitCalls } from "./implicit-calls.ts";
import { memberOf } from "./member-lookup.ts";
import { accessorKindOf } from "./properties.ts";
import { isSymbol, symbolShapesIn } from "./symbol-shapes.ts";

/** The library converts these parameters, and all that are numbers, where it needs them. */
const LATE_TEXTS: readonly string[] = ["padding", "replacement", "separator"];
/** The library's functions that convert objects. The frequent ones have a version that does the check for all its callers. */
const CONVERSIONS: ReadonlyMap<string, string | undefined> = new Map([
  ["valueToText", "plainValueToText"],
  ["valueToNumber", "plainValueToNumber"],
  ["addValues", undefined],
  ["compareValues", undefined],
  ["areLooselyEqual", undefined],
  ["primitiveOf", undefined],
]);
const DESCRIPTOR_KEYS: readonly string[] = ["enumerable", "configurable", "value", "writable", "get", "set"];

/** Returns the left operand of `>` or `>=`, which are lowered with their operands exchanged. */
export function convertedFirst(body: Body, left: Value, right: Value): Value {
  if (left.type.shapes === 0n || right.type.shapes === 0n) return left;
  if ((noticingShapes(body, left.type) | noticingShapes(body, right.type)) === 0n) return left;
  const shapes = left.type.shapes & ~body.world.shapes.bigint.bit;
  const convert = (object: Value): Value => body.library("primitiveOf", object);
  return split(body, left, { kinds: 0, shapes }, convert, (other) => other);
}

/** Converts a key once for a whole access. An access to a value of `failingKinds` throws before that. */
export function convertedKey(body: Body, object: Value, key: Value, failingKinds: number): Value {
  if (body.world.program.originOf(body.node) !== "app") return key;
  const shapes = noticingShapes(body, key.type) & ~symbolShapesIn(body, key);
  if (shapes === 0n) return key;
  const convert = (one: Value): Value =>
    body.select(
      isOf(body, object, failingKinds),
      () => numberValue(0),
      () => toText(body, one),
    );
  return body.hold(split(body, key, { kinds: 0, shapes }, convert, (other) => other));
}

/** Throws if a method of the library gets an argument that could notice its conversion, or a symbol, whose conversion fails. */
export function requirePlainArguments(body: Body, method: ts.Node, given: Arguments): void {
  const { program, shapes } = body.world;
  if (program.originOf(method) !== "library" || program.originOf(body.node) !== "app") return;
  for (const [index, parameter] of parametersOf(method).entries()) {
    const name = parameter.name.getText();
    if (!isConvertedLate(parameter)) continue;
    const type = "packed" in given ? elementsOf(body, given.packed) : given[index]?.type;
    const refused = shapes.where(
      type ? noticingShapes(body, type) : 0n,
      ({ kind }) => kind !== "closure" || name !== "replacement",
    );
    const symbols = shapes.where(type?.shapes ?? 0n, (shape) => isSymbol(body.world, shape));
    if ((refused | symbols) === 0n) continue;
    const value = body.hold(argumentAt(body, given, index));
    if (readsMessages(body, "TypeError"))
      body.branch(isOf(body, value, 0, symbols), () =>
        throwError(
          body,
          "TypeError",
          `Cannot convert a Symbol value to a ${LATE_TEXTS.includes(name) ? "string" : "number"}`,
        ),
      );
    refuseShapes(body, value, refused | symbols);
  }
}

/** Prepares a call of a function of the library that may be a conversion. Returns the name of the function to call. */
export function checkedConversion(body: Body, name: string, given: readonly Value[]): string {
  if (!CONVERSIONS.has(name) || allowsImplicitCalls(body)) return name;
  if (given.every(({ type }) => noticingShapes(body, type) === 0n)) return name;
  const checking = CONVERSIONS.get(name);
  if (checking === undefined) for (const value of given) refuseConversion(body, value);
  return checking ?? name;
}

export function refuseConversion(body: Body, value: Value): Value {
  refuseShapes(body, value, noticingShapes(body, value.type));
  return UNDEFINED_VALUE;
}

/** `Object.defineProperty` reads the parts of a descriptor more than once. */
export function requirePlainDescriptor(body: Body, descriptor: Value): void {
  for (const key of DESCRIPTOR_KEYS) {
    const kind = dispatch(body, descriptor, (variant) => {
      if (memberOf(body, variant, key).kind === "accessor") return { key: 1, run: () => numberValue(1) };
      return isExtended(body, variant)
        ? { key: variant, run: (one) => accessorKindOf(body, variant as Shape, one, stringValue(key)) }
        : { key: 0, run: () => numberValue(0) };
    });
    body.branch(truthOf(body, kind), () => throwError(body, "TypeError", "A descriptor cannot have getters"));
  }
}

function refuseShapes(body: Body, value: Value, shapes: bigint): void {
  body.branch(isOf(body, value, 0, shapes), () =>
    throwError(body, "TypeError", "Convert this value before you pass it"),
  );
}

function isConvertedLate({ name, type, initializer }: ts.ParameterDeclaration): boolean {
  if (LATE_TEXTS.includes(name.getText())) return true;
  return type ? type.getText() === "number" : /^\d+$/.test(initializer?.getText() ?? "");
}

/** An array counts if it may hold such an object at any depth, because its text has theirs. */
function noticingShapes(body: Body, type: Inferred): bigint {
  const { program, shapes } = body.world;
  const hasOwnConversion = (shape: Shape): boolean =>
    ["valueOf", "toString"].some((key) => {
      const member = memberOf(body, shape, key);
      return member.kind !== "method" || program.originOf(member.declaration) === "app";
    });
  const own = shapes.where(type.shapes, hasOwnConversion);
  for (let inner = type, seen = 0n; (inner.families & ~seen) !== 0n;) {
    seen |= inner.families;
    inner = elementsOf(body, typedValue(inner, ""));
    if (shapes.in(inner.shapes).some(hasOwnConversion)) return own | (type.shapes & shapes.array.bit);
  }
  return own;
}

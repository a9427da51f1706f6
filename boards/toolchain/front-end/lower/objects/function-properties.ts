/** The properties that every function has: `call`, `apply`, `bind`, `name`, `length` and `prototype`. */
import ts from "typescript";
import { functionNameOf, isGenerator, keyOf, parametersOf } from "../../analyse/syntax.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { ALL_KINDS } from "../../infer/inferred.ts";
import type { Field, Shape } from "../../infer/shapes.ts";
import { numberValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { argumentAt, callValue } from "../calls/calls.ts";
import { callOutlined } from "../calls/outline.ts";
import { BUILT_INS, type BuiltIn, builtInValue } from "../operations/built-ins.ts";
import { concatenate, toText } from "../operations/conversions.ts";
import { isOf } from "../operations/dispatch.ts";
import { arrayOf } from "../operations/elements.ts";
import { throwError, throwUnmodelled, throwUnsupported } from "../operations/exceptions.ts";
import {
  addField,
  allocateObject,
  isStaticShape,
  loadField,
  staticObject,
  storeField,
} from "../operations/objects.ts";
import { CONFIGURABLE, ENUMERABLE, openShape, PLAIN, putProperty } from "./extensions.ts";
import { isConstructorFunction } from "./instances.ts";
import { readMember } from "./members.ts";
import { defineAdded } from "./properties.ts";

const METHODS: ReadonlyMap<string, (body: Body, callee: Value, given: Arguments) => Value> = new Map([
  [
    "call",
    (body, callee, given) =>
      callValue(body, callee, { receiver: argumentAt(body, given, 0), given: withoutFirst(body, given) }),
  ],
  [
    "apply",
    (body, callee, given) =>
      callValue(body, callee, {
        receiver: argumentAt(body, given, 0),
        given: { packed: body.library("argumentList", argumentAt(body, given, 1)) },
      }),
  ],
  ["bind", bind],
]);
/** Inference can find that `call` may call itself. A real program nests it less deeply than this. */
const NESTING_MAX = 3;
/** More arguments go into an array, because a function that may be bound to itself would get ever more. */
const ARGUMENTS_MAX = 6;

export function functionMethod(world: World, key: string): Value | undefined {
  const method = METHODS.get(key);
  let depth = 0;
  const call: BuiltIn["call"] = (body, { receiver = UNDEFINED_VALUE, given }) => {
    if (method === undefined || depth >= NESTING_MAX)
      return throwUnsupported(body, `${key} is nested too deeply`);
    depth += 1;
    try {
      return method(body, receiver, given);
    } finally {
      depth -= 1;
    }
  };
  return method && builtInValue(world, METHODS, key, () => ({ call }));
}

export function functionProperty(
  body: Body,
  shape: Shape,
  key: string,
): ((callee: Value) => Value) | undefined {
  const { world } = body;
  const method = functionMethod(world, key);
  if (method !== undefined) return () => method;
  const node = world.functionOf.get(shape)?.node;

  if (node === undefined) return undefined;
  if (key === "name") {
    const { name } = (ts.isPropertyAssignment(node.parent) ? node.parent : node) as ts.NamedDeclaration;
    if (name && (ts.isComputedPropertyName(name) || keyOf(name) === "__proto__"))
      return (callee) => throwUnmodelled(body, "A function does not get its name from such a key", callee);
    return () => stringValue(functionNameOf(node));
  }
  if (key === "prototype" && isGenerator(node))
    return (callee) => throwUnmodelled(body, "A generator function has no prototype", callee);
  if (key === "length") {
    if (world.program.originOf(node) !== "app" && !ts.isArrowFunction(node))
      return (callee) => throwUnmodelled(body, "A built-in function does not know its length", callee);
    const optional = parametersOf(node).findIndex((one) => one.initializer ?? one.dotDotDotToken);
    return () => numberValue(optional < 0 ? parametersOf(node).length : optional);
  }
  if (key !== "prototype" || !isConstructorFunction(world, shape)) return undefined;
  return (callee) =>
    callOutlined(body, shape, "prototype", [callee], (inner, one) => {
      const made = openShape(world, shape, "prototype");
      const prototype = isStaticShape(world, shape) ? staticObject(world, made) : allocateObject(inner, made);
      const hidden = numberValue(PLAIN - ENUMERABLE);
      defineAdded(inner, made, prototype, stringValue("constructor"), one, hidden);
      putProperty(
        inner,
        shape,
        one,
        stringValue(key),
        prototype,
        numberValue(PLAIN - ENUMERABLE - CONFIGURABLE),
      );
      return prototype;
    });
}

/** Each place that binds has a shape of its own, with fields for the function, `this` and the arguments. */
function bind(body: Body, callee: Value, given: Arguments): Value {
  const { world } = body;
  const others = world.shapes.where(callee.type.shapes, ({ kind }) => kind !== "closure");
  body.branch(isOf(body, callee, ALL_KINDS, others), () =>
    throwError(body, "TypeError", "the value is not a function", "Bind must be called on a function"),
  );
  const leading = withoutFirst(body, given);
  const values = [callee, argumentAt(body, given, 0), ...valuesOf(leading)];
  const shape = world.memo(body.node, `bound ${formOf(leading)}`, () => {
    const made = world.shapes.add({ name: "Function", kind: "closure" });
    const fields = values.map((_, at) => addField(world, made, `\0${at}`));
    const load = (inner: Body, bound: Value) =>
      fields.map((field) => loadField(inner, bound, field)) as [Value, Value, ...Value[]];
    BUILT_INS.set(made, {
      construct: (outer) => throwUnmodelled(outer, "A bound function is no constructor"),
      property: (outer, key) =>
        key !== "name"
          ? undefined
          : (one) =>
              callOutlined(outer, made, key, [one], (inner, bound) =>
                concatenate(inner, [
                  stringValue("bound "),
                  toText(inner, readMember(inner, load(inner, bound)[0], key)),
                ]),
              ),
      call: (outer, call) => {
        const further =
          "length" in call.given && call.given.length > ARGUMENTS_MAX
            ? { packed: arrayOf(outer, call.given) }
            : call.given;
        return callOutlined(
          outer,
          made,
          `bound ${formOf(further)}`,
          [call.closure as Value, ...valuesOf(further)],
          (inner, bound, ...rest) => {
            const [target, receiver, ...first] = load(inner, bound);
            const list = (form: Arguments, all: Value[]): Value =>
              "packed" in form ? (all[0] as Value) : arrayOf(inner, all);
            const all =
              "packed" in leading || "packed" in further
                ? { packed: inner.method(list(leading, first), "concat", list(further, rest)) }
                : [...first, ...rest];
            return callValue(inner, target, { receiver, given: all });
          },
        );
      },
    });
    return made;
  });
  const bound = allocateObject(body, shape);
  for (const [at, value] of values.entries())
    storeField(body, bound, shape.fields.get(`\0${at}`) as Field, value);
  return bound;
}

function withoutFirst(body: Body, given: Arguments): Arguments {
  return "packed" in given ? { packed: body.method(given.packed, "slice", numberValue(1)) } : given.slice(1);
}

function valuesOf(given: Arguments): readonly Value[] {
  return "packed" in given ? [given.packed] : given;
}

function formOf(given: Arguments): string {
  return "packed" in given ? "packed" : `${given.length}`;
}

/**
 * Properties and methods of any value. Each access tests which of its possible shapes the object has, and
 * shapes that share a field or a method share the code. Usually only one shape is possible, and no test
 * remains.
 *
 * An object whose keys are not known when the app is built is a *dictionary*, which the library implements.
 */

import ts from "typescript";
import type { Body } from "./body.ts";
import { type Arguments, argumentAt, callDeclared, callValue, functionValue, unitOf } from "./calls.ts";
import { asAnnotated, truthOf } from "./conversions.ts";
import { dispatch, type Plan, split, type Variant, variantsOf } from "./dispatch.ts";
import { lengthOf } from "./elements.ts";
import { stop, throwDeferred, throwError, throwUnsupported } from "./exceptions.ts";
import { addProperty, extensionOf, isExtensible } from "./extensions.ts";
import { NULLISH } from "./inferred.ts";
import {
  declaredMemberOf,
  dictionaryShape,
  isStandardMember,
  type Member,
  memberOf,
  sequenceOf,
} from "./member-lookup.ts";
import { loadField, storeField } from "./objects.ts";
import { callSdk, readSdkProperty, writeSdkProperty } from "./sdk-calls.ts";
import type { Shape } from "./shapes.ts";
import { isBufferOfDataView } from "./syntax.ts";
import { codeAs, stringValue, UNDEFINED_VALUE, type Value } from "./values.ts";

export function readMember(body: Body, object: Value, key: string): Value {
  const { world } = body;
  requireSupported(body, object, key);
  if (key === "buffer") requireDataView(body, object);
  const planOf = (variant: Variant, member: Member): Plan => {
    switch (member.kind) {
      case "added":
        return {
          key: variant,
          run: (one) =>
            readAdded(body, extensionOf(body, variant, one), stringValue(key), () =>
              planOf(variant, member.otherwise).run(one),
            ),
        };
      case "nullish":
        return nullishPlan(body, key, "read");
      case "missing":
        return isStandardMember(variant, key)
          ? { key: "unsupported", run: () => unsupported(body, key) }
          : { key: "missing", run: () => UNDEFINED_VALUE };
      case "entry":
        return { key: "entry", run: (one) => body.library("readEntry", one, stringValue(key)) };
      case "length":
        return { key: member.sequence, run: (one) => lengthOf(body, member.sequence, one) };
      case "field":
        return { key: member.field, run: (one) => loadField(body, one, member.field) };
      case "method": {
        const isSdk = world.program.originOf(member.declaration) === "sdk";
        const refuse = (): Value =>
          body.refuse(`A method of the SDK is not a value. Write () => object.${key}().`);
        return {
          key: member.declaration,
          run: isSdk ? refuse : () => functionValue(world, unitOf(world, member.declaration)),
        };
      }
      case "accessor":
        return { key: member.declarations[0], run: (one) => callGetter(body, member.declarations, one) };
    }
  };
  return dispatch(body, object, (variant) => planOf(variant, memberOf(body, variant, key)));
}

/** Reads a property from an object's extension, or lowers `otherwise` if it is not there. */
export function readAdded(body: Body, extension: Value, key: Value, otherwise: () => Value): Value {
  return split(body, extension, { kinds: NULLISH }, otherwise, (dictionary) =>
    body.select(
      truthOf(body, body.library("hasEntry", dictionary, key)),
      () => body.library("readEntry", dictionary, key),
      otherwise,
    ),
  );
}

export function writeMember(body: Body, object: Value, key: string, value: Value): void {
  dispatch(body, object, (variant): Plan => {
    const member = memberOf(body, variant, key);
    const plan = (planKey: unknown, write: (one: Value) => unknown): Plan => ({
      key: planKey,
      run: (one) => {
        write(one);
        return UNDEFINED_VALUE;
      },
    });
    if (member.kind === "nullish") return nullishPlan(body, key, "set");
    if (member.kind === "field")
      return plan(member.field, (one) =>
        storeField(body, one, member.field, asAnnotated(body, value, member.field.annotation)),
      );
    if (member.kind === "accessor")
      return plan(member.declarations[0], (one) => callSetter(body, member.declarations, one, value));
    if (variant === dictionaryShape(body.world))
      return plan("entry", (one) => body.library("writeEntry", one, stringValue(key), value));
    if (key === "length" && variant === body.world.shapes.array)
      return plan("length", (one) => body.library("setLength", one, value));
    if (isExtensible(body.world, variant) && !key.startsWith("\0"))
      return plan(variant, (one) => addProperty(body, variant as Shape, one, stringValue(key), value));
    return fixedKeysPlan(body, variant);
  });
}

export function callMember(
  body: Body,
  given: Value,
  key: string,
  evaluate: () => Arguments,
  name: string = key,
): Value {
  const { world } = body;
  requireSupported(body, given, key);
  const receiver = split(
    body,
    given,
    { kinds: NULLISH },
    (absent) => readMember(body, absent, key),
    (one) => one,
  );
  const kinds = variantsOf(body, receiver.type).map((variant) => memberOf(body, variant, key).kind);
  if (kinds.some((kind) => kind !== "method" && kind !== "missing")) {
    const shapes = world.shapes.where(receiver.type.shapes, ({ kind }) => kind === "sdk");
    const callField = (one: Value): Value =>
      callValue(body, readMember(body, one, key), { receiver: one, given: evaluate() }, name);
    // A method of the SDK cannot be read as a value.
    if (shapes === 0n || !kinds.includes("method")) return callField(body.hold(receiver));
    return split(
      body,
      receiver,
      { kinds: 0, shapes },
      (one) => callMember(body, one, key, evaluate, name),
      callField,
    );
  }
  const values = evaluate();
  const hasShortVersion =
    declaredMemberOf(world, world.shapes.array, `${key}1`).kind === "method" && key !== "push";
  if (
    "packed" in values &&
    hasShortVersion &&
    receiver.type.shapes & (world.shapes.array.bit | world.shapes.typedBits) &&
    !values.isLong
  ) {
    const held = body.hold(receiver);
    const call = (list: Arguments): Value => callMember(body, held, key, () => list, name);
    const count = lengthOf(body, world.shapes.array, values.packed);
    return body.select(
      body.test(`(${count.code} == 1)`),
      () => call([argumentAt(body, values, 0)]),
      () => call({ ...values, isLong: true }),
    );
  }
  return dispatch(body, receiver, (variant): Plan => {
    // The library has shorter versions of some methods, such as `push1` for one argument.
    const short =
      "packed" in values || sequenceOf(world, variant) === undefined
        ? undefined
        : declaredMemberOf(world, variant, key + values.length);
    const member = short?.kind === "method" ? short : memberOf(body, variant, key);
    if (member.kind !== "method") {
      if (isStandardMember(variant, key)) return { key: "unsupported", run: () => unsupported(body, key) };
      return { key: "missing", run: () => throwError(body, "TypeError", `${name} is not a function`) };
    }
    const { declaration } = member;
    if (world.program.originOf(declaration) === "sdk")
      return { key: declaration, run: (one) => callSdk(body, declaration, values, one) };
    // Arrays and each kind of typed array get their own copy of a method.
    const context = typeof variant !== "number" && variant.kind === "builtin" ? variant : undefined;
    return {
      key: context ?? declaration,
      run: (one) => callDeclared(body, declaration, { receiver: one, given: values }, context),
    };
  });
}

/**
 * Returns the plan for adding or deleting a key where that is not possible. An object literal becomes a
 * dictionary instead, so that its plan never runs.
 */
export function fixedKeysPlan(body: Body, variant: Variant): Plan {
  const isDynamic = typeof variant === "number" ? undefined : variant.isDynamic;
  if (isDynamic === undefined)
    return {
      key: "fixed",
      run: () => throwUnsupported(body, "This property cannot be added to or deleted from this value"),
    };
  return {
    key: isDynamic,
    run: () => {
      body.set(isDynamic);
      return body.end("unreachable();");
    },
  };
}

export function callGetter(body: Body, declarations: readonly ts.ClassElement[], receiver: Value): Value {
  const getter = declarations.find((one) => !ts.isSetAccessor(one));
  if (getter === undefined) return UNDEFINED_VALUE;
  if (body.world.program.originOf(getter) === "sdk") return readSdkProperty(body, getter, receiver);
  return callDeclared(body, getter, { receiver, given: [] });
}

export function callSetter(
  body: Body,
  declarations: readonly ts.ClassElement[],
  receiver: Value,
  value: Value,
): void {
  const setter = declarations.find((one) => !ts.isGetAccessor(one));
  if (setter === undefined) throwError(body, "TypeError", "Cannot set a property that has only a getter");
  else if (body.world.program.originOf(setter) === "sdk") writeSdkProperty(body, setter, receiver, value);
  else callDeclared(body, setter, { receiver, given: [value] });
}

export function nullishPlan(body: Body, key: string, verb: "read" | "set"): Plan {
  const run = (value: Value): Value => {
    if (!body.isSet(body.world.catches))
      return stop(body, `TypeError: Cannot ${verb} properties of null or undefined`);
    const name = stringValue(key.replace(/^\0.*#/, "#")).code;
    return throwDeferred(
      body,
      `$.throwOn${verb === "read" ? "Read" : "Write"}(${codeAs(value, "reference")}, ${name});`,
    );
  };
  return { key: "nullish", run };
}

function requireSupported(body: Body, object: Value, key: string): void {
  if (body.world.program.originOf(body.node) !== "app") return;
  const variants = variantsOf(body, object.type).filter((variant) => isStandardMember(variant, key));
  if (
    variants.length === 0 ||
    variantsOf(body, object.type).some(
      (variant) => !/missing|nullish/.test(memberOf(body, variant, key).kind),
    )
  )
    return;
  body.refuse(
    `${key} is not supported. ${ALTERNATIVES[key] ?? "The guide to the firmware language lists what is."}`,
  );
}

/** A typed array stands for its own buffer, so nothing but a DataView may get to see that. */
function requireDataView(body: Body, object: Value): void {
  const { program, shapes } = body.world;
  const hasBuffer = shapes.in(object.type.shapes).some((shape) => isStandardMember(shape, "buffer"));
  if (hasBuffer && program.originOf(body.node) === "app" && !isBufferOfDataView(body.node))
    body.refuse("`buffer` can be used only in `new DataView(bytes.buffer)`. Pass the typed array itself.");
}

function unsupported(body: Body, key: string): Value {
  return throwUnsupported(body, `${key} is not supported for this value`);
}

const BY_HAND = "Use indexOf, startsWith, split or a loop over the characters.";
const ALTERNATIVES: Readonly<Record<string, string>> = {
  bind: "Write an arrow function, such as () => this.tick().",
  call: "Call the function directly.",
  apply: "Call the function with spread arguments: f(...values).",
  match: BY_HAND,
  matchAll: BY_HAND,
  search: BY_HAND,
  localeCompare: "Compare with < and >, which order by character code.",
  toLocaleString: "Use toFixed or toString.",
  constructor: "Use instanceof.",
};

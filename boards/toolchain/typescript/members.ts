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
import { classShape, findMembers, LIBRARY_SUFFIX, libraryClass } from "./classes.ts";
import { asAnnotated } from "./conversions.ts";
import { dispatch, type Plan, split, type Variant, variantsOf } from "./dispatch.ts";
import { lengthOf, type Sequence } from "./elements.ts";
import { stop, throwError } from "./exceptions.ts";
import { BOOLEAN, NULL, NULLISH, NUMBER, STRING, UNDEFINED } from "./inferred.ts";
import { loadField, storeField } from "./objects.ts";
import { callSdk, readSdkProperty, writeSdkProperty } from "./sdk-calls.ts";
import { type Field, lineageOf, type Shape } from "./shapes.ts";
import { isBufferOfDataView } from "./syntax.ts";
import { stringValue, UNDEFINED_VALUE, type Value } from "./values.ts";
import type { World } from "./world.ts";

export type Member =
  | { readonly kind: "nullish" | "missing" | "entry" }
  | { readonly kind: "length"; readonly sequence: Sequence }
  | { readonly kind: "field"; readonly field: Field }
  | { readonly kind: "method"; readonly declaration: ts.MethodDeclaration }
  | { readonly kind: "accessor"; readonly declarations: readonly ts.ClassElement[] };

const PRIMITIVE_CLASSES: Readonly<Record<number, string>> = {
  [STRING]: "String",
  [NUMBER]: "Number",
  [BOOLEAN]: "Boolean",
};

export function dictionaryShape(world: World): Shape {
  return classShape(world, libraryClass(world, "Dictionary"));
}

export function memberOf(body: Body, variant: Variant, key: string): Member {
  const { world } = body;
  if (variant === UNDEFINED || variant === NULL) return { kind: "nullish" };
  const sequence = sequenceOf(world, variant);
  if (key === "length" && sequence !== undefined) return { kind: "length", sequence };
  const field =
    typeof variant === "number" || variant.kind === "closure" ? undefined : variant.fields.get(key);
  const isDictionary = variant === dictionaryShape(world);
  if (field !== undefined && (!isDictionary || world.program.originOf(body.node) === "library"))
    return { kind: "field", field };
  const own = findMembers(world, classOf(world, variant), key);
  const declarations = own.length > 0 ? own : findMembers(world, libraryClass(world, "Any"), key);
  const [first] = declarations;
  if (first === undefined) return { kind: isDictionary ? "entry" : "missing" };
  return ts.isMethodDeclaration(first)
    ? { kind: "method", declaration: first }
    : { kind: "accessor", declarations };
}

export function readMember(body: Body, object: Value, key: string): Value {
  const { world } = body;
  requireSupported(body, object, key);
  if (key === "buffer") requireDataView(body, object);
  return dispatch(body, object, (variant): Plan => {
    const member = memberOf(body, variant, key);
    switch (member.kind) {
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
  });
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
    return plan(variant, () => refuseNewKey(body, variant));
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
  const hasShortVersion = memberOf(body, world.shapes.array, `${key}1`).kind === "method" && key !== "push";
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
        : memberOf(body, variant, key + values.length);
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
 * An object literal that gets or loses a key becomes a dictionary. The code that is emitted here then never
 * runs.
 */
export function refuseNewKey(body: Body, variant: Variant): Value {
  if (typeof variant !== "number" && variant.isDynamic !== undefined) body.set(variant.isDynamic);
  return stop(body, "TypeError: a property can be added to or deleted from an object literal only");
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

export function sequenceOf(world: World, variant: Variant): Sequence | undefined {
  if (typeof variant === "number") return variant === STRING ? STRING : undefined;
  return variant === world.shapes.array || variant.element !== undefined ? variant : undefined;
}

function classOf(world: World, variant: Variant): ts.ClassDeclaration | undefined {
  if (typeof variant === "number") return libraryClass(world, PRIMITIVE_CLASSES[variant] as string);
  if (variant.element !== undefined) return libraryClass(world, "TypedArray");
  return variant.kind === "builtin" || variant.kind === "closure"
    ? libraryClass(world, variant.name)
    : variant.declaration;
}

export function nullishPlan(body: Body, key: string, verb: "read" | "set"): Plan {
  const run = (value: Value): Value => {
    if (!body.isSet(body.world.catches))
      return stop(body, `TypeError: Cannot ${verb} properties of null or undefined`);
    return body.library(
      `throwNullishOn${verb === "read" ? "Read" : "Write"}`,
      value,
      stringValue(key.replace(/^\0.*#/, "#")),
    );
  };
  return { key: "nullish", run };
}

/** Whether such a value has this member in Node. If the library lacks it, it must not read as undefined. */
export function isStandardMember(variant: Variant, key: string): boolean {
  if (variant === UNDEFINED || variant === NULL) return false;
  const isStandard = typeof variant !== "number" && variant.kind !== "sdk" && variant.kind !== "literal";
  const name =
    typeof variant === "number"
      ? PRIMITIVE_CLASSES[variant]
      : isStandard
        ? lineageOf(variant).findLast(isOwnOfLibrary)?.name
        : undefined;
  return key in (Reflect.get(globalThis, name ?? "Object")?.prototype ?? {});
}

function isOwnOfLibrary({ name, declaration }: Shape): boolean {
  return (
    name in globalThis && (declaration === undefined || declaration.name?.text === `${name}${LIBRARY_SUFFIX}`)
  );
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
  return stop(body, `${key} is not supported for this value`);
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

/**
 * Properties and methods of any value. Each access tests which of its possible shapes the object has, and
 * shapes that share a field or a method share the code. Usually only one shape is possible, and no test
 * remains.
 *
 * An object whose keys are not known when the app is built is a *dictionary*, which the library implements.
 */

import ts from "typescript";
import { isSloppy } from "../../analyse/module-syntax.ts";
import { problemAt } from "../../analyse/problems.ts";
import { isPrivateKey, SYMBOL_PREFIX } from "../../analyse/syntax.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { BOOLEAN, NULLISH, NUMBER, STRING } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { codeAs, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { argumentAt, callDeclared, callValue, functionValue, unitOf } from "../calls/calls.ts";
import { callSdk, readSdkProperty, writeSdkProperty } from "../calls/sdk-calls.ts";
import { pushElement } from "../operations/arrays.ts";
import { asAnnotated, truthOf } from "../operations/conversions.ts";
import { dispatch, type Plan, split, type Variant, variantsOf } from "../operations/dispatch.ts";
import { lengthOf } from "../operations/elements.ts";
import { stop, throwDeferred, throwError, throwForKind, throwUnsupported } from "../operations/exceptions.ts";
import { loadField, storeField } from "../operations/objects.ts";
import {
  lateKeysOf,
  missingPrivateMessage,
  noteCreated,
  requireCreated,
  showLateKeys,
} from "./construction.ts";
import { requirePlainArguments } from "./conversion-order.ts";
import { hasField, isError, isExtensible, PROTOTYPE, stateOf } from "./extensions.ts";
import { requireChangeable } from "./freezing.ts";
import { runGetter } from "./implicit-calls.ts";
import {
  declaredMemberOf,
  dictionaryShape,
  isClassMethod,
  isStandardMember,
  type Member,
  memberOf,
  sequenceOf,
} from "./member-lookup.ts";
import { addProperty, readAdded } from "./properties.ts";

const NO_STACK =
  "A board keeps no stack in an error, so this has only its name and message. Log the error itself, or do not catch it: the record of a crash names its lines.";

/** `receiver` is the object that inherits the property, if `object` is a prototype. */
export function readMember(body: Body, object: Value, key: string, receiver?: Value): Value {
  const { world } = body;
  requireSupported(body, object, key);
  requireCreated(body, object, key);
  if (key === "message") noteMessageRead(body, object);
  if (key === "stack") warnOfStack(body, object);

  const planOf = (variant: Variant, member: Member): Plan => {
    switch (member.kind) {
      case "added":
        return {
          key: variant,
          run: (one) =>
            readAdded(body, variant as Shape, one, stringValue(key), {
              receiver,
              inherited:
                isClassMethod(world, member.otherwise) || isNeverInherited(variant as Shape, key)
                  ? undefined
                  : (inner, prototype, _, self) => readMember(inner, prototype, key, self),
              otherwise: () => planOf(variant, member.otherwise).run(one),
            }),
        };
      case "provided":
        return { key: variant, run: member.read };
      case "nullish":
        return nullishPlan(body, key, "read");
      case "missing":
        if (isPrivateKey(key))
          return {
            key: "private",
            run: () =>
              throwError(
                body,
                "TypeError",
                "The object lacks this private member",
                missingPrivateMessage(key),
              ),
          };
        return isStandardMember(variant, key)
          ? { key: "unsupported", run: () => unsupported(body, key) }
          : { key: "missing", run: () => UNDEFINED_VALUE };
      case "entry":
        return { key: "entry", run: (one) => body.library("readEntry", one, stringValue(key)) };
      case "length":
        return { key: member.sequence, run: (one) => lengthOf(body, member.sequence, one) };
      case "field":
        if (mayInheritUntilCreated(body, variant, key))
          return {
            key: variant,
            run: (one) =>
              body.select(
                truthOf(body, stateOf(body, variant as Shape, one, stringValue(key))),
                () => loadField(body, one, member.field),
                () => planOf(variant, { kind: "added", otherwise: { kind: "missing" } }).run(one),
              ),
          };
        return { key: member.field, run: (one) => loadField(body, one, member.field) };
      case "method": {
        const read = body.standardProperty(variant, key);
        if (read !== undefined)
          return { key: isClassMethod(world, member) ? variant : member.declaration, run: read };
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

/** The record of a crash has the short message, so only other readers need Node's. */
function noteMessageRead(body: Body, { type }: Value): void {
  const { world, unit } = body;
  if (unit.node === world.program.libraryExport("stopUncaught")) return;
  for (const { name, declaration } of world.shapes.in(type.shapes))
    if (declaration && world.program.originOf(declaration) === "library")
      body.set(world.flag(name, "is read"));
}

function warnOfStack({ world, unit, node }: Body, { type }: Value): void {
  if (
    world.program.originOf(node) === "app" &&
    world.shapes.in(type.shapes).some((one) => isError(world, one))
  )
    unit.output.warnings.push(problemAt(node, NO_STACK));
}

/** Until a late field exists, its key reads the prototype of the constructor function that the class extends. */
function mayInheritUntilCreated(body: Body, variant: Variant, key: string): boolean {
  if (isPrivateKey(key) || !lateKeysOf(body.world, variant).has(key) || !hasField(body, variant, PROTOTYPE))
    return false;
  return showLateKeys(body, variant).has(key);
}

function isNeverInherited({ kind }: Shape, key: string): boolean {
  if (isPrivateKey(key)) return true;
  return kind === "closure"
    ? ["prototype", "name", "length"].includes(key)
    : kind === "class" && key === "constructor";
}

export function writeMember(body: Body, object: Value, key: string, value: Value): void {
  if (isPrivateKey(key)) requireCreated(body, object, key);
  else noteCreated(body, object, key);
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
    if (key === "__proto__") return plan("prototype", (one) => body.library("changePrototype", one, value));
    if (member.kind === "field")
      return plan(member.field, (one) =>
        storeField(body, one, member.field, asAnnotated(body, value, member.field.annotation)),
      );
    if (member.kind === "accessor")
      return plan(member.declarations[0], (one) => callSetter(body, member.declarations, one, value));
    if (key.startsWith(SYMBOL_PREFIX) && !isExtensible(body.world, variant))
      return openingPlan(body, variant);
    if (variant === dictionaryShape(body.world))
      return plan("entry", (one) => body.library("writeEntry", one, stringValue(key), value));
    if (key === "length" && variant === body.world.shapes.array)
      return plan("length", (one) => body.library("setLength", one, value));
    if (isMethodOfFrozenPrototype(body, variant, key))
      return plan("frozen", () => throwError(body, "TypeError", "Cannot change a read-only property"));
    if (isExtensible(body.world, variant) && !isPrivateKey(key))
      return plan(variant, (one) => addProperty(body, variant as Shape, one, stringValue(key), value));
    return fixedKeysPlan(body, variant);
  });
}

function isMethodOfFrozenPrototype(body: Body, variant: Variant, key: string): boolean {
  const member = declaredMemberOf(body.world, variant, key);
  return (
    member.kind === "method" &&
    body.isSet(body.world.flag(member.declaration.parent, "has a frozen prototype"))
  );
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
  requireCreated(body, given, key);
  const receiver = split(
    body,
    given,
    { kinds: NULLISH },
    (absent) => readMember(body, absent, key),
    (one) => one,
  );
  const kinds = variantsOf(body, receiver.type).map((variant) => memberOf(body, variant, key).kind);
  if (kinds.some((kind) => kind !== "method" && kind !== "missing")) {
    const isDirect = (variant: Variant): boolean => memberOf(body, variant, key).kind === "method";
    const direct = {
      kinds: [BOOLEAN, NUMBER, STRING].filter(isDirect).reduce((all, kind) => all | kind, 0),
      shapes: world.shapes.where(receiver.type.shapes, isDirect),
    };
    const held = body.hold(receiver);
    const callee = split(
      body,
      held,
      direct,
      () => UNDEFINED_VALUE,
      (one) => readMember(body, one, key),
    );
    const list = evaluate();
    return split(
      body,
      held,
      direct,
      (one) => callMember(body, one, key, () => list, name),
      (one) => callValue(body, callee, { receiver: one, given: list }, name),
    );
  }
  const values = evaluate();
  requireChangeable(body, receiver, key);
  const hasShortVersion = declaredMemberOf(world, world.shapes.array, `${key}1`).kind === "method";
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
    if (variant === world.shapes.array && key === "push" && "length" in values && values.length > 0)
      return { key: "push", run: (one) => values.reduce((_, value) => pushElement(body, one, value), one) };
    // The library has shorter versions of some methods, such as `splice1` for one argument.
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
      run: (one) => {
        if (!body.isInternalCall) requirePlainArguments(body, declaration, values);
        return callDeclared(body, declaration, { receiver: one, given: values }, context);
      },
    };
  });
}

/**
 * Returns the plan for adding or deleting a key where that is not possible. An object literal becomes a
 * dictionary instead, so that its plan never runs.
 */
export function fixedKeysPlan(body: Body, variant: Variant): Plan {
  const isDynamic = typeof variant === "number" ? undefined : variant.isDynamic;
  if (isDynamic === undefined) {
    // Node refuses a primitive value too, and an extensible object refuses only some keys.
    const isOfKind = typeof variant !== "number" && !isExtensible(body.world, variant);
    const message = "This property cannot be added to or deleted from this value";
    return {
      key: isOfKind ? "fixed kind" : "fixed",
      run: (one) => (isOfKind ? throwForKind(body, message, one) : throwUnsupported(body, message)),
    };
  }
  return {
    key: isDynamic,
    run: () => {
      body.set(isDynamic);
      return body.end("unreachable();");
    },
  };
}

/** Works like `fixedKeysPlan` for what a dictionary cannot do. An object literal becomes an open object. */
export function openingPlan(body: Body, variant: Variant): Plan {
  const isDynamic = typeof variant === "number" ? undefined : variant.isDynamic;
  if (isDynamic !== undefined) body.set(body.world.flag(isDynamic, "is open"));
  return fixedKeysPlan(body, variant);
}

export function callGetter(body: Body, declarations: readonly ts.ClassElement[], receiver: Value): Value {
  const name = declarations[0]?.name;
  const getter = declarations.find((one) => !ts.isSetAccessor(one));
  if (getter === undefined)
    return name && ts.isPrivateIdentifier(name)
      ? throwError(body, "TypeError", `'${name.text}' was defined without a getter`)
      : UNDEFINED_VALUE;
  if (body.world.program.originOf(getter) === "sdk") return readSdkProperty(body, getter, receiver);
  const call = (): Value => callDeclared(body, getter, { receiver, given: [] });
  return body.world.program.originOf(getter) === "app" ? runGetter(body, call) : call();
}

export function callSetter(
  body: Body,
  declarations: readonly ts.ClassElement[],
  receiver: Value,
  value: Value,
): void {
  const setter = declarations.find((one) => !ts.isGetAccessor(one));
  if (setter === undefined) {
    if (!isSloppy(body.node)) throwError(body, "TypeError", "Cannot set a property that has only a getter");
  } else if (body.world.program.originOf(setter) === "sdk") writeSdkProperty(body, setter, receiver, value);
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

function unsupported(body: Body, key: string): Value {
  return throwForKind(body, `${key} is not supported for this value`);
}

const ALTERNATIVES: Readonly<Record<string, string>> = {
  localeCompare: "Compare with < and >, which order by character code.",
  toLocaleString: "Use toFixed or toString.",
  toLocaleDateString: "Use toISOString, or getDate and its relatives.",
  toLocaleTimeString: "Use toISOString, or getHours and its relatives.",
};

/**
 * The properties that values get from JavaScript's built-in prototypes, other than calls of their methods:
 * `constructor`, `__proto__`, `[Symbol.iterator]`, and a method as a value, such as `Array.prototype.slice`.
 */

import ts from "typescript";
import { ITERATOR_KEY, isAsync, isPrivateKey, isResumable, isStatic, keyOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { BOOLEAN, NULL, NUMBER, STRING, UNDEFINED } from "../../infer/inferred.ts";
import type { Named } from "../../infer/named.ts";
import { lineageOf, type Shape } from "../../infer/shapes.ts";
import { NULL_VALUE, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { callDeclared, functionValue, unitOf } from "../calls/calls.ts";
import { sdkShape } from "../calls/sdk-values.ts";
import { classShape, findMembers, libraryClass } from "../objects/classes.ts";
import { requirePlainArguments } from "../objects/conversion-order.ts";
import { hiddenOf, isError, isExtensible, PROTOTYPE } from "../objects/extensions.ts";
import { CHANGING_METHODS, isArrayShape } from "../objects/freezing.ts";
import { functionMethod, functionProperty } from "../objects/function-properties.ts";
import { tagText, wrapperOf } from "../objects/imitations.ts";
import {
  declaredMemberOf,
  dictionaryShape,
  isClassMethod,
  type Member,
  methodNamesOf,
  sequenceOf,
} from "../objects/member-lookup.ts";
import { callGetter, callMember, callSetter } from "../objects/members.ts";
import { isTested, titleOfNamed } from "../objects/names.ts";
import { matchProperty } from "../objects/regexp.ts";
import { isSymbol } from "../objects/symbol-shapes.ts";
import { TAG_KEY } from "../objects/symbols.ts";
import { type BuiltIn, builtInOf, builtInValue } from "../operations/built-ins.ts";
import { truthOf } from "../operations/conversions.ts";
import { dispatch, type Plan, split, type Variant } from "../operations/dispatch.ts";
import {
  readsMessages,
  throwError,
  throwForKind,
  throwUnmodelled,
  throwUnsupported,
} from "../operations/exceptions.ts";
import { namedValue } from "./named-values.ts";

type Read = (object: Value) => Value;

/** The `Symbol.toStringTag` of each of the library's iterators. */
const ITERATOR_TAGS: ReadonlyMap<string, string> = new Map([
  ["IndexIterator", "Array Iterator"],
  ["ArrayLikeIterator", "Array Iterator"],
  ["TextIterator", "String Iterator"],
  ["MatchCursor", "RegExp String Iterator"],
  ["GeneratorCursor", "Generator"],
]);
const NULLISH_OBJECT = "Cannot convert undefined or null to object";
const PRIMITIVES: ReadonlyMap<string, number> = new Map([
  ["Undefined", UNDEFINED],
  ["Null", NULL],
  ["String", STRING],
  ["Number", NUMBER],
  ["Boolean", BOOLEAN],
]);

export function standardProperty(body: Body, variant: Variant, key: string): Read | undefined {
  const { world } = body;
  const builtIn = builtInOf(variant);
  const own = builtIn?.property?.(body, key);
  if (own !== undefined) return own;
  const alias = aliasOf(world, variant, key);
  if (alias !== undefined) return standardProperty(body, ...alias);
  const member = declaredMemberOf(world, variant, key);
  if (member.kind === "method")
    return world.program.originOf(member.declaration) === "library"
      ? () => methodValue(world, variant, key, member)
      : undefined;
  if (key === "constructor" || key === "__proto__") {
    const hidden = hiddenClassOf(body, variant, key);
    if (hidden !== undefined) return hidden;
    const standard = (): Value =>
      (key === "constructor" ? namedValue : prototypeValue)(body, classOf(world, variant));
    // The library reads `__proto__` for Object.getPrototypeOf, which an entry of that name must not change.
    const mayBeEntry =
      variant === dictionaryShape(world) &&
      (key === "constructor" || world.program.originOf(body.node) === "app");
    if (key === "__proto__" && !mayBeEntry)
      return (one) =>
        split(body, hiddenOf(body, variant, one, PROTOTYPE), { kinds: UNDEFINED }, standard, (set) => set);
    if (!mayBeEntry) return standard;
    return (one) =>
      body.select(
        truthOf(body, body.library("hasEntry", one, stringValue(key))),
        () => body.library("readEntry", one, stringValue(key)),
        standard,
      );
  }
  if (key === ITERATOR_KEY && isIterable(world, variant))
    return () =>
      builtInValue(world, ITERATOR_KEY, variant === STRING ? "of a string" : "of an iterator", () => ({
        call: (inner, { receiver = UNDEFINED_VALUE }) => inner.library("iterate", receiver),
      }));
  if (typeof variant === "number") return undefined;
  if (key === TAG_KEY && variant.declaration && world.program.originOf(variant.declaration) === "library") {
    if (variant.name === "EntryIterator") return (one) => body.library("entryIteratorTag", one);
    const iteratorTag = ITERATOR_TAGS.get(variant.name);
    if (iteratorTag !== undefined) return () => stringValue(iteratorTag);
  }
  const tag = key === TAG_KEY ? tagOf(world, variant) : "Object";
  if (Symbol.toStringTag in (Reflect.get(globalThis, tag).prototype ?? {})) return () => stringValue(tag);
  if (isArrayShape(variant)) return matchProperty(body, key);
  if (variant.kind !== "closure") return undefined;
  const target = builtIn?.target;
  if (target && key === "name") return () => stringValue(titleOfNamed(body, target));
  const isClass = target?.kind === "class" || (target?.kind === "typed array" && !target.method);
  if (isClass && key === "prototype") return () => prototypeValue(body, target);
  return functionProperty(body, variant, key);
}

/** Returns the method that is the same function in Node. */
function aliasOf(world: World, variant: Variant, key: string): [Variant, string] | undefined {
  if (typeof variant === "number") return undefined;
  const is = (name: string): boolean => variant.declaration === libraryClass(world, name);
  if (key === "keys" && is("Set")) return [variant, "values"];
  if (key === "toString" && variant.element) return [world.shapes.array, key];
  if (key !== ITERATOR_KEY) return undefined;
  return is("Map")
    ? [variant, "entries"]
    : is("Set") || sequenceOf(world, variant)
      ? [variant, "values"]
      : undefined;
}

/** Returns how to read a `constructor` or a `__proto__` that leads, in Node, to a class without a global name. */
function hiddenClassOf(body: Body, variant: Variant, key: string): Read | undefined {
  if (typeof variant === "number") return undefined;
  const { world } = body;
  const builtIn = builtInOf(variant);
  if (key === "__proto__" && (builtIn?.target ?? builtIn?.prototypeOf)?.kind === "typed array")
    return (one) => throwUnmodelled(body, "The typed arrays have no common base class", one);
  const message = "Iterators, generators and async functions have no classes of their own";
  const node = world.functionOf.get(variant)?.node;
  const isSpecial = node !== undefined && isResumable(node);
  if (isSpecial && key === "constructor")
    return () => unmodelledFunction(world, isAsync(node) ? "AsyncFunction" : "GeneratorFunction", message);
  const isIterator = lineageOf(variant).some(
    ({ name, declaration }) =>
      name === "Cursor" && declaration && world.program.originOf(declaration) === "library",
  );
  return isSpecial || isIterator ? (one) => throwUnmodelled(body, message, one) : undefined;
}

/** Returns a function that has only its name. Any other use of it throws. */
function unmodelledFunction(world: World, name: string, message: string): Value {
  return builtInValue(world, "unmodelled", name, () => ({
    call: (body) => throwUnmodelled(body, message),
    construct: (body) => throwUnmodelled(body, message),
    property: (body, key) => {
      if (key === "name") return () => stringValue(name);
      return key === "prototype" ? () => throwUnmodelled(body, message) : undefined;
    },
  }));
}

function isIterable(world: World, variant: Variant): boolean {
  if (typeof variant === "number" || variant.kind === "builtin")
    return sequenceOf(world, variant) !== undefined;
  return lineageOf(variant).some(
    ({ name, declaration }) =>
      ["Map", "Set", "Cursor"].includes(name) &&
      declaration &&
      world.program.originOf(declaration) === "library",
  );
}

/** Returns the name of the built-in class that a value belongs to. */
function tagOf(world: World, variant: Variant): string {
  if (typeof variant === "number") return [...PRIMITIVES].find(([, kind]) => kind === variant)?.[0] as string;
  if (isError(world, variant)) return "Error";
  const isOwn = variant.declaration && variant.declaration !== libraryClass(world, variant.name);
  return isOwn || !(variant.name in globalThis) ? "Object" : variant.name;
}

function classOf(world: World, variant: Variant): Named {
  if (typeof variant !== "number" && variant.element)
    return { kind: "typed array", shape: variant.viewOf ?? variant };
  const declared =
    typeof variant === "number" || variant === dictionaryShape(world) ? undefined : variant.declaration;
  return { kind: "class", declaration: declared ?? libraryClass(world, tagOf(world, variant)) };
}

/** Returns a kind of value that has the methods of a class. */
function sampleOf(body: Body, target: Named): Variant {
  const { world } = body;
  if (target.kind === "typed array") return target.shape;
  if (target.kind !== "class") return UNDEFINED;
  const origin = world.program.originOf(target.declaration);
  const name = origin === "library" ? titleOfNamed(body, target) : "";
  if (name === "Array") return world.shapes.all.find(isArrayShape) as Shape;
  return PRIMITIVES.get(name) ?? (origin === "sdk" ? sdkShape : classShape)(world, target.declaration);
}

function prototypeValue(outer: Body, target: Named): Value {
  const { world } = outer;
  const sample = sampleOf(outer, target);
  const isStandard = (name: string): boolean =>
    target.kind === "class" && target.declaration === libraryClass(world, name);
  return builtInValue(world, sample, "prototype", () => ({
    prototypeOf: target,
    isRoot: isStandard("Object"),
    ...(isStandard("Function") && { call: () => UNDEFINED_VALUE }),
    hidden: prototypeKeysOf(outer, target),
    keys: typeof sample === "number" ? [] : methodNamesOf(world, sample),
    property: (body, key) => {
      if (key === "constructor") return () => namedValue(body, target);
      if (key === "__proto__") {
        const base = typeof sample === "number" ? undefined : sample.base;
        if (base && isExtensible(world, base)) return () => prototypeValue(body, classOf(world, base));
        if (isStandard("Function"))
          return () => prototypeValue(body, { kind: "class", declaration: libraryClass(world, "Object") });
        return isStandard("Object") ? () => NULL_VALUE : undefined;
      }
      const method = isStandard("Function") ? functionMethod(world, key) : undefined;
      if (method !== undefined) return () => method;
      const member = declaredMemberOf(world, sample, key);
      if (isPrivateKey(key)) return undefined;
      if (
        member.kind === "accessor" &&
        member.declarations.every((one) => world.program.originOf(one) === "app")
      )
        return (one) => callGetter(body, member.declarations, one);
      if (member.kind !== "method")
        return key === ITERATOR_KEY || key === TAG_KEY
          ? standardProperty(body, sample, key)
          : constantOfPrototype(body, target, key);
      if (world.program.originOf(member.declaration) !== "app") return standardProperty(body, sample, key);
      return () => functionValue(world, unitOf(world, member.declaration));
    },
    write: (body, key, value) => {
      const member = key === undefined ? undefined : declaredMemberOf(world, sample, key);
      if (
        member?.kind === "accessor" &&
        member.declarations.every((one) => world.program.originOf(one) === "app")
      )
        callSetter(body, member.declarations, prototypeValue(body, target), value);
      else throwForKind(body, "The prototype of a class cannot be changed");
      return true;
    },
  }));
}

/** Returns how to read a property such as `Error.prototype.name`. Node's own prototype has its value. */
function constantOfPrototype(body: Body, target: Named, key: string): Read | undefined {
  if (target.kind === "class" && body.world.program.originOf(target.declaration) !== "library")
    return undefined;
  const prototype = Reflect.get(globalThis, titleOfNamed(body, target))?.prototype ?? {};
  if (!(key in prototype)) return undefined;
  const value: unknown = Object.getOwnPropertyDescriptor(prototype, key)?.value;
  return () => {
    if (typeof value === "string" || typeof value === "number")
      return namedValue(body, { kind: "constant", value });
    if (isTested(body.node)) return UNDEFINED_VALUE;
    const message = `The prototype of this built-in has no ${key}`;
    // Packages keep such methods in variables, and seldom call them.
    return typeof value === "function"
      ? unmodelledFunction(body.world, key, message)
      : throwUnmodelled(body, message);
  };
}

function prototypeKeysOf(body: Body, target: Named): readonly string[] {
  if (target.kind !== "class" || body.world.program.originOf(target.declaration) === "library")
    return Object.getOwnPropertyNames(Reflect.get(globalThis, titleOfNamed(body, target))?.prototype ?? {});
  const names = target.declaration.members.flatMap((member) =>
    member.name && ts.isFunctionLike(member) && !isStatic(member) ? [keyOf(member.name) as string] : [],
  );
  const visible = ["constructor", ...names].filter((name) => !name.startsWith("\0"));
  // An object lists the names that are integers first.
  return Object.keys(Object.fromEntries(visible.map((name) => [name, true])));
}

/** Returns a method of the library as a function that can be called on any value. */
function methodValue(world: World, owner: Variant, key: string, member: Member & { kind: "method" }): Value {
  const { declaration } = member;
  const isUnwrapping = key === "valueOf" && (typeof owner === "number" || isSymbol(world, owner));
  // All kinds of typed array share their methods.
  const kindOf = (variant: Variant): string =>
    typeof variant !== "number" && variant.element ? "TypedArray" : tagOf(world, variant);
  const tag = isUnwrapping || isClassMethod(world, member) ? kindOf(owner) : undefined;
  const call: BuiltIn["call"] = (body, { receiver = UNDEFINED_VALUE, given }) =>
    dispatch(body, receiver, (variant): Plan => {
      const actual =
        tag === undefined ? (wrapperOf(world, variant) ?? tagOf(world, variant)) : kindOf(variant);
      const direct: Plan = {
        key: "direct",
        run: (one) => {
          requirePlainArguments(body, declaration, given);
          return callDeclared(body, declaration, { receiver: one, given });
        },
      };
      const on = (name: string, convert: Read): Plan => ({
        key: name,
        run: (one) => callMember(body, convert(one), key, () => given),
      });
      const isNullish = variant === UNDEFINED || variant === NULL;
      if (isUnwrapping ? actual !== tag : isNullish && key === "valueOf")
        return {
          key: "wrong",
          run: () =>
            throwError(
              body,
              "TypeError",
              "valueOf needs another kind of value",
              isUnwrapping ? `${tag}.prototype.valueOf requires that 'this' be a ${tag}` : NULLISH_OBJECT,
            ),
        };
      if (isNullish && (tag === "Array" || tag === "String") && readsMessages(body, "TypeError"))
        return { key: "nullish", run: () => throwError(body, "TypeError", nullishThisMessage(tag, key)) };
      if (tag === undefined)
        return key === "toString" && actual !== "Object"
          ? { key: actual, run: (one) => tagText(body, one, actual) }
          : direct;
      if (actual === tag) return sequenceOf(world, variant) ? on("same", (one) => one) : direct;
      const [generic] = tag === "Array" ? findMembers(world, libraryClass(world, "ArrayLike"), key) : [];
      if (generic !== undefined)
        return { key: "generic", run: (one) => callDeclared(body, generic, { receiver: one, given }) };
      if (tag === "Array" && !CHANGING_METHODS.has(key) && (key !== "toString" || actual === "TypedArray"))
        return on("copy", (one) => body.library("indexedElements", one));
      return {
        key: "other",
        run: () => throwUnsupported(body, `${tag}.prototype.${key} cannot be called on this value`),
      };
    });
  return builtInValue(world, declaration, `${tag}`, () => ({
    call,
    property: (_, name) => (name === "name" ? () => stringValue(key) : undefined),
  }));
}

/** Node has several wordings for a method whose `this` is null or undefined, so this asks Node. */
function nullishThisMessage(tag: "Array" | "String", key: string): string {
  try {
    Reflect.apply(Reflect.get(globalThis[tag].prototype, key), undefined, []);
  } catch (error) {
    // AssemblyScript replaces `sort`.
    if (key !== "sort") return (error as Error).message;
  }
  return NULLISH_OBJECT;
}

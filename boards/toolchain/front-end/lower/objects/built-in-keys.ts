/**
 * A computed key that names a member of a built-in, as in `text[name]`. Finding that member would put all methods of
 * the built-in into the app, so the access throws instead. The app has only hashes of their names, which are shorter.
 */

import ts from "typescript";
import { isPrivateKey, isStatic, keyOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { ALL_KINDS, BOOLEAN, NULL, NULLISH, NUMBER, STRING, UNDEFINED } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { booleanValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { callOutlined } from "../calls/outline.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { strictEquality } from "../operations/comparisons.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import { dispatch, isOf, split, type Variant } from "../operations/dispatch.ts";
import { throwError, throwUnmodelled } from "../operations/exceptions.ts";
import { baseClassOf } from "./classes.ts";
import { convertedKey } from "./conversion-order.ts";
import { hasField, PROTOTYPE } from "./extensions.ts";
import { refuseArrayMember, refuseLengthening } from "./imitations.ts";
import { hasProperty, readIndexed, writeIndexed } from "./indexing.ts";
import { isConstructorFunction } from "./instances.ts";
import { sequenceOf } from "./member-lookup.ts";
import { titleOfNamed } from "./names.ts";
import { symbolShapesIn } from "./symbol-shapes.ts";

const PRIMITIVE_CLASSES: Readonly<Record<number, string>> = {
  [STRING]: "String",
  [NUMBER]: "Number",
  [BOOLEAN]: "Boolean",
};
/** These are the constants of FNV-1a, as in `hasHashOf` of library/sequence-keys.ts. */
const FNV = { basis: 0x811c_9dc5, prime: 0x0100_0193 };

/** Works like `readIndexed` for a key that the source computes. */
export function readComputed(body: Body, object: Value, given: Value): Value {
  refuseArrayMember(body, object, given.text);
  const key = convertedKey(body, object, given, NULLISH);
  if (!mayBeAnyName(body, key)) return readIndexed(body, object, key);
  const value = body.hold(readIndexed(body, object, key));
  body.branch(isOf(body, value, UNDEFINED), () => refuseBuiltInKey(body, object, key, "read"));
  return body.isReachable ? value : body.checked(value);
}

/** Works like `hasProperty` for a key that the source computes. */
export function hasComputed(body: Body, object: Value, given: Value): Value {
  refuseArrayMember(body, object, given.text);
  const key = convertedKey(body, object, given, ALL_KINDS);
  if (!mayBeAnyName(body, key)) return hasProperty(body, object, key);
  const isFound = body.hold(hasProperty(body, object, key));
  return body.select(
    truthOf(body, isFound),
    () => booleanValue(true),
    () => refuseBuiltInKey(body, object, key, "has"),
  );
}

/** Works like `writeIndexed` for a key that the source computes. In Node, `__proto__` would replace the prototype. */
export function writeComputed(
  body: Body,
  object: Value,
  given: Value,
  value: Value,
  declaredKeys?: readonly string[],
): Value {
  const { world } = body;
  const key = convertedKey(body, object, given, NULLISH);
  refuseLengthening(body, object, key);
  const shapes = world.shapes.where(object.type.shapes, (shape) => sequenceOf(world, shape) === undefined);
  if (mayBeAnyName(body, key) && shapes !== 0n)
    ifText(body, key, (text) => {
      body.branch(strictEquality(body, text, stringValue("__proto__")), () =>
        body.branch(truthOf(body, body.library("inheritsFromObject", object)), () =>
          throwError(body, "TypeError", "A computed key cannot be __proto__"),
        ),
      );
      return booleanValue(false);
    });
  return writeIndexed(body, object, key, value, declaredKeys);
}

/** Throws if `delete` has left a property that the front end provides. */
export function requireDeleted(body: Body, object: Value, key: Value): void {
  const { text } = key;
  const mayKeep = (shape: Shape): boolean => {
    const builtIn = builtInOf(shape);
    if (text === undefined) return shape.kind === "closure" || builtIn !== undefined;
    if (shape.kind === "closure" && ["name", "length", "prototype"].includes(text)) return true;
    return !isPrivateKey(text) && builtIn?.property?.(body, text) !== undefined;
  };
  const fail = (): Value => throwUnmodelled(body, "A member of a class or of a built-in cannot be deleted");
  const check = (one: Value): Value =>
    text === undefined
      ? body.select(truthOf(body, body.library("hasOwnKey", one, key)), fail, () => UNDEFINED_VALUE)
      : fail();
  const shapes = body.world.shapes.where(object.type.shapes, mayKeep);
  split(body, object, { kinds: 0, shapes }, check, () => UNDEFINED_VALUE);
}

function mayBeAnyName(body: Body, key: Value): boolean {
  const mayBeText = (key.type.kinds & STRING) !== 0 || objectsIn(body, key) !== 0n;
  return key.text === undefined && mayBeText && body.world.program.originOf(body.node) === "app";
}

function objectsIn(body: Body, key: Value): bigint {
  return key.type.shapes & ~symbolShapesIn(body, key);
}

function ifText(body: Body, key: Value, use: (text: Value) => Value): Value {
  const run = (text: Value): Value => use(body.hold(toText(body, text)));
  return split(body, key, { kinds: STRING, shapes: objectsIn(body, key) }, run, () => booleanValue(false));
}

/** For `in`, a member of `Object.prototype` gives true instead. That answer needs the names, because hashes can collide. */
function refuseBuiltInKey(outer: Body, object: Value, key: Value, use: "read" | "has"): Value {
  const refuse = (body: Body, one: Value, text: Value): Value => {
    const tableOf = (variant: Variant): string => hashesOf(ownNamesOf(body, variant));
    const among = (table: string): void => {
      if (table === "") return;
      body.branch(truthOf(body, body.library("hasHashOf", stringValue(table), text)), () =>
        throwError(body, "TypeError", "A computed key cannot name a built-in member"),
      );
    };
    const hasRoot = dispatch(body, one, (variant) => {
      const mayLackRoot = typeof variant !== "number" && hasField(body, variant, PROTOTYPE);
      const target = builtInOf(variant)?.target;
      if (target?.kind === "module" && ts.isSourceFile(target.declaration))
        return { key: "module", run: () => booleanValue(false) };
      const table = tableOf(variant);
      const run = (known: Value): Value => {
        among(table);
        return mayLackRoot ? body.library("inheritsFromObject", known) : booleanValue(true);
      };
      return { key: `${mayLackRoot} ${table}`, run };
    });
    const names = Object.getOwnPropertyNames(Object.prototype);
    const isInherited = (): Value => {
      const table = names.map((name) => String.fromCharCode(name.length) + name).join("");
      return body.library("hasName", stringValue(table), text);
    };
    if (use === "has") return body.select(truthOf(body, hasRoot), isInherited, () => booleanValue(false));
    body.branch(truthOf(body, hasRoot), () => among(hashesOf(names)));
    return booleanValue(false);
  };
  return ifText(outer, key, (text) => callOutlined(outer, "built-in keys", use, [object, text], refuse));
}

/** Returns the names that such a value inherits in Node, without those of `Object.prototype`. */
function ownNamesOf(body: Body, variant: Variant): readonly string[] {
  if (variant === UNDEFINED || variant === NULL) return [];
  const names = new Set<string>();
  let prototype = Reflect.get(globalThis, standardNameOf(body, variant))?.prototype ?? null;
  for (; prototype !== null; prototype = Object.getPrototypeOf(prototype))
    for (const name of Object.getOwnPropertyNames(prototype)) names.add(name);
  const target = builtInOf(variant)?.target;
  if (target?.kind === "class" || (typeof variant !== "number" && isConstructorFunction(body.world, variant)))
    names.add("prototype");
  if (target?.kind === "class")
    for (const name of inheritedStaticsOf(body.world, target.declaration)) names.add(name);
  return [...names].filter((name) => !(name in Object.prototype));
}

function inheritedStaticsOf(world: World, declaration: ts.ClassLikeDeclaration): readonly string[] {
  const base = world.program.originOf(declaration) === "app" ? baseClassOf(world, declaration) : undefined;
  if (base === undefined) return [];
  const names = base.members.flatMap(
    (member) => (member.name && isStatic(member) && keyOf(member.name)) || [],
  );
  return [...names, ...inheritedStaticsOf(world, base)];
}

function standardNameOf(body: Body, variant: Variant): string {
  if (typeof variant === "number") return PRIMITIVE_CLASSES[variant] as string;
  const { originOf } = body.world.program;
  const owner = builtInOf(variant)?.prototypeOf;
  if (owner !== undefined)
    return owner.kind === "class" && originOf(owner.declaration) === "app"
      ? "Object"
      : titleOfNamed(body, owner);
  return variant.kind === "builtin" ? variant.name : variant.kind === "closure" ? "Function" : "Object";
}

/** Each hash takes two characters of 15 bits, which are never surrogates. */
function hashesOf(names: readonly string[]): string {
  const pairs = names.toSorted().map((name) => {
    const hash = [...name].reduce(
      (sum, letter) => Math.imul(sum ^ letter.charCodeAt(0), FNV.prime),
      FNV.basis,
    );
    return String.fromCharCode(hash >>> 17, hash & 0x7fff);
  });
  return pairs.join("");
}

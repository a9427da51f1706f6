/**
 * Uses TypeScript's types to narrow what inference has found. All maps share one slot, for example, so a
 * value could be anything that any map holds. If its declared type says that it is a number, only code
 * for numbers is needed.
 *
 * A declared type can be wrong. If strict TypeScript allows that somewhere in the app (unsound-types.ts), the
 * app's types are not used. A cast can still make one wrong, so the narrowing is checked when the app runs,
 * and a value that contradicts its type throws a TypeError. null and undefined are always let through.
 */
import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import type { Body } from "../../infer/body.ts";
import {
  ALL_KINDS,
  BOOLEAN,
  isNever,
  NULLISH,
  NUMBER,
  restrict,
  STRING,
  UNDEFINED,
  without,
} from "../../infer/inferred.ts";
import { lineageOf, type Shape } from "../../infer/shapes.ts";
import { MACHINE_TYPES, stringValue, type Value, withType } from "../../infer/values.ts";
import { BUILT_INS } from "../operations/built-ins.ts";
import { isOf, variantsOf } from "../operations/dispatch.ts";
import { propagateIfThrown, throwError } from "../operations/exceptions.ts";
import { isExtended } from "./extensions.ts";
import { declaredMemberOf, dictionaryShape } from "./member-lookup.ts";
import { matchProperty } from "./regexp.ts";
import { isSymbol } from "./symbol-shapes.ts";

const MISMATCH = "A value is not of its declared type";
const NO_CLAIM = ts.TypeFlags.Any | ts.TypeFlags.Unknown | ts.TypeFlags.Void | ts.TypeFlags.Never;

export function asDeclared(body: Body, value: Value, node: ts.Node): Value {
  const { world } = body;
  if (!body.isReachable || value.members || variantsOf(body, without(value.type, NULLISH)).length < 2)
    return value;
  const isApp = world.program.originOf(node) === "app";
  const isAppsValue = isApp || isLoose(body);
  if (isJavaScript(node) || (isAppsValue && !world.trustsTypes)) return value;
  const parts = world.memo(node, "declared", () =>
    partsOf(body, declaredTypeOf(world.program.checker, node)),
  );
  if (parts === undefined) return value;
  const isJson = isAppsValue && body.isSet(world.parsesJson);
  const declared = parts.reduce((all, part) => all | kindsOf(body, part), isJson ? ALL_KINDS : NULLISH);
  const kinds =
    isApp && declared & STRING && body.isSet(world.hasNumbersAsText) ? declared | NUMBER : declared;
  const shapes = world.shapes.where(value.type.shapes, (shape) => {
    if (isJson && (shape === world.shapes.array || shape === dictionaryShape(world))) return true;
    if (
      (isExtended(body, shape) || BUILT_INS.has(shape)) &&
      parts.some(({ flags }) => flags & ts.TypeFlags.Object)
    )
      return true;
    if (shape === world.shapes.array && parts.some((part) => admitsMatch(body, part))) return true;
    return parts.some((part) => world.memo(part, shape, () => admits(body, part, shape)));
  });
  if (isAppsValue && !isNever(without(value.type, kinds, shapes))) body.unit.output.reliesOnTypes = true;
  return checkedAs(body, value, kinds, shapes);
}

/** Narrows the first value of a variable or a parameter. */
export function asDeclaredVariable(body: Body, value: Value, name: ts.Identifier): Value {
  const { program, scopes, shapes } = body.world;
  const declaration = name.parent as ts.VariableDeclaration | ts.ParameterDeclaration;
  if (scopes.isUnused(declaration)) return value;
  if (!ts.isParameter(declaration) || program.originOf(name) !== "library")
    return asDeclared(body, value, name);
  // An app can pass anything to the library, which converts numbers and checks callbacks as Node does.
  const parts =
    body.world.memo(name, "declared", () => partsOf(body, declaredTypeOf(program.checker, name))) ?? [];
  const given = parts.filter(({ flags }) => !(flags & ts.TypeFlags.Undefined));
  if (given.every(({ flags }) => flags & (ts.TypeFlags.NumberLike | ts.TypeFlags.BooleanLike))) return value;
  if (given.some((part) => part.getCallSignatures().length === 0)) return asDeclared(body, value, name);
  const functions = shapes.where(value.type.shapes, ({ kind }) => kind === "closure");
  const kinds = given.length < parts.length ? UNDEFINED : 0;
  return checkedAs(body, value, kinds, functions, "The callback is not a function");
}

/** A function of the library that is tagged `@loose` takes values from JSON where it declares numbers. */
function isLoose({ unit: { node } }: Body): boolean {
  return node.getSourceFile().text.slice(node.pos, node.getStart()).includes("@loose");
}

/** The check is a function of its own, because a program has the same one in many places. */
function checkedAs(body: Body, given: Value, kinds: number, shapes: bigint, message = MISMATCH): Value {
  const allowed = restrict(given.type, kinds, shapes);
  if (isNever(allowed)) return throwError(body, "TypeError", message);
  if (isNever(without(given.type, kinds, shapes))) return given;
  const { world } = body;
  const test = isOf(
    body,
    { type: given.type, representation: given.representation, code: "value" },
    kinds,
    shapes,
  ).code;
  const code = `(value: ${MACHINE_TYPES[given.representation]}): bool { if (${test}) return false; $.throwTypeError(${stringValue(message).code}); return true; }`;
  const name = world.memo("check", code, () => world.uniqueName("check"));
  world.declarations.set(name, `function ${name}${code}`);
  const value = body.hold(given);
  body.markSite();
  propagateIfThrown(body, body.temporary("bool", `${name}(${value.code})`));
  return withType(value, allowed);
}

/** A property's own type is used, because a call can make TypeScript's narrowing of it untrue. */
function declaredTypeOf(checker: ts.TypeChecker, node: ts.Node): ts.Type {
  if (!ts.isPropertyAccessExpression(node)) return checker.getTypeAtLocation(node);
  const symbol = checker.getSymbolAtLocation(node.name);
  return symbol && symbol.flags & ts.SymbolFlags.Property
    ? checker.getTypeOfSymbol(symbol)
    : checker.getTypeAtLocation(node);
}

/** Returns the members of a union, or undefined if the type allows everything. */
function partsOf(body: Body, type: ts.Type): readonly ts.Type[] | undefined {
  const { checker } = body.world.program;
  const known = type.flags & ts.TypeFlags.Instantiable ? checker.getBaseConstraintOfType(type) : type;
  if (known === undefined || known.flags & NO_CLAIM) return undefined;
  if (!known.isUnion())
    return known.flags & ts.TypeFlags.Instantiable && !(known.flags & ts.TypeFlags.StringLike)
      ? undefined
      : [known];
  const parts = known.types.map((part) => partsOf(body, part));
  return parts.includes(undefined) ? undefined : (parts.flat() as ts.Type[]);
}

function kindsOf(body: Body, type: ts.Type): number {
  if (type.isIntersection()) return type.types.reduce((all, part) => all | kindsOf(body, part), 0);
  if (type.flags & ts.TypeFlags.NumberLike) return NUMBER;
  if (type.flags & ts.TypeFlags.StringLike) return STRING;
  if (type.flags & ts.TypeFlags.BooleanLike) return BOOLEAN;
  if (type.flags & ts.TypeFlags.Instantiable) return ALL_KINDS;
  const { checker } = body.world.program;
  return body.world.memo(type, "kinds", () => {
    const primitives = [
      [checker.getStringType(), STRING],
      [checker.getNumberType(), NUMBER],
      [checker.getBooleanType(), BOOLEAN],
    ] as const;
    // TypeScript cannot know that a string is an Iterable<T>, as T may be anything.
    const text = /^(Iterable|ArrayLike)$/.test(type.symbol?.name ?? "") ? STRING : 0;
    return primitives.reduce(
      (all, [primitive, kind]) => all | (checker.isTypeAssignableTo(primitive, type) ? kind : 0),
      text,
    );
  });
}

function admits(body: Body, type: ts.Type, shape: Shape): boolean {
  const { world } = body;
  const { checker, originOf } = world.program;
  if (type.flags & ts.TypeFlags.BigIntLike) return shape === world.shapes.bigint;
  if (type.flags & ts.TypeFlags.ESSymbolLike) return isSymbol(world, shape);
  if (type.isIntersection() || type.flags & ts.TypeFlags.NonPrimitive) return true;
  if (!(type.flags & ts.TypeFlags.Object)) return false;
  if (imitates(body, shape, type)) return true;
  if (checker.isArrayType(type) || checker.isTupleType(type)) {
    // The library declares the methods of typed arrays as those of arrays.
    const element = checker.getTypeArguments(type as ts.TypeReference)[0];
    const isOpen =
      element !== undefined && (element.flags & (ts.TypeFlags.TypeParameter | ts.TypeFlags.Unknown)) !== 0;
    return shape === world.shapes.array || (isOpen && shape.element !== undefined);
  }
  if (type.getCallSignatures().length + type.getConstructSignatures().length > 0)
    return shape.kind === "closure";
  const declaration = type.symbol?.declarations?.[0];
  const origin = declaration && ts.isClassDeclaration(declaration) ? originOf(declaration) : undefined;
  if (origin === "library" || origin === "sdk")
    return lineageOf(shape).some((one) => one.declaration === declaration);
  const name = type.symbol?.name.replace(/^Readonly/, "") ?? "";
  const isStandard = declaration !== undefined && originOf(declaration) === "standard";
  if (isStandard && (world.shapes.typedArrays.has(name) || ["Map", "Set", "Promise"].includes(name)))
    return shape.name === name;
  if (shape.isAsserted || shape === dictionaryShape(world)) return true;
  if (declaration !== undefined && lineageOf(shape).some((one) => one.declaration === declaration))
    return true;
  return checker.getPropertiesOfType(type).every((property) => {
    const declared = property.valueDeclaration;
    const isPlain =
      declared !== undefined && originOf(declared) !== "standard" && !/^(#|__)/.test(property.name);
    return (
      !isPlain ||
      property.flags & ts.SymbolFlags.Optional ||
      declaredMemberOf(world, shape, property.name).kind !== "missing"
    );
  });
}

/** Types are structural, so an object of the app with all the members of a built-in counts as one. */
function imitates({ world }: Body, shape: Shape, type: ts.Type): boolean {
  const { originOf } = world.program;
  const declaration = type.symbol?.declarations?.[0];
  const isOwn = shape.kind === "literal" || (shape.declaration && originOf(shape.declaration) === "app");
  if (!isOwn || declaration === undefined || originOf(declaration) === "library") return false;
  const names = type.getProperties().flatMap(({ name }) => (name.startsWith("__@") ? [] : name));
  return names.length > 0 && names.every((name) => declaredMemberOf(world, shape, name).kind !== "missing");
}

/** The result of a match is an array with further properties. */
function admitsMatch(body: Body, type: ts.Type): boolean {
  const { world } = body;
  const required = type.getProperties().filter(({ flags }) => !(flags & ts.SymbolFlags.Optional));
  const lacking = required.filter(
    ({ name }) => declaredMemberOf(world, world.shapes.array, name).kind === "missing",
  );
  return lacking.length > 0 && lacking.every(({ name }) => matchProperty(body, name) !== undefined);
}

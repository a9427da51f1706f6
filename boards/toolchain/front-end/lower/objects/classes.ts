/** Classes: their shapes, their members, and the construction of their objects. */

import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { Refusal } from "../../analyse/problems.ts";
import {
  constructorOf,
  type FieldNode,
  fieldsOf,
  functionNameOf,
  implicitVariable,
  isFunctionNode,
  isPrivateKey,
  isStatic,
  keyOf,
  unwrapped,
} from "../../analyse/syntax.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { ALL_KINDS } from "../../infer/inferred.ts";
import { type Field, lineageOf, type Shape } from "../../infer/shapes.ts";
import { UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { callDeclared, callValue } from "../calls/calls.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { strictEquality } from "../operations/comparisons.ts";
import { asAnnotated, truthOf } from "../operations/conversions.ts";
import { split } from "../operations/dispatch.ts";
import { throwError } from "../operations/exceptions.ts";
import { receiverFor, storeMember } from "../operations/local-objects.ts";
import { addField, allocateObject, storeField } from "../operations/objects.ts";
import { requireSupportedSyntax } from "../operations/unsupported.ts";
import { readVariable } from "../operations/variables.ts";
import {
  assignedFieldOf,
  lateKeysOf,
  mayExposeThis,
  noteCreated,
  privateMethodsOf,
  requireSuperCalled,
} from "./construction.ts";
import { ADDED } from "./extensions.ts";
import { isFrozen } from "./freezing.ts";
import { setPrototype } from "./properties.ts";

/** The library calls its class for JavaScript's `Map` `MapObject`, and so on. */
export const LIBRARY_SUFFIX = "Object";

/**
 * Returns the class that a name refers to: one of the app or the SDK, or the library's for a standard one.
 */
export function classNamed(world: World, name: ts.Expression): ts.ClassLikeDeclaration | undefined {
  const { declarationOf, originOf, libraryExport } = world.program;
  const declared = declarationOf(ts.isPropertyAccessExpression(name) ? name.name : name);
  const isStandard = declared !== undefined && originOf(declared) === "standard" && ts.isIdentifier(name);
  const declaration = isStandard ? libraryExport(name.text + LIBRARY_SUFFIX) : declared;
  return declaration && ts.isClassLike(declaration) ? declaration : undefined;
}

export function baseNameOf({ heritageClauses }: ts.ClassLikeDeclaration): ts.Expression | undefined {
  const name = heritageClauses?.find(({ token }) => token === ts.SyntaxKind.ExtendsKeyword)?.types[0]
    ?.expression;
  return name && unwrapped(name);
}

/** Returns the name of the constructor function that a class or one of its base classes extends. */
export function baseFunctionOf(
  world: World,
  declaration: ts.ClassLikeDeclaration,
): ts.Expression | undefined {
  const base = baseClassOf(world, declaration);
  return base ? baseFunctionOf(world, base) : baseNameOf(declaration);
}

export function libraryClass(world: World, name: string): ts.ClassLikeDeclaration {
  return world.program.libraryExport(name + LIBRARY_SUFFIX) as ts.ClassLikeDeclaration;
}

export function baseClassOf(
  world: World,
  declaration: ts.ClassLikeDeclaration,
): ts.ClassLikeDeclaration | undefined {
  const name = baseNameOf(declaration);
  if (name === undefined) return undefined;
  const { originOf, checker } = world.program;
  const named = classNamed(world, name);
  if (named === undefined && /^[\w$.]+$/.test(name.getText())) {
    // TypeScript follows a class through variables and `require`. `requireBase` checks that it is right.
    return world.memo(name, "class", () =>
      checker.getTypeAtLocation(name).symbol?.declarations?.find(ts.isClassLike),
    );
  }
  const base = named;
  const isAllowed =
    base && (originOf(base) === originOf(declaration) || /ErrorObject$/.test(base.name?.text ?? ""));
  if (isAllowed) return base;
  throw new Refusal(
    name,
    `A class can extend only one of your own classes, or Error. Keep a ${name.getText()} in a field instead.`,
  );
}

export function classShape(world: World, declaration: ts.ClassLikeDeclaration): Shape {
  return world.memo(declaration, "shape", () => {
    for (const member of declaration.members) requireSupportedSyntax(world, member);
    const baseClass = baseClassOf(world, declaration);
    const isLibrary = world.program.originOf(declaration) === "library";
    const written = functionNameOf(declaration);
    const name = isLibrary ? written.replace(/Object$/, "") : written;
    const shape = world.shapes.add({
      name,
      kind: "class",
      declaration,
      base: baseClass && classShape(world, baseClass),
    });
    for (const member of declaration.members.filter(isFunctionNode))
      if (member.name && !isStatic(member) && shape.fields.has(keyOf(member.name) as string))
        throw new Refusal(
          member,
          "This would hide a field of the base class. Assign to that field in the constructor instead.",
        );
    for (const node of fieldsOf(declaration)) {
      const key = keyOf(node.name) as string;
      const isHidden = isLibrary || ts.isPrivateIdentifier(node.name);
      if (!shape.fields.has(key)) addField(world, shape, key, { annotation: node.type, isHidden });
    }
    for (const key of assignedFieldsOf(world, declaration))
      if (!shape.fields.has(key)) addField(world, shape, key);
    return shape;
  });
}

/**
 * A class in JavaScript need not declare its fields. Those that its constructor always sets count as
 * declared.
 */
function assignedFieldsOf(world: World, declaration: ts.ClassLikeDeclaration): readonly string[] {
  // The prototype of a constructor function may have a setter or a read-only property of that name.
  if (baseFunctionOf(world, declaration) !== undefined) return [];
  return (constructorOf(declaration)?.body?.statements ?? [])
    .flatMap((statement) => assignedFieldOf(statement)?.name ?? [])
    .map((name) => keyOf(name) as string)
    .filter((key) => findMembers(world, declaration, key).length === 0);
}

/** Returns the enumerable properties that an error has after its construction, in their order. */
export function errorKeysOf(world: World, shape: Shape): readonly string[] {
  const keys = lineageOf(shape)
    .toReversed()
    .flatMap(({ declaration }) =>
      declaration && world.program.originOf(declaration) === "app" ? declaration : [],
    )
    .flatMap((declaration) => [
      ...fieldsOf(declaration).map(({ name }) => keyOf(name) as string),
      ...assignedFieldsOf(world, declaration).filter((key) => key !== "message"),
    ]);
  return [...new Set(keys)].filter((key) => !key.startsWith("\0"));
}

/** Returns the declarations of a method or of a pair of accessors, from the nearest class that has them. */
export function findMembers(
  world: World,
  declaration: ts.ClassLikeDeclaration | undefined,
  key: string,
  wantsStatic = false,
): readonly ts.ClassElement[] {
  if (declaration === undefined) return [];
  const isSdk = world.program.originOf(declaration) === "sdk";
  const byKey = world.memo(declaration, "members", () =>
    Map.groupBy(declaration.members, ({ name }) => name && keyOf(name)),
  );
  const own = (byKey.get(key) ?? []).filter(
    (member) =>
      isStatic(member) === wantsStatic &&
      (isSdk || isFunctionNode(member) || (wantsStatic && ts.isPropertyDeclaration(member))),
  );
  // JavaScript may declare a member twice, and then the last one counts.
  if (own.length > 0) return isJavaScript(declaration) && own.every(isFunctionNode) ? own.reverse() : own;
  if (wantsStatic && isPrivateKey(key)) return [];
  return findMembers(world, baseClassOf(world, declaration), key, wantsStatic);
}

export function instantiate(body: Body, declaration: ts.ClassLikeDeclaration, given: Arguments): Value {
  const shape = classShape(body.world, declaration);

  const object = allocateObject(body, shape);
  const { assigned } = earlyAssignments(body.world, shape);
  const hidden = [...shape.fields.keys()].find(
    (key) => !assigned.has(key) && findMembers(body.world, declaration, key).length > 0,
  );
  if (hidden !== undefined)
    body.refuse(
      `The field ${hidden} replaces a method, and construction may use it before it is set. Override it with a method.`,
    );
  for (const [key, field] of shape.fields)
    if (!assigned.has(key) && !key.startsWith(ADDED)) storeField(body, object, field, UNDEFINED_VALUE);
  const base = baseFunctionOf(body.world, declaration);
  if (base !== undefined)
    setPrototype(body, shape, object, body.library("prototypeFor", body.expression(base)));
  construct(body, declaration, object, given);
  return body.isReachable ? object : body.checked(object);
}

/** Runs the constructor of a class, or what stands for it in a class that has none. */
export function construct(
  body: Body,
  declaration: ts.ClassLikeDeclaration,
  receiver: Value,
  given: Arguments,
): void {
  const written = constructorOf(declaration);
  if (written !== undefined) {
    callDeclared(body, written, { receiver, given });
    requireSuperCalled(body, written, receiver);
    return;
  }
  constructBase(body, declaration, receiver, given);
  initializeFields(body, declaration, receiver);
}

export function constructBase(
  body: Body,
  declaration: ts.ClassLikeDeclaration,
  receiver: Value,
  given: Arguments,
): void {
  const name = baseNameOf(declaration);
  if (name === undefined) return;
  const base = baseClassOf(body.world, declaration);
  if (base !== undefined && classNamed(body.world, name) === undefined) requireBase(body, name, base);
  if (base !== undefined) construct(body, base, receiver, given);
  else requireSameObject(body, callValue(body, body.expression(name), { receiver, given }), receiver);
}

/** In Node, an object that a constructor function returns becomes the `this` of the class that extends it. */
function requireSameObject(body: Body, result: Value, receiver: Value): void {
  const check = (object: Value): Value =>
    body.select(
      strictEquality(body, object, receiver),
      () => UNDEFINED_VALUE,
      () => throwError(body, "TypeError", "The constructor of a base class cannot return another object"),
    );
  split(body, result, { kinds: ALL_KINDS }, () => UNDEFINED_VALUE, check);
}

function requireBase(body: Body, name: ts.Expression, base: ts.ClassLikeDeclaration): void {
  const isOther = (shape: Shape): boolean => {
    const target = builtInOf(shape)?.target;
    return shape.kind === "closure" && !(target?.kind === "class" && target.declaration === base);
  };
  if (body.world.shapes.in(body.expression(name).type.shapes).some(isOther))
    throw new Refusal(name, "A base class must be known when the app is built. Write its name.");
}

/** Runs the initializers of the fields. */
export function initializeFields(body: Body, declaration: ts.ClassLikeDeclaration, receiver: Value): void {
  // The fields for parameters exist before the others, but get their values later.
  const parameters = fieldsOf(declaration)
    .filter(ts.isParameter)
    .map(({ name }) => keyOf(name) as string);
  for (const key of [...privateMethodsOf(declaration), ...parameters]) createField(body, receiver, key);
  const shape = classShape(body.world, declaration);
  // A base class may have set one of them.
  if (baseNameOf(declaration) !== undefined && fieldsOf(declaration).some(ts.isPropertyDeclaration))
    for (const key of parameters)
      if (!earlyAssignments(body.world, shape).assigned.has(`${shape.id} ${key}`))
        storeField(body, receiver, shape.fields.get(key) as Field, UNDEFINED_VALUE);
  if (fieldsOf(declaration).some(ts.isPropertyDeclaration))
    callDeclared(body, declaration, { receiver, given: [] });
}

/** Sets the fields that are parameters of the constructor, which must be the current function. */
export function storeParameters(body: Body, declaration: ts.ClassLikeDeclaration, receiver: Value): void {
  const shape = classShape(body.world, declaration);
  for (const parameter of fieldsOf(declaration).filter(ts.isParameter))
    setField(body, receiver, shape, parameter, readVariable(body, parameter));
}

/** Lowers the function that holds the initializers of a class's fields. */
export function lowerInitializers(body: Body, declaration: ts.ClassLikeDeclaration): void {
  const shape = classShape(body.world, declaration);
  const { assigned } = earlyAssignments(body.world, shape);
  for (const node of fieldsOf(declaration).filter(ts.isPropertyDeclaration)) {
    const key = keyOf(node.name) as string;
    // A field starts as undefined even if the base class has set it, unless it is set again before any use.
    const isSetEarly = assigned.has(shape.base?.fields.has(key) ? `${shape.id} ${key}` : key);
    if (node.initializer === undefined && isSetEarly) {
      if (lateKeysOf(body.world, shape).has(key)) createField(body, ownReceiver(body), key);
      continue;
    }
    if (node.initializer === undefined && body.world.program.originOf(node) === "library") continue;
    const value = node.initializer
      ? asAnnotated(body, body.expression(node.initializer), node.type)
      : UNDEFINED_VALUE;
    body.at(node, () => setField(body, ownReceiver(body), shape, node, value));
  }
}

/** Returns `this` in a constructor, or in the initializers of the fields. */
export function ownReceiver(body: Body): Value {
  const variable = implicitVariable(body.unit.node, "this");
  const local = body.localObjects.get(variable);
  return local ? receiverFor(local) : readVariable(body, variable);
}

function setField(body: Body, receiver: Value, shape: Shape, node: FieldNode, value: Value): void {
  const key = keyOf(node.name) as string;
  if (receiver.local) storeMember(body, receiver.local, key, value);
  else storeField(body, receiver, shape.fields.get(key) as Field, value);
  if (!ts.isParameter(node)) createField(body, receiver, key);
}

function createField(body: Body, receiver: Value, key: string): void {
  if (receiver.local) return;
  const isLate = (shape: Shape): boolean => !isPrivateKey(key) && lateKeysOf(body.world, shape).has(key);
  body.branch(truthOf(body, isFrozen(body, receiver, isLate)), () =>
    throwError(body, "TypeError", "Cannot change a frozen object"),
  );
  noteCreated(body, receiver, key);
}

/**
 * Finds the fields that construction sets before any code can read them. They need not be able to hold
 * undefined. A field is listed by its key, and again with the id of the class that sets it.
 */
function earlyAssignments(world: World, shape: Shape): { readonly assigned: ReadonlySet<string> } {
  return world.memo(shape, "early assignments", () => {
    const assigned = new Set<string>();
    let hasEscaped = baseFunctionOf(world, shape.declaration as ts.ClassLikeDeclaration) !== undefined;
    const note = (id: Shape["id"], name: ts.Node, code: ts.Node | undefined): void => {
      hasEscaped ||= code !== undefined && mayExposeThis(code, assigned);
      if (!hasEscaped) assigned.add(keyOf(name) as string).add(`${id} ${keyOf(name)}`);
    };
    const classes = lineageOf(shape).toReversed();
    for (const { id, declaration } of classes) {
      const fields = fieldsOf(declaration as ts.ClassLikeDeclaration);
      for (const node of fields.filter(ts.isPropertyDeclaration))
        if (node.initializer) note(id, node.name, node);
      for (const { initializer } of constructorOf(declaration as ts.ClassLikeDeclaration)?.parameters ?? [])
        hasEscaped ||= initializer !== undefined && mayExposeThis(initializer, assigned);
      for (const node of fields.filter(ts.isParameter)) note(id, node.name, undefined);
      for (const statement of constructorOf(declaration as ts.ClassLikeDeclaration)?.body?.statements ?? []) {
        const target = assignedFieldOf(statement);
        if (target !== undefined && shape.fields.has(keyOf(target.name) as string))
          note(id, target.name, target.value);
        else hasEscaped ||= mayExposeThis(statement, assigned);
      }
    }
    return { assigned };
  });
}

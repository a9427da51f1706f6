/**
 * Finds the instances of classes that do not escape (escapes.ts). Calling a method lets an instance escape, unless that
 * method treats `this` in the same way: it only uses its fields, its getters and further such methods. So `reader` is
 * a local object here, if `next` is `return this.bytes[this.at++]`:
 *
 *   const reader = new Reader(bytes);
 *   return (reader.next() << 8) | reader.next();
 *
 * A method gets the fields that it uses as parameters, and hands back those that it may have changed.
 */
import ts from "typescript";
import { isJavaScript } from "../analyse/module-syntax.ts";
import { thisOwnerOf, unitNodeOf } from "../analyse/scopes.ts";
import {
  constructorOf,
  fieldsOf,
  isAssigned,
  isAssignment,
  isFunctionNode,
  isResumable,
  isStatic,
  keyOf,
  unwrapped,
  walk,
} from "../analyse/syntax.ts";
import { hasLocalObjects, keysUsedBy, localUsesOf, MEMBERS_MAX, needsObject } from "./escapes.ts";
import type { World } from "./world.ts";

/** The keys of the fields that code needs of an instance, and of those that it may set. */
export interface FieldUse {
  readonly taken: readonly string[];
  readonly changed: readonly string[];
}

/** Returns the class of `const name = new Class(…)`, unless the instance escapes. */
export function localClassOf(world: World, holder: ts.Node): ts.ClassDeclaration | undefined {
  if (!hasLocalObjects(world) || !ts.isVariableDeclaration(holder) || !holder.initializer) return undefined;
  const created = unwrapped(holder.initializer);
  if (!ts.isNewExpression(created) || !ts.isIdentifier(created.expression)) return undefined;
  return world.memo(holder, "local class", () => {
    const owner = world.program.declarationOf(created.expression);
    if (owner === undefined || isJavaScript(holder) || !isPlainClass(world, owner)) return undefined;
    if (world.scopes.isUsedEarly(owner)) return undefined;
    const uses = ts.isIdentifier(holder.name) ? localUsesOf(world, holder) : undefined;
    const isLocal = uses?.every((use) => useAt(world, owner, use, holder));
    return isLocal && fieldUseOf(world, constructorOf(owner) ?? owner) ? owner : undefined;
  });
}

/** Returns the class of the local object that a name or `this` stands for, if that is an instance. */
export function classAt(world: World, object: ts.Node): ts.ClassDeclaration | undefined {
  if (!ts.isIdentifier(object)) return ts.findAncestor(thisOwnerOf(object), ts.isClassDeclaration);
  return localClassOf(world, world.program.declarationOf(object) as ts.Node);
}

export function fieldKeysOf(owner: ts.ClassLikeDeclaration): readonly string[] {
  return fieldsOf(owner).map(({ name }) => keyOf(name) as string);
}

/**
 * Returns what a method or a constructor does with `this`, unless that escapes. A class stands for the initializers of
 * its fields. A method that calls itself gets undefined too, because the fields would fill the stack.
 */
export function fieldUseOf(world: World, node: ts.Node): FieldUse | undefined {
  const owner = ts.findAncestor(node, ts.isClassDeclaration) as ts.ClassDeclaration;
  const known = world.memo(owner, "field uses", () => new Map<ts.Node, FieldUse | undefined>());
  if (!known.has(node)) {
    known.set(node, undefined);
    known.set(node, findFieldUse(world, owner, node));
  }
  return known.get(node);
}

function findFieldUse(world: World, owner: ts.ClassDeclaration, node: ts.Node): FieldUse | undefined {
  const mentions: ts.Node[] = [];
  let returnsValue = false;
  walk(node, (one) => {
    const isThis = one.kind === ts.SyntaxKind.ThisKeyword || one.kind === ts.SyntaxKind.SuperKeyword;
    if (isThis && thisOwnerOf(one) === node) mentions.push(one);
    returnsValue ||= ts.isReturnStatement(one) && one.expression !== undefined && unitNodeOf(one) === node;
  });
  if (node === owner) {
    const properties = fieldsOf(owner).filter(ts.isPropertyDeclaration);
    return mentions.length > 0
      ? undefined
      : { taken: [], changed: properties.map(({ name }) => keyOf(name) as string) };
  }
  const isPlain = (one: ts.Node): boolean =>
    one.kind === ts.SyntaxKind.ThisKeyword && unitNodeOf(one) === node;
  const uses = mentions.map((one) => (isPlain(one) ? useAt(world, owner, one, node) : undefined));
  if (isResumable(node) || uses.includes(undefined)) return undefined;
  if (ts.isConstructorDeclaration(node)) {
    // The fields are not all set while the parameters get their defaults.
    const isEarly = mentions.some(({ pos }) => pos < node.parameters.end);
    const isWhole = !isEarly && !returnsValue && fieldUseOf(world, owner);
    return isWhole ? { taken: [], changed: fieldKeysOf(owner) } : undefined;
  }
  const united = (part: keyof FieldUse): string[] => [...new Set(uses.flatMap((use) => use?.[part] ?? []))];
  return { taken: united("taken"), changed: united("changed") };
}

/** `start` is the declaration or the function with which the name or `this` gets its instance. */
function useAt(
  world: World,
  owner: ts.ClassDeclaration,
  object: ts.Node,
  start: ts.Node,
): FieldUse | undefined {
  const access = object.parent;
  const fields = fieldKeysOf(owner);
  if (!ts.isPropertyAccessExpression(access)) {
    const taken = keysUsedBy(object);
    return taken?.every((key) => fields.includes(key)) ? { taken, changed: [] } : undefined;
  }
  const key = keyOf(access.name) as string;
  if (fields.includes(key))
    return needsObject(access) || growsInPlace(access)
      ? undefined
      : { taken: [key], changed: isAssigned(access) ? [key] : [] };
  const { parent } = access;
  const isCall = ts.isCallExpression(parent) && parent.expression === access && !ts.isOptionalChain(parent);
  const isRead = !isAssigned(access) && !needsObject(access);
  const callee = owner.members.find(
    (member) =>
      isFunctionNode(member) &&
      !isStatic(member) &&
      (ts.isMethodDeclaration(member) ? isCall : ts.isGetAccessor(member) && isRead) &&
      keyOf(member.name as ts.Node) === key,
  );
  const use = callee && fieldUseOf(world, callee);
  // A method that throws hands nothing back, so no code may see the instance afterwards.
  const isInTry = (ts.findAncestor(object, ts.isTryStatement)?.pos ?? -1) > start.pos;
  return isInTry && use?.changed.length ? undefined : use;
}

/** Such a string grows in place only while it stays in its field (growing-text.ts). */
function growsInPlace({ parent }: ts.Node): boolean {
  return isAssignment(parent) && parent.right.getText().startsWith("String.fromCharCode");
}

function isPlainClass({ program }: World, node: ts.Node): node is ts.ClassDeclaration {
  if (!ts.isClassDeclaration(node) || program.originOf(node) !== "app" || isJavaScript(node)) return false;
  const isAmbient = ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Ambient;
  if (isAmbient || node.getSourceFile().isDeclarationFile || !ts.isSourceFile(node.parent)) return false;
  const keys = fieldsOf(node).map(({ name }) => keyOf(name));
  return (
    !node.heritageClauses?.some(({ token }) => token === ts.SyntaxKind.ExtendsKeyword) &&
    keys.length <= MEMBERS_MAX &&
    keys.every((key) => key !== undefined && !(key in {}))
  );
}

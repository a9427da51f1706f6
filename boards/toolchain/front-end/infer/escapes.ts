/**
 * Finds the objects that do not escape, from the syntax alone. An object escapes if code can see it as a whole:
 * by storing it, comparing it, passing it on, capturing it or calling a method of it. In this function, nothing does:
 *
 *   function area(size: Size) { return size.width * size.height; }
 *
 * local-objects.ts holds the members of such an object in locals. class-escapes.ts also follows the calls of methods.
 */
import ts from "typescript";
import { isVar } from "../analyse/hoisting.ts";
import { isJavaScript } from "../analyse/module-syntax.ts";
import { isGlobal, unitNodeOf } from "../analyse/scopes.ts";
import {
  isAssigned,
  isFunctionNode,
  isReference,
  isResumable,
  keyOf,
  unwrapped,
  walk,
} from "../analyse/syntax.ts";
import type { World } from "./world.ts";

/** More members would take more flash at each call, and more of the stack, than the object does. */
export const MEMBERS_MAX = 6;

/** The members that code uses, or that it creates. The keys of a list are its indexes. */
export interface Members {
  readonly isList: boolean;
  readonly keys: readonly string[];
}

type Holder = ts.VariableDeclaration | ts.ParameterDeclaration;
type Literal = ts.ObjectLiteralExpression | ts.ArrayLiteralExpression;

/**
 * A debugger shows whole objects, and its builds save flash. In a world that is kept, an edit inside a function
 * must not change how it is called.
 */
export function hasLocalObjects({ program, isKept }: World): boolean {
  return !program.savesFlash && !isKept;
}

/** Returns the members that are used of a constant or a parameter, unless its object escapes. */
export function usedMembersOf(world: World, holder: Holder): Members | undefined {
  if (!hasLocalObjects(world)) return undefined;
  return world.memo(holder, "used members", () => {
    if (isJavaScript(holder) || (ts.isParameter(holder) && !mayChangeParameter(world, holder)))
      return undefined;
    if (!ts.isIdentifier(holder.name)) return isRest(holder) ? undefined : membersOfPattern(holder.name);
    const uses = localUsesOf(world, holder);
    if (uses === undefined) return undefined;
    if (isRest(holder)) return uses.every(readsList) ? { isList: true, keys: [] } : undefined;
    const keys = uses.map(keysUsedBy);
    return keys.includes(undefined) ? undefined : limited(false, keys.flat() as string[]);
  });
}

/** Returns the members that a function returns, if each `return` has a literal. */
export function returnedMembersOf(world: World, node: ts.Node): Members | undefined {
  if (!hasLocalObjects(world)) return undefined;
  return world.memo(node, "returned members", () => {
    if (!isFunctionNode(node) || isResumable(node) || !isOwn(world, node)) return undefined;
    const results: (ts.Expression | undefined)[] = ts.isExpression(node.body as ts.Node)
      ? [node.body as ts.Expression]
      : [];
    walk(node, (one) => {
      if (ts.isReturnStatement(one)) results.push(one.expression);
      // A `finally` block keeps only one value while it runs.
      if (ts.isTryStatement(one) && one.finallyBlock) results.push(undefined);
      return !isFunctionNode(one);
    });
    return united(results.map((one) => one && createdMembersOf(one)));
  });
}

/** Returns the members of a plain literal, or of a choice among such literals. */
export function createdMembersOf(expression: ts.Expression): Members | undefined {
  const node = unwrapped(expression);
  if (ts.isConditionalExpression(node)) return united([node.whenTrue, node.whenFalse].map(createdMembersOf));
  if (!ts.isObjectLiteralExpression(node) && !ts.isArrayLiteralExpression(node)) return undefined;
  const entries = entriesOf(node);
  return (
    entries &&
    limited(
      ts.isArrayLiteralExpression(node),
      entries.map(([key]) => key),
    )
  );
}

/** Returns undefined if the literal has a spread, a hole, a method or a key that is not plain. */
export function entriesOf(literal: Literal): readonly (readonly [string, ts.Expression])[] | undefined {
  const entries = ts.isArrayLiteralExpression(literal)
    ? literal.elements.map((one, at) => [
        `${at}`,
        ts.isSpreadElement(one) || ts.isOmittedExpression(one) ? undefined : one,
      ])
    : literal.properties.map((one) => [
        one.name && plainKeyOf(one.name),
        ts.isPropertyAssignment(one)
          ? one.initializer
          : ts.isShorthandPropertyAssignment(one)
            ? one.name
            : undefined,
      ]);
  return entries.flat().includes(undefined) ? undefined : (entries as [string, ts.Expression][]);
}

/** An object inherits a key such as `toString`, so it is not undefined where a literal lacks it. */
export function plainKeyOf(name: ts.Node): string | undefined {
  const key = ts.isComputedPropertyName(name) || ts.isPrivateIdentifier(name) ? undefined : keyOf(name);
  return key === undefined || key in {} ? undefined : key;
}

/** The front end redirects some calls of the language's library, so only other functions take local objects. */
export function isOwn({ program }: World, node: ts.Node): boolean {
  return (program.originOf(node) === "app" && !isJavaScript(node)) || program.isAppApi(node);
}

function isRest(holder: Holder): boolean {
  return ts.isParameter(holder) && holder.dotDotDotToken !== undefined;
}

function mayChangeParameter({ scopes }: World, parameter: ts.ParameterDeclaration): boolean {
  const { parent } = parameter;
  if (!isFunctionNode(parent) || isResumable(parent)) return false;
  scopes.prepare(parent);
  return !scopes.argumentsOf(parent) && !ts.isParameterPropertyDeclaration(parameter, parent);
}

/** Returns undefined if the variable is no plain local, if a closure uses it, or if its name is declared again. */
export function localUsesOf(world: World, holder: Holder): readonly ts.Identifier[] | undefined {
  if (isGlobal(holder) || isVar(holder) || world.scopes.isUsedEarly(holder)) return undefined;
  const owner = unitNodeOf(holder);
  const names =
    world.memo(owner, "names", () => namesIn(owner)).get((holder.name as ts.Identifier).text) ?? [];
  const redeclares = ({ parent }: ts.Node): boolean => isVar(parent) || ts.isFunctionDeclaration(parent);
  if (names.some((name) => !isReference(name) && redeclares(name))) return undefined;
  const uses = names.filter((name) => isReference(name) && world.program.declarationOf(name) === holder);
  return uses.every((use) => unitNodeOf(use) === owner) ? uses : undefined;
}

function namesIn(root: ts.Node): ReadonlyMap<string, readonly ts.Identifier[]> {
  const names: ts.Identifier[] = [];
  walk(root, (node) => {
    if (ts.isIdentifier(node)) names.push(node);
  });
  return Map.groupBy(names, ({ text }) => text);
}

export function keysUsedBy(use: ts.Node): readonly string[] | undefined {
  const { parent } = use;
  if (ts.isPropertyAccessExpression(parent)) {
    const key = needsObject(parent) ? undefined : plainKeyOf(parent.name);
    return key === undefined ? undefined : [key];
  }
  if (!ts.isVariableDeclaration(parent) || !ts.isObjectBindingPattern(parent.name)) return undefined;
  // All members are read at once, so no code may run between two of them.
  const isFlat = parent.name.elements.every((one) => !one.initializer && ts.isIdentifier(one.name));
  return isFlat ? membersOfPattern(parent.name)?.keys : undefined;
}

function readsList(use: ts.Identifier): boolean {
  const { parent } = use;
  if (ts.isForOfStatement(parent)) return parent.expression === use && !parent.awaitModifier;
  const isMember = ts.isElementAccessExpression(parent)
    ? parent.expression === use
    : ts.isPropertyAccessExpression(parent) && parent.name.text === "length";
  return isMember && !isAssigned(parent) && !needsObject(parent);
}

/** Whether an access is deleted, or is called with its object as `this`. */
export function needsObject(access: ts.Node): boolean {
  const { parent } = access;
  if (ts.isCallExpression(parent)) return parent.expression === access;
  const isWrapped =
    ts.isExpression(parent) && (unwrapped(parent) !== parent || ts.isAssertionExpression(parent));
  if (isWrapped) return needsObject(parent);
  return (
    ts.isDeleteExpression(parent) ||
    ts.isTaggedTemplateExpression(parent) ||
    ts.isExpressionWithTypeArguments(parent)
  );
}

function membersOfPattern(pattern: ts.BindingPattern): Members | undefined {
  const isList = ts.isArrayBindingPattern(pattern);
  const keys = [...pattern.elements].flatMap((element, at) => {
    if (ts.isOmittedExpression(element)) return [];
    if (element.dotDotDotToken) return [undefined];
    return [isList ? `${at}` : plainKeyOf(element.propertyName ?? element.name)];
  });
  return keys.includes(undefined) ? undefined : limited(isList, keys as string[]);
}

function united(all: readonly (Members | undefined)[]): Members | undefined {
  const [first] = all;
  if (first === undefined || all.some((one) => one?.isList !== first.isList)) return undefined;
  return limited(
    first.isList,
    all.flatMap((one) => one?.keys ?? []),
  );
}

function limited(isList: boolean, written: readonly string[]): Members | undefined {
  const keys = [...new Set(written)];
  return keys.length <= MEMBERS_MAX ? { isList, keys } : undefined;
}

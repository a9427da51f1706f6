/**
 * What code can see of an object while it is constructed. An object has room for all its fields from the start, but
 * JavaScript creates them one by one. A field is *late* if code may use the object before that field exists, as the
 * constructor of a base class does when it calls a method.
 *
 * A late field gets a *mark* when it is created. For a public field, that is an added property of the same name
 * (extensions.ts), so it also has its place in the order of the keys. Only a program that can notice has such marks.
 */

import ts from "typescript";
import { thisOwnerOf } from "../../analyse/scopes.ts";
import {
  constructorOf,
  fieldsOf,
  isFunctionNode,
  isPrivateKey,
  isStatic,
  keyOf,
  unwrapped,
  walk,
} from "../../analyse/syntax.ts";
import { type Body, negated } from "../../infer/body.ts";
import { type Field, lineageOf, type Shape } from "../../infer/shapes.ts";
import { numberValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { truthOf } from "../operations/conversions.ts";
import { dispatch, type Variant } from "../operations/dispatch.ts";
import { throwError } from "../operations/exceptions.ts";
import { loadField } from "../operations/objects.ts";
import { isError, PLAIN, putProperty, stateOf } from "./extensions.ts";

const NO_KEYS: ReadonlySet<string> = new Set();
const SHOWS_FIELDS = "shows its fields";
/** Every error has room for these. They are listed only once the app has assigned them, so they get marks too. */
export const ERROR_KEYS: readonly string[] = ["name", "message", "cause"];
/** library/object.ts has the same key. */
const NO_MESSAGE = "\0no message";

/** Returns the late fields of a shape for code that asks which of them exist. From then on, they get marks. */
export function showLateKeys(body: Body, variant: Variant): ReadonlySet<string> {
  const late = lateKeysOf(body.world, variant);
  if (late.size > 0 || isError(body.world, variant)) body.set(body.world.flag(variant, SHOWS_FIELDS));
  return late;
}

/** Whether a member of this shape gets a mark. */
export function isTracked(body: Body, variant: Variant, key: string): boolean {
  const { world, node } = body;
  if (ERROR_KEYS.includes(key) && isError(world, variant)) {
    // The library's classes create and clone errors, which lists nothing.
    if (world.program.originOf(node) !== "app" && ts.findAncestor(node, ts.isClassLike)) return false;
    if (isEarlyKey(world, variant as Shape, key)) return false;
  } else if (!lateKeysOf(world, variant).has(key)) return false;
  return isPrivateKey(key) || body.isSet(body.world.flag(variant, SHOWS_FIELDS));
}

/** Gives a member its mark, if it needs one. */
export function noteCreated(body: Body, object: Value, key: string): void {
  forShapes(
    body,
    object,
    (shape) => isTracked(body, shape, key),
    (shape, one) => {
      const isStandard = isError(body.world, shape) && !lateKeysOf(body.world, shape).has(key);
      const create = (): void => mark(body, shape, one, markOf(key));
      // A message or a cause that the constructor was given stays hidden.
      if (isStandard && key === "message")
        body.branch(truthOf(body, stateOf(body, shape, one, stringValue(NO_MESSAGE))), create);
      else if (isStandard && key === "cause")
        body.branch(
          negated(truthOf(body, loadField(body, one, shape.fields.get("$hasCause") as Field))),
          create,
        );
      else create();
    },
  );
}

export function noteNoMessage(body: Body, error: Value): Value {
  forShapes(
    body,
    error,
    (shape) => body.isSet(body.world.flag(shape, SHOWS_FIELDS)),
    (shape, one) => mark(body, shape, one, NO_MESSAGE),
  );
  return UNDEFINED_VALUE;
}

/** Whether the app's classes create this field before any code can see the object. */
export function isEarlyKey(world: World, shape: Shape, key: string): boolean {
  const { late, created } = keysOf(world, shape);
  return created.has(key) && !late.has(key);
}

/** Throws if a private member is used before its class has created it. */
export function requireCreated(body: Body, object: Value, key: string): void {
  if (!isPrivateKey(key)) return;
  forShapes(
    body,
    object,
    (shape) => isTracked(body, shape, key),
    (shape, one) =>
      body.branch(negated(truthOf(body, stateOf(body, shape, one, stringValue(markOf(key))))), () =>
        throwError(body, "TypeError", "The object lacks this private member", missingPrivateMessage(key)),
      ),
  );
}

export function missingPrivateMessage(key: string): string {
  return `Cannot read private member ${key.slice(key.lastIndexOf("#"))} from an object whose class did not declare it`;
}

/** Follows the call of a base class's constructor, which must not be the second. */
export function noteSuperCall(body: Body, owner: ts.Node, object: Value): void {
  const key = superMarkOf(body.world, owner);
  if (key === undefined) return;
  forShapes(
    body,
    object,
    () => true,
    (shape, one) => {
      body.branch(truthOf(body, stateOf(body, shape, one, stringValue(key))), () =>
        throwError(body, "ReferenceError", "Super constructor may only be called once"),
      );
      mark(body, shape, one, key);
    },
  );
}

/** Throws if `owner` is a constructor that has not yet called `super()`. */
export function requireSuperCalled(body: Body, owner: ts.Node, object: Value): void {
  const key = superMarkOf(body.world, owner);
  if (key === undefined) return;
  forShapes(
    body,
    object,
    () => true,
    (shape, one) =>
      body.branch(negated(truthOf(body, stateOf(body, shape, one, stringValue(key)))), () =>
        throwError(
          body,
          "ReferenceError",
          "Must call super constructor before using `this`",
          "Must call super constructor in derived class before accessing 'this' or returning from derived constructor",
        ),
      ),
  );
}

/** Returns the keys of the private methods and accessors that a class gives its objects. */
export function privateMethodsOf({ members }: ts.ClassLikeDeclaration): readonly string[] {
  return members.flatMap((member) =>
    isFunctionNode(member) && !isStatic(member) && member.name && ts.isPrivateIdentifier(member.name)
      ? (keyOf(member.name) as string)
      : [],
  );
}

export function lateKeysOf(world: World, variant: Variant): ReadonlySet<string> {
  if (typeof variant === "number" || variant.kind !== "class") return NO_KEYS;
  return keysOf(world, variant).late;
}

function keysOf(world: World, variant: Shape): Record<"late" | "created", ReadonlySet<string>> {
  return world.memo(variant, "late keys", () => {
    const isOfError = (key: string | undefined): boolean =>
      isError(world, variant) && ERROR_KEYS.includes(key ?? "");
    const classes = lineageOf(variant)
      .flatMap(({ declaration }) => declaration ?? [])
      .toReversed();
    const late = new Set<string>();
    const created = new Set<string>();
    // A field that holds a function may use `this` when it is called, so reading such a field exposes the object.
    const harmless = new Set<string>();
    let isExposed = classes[0] !== undefined && isDerived(classes[0]);
    const create = (key: string, value?: ts.Expression): void => {
      const isFunction = value !== undefined && isFunctionNode(unwrapped(value));
      isExposed ||= value !== undefined && !isFunction && mayExposeThis(value, harmless);
      const isVisible = isPrivateKey(key) || isOfError(key) || !variant.fields.get(key)?.isHidden;
      if (isExposed && isVisible && !created.has(key)) late.add(key);
      created.add(key);
      if (isFunction) harmless.delete(key);
      else harmless.add(key);
    };
    for (const declaration of classes.filter((one) => world.program.originOf(one) === "app")) {
      for (const key of privateMethodsOf(declaration)) {
        create(key);
        harmless.delete(key);
      }
      for (const node of fieldsOf(declaration))
        create(keyOf(node.name) as string, ts.isParameter(node) ? undefined : node.initializer);
      const written = constructorOf(declaration);
      for (const { initializer } of written?.parameters ?? [])
        isExposed ||= initializer !== undefined && mayExposeThis(initializer, harmless);
      for (const statement of written?.body?.statements ?? []) {
        const target = assignedFieldOf(statement);
        const key = target && (keyOf(target.name) as string);
        // Whether this lists the key depends on the arguments of `super()`, so the keys after it have no fixed place.
        if (isOfError(key) && key !== "name") isExposed = true;
        else if (key !== undefined && variant.fields.has(key)) create(key, target?.value as ts.Expression);
        else isExposed ||= mayExposeThis(statement, harmless);
      }
    }
    return { late, created };
  });
}

export function assignedFieldOf(statement: ts.Statement): { name: ts.Node; value: ts.Node } | undefined {
  if (!ts.isExpressionStatement(statement) || !ts.isBinaryExpression(statement.expression)) return undefined;
  const { left, operatorToken, right } = statement.expression;
  if (operatorToken.kind !== ts.SyntaxKind.EqualsToken || !ts.isPropertyAccessExpression(left))
    return undefined;
  return left.expression.kind === ts.SyntaxKind.ThisKeyword ? { name: left.name, value: right } : undefined;
}

/** Whether code uses `this` for more than the fields that are set already, or ends the constructor early. */
export function mayExposeThis(code: ts.Node, assigned: ReadonlySet<string>): boolean {
  let isExposed = false;
  const visit = (node: ts.Node): undefined => {
    const { parent } = node;
    const isCalled = ts.isCallExpression(parent.parent) && parent.parent.expression === parent;
    if (node.kind === ts.SyntaxKind.ThisKeyword)
      isExposed ||=
        !ts.isPropertyAccessExpression(parent) || isCalled || !assigned.has(keyOf(parent.name) as string);
    else if (node.kind === ts.SyntaxKind.SuperKeyword) isExposed ||= !ts.isCallExpression(parent);
    else if (ts.isReturnStatement(node)) isExposed = true;
  };
  visit(code);
  walk(code, visit);
  return isExposed;
}

function isDerived({ heritageClauses }: ts.ClassLikeDeclaration): boolean {
  return heritageClauses?.some(({ token }) => token === ts.SyntaxKind.ExtendsKeyword) ?? false;
}

/** Returns the key of the mark for `super()`, unless a constructor plainly calls that once, and before it uses `this`. */
function superMarkOf(world: World, owner: ts.Node): string | undefined {
  if (!ts.isConstructorDeclaration(owner) || !isDerived(owner.parent)) return undefined;
  const isPlain = world.memo(owner, "calls super plainly", () => {
    const uses: ts.Node[] = [];
    walk(owner, (node) => {
      const isUse =
        node.kind === ts.SyntaxKind.ThisKeyword ||
        node.kind === ts.SyntaxKind.SuperKeyword ||
        ts.isReturnStatement(node);
      if (isUse && thisOwnerOf(node) === owner) uses.push(node);
    });
    const isCall = (node: ts.Node): boolean =>
      node.kind === ts.SyntaxKind.SuperKeyword &&
      ts.isCallExpression(node.parent) &&
      node.parent.expression === node;
    const [call, ...others] = uses.filter(isCall).map(({ parent }) => parent);
    if (call === undefined || others.length > 0) return false;
    const isFirst = uses.every((use) => (use.parent === call && isCall(use)) || use.pos >= call.end);
    return isFirst && ts.isExpressionStatement(call.parent) && call.parent.parent === owner.body;
  });
  return isPlain ? undefined : world.memo(owner, "super mark", () => `\0${world.uniqueName("super")}`);
}

/** A private method's own key would hide that method. */
function markOf(key: string): string {
  return isPrivateKey(key) ? `\0has${key}` : key;
}

function mark(body: Body, shape: Shape, object: Value, key: string): void {
  putProperty(body, shape, object, stringValue(key), UNDEFINED_VALUE, numberValue(PLAIN));
}

function forShapes(
  body: Body,
  object: Value,
  isChosen: (shape: Shape) => boolean,
  use: (shape: Shape, object: Value) => void,
): void {
  const chosen = body.world.shapes.where(object.type.shapes, isChosen);
  if (chosen === 0n) return;
  dispatch(body, object, (variant) => {
    if (typeof variant === "number" || (variant.bit & chosen) === 0n)
      return { key: "other", run: () => UNDEFINED_VALUE };
    const run = (one: Value): Value => {
      use(variant, one);
      return UNDEFINED_VALUE;
    };
    return { key: variant, run };
  });
}

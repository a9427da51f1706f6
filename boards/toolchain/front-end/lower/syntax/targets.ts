/** Things that can be assigned to, and the patterns of destructuring. */

import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { ITERATOR_KEY, isAssignment, isPrivateKey, keyOf, unwrapped } from "../../analyse/syntax.ts";
import { type Body, type Condition, type Exit, negated } from "../../infer/body.ts";
import { classAt } from "../../infer/class-escapes.ts";
import { NULLISH, UNDEFINED } from "../../infer/inferred.ts";
import type { Field } from "../../infer/shapes.ts";
import type { Slot } from "../../infer/slot.ts";
import type { LocalObject } from "../../infer/unit.ts";
import { NO_VALUE, numberValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { namedValue } from "../built-ins/named-values.ts";
import { readComputed, writeComputed } from "../objects/built-in-keys.ts";
import { classShape } from "../objects/classes.ts";
import { isTracked } from "../objects/construction.ts";
import { asDeclared, asDeclaredVariable } from "../objects/declared-types.ts";
import { unlessFrozen } from "../objects/freezing.ts";
import { refuseArguments } from "../objects/imitations.ts";
import { readIndexed } from "../objects/indexing.ts";
import { buildObject, propertyKey, spreadParts } from "../objects/literals.ts";
import { memberOf } from "../objects/member-lookup.ts";
import { callGetter, callSetter, readMember, writeMember } from "../objects/members.ts";
import { named } from "../objects/names.ts";
import { accessorKindOf, rejectChange } from "../objects/properties.ts";
import { asAnnotated, toText, truthOf } from "../operations/conversions.ts";
import { dispatch, isOf, split, variantsOf } from "../operations/dispatch.ts";
import { caught, throwError, throwUnmodelled, throwValue } from "../operations/exceptions.ts";
import { loadMember, localObjectAt, type MemberValues, storeMember } from "../operations/local-objects.ts";
import { peekField } from "../operations/objects.ts";
import { saveSite } from "../operations/sites.ts";
import {
  assignVariable,
  initializeVariable,
  peekVariable,
  readVariable,
  requireDeclaredClass,
  variableOf,
} from "../operations/variables.ts";
import { readThis, superMembers } from "./access.ts";
import { guarded } from "./guards.ts";

export interface Place {
  read(): Value;
  write(value: Value): void;
  /** Returns the variable or field, if a write does nothing but store there. */
  plainSlot?(): { readonly slot: Slot; peek(): Value } | undefined;
}

/** One element of a pattern, whether it declares variables or assigns to existing ones. */
interface PatternElement {
  readonly name?: ts.PropertyName | undefined;
  readonly target: ts.BindingName | ts.Expression;
  readonly fallback?: ts.Expression | undefined;
  readonly isRest?: boolean;
}

/** Evaluates the parts of an assignment's left side, once. */
export function placeOf(body: Body, expression: ts.Expression): Place {
  const node = unwrapped(expression);
  if (ts.isAssertionExpression(node)) return placeOf(body, node.expression);
  const local = ts.isPropertyAccessExpression(node) ? localObjectAt(body, node.expression) : undefined;
  if (local !== undefined && ts.isPropertyAccessExpression(node)) return localPlaceOf(body, node, local);
  requireDeclaredClass(body, node);
  const target = named(body, node);
  const owner = ts.isPropertyAccessExpression(node) ? named(body, node.expression) : undefined;
  if (
    target?.kind === "variable" &&
    owner?.kind === "class" &&
    target.declaration.parent !== owner.declaration
  )
    body.refuse(
      "This would give the subclass a static field of its own. Write the name of the class that declares it.",
    );
  const isScope = owner?.kind === "class" || owner?.kind === "module";
  if (target?.kind === "variable" && isScope && body.isSet(body.world.flag(owner.declaration, "is frozen")))
    return {
      read: () => readVariable(body, target.declaration),
      write: (value) =>
        unlessFrozen(body, namedValue(body, owner), () => assignVariable(body, target.declaration, value)),
    };
  if (target?.kind === "variable")
    return {
      read: () => readVariable(body, target.declaration),
      plainSlot: () => {
        const { slot, isChecked, isConstant } = variableOf(body, target.declaration);
        const isPlain = !isChecked && !isConstant && !isOwnName(target.declaration);
        const mayChange = (ts.getCombinedNodeFlags(target.declaration) & ts.NodeFlags.Const) === 0;
        return isPlain && mayChange
          ? { slot, peek: () => peekVariable(body, target.declaration) }
          : undefined;
      },
      // The name of a function expression is a constant inside it.
      write: (value) =>
        isOwnName(target.declaration) ? rejectChange(body) : assignVariable(body, target.declaration, value),
    };
  const accessor = (declarations: readonly ts.ClassElement[], receiver: Value): Place => ({
    read: () => callGetter(body, declarations, receiver),
    write: (value) => callSetter(body, declarations, receiver, value),
  });
  if (target?.kind === "accessor") return accessor(target.declarations, UNDEFINED_VALUE);
  if (target === undefined && ts.isPropertyAccessExpression(node)) {
    if (node.expression.kind === ts.SyntaxKind.SuperKeyword) {
      const members = superMembers(body, node);
      if (!members.some(ts.isAccessor)) throwUnmodelled(body, "An assignment through `super` needs a setter");
      return accessor(members, readThis(body, node));
    }
    const object = body.hold(body.expression(node.expression));
    const key = keyOf(node.name) as string;
    return {
      read: () => asDeclared(body, readMember(body, object, key), node),
      plainSlot: () => {
        const field = plainFieldOf(body, object, key);
        return field && { slot: field.content as Slot, peek: () => peekField(body, object, field) };
      },
      write: (value) => {
        if (key === "length" && body.world.program.originOf(node) === "app") refuseArguments(body, object);
        unlessFrozen(
          body,
          object,
          () => writeMember(body, object, key, value),
          () => isDataProperty(body, object, key),
        );
      },
    };
  }
  if (ts.isElementAccessExpression(node)) {
    const object = body.hold(body.expression(node.expression));
    const key = body.hold(body.expression(node.argumentExpression));
    return {
      read: () => asDeclared(body, readComputed(body, object, key), node),
      write: (value) =>
        unlessFrozen(body, object, () =>
          writeComputed(body, object, key, value, literalKeysOf(body, node.argumentExpression)),
        ),
    };
  }
  const refused = body.refuse(
    target?.kind === "unsupported"
      ? target.message
      : `${node.getText()} cannot be replaced. Assign to a variable, a property or an element.`,
  );
  return { read: () => refused, write: () => undefined };
}

function localPlaceOf(body: Body, node: ts.PropertyAccessExpression, object: LocalObject): Place {
  const key = keyOf(node.name) as string;
  const owner = classAt(body.world, node.expression);
  const annotation = owner && classShape(body.world, owner).fields.get(key)?.annotation;
  return {
    read: () => asDeclared(body, loadMember(body, object, key), node),
    write: (value) => storeMember(body, object, key, asAnnotated(body, value, annotation)),
  };
}

/** Returns the field that a key stands for in all possible objects, unless one of them can be frozen. */
export function plainFieldOf(body: Body, object: Value, key: string): Field | undefined {
  const fields = variantsOf(body, object.type).map((variant) => {
    const member = memberOf(body, variant, key);
    const isPlain =
      member.kind === "field" &&
      !body.isSet(body.world.flag(variant, "is frozen")) &&
      !isTracked(body, variant, key);
    return isPlain && key !== "__proto__" ? member.field : undefined;
  });
  return new Set(fields).size === 1 ? fields[0] : undefined;
}

/** Setters and private fields still work in a frozen object. */
function isDataProperty(body: Body, object: Value, key: string): Condition {
  const isExempt = dispatch(body, object, (variant) => ({
    key: variant,
    run: (one) =>
      typeof variant === "number" || isPrivateKey(key) || memberOf(body, variant, key).kind === "accessor"
        ? numberValue(1)
        : accessorKindOf(body, variant, one, stringValue(key)),
  }));
  return negated(truthOf(body, isExempt));
}

/** Returns the strings that a key can be by its declared type, if that lists them. */
function literalKeysOf({ world }: Body, key: ts.Expression): readonly string[] | undefined {
  if (isJavaScript(key)) return undefined;
  const { checker } = world.program;
  return world.memo(key, "literal keys", () => {
    const declared = checker.getTypeAtLocation(key);
    const type = checker.getBaseConstraintOfType(declared) ?? declared;
    const parts = type.isUnion() ? type.types : [type];
    return parts.every((part) => part.isStringLiteral()) ? parts.map(({ value }) => value) : undefined;
  });
}

export function isPattern(node: ts.Node): node is ts.ArrayLiteralExpression | ts.ObjectLiteralExpression {
  return ts.isArrayLiteralExpression(node) || ts.isObjectLiteralExpression(node);
}

/** Gives a value to a declared name or pattern, or to the left side of an assignment. */
export function bind(body: Body, target: ts.BindingName | ts.Expression, value: Value): void {
  if (!body.isReachable) return;
  if (value.members !== undefined) bindMembers(body, target as ts.BindingPattern, value.members);
  else if (ts.isArrayBindingPattern(target) || ts.isArrayLiteralExpression(target))
    bindArray(body, target, value);
  else if (ts.isObjectBindingPattern(target) || ts.isObjectLiteralExpression(target))
    bindObject(body, target, value);
  else if (isDeclaredName(target))
    initializeVariable(
      body,
      target.parent,
      hasReliableType(target.parent) ? asDeclaredVariable(body, value, target as ts.Identifier) : value,
    );
  else placeOf(body, target).write(value);
}

/**
 * Lowers `[a, b] = [b, a]` without creating the array. Returns false if the assignment is not of that form.
 */
export function bindLiteral(body: Body, target: ts.Node, source: ts.Expression): boolean {
  if (!ts.isArrayLiteralExpression(source) || source.elements.some(ts.isSpreadElement)) return false;
  if (!ts.isArrayBindingPattern(target) && !ts.isArrayLiteralExpression(target)) return false;
  const elements = arrayElementsOf(target);
  if (elements.some((element) => element?.isRest)) return false;
  const values = source.elements.map((element) => body.expression(element));
  for (const [index, element] of elements.entries())
    if (element) bindElement(body, element, values[index] ?? UNDEFINED_VALUE);
  return true;
}

export function withFallback(body: Body, value: Value, fallback: ts.Expression | undefined): Value {
  if (fallback === undefined) return value;
  return split(
    body,
    value,
    { kinds: UNDEFINED },
    () => body.expression(fallback),
    (given) => given,
  );
}

function bindElement(body: Body, element: PatternElement, value: Value): void {
  takeElement(body, element, () => value);
}

/** A target such as `list[next()]` is evaluated before its value is taken. */
function takeElement(body: Body, { target, fallback }: PatternElement, take: () => Value): void {
  const isAccess = ts.isPropertyAccessExpression(target) || ts.isElementAccessExpression(target);
  const place = isAccess && body.isReachable ? placeOf(body, target) : undefined;
  const value = withFallback(body, take(), fallback);
  if (place === undefined) bind(body, target, value);
  else if (body.isReachable) place.write(value);
}

function bindMembers(body: Body, pattern: ts.BindingPattern, members: MemberValues): void {
  const elements = ts.isArrayBindingPattern(pattern) ? arrayElementsOf(pattern) : objectElementsOf(pattern);
  for (const [index, element] of elements.entries()) {
    const key = element?.name ? (keyOf(element.name) as string) : `${index}`;
    if (element) bindElement(body, element, members.get(key) ?? UNDEFINED_VALUE);
  }
}

function bindArray(
  body: Body,
  pattern: ts.ArrayBindingPattern | ts.ArrayLiteralExpression,
  value: Value,
): void {
  const { array, typedBits } = body.world.shapes;
  const elements = arrayElementsOf(pattern);
  if (elements.some(runsCode) && mayIterateWithCode(body, value)) {
    bindInTurn(body, elements, value);
    return;
  }
  const count = numberValue(elements.at(-1)?.isRest ? Infinity : elements.length);
  const indexed = { kinds: 0, shapes: array.bit | typedBits };
  const list = body.hold(
    split(
      body,
      value,
      indexed,
      (one) => one,
      (other) => body.library("firstElements", other, count),
    ),
  );
  for (const [index, element] of elements.entries()) {
    if (element === undefined) continue;
    const at = numberValue(index);
    takeElement(body, element, () =>
      element.isRest ? body.library("listOf", body.method(list, "slice", at)) : readIndexed(body, list, at),
    );
  }
}

/** Whether an element's default or target can run code, which could notice how far the iterator is. */
function runsCode(element: PatternElement | undefined): boolean {
  if (element === undefined) return false;
  const { target, fallback } = element;
  return !ts.isIdentifier(target) || (fallback !== undefined && !ts.isLiteralExpression(fallback));
}

/** Whether a value may be iterable, other than as a string or an array. */
function mayIterateWithCode(body: Body, { type }: Value): boolean {
  return body.world.shapes
    .in(type.shapes)
    .some(
      (shape) =>
        shape.kind !== "builtin" && !/missing|nullish/.test(memberOf(body, shape, ITERATOR_KEY).kind),
    );
}

/** Takes each element from the iterator just before it is bound. */
function bindInTurn(body: Body, elements: readonly (PatternElement | undefined)[], value: Value): void {
  const reader = body.library("PatternReader", body.library("iterate", value));
  const bindAll = (): void => {
    for (const element of elements) {
      const next = (): Value => body.method(reader, element?.isRest ? "rest" : "read");
      if (element === undefined) next();
      else takeElement(body, element, next);
    }
  };
  const onThrow = (): void => {
    const site = saveSite(body);
    const error = caught(body);
    body.method(reader, "closeAfterError");
    if (body.isReachable) throwValue(body, error, site);
  };
  const leave = ({ value: result = NO_VALUE, proceed }: Exit): void => {
    body.method(reader, "close");
    proceed(result);
  };
  guarded(body, bindAll, onThrow, [{ kind: "finally", leave }]);
  body.method(reader, "close");
}

function bindObject(
  body: Body,
  pattern: ts.ObjectBindingPattern | ts.ObjectLiteralExpression,
  value: Value,
): void {
  const object = body.hold(value);
  if (objectElementsOf(pattern)[0]?.name === undefined)
    body.branch(isOf(body, object, NULLISH), () =>
      throwError(body, "TypeError", "Cannot destructure null or undefined"),
    );
  const taken: Value[] = [];
  for (const element of objectElementsOf(pattern)) {
    if (element.name !== undefined) {
      // Holding a plain name would put it into the app's data, although the code never reads it.
      const given = propertyKey(body, element.name);
      const key = ts.isComputedPropertyName(element.name) ? body.hold(given) : given;
      taken.push(key);
      takeElement(body, element, () => readComputed(body, object, key));
      continue;
    }
    const parts = spreadParts(body, object);
    const isKnown = [...taken, ...parts.map(({ key }) => key)].every((key) => key?.text !== undefined);
    const kept = parts.filter(({ key }) => !isKnown || !taken.some(({ text }) => text === key?.text));
    const rest = isKnown
      ? buildObject(body, pattern, kept)
      : body.library("copyEntries", body.library("DictionaryObject"), object);
    if (!isKnown) for (const key of taken) body.library("deleteEntry", rest, toText(body, key));
    bindElement(body, element, rest);
  }
}

function arrayElementsOf(
  pattern: ts.ArrayBindingPattern | ts.ArrayLiteralExpression,
): readonly (PatternElement | undefined)[] {
  return [...pattern.elements].map((element) => {
    if (ts.isOmittedExpression(element)) return undefined;
    if (ts.isBindingElement(element))
      return { target: element.name, fallback: element.initializer, isRest: !!element.dotDotDotToken };
    return ts.isSpreadElement(element)
      ? { target: element.expression, isRest: true }
      : assignedElement(element);
  });
}

/** The element for `...rest` has no name. */
function objectElementsOf(
  pattern: ts.ObjectBindingPattern | ts.ObjectLiteralExpression,
): readonly PatternElement[] {
  if (ts.isObjectBindingPattern(pattern))
    return pattern.elements.map(({ propertyName, name, initializer, dotDotDotToken }) => ({
      name: dotDotDotToken ? undefined : (propertyName ?? (name as ts.Identifier)),
      target: name,
      fallback: initializer,
    }));
  return pattern.properties.map((property) => {
    if (ts.isSpreadAssignment(property)) return { target: property.expression };
    if (ts.isShorthandPropertyAssignment(property))
      return { name: property.name, target: property.name, fallback: property.objectAssignmentInitializer };
    return { name: property.name, ...assignedElement((property as ts.PropertyAssignment).initializer) };
  });
}

function assignedElement(node: ts.Expression): PatternElement {
  return isAssignment(node) ? { target: node.left, fallback: node.right } : { target: node };
}

/** The type of `const now = this.state` can come from a narrowing that a call has made untrue since. */
function hasReliableType(declaration: ts.Node): boolean {
  if (ts.isVariableDeclaration(declaration))
    return declaration.type !== undefined || declaration.initializer === undefined;
  return !ts.isObjectBindingPattern(declaration.parent) || hasReliableType(declaration.parent.parent);
}

function isDeclaredName(node: ts.Node): boolean {
  const { parent } = node;
  return (
    (ts.isVariableDeclaration(parent) || ts.isParameter(parent) || ts.isBindingElement(parent)) &&
    parent.name === node
  );
}

function isOwnName(node: ts.Node): boolean {
  return ts.isFunctionExpression(node.parent) && node.parent.name === node;
}

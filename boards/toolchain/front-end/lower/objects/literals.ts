/** Object literals, array literals, template strings and bigints. */

import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { type FunctionNode, isPrivateKey, keyOf, SYMBOL_PREFIX } from "../../analyse/syntax.ts";
import { addTrait } from "../../infer/array-families.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { ofShapes } from "../../infer/inferred.ts";
import { type Field, lineageOf, type Shape } from "../../infer/shapes.ts";
import { Slot } from "../../infer/slot.ts";
import { NO_VALUE, numberValue, stringValue, typedValue, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { createClosure } from "../calls/calls.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { concatenate, toText } from "../operations/conversions.ts";
import { initializeElement, newArray } from "../operations/elements.ts";
import { addField, allocateObject, storeField } from "../operations/objects.ts";
import { constantTable } from "../operations/tables.ts";
import { requireSupportedSyntax } from "../operations/unsupported.ts";
import { showLateKeys } from "./construction.ts";
import { isExtended, openShape, PLAIN, putProperty, symbolKeysOf } from "./extensions.ts";
import { readMember } from "./members.ts";
import { newAccessors, setPrototype } from "./properties.ts";
import { toKey } from "./symbols.ts";

/**
 * A property of an object that is being built. Without a key, `value` is an object whose properties are
 * copied.
 */
export interface Part {
  readonly key?: Value;
  readonly value: Value;
  readonly role?: "get" | "set" | "prototype" | undefined;
}

/** A literal can be cast with `as`, or be a result of `mapFields` (declared-fields.ts). */
type Group = "plain" | "asserted" | "mapped";

export function objectLiteral(body: Body, node: ts.ObjectLiteralExpression): Value {
  const parts = node.properties.flatMap((property): readonly Part[] => {
    if (ts.isSpreadAssignment(property)) return spreadParts(body, body.expression(property.expression));
    requireSupportedSyntax(body.world, property);
    const key = propertyKey(body, property.name);
    if (ts.isAccessor(property))
      return [
        { key, value: createClosure(body, property), role: ts.isGetAccessor(property) ? "get" : "set" },
      ];
    const role = keyOf(property.name) === "__proto__" ? "prototype" : undefined;
    if (ts.isPropertyAssignment(property))
      return [{ key, value: body.expression(property.initializer), role }];
    if (ts.isShorthandPropertyAssignment(property)) return [{ key, value: body.expression(property.name) }];
    return [{ key, value: createClosure(body, property as FunctionNode) }];
  });
  return buildObject(body, node, parts);
}

export function propertyKey(body: Body, name: ts.PropertyName): Value {
  return ts.isComputedPropertyName(name)
    ? toKey(body, body.expression(name.expression))
    : stringValue(keyOf(name) as string);
}

/** Reads the properties of an object now. If its shape is not known, they go into a dictionary. */
export function spreadParts(body: Body, given: Value): readonly Part[] {
  const source = body.hold(given);
  if (hasSymbolKeys(body, source))
    return [
      {
        value: body.library(
          "copyEntries",
          allocateObject(body, openShape(body.world, body.node, "spread")),
          source,
        ),
      },
    ];
  const [shape, ...others] = body.world.shapes.in(source.type.shapes);
  if (
    shape === undefined ||
    others.length > 0 ||
    source.type.kinds !== 0 ||
    !hasFixedKeys(body, shape) ||
    [...showLateKeys(body, shape)].some((key) => !isPrivateKey(key)) ||
    isExtended(body, shape) ||
    builtInOf(shape)
  )
    return [{ value: body.library("copyEntries", body.library("DictionaryObject"), source) }];
  return ownKeysOf(shape).map((key) => ({ key: stringValue(key), value: readMember(body, source, key) }));
}

export function buildObject(
  body: Body,
  node: ts.Node,
  parts: readonly Part[],
  group: Group = "plain",
): Value {
  if (!body.isReachable) return NO_VALUE;
  const { world } = body;
  const isDynamic = dynamicFlagOf(world, [...new Set(parts.map(({ key }) => key?.text))]);
  const hasChangingKeys = body.isSet(isDynamic) || parts.some(({ key }) => key?.text === undefined);
  // JavaScript builds its modules and prototypes from literals, whose functions must not mix in dictionaries.
  if (
    (isJavaScript(node) && (hasChangingKeys || parts.length === 0)) ||
    body.isSet(world.flag(isDynamic, "is open")) ||
    parts.some(
      ({ key, role }) => role ?? (key?.text?.startsWith(SYMBOL_PREFIX) || key?.text === "valueOf"),
    ) ||
    parts.some(({ key, value }) => key === undefined && hasSymbolKeys(body, value))
  )
    return openObject(body, node, parts);
  if (hasChangingKeys) {
    const dictionary = body.library("DictionaryObject");
    for (const { key, value } of parts) {
      if (key === undefined) body.library("copyEntries", dictionary, value);
      else body.library("writeEntry", dictionary, key, value);
    }
    return dictionary;
  }
  const values = new Map(parts.map(({ key, value }) => [key?.text as string, value]));
  const isAsserted = ts.isAssertionExpression(node.parent) && !ts.isConstTypeReference(node.parent.type);
  const shape = literalShape(world, [...values.keys()], isAsserted ? "asserted" : group);
  const object = allocateObject(body, shape);
  for (const [key, value] of values) storeField(body, object, shape.fields.get(key) as Field, value);
  return object;
}

/** Literals of one group with the same keys share a shape, so that an access need not tell them apart. */
export function literalShape(world: World, keys: readonly string[], group: Group): Shape {
  return world.memo(`literal ${group}`, JSON.stringify(keys), () => {
    const isDynamic = dynamicFlagOf(world, keys);
    const made = world.shapes.add({
      name: "Object",
      kind: "literal",
      isDynamic,
      isAsserted: group === "asserted",
    });
    for (const key of keys) addField(world, made, key, { notesTexts: true });
    return made;
  });
}

function dynamicFlagOf(world: World, keys: readonly (string | undefined)[]): Slot {
  return world.memo("is dynamic", JSON.stringify(keys), () => new Slot());
}

function hasSymbolKeys(body: Body, { type }: Value): boolean {
  return body.world.shapes.in(type.shapes).some((shape) => symbolKeysOf(body, shape).length > 0);
}

function openObject(body: Body, node: ts.Node, parts: readonly Part[]): Value {
  const shape = openShape(body.world, node, "literal");
  const object = allocateObject(body, shape);
  for (const { key, value, role } of parts) {
    if (key === undefined) body.library("copyEntries", object, value);
    else if (role === "prototype") setPrototype(body, shape, object, value);
    else {
      const stored = role
        ? newAccessors(body, shape, object, key, (name, present) => (name === role ? value : present()))
        : value;
      putProperty(body, shape, object, key, stored, numberValue(PLAIN));
    }
  }
  return object;
}

/** Whether the enumerable properties of a shape's objects are its visible fields, apart from added ones. */
export function hasFixedKeys(body: Body, shape: Shape): boolean {
  return (
    shape.kind === "literal" ||
    lineageOf(shape).every(
      ({ declaration }) => declaration && body.world.program.originOf(declaration) === "app",
    )
  );
}

/** Returns the keys in JavaScript's order, in which integers come first. */
export function ownKeysOf(shape: Shape): readonly string[] {
  return Object.keys(Object.fromEntries([...shape.fields].filter(([, { isHidden }]) => !isHidden)));
}

export function arrayLiteral(body: Body, elements: readonly ts.Expression[]): Value {
  const spreadAt = elements.findIndex(ts.isSpreadElement);
  const leading = spreadAt < 0 ? elements : elements.slice(0, spreadAt);
  const table = constantTable(body, elements);
  if (table !== undefined) return table;
  const array = newArray(body, `${leading.length}`, leading.length);
  if (leading.some(ts.isOmittedExpression)) addTrait(body, array, "holes");
  for (const [index, element] of leading.entries())
    if (!ts.isOmittedExpression(element)) initializeElement(body, array, index, body.expression(element));
  for (const element of elements.slice(leading.length)) {
    if (ts.isOmittedExpression(element))
      body.refuse("An array with a spread cannot have a hole. Write undefined.");
    if (ts.isSpreadElement(element)) body.library("appendAll", array, body.expression(element.expression));
    else body.method(array, "push", body.expression(element));
  }
  return array;
}

export function templateString(body: Body, { head, templateSpans }: ts.TemplateExpression): Value {
  const parts = templateSpans.flatMap(({ expression, literal }) => [
    toText(body, body.expression(expression)),
    stringValue(literal.text),
  ]);
  return body.isReachable ? concatenate(body, [stringValue(head.text), ...parts]) : NO_VALUE;
}

export function bigintLiteral(body: Body, node: ts.BigIntLiteral): Value {
  const value = BigInt(node.text.slice(0, -1));
  if (value >= 2n ** 64n) return body.refuse("A bigint can have at most 64 bits.");
  const { bigint } = body.world.shapes;
  const name = `$bigint${value}`;
  const words = [bigint.id, 8, value & 0xffff_ffffn, value >> 32n].join(", ");
  body.world.declarations.set(name, `@lazy const ${name}: u32 = u32(memory.data<u32>([${words}], 8)) + 8;`);
  return typedValue(ofShapes(bigint.bit), name);
}

/** Evaluates the arguments of a call. */
export function lowerArguments(body: Body, nodes: readonly ts.Expression[]): Arguments {
  if (nodes.some(ts.isSpreadElement)) return { packed: arrayLiteral(body, nodes) };
  return nodes.map((node) => body.expression(node));
}

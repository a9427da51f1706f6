/** Names, property accesses, calls and `new`, including optional chains. */
import ts from "typescript";
import { type Body, GENERATED } from "./body.ts";
import { type Arguments, argumentAt, callDeclared, callValue, functionValue, unitOf } from "./calls.ts";
import {
  baseClassOf,
  construct,
  findMembers,
  initializeFields,
  instantiate,
  LIBRARY_SUFFIX,
  storeParameters,
} from "./classes.ts";
import { consoleLevelOf, lowerConsoleCall } from "./console.ts";
import { toNumber, toSized, toText } from "./conversions.ts";
import { asDeclared } from "./declared-types.ts";
import { split } from "./dispatch.ts";
import { isInside, newTypedArray } from "./elements.ts";
import { enumLookup } from "./enums.ts";
import { resultType } from "./exceptions.ts";
import { deleteProperty, readIndexed } from "./indexing.ts";
import { ALL_KINDS, isOnly, NULLISH, ofRange, representationOf, STRING } from "./inferred.ts";
import { lowerArguments } from "./literals.ts";
import { mathCall } from "./math.ts";
import { callGetter, callMember, readMember } from "./members.ts";
import { type Named, named } from "./names.ts";
import { callPrimitive } from "./primitives.ts";
import { thisOwnerOf } from "./scopes.ts";
import { callSdk } from "./sdk-calls.ts";
import { fromSdk, sdkName } from "./sdk-values.ts";
import { keyOf, parametersOf, unwrapped } from "./syntax.ts";
import { constantTable } from "./tables.ts";
import {
  booleanValue,
  codeAs,
  low32Of,
  MACHINE_TYPES,
  NO_VALUE,
  numberValue,
  stringValue,
  typedValue,
  UNDEFINED_VALUE,
  type Value,
} from "./values.ts";
import { readVariable } from "./variables.ts";

type Access = ts.PropertyAccessExpression | ts.ElementAccessExpression | ts.CallExpression;
/** Continues with the value of a link of a chain. `?.` skips it. */
type Rest = (value: Value) => Value;

/** The library's classes for these only hold methods. Their objects would not wrap a value, as Node's do. */
const WRAPPERS = ["Object", "Function", "Number", "String", "Boolean", "BigInt"];

export function lowerAccess(body: Body, node: Access | ts.Identifier): Value {
  return ts.isIdentifier(node)
    ? namedValue(body, named(body, node) as Named)
    : link(body, node, (value) => value);
}

export function lowerDelete(body: Body, node: ts.Expression): Value {
  if (!ts.isPropertyAccessExpression(node) && !ts.isElementAccessExpression(node))
    return body.refuse("`delete` needs a property.");
  operand(body, node, (object) => {
    const key = ts.isPropertyAccessExpression(node)
      ? stringValue(keyOf(node.name) as string)
      : toText(body, body.expression(node.argumentExpression));
    return deleteProperty(body, object, key);
  });
  // In a module, a deletion that fails throws.
  return booleanValue(true);
}

export function lowerNew(body: Body, node: ts.NewExpression): Value {
  const target = named(body, node.expression);
  if (target?.kind === "unsupported") return body.refuse(target.message);
  const table = typedTable(body, target, node.arguments ?? []);
  if (table !== undefined) return table;
  const given = lowerArguments(body, node.arguments ?? []);
  if (target?.kind === "typed array") {
    const create = (length: Value): Value => newTypedArray(body, target.shape, length);
    const copy = (source: Value): Value => body.method(create(numberValue(0)), "from", source);
    return split(
      body,
      argumentAt(body, given, 0),
      { kinds: ALL_KINDS },
      (length) => create(toNumber(body, length)),
      copy,
    );
  }
  if (target?.kind !== "class")
    return body.refuse("`new` needs the name of a class. Pass a function that creates the object instead.");
  if (body.world.program.originOf(target.declaration) !== "sdk")
    return createObject(body, target.declaration, given);
  return callSdk(
    body,
    target.declaration.members.find(ts.isConstructorDeclaration) as ts.ConstructorDeclaration,
    given,
  );
}

/** A class of the library can have a static method `construct` that stands for its constructor. */
export function createObject(body: Body, declaration: ts.ClassDeclaration, given: Arguments): Value {
  const isLibrary = body.world.program.originOf(declaration) === "library";
  const name = declaration.name?.text.replace(LIBRARY_SUFFIX, "") ?? "";
  if (isLibrary && WRAPPERS.includes(name))
    return body.refuse(
      `Creating an object with ${name} is not supported. Write a literal, or convert a value without \`new\`.`,
    );
  const [create] = isLibrary ? findMembers(body.world, declaration, "construct", true) : [];
  const isOwnFile = body.unit.node.getSourceFile() === declaration.getSourceFile();
  return create && !isOwnFile ? callDeclared(body, create, { given }) : instantiate(body, declaration, given);
}

export function readThis(body: Body, node: ts.Node): Value {
  return readVariable(body, thisOwnerOf(node));
}

/** Returns the members of the base class that `super.name` refers to. */
export function superMembers(body: Body, node: ts.PropertyAccessExpression): readonly ts.ClassElement[] {
  const owner = ts.findAncestor(node, ts.isClassDeclaration);
  return findMembers(body.world, owner && baseClassOf(body.world, owner), keyOf(node.name) as string);
}

function namedValue(body: Body, target: Named): Value {
  const { world } = body;
  switch (target.kind) {
    case "constant":
      if (target.value === undefined) return UNDEFINED_VALUE;
      return typeof target.value === "string" ? stringValue(target.value) : numberValue(target.value);
    case "variable":
      return readVariable(body, target.declaration);
    case "function":
      return functionValue(world, unitOf(world, target.declaration));
    case "accessor":
      return callGetter(body, target.declarations, UNDEFINED_VALUE);
    case "sdk":
      if (ts.isFunctionDeclaration(target.declaration)) return wrapperValue(body, target, target.declaration);
      return fromSdk(
        body,
        sdkName(world, target.declaration),
        (target.declaration as ts.VariableDeclaration).type,
      );
    case "unsupported":
      return body.refuse(target.message);
    default: {
      const [call] =
        target.kind === "class"
          ? ["call1", "call"].flatMap((key) => findMembers(world, target.declaration, key, true))
          : [];
      if (call !== undefined && world.program.originOf(call) === "library")
        return functionValue(world, unitOf(world, call));
      const text = body.node.getText();
      const advice =
        target.kind === "enum"
          ? "List its members in an array."
          : `Write an arrow function that uses ${text}.`;
      return body.refuse(`${text} cannot be used as a value. ${advice}`);
    }
  }
}

/** Returns a function of the SDK as a value, such as the `sendBatch` in `every(1000, sendBatch)`. */
function wrapperValue(body: Body, target: Named, declaration: ts.FunctionDeclaration): Value {
  const { world } = body;
  const unit = unitOf(world, declaration);
  GENERATED.set(unit, (inner) => {
    const given = parametersOf(declaration).map((_, index) =>
      typedValue(inner.read(unit.parameter(index)), `$p${index}`),
    );
    for (const { code, representation } of given) unit.output.parameters.set(code, representation);
    const result = callNamed(inner, target, given);
    const code = inner.codeFor(unit.result, result);
    const type = resultType(inner, unit.result);
    const list = given.map((value) => `${value.code}: ${MACHINE_TYPES[representationOf(value.type)]}`);
    unit.output.signature = `(${list.join(", ")}): ${type}`;
    inner.end(type === "void" ? "return;" : `return ${code};`);
  });
  return functionValue(world, unit);
}

function link(body: Body, node: Access, rest: Rest): Value {
  if (ts.isCallExpression(node)) return lowerCall(body, node, (value) => rest(asDeclared(body, value, node)));
  const target = named(body, node);
  if (target !== undefined) return rest(body.at(node, () => namedValue(body, target)));
  if (ts.isPropertyAccessExpression(node) && node.expression.kind === ts.SyntaxKind.SuperKeyword)
    return rest(callGetter(body, superMembers(body, node), readThis(body, node)));
  const owner = ts.isElementAccessExpression(node) ? named(body, node.expression) : undefined;
  if (owner?.kind === "enum" && ts.isElementAccessExpression(node))
    return rest(enumLookup(body, owner.declaration, body.hold(body.expression(node.argumentExpression))));
  return operand(body, node, (object) => rest(readFrom(body, node, object)));
}

function readFrom(
  body: Body,
  node: ts.PropertyAccessExpression | ts.ElementAccessExpression,
  object: Value,
): Value {
  return body.at(node, () => {
    const value = ts.isPropertyAccessExpression(node)
      ? readMember(body, object, keyOf(node.name) as string)
      : readIndexed(body, body.hold(object), body.hold(body.expression(node.argumentExpression)));
    return asDeclared(body, value, node);
  });
}

/**
 * Evaluates what stands left of a link, and goes on unless the link is `?.` and that is null or undefined.
 */
function operand(body: Body, node: Access, rest: Rest): Value {
  let inner: ts.Expression = node.expression;
  while (ts.isNonNullChain(inner)) inner = inner.expression;
  const guarded: Rest = (value) => guard(body, node, value, rest);
  const isChained = ts.isOptionalChain(node) && ts.isOptionalChain(inner);
  return isChained ? link(body, inner as Access, guarded) : guarded(body.expression(inner));
}

function guard(body: Body, node: Access, value: Value, rest: Rest): Value {
  if (!body.isReachable) return NO_VALUE;
  return node.questionDotToken
    ? split(body, value, { kinds: NULLISH }, () => UNDEFINED_VALUE, rest)
    : rest(value);
}

function lowerCall(body: Body, node: ts.CallExpression, rest: Rest): Value {
  const callee = unwrapped(node.expression);
  const evaluate = (): Arguments => lowerArguments(body, node.arguments);
  const finish = (lower: () => Value): Value => rest(body.at(node, lower));
  if (callee.kind === ts.SyntaxKind.SuperKeyword) return finish(() => callSuper(body, node, evaluate()));
  const target = named(body, callee);
  if (target !== undefined && target.kind !== "variable" && target.kind !== "accessor") {
    if (target.kind === "unsupported") return body.refuse(target.message);
    const level = target.kind === "function" ? consoleLevelOf(body, target.declaration) : undefined;
    if (level !== undefined) return finish(() => lowerConsoleCall(body, node, level));
    return finish(() => typedTable(body, target, node.arguments) ?? callNamed(body, target, evaluate()));
  }
  const name = callee.getText();
  const isMember =
    target === undefined && (ts.isPropertyAccessExpression(callee) || ts.isElementAccessExpression(callee));
  if (!isMember)
    return operand(body, node, (value) => finish(() => callValue(body, value, { given: evaluate() }, name)));
  if (ts.isPropertyAccessExpression(callee) && callee.expression.kind === ts.SyntaxKind.SuperKeyword) {
    const [method] = superMembers(body, callee);
    if (method === undefined || !ts.isMethodDeclaration(method))
      return body.refuse(`The base class has no method ${callee.name.text}.`);
    return finish(() => callDeclared(body, method, { receiver: readThis(body, node), given: evaluate() }));
  }
  return operand(body, callee, (object) => {
    if (ts.isPropertyAccessExpression(callee) && !node.questionDotToken)
      return finish(() => callMethod(body, object, keyOf(callee.name) as string, evaluate, name));
    const receiver = body.hold(object);
    return guard(body, node, readFrom(body, callee, receiver), (value) =>
      finish(() => callValue(body, value, { receiver, given: evaluate() }, name)),
    );
  });
}

function callMethod(body: Body, object: Value, key: string, evaluate: () => Arguments, name: string): Value {
  if (key !== "charCodeAt" || !isOnly(object.type, STRING))
    return callMember(body, object, key, evaluate, name);
  // Checksums and parsers call this in their inner loops, where the index is usually known to be valid.
  const given = evaluate();
  const index = argumentAt(body, given, 0);
  if (!isInside(object, index)) return callMember(body, object, key, () => given, name);
  return typedValue(
    ofRange(0, 0xffff),
    `i32($.codeUnitAt(${codeAs(object, "reference")}, ${low32Of(index)}))`,
  );
}

function callNamed(body: Body, target: Named, given: Arguments): Value {
  if (!body.isReachable) return NO_VALUE;
  const { world } = body;
  switch (target.kind) {
    case "function":
      return callDeclared(body, target.declaration, { given });
    case "sdk":
      return callSdk(body, target.declaration as ts.FunctionDeclaration, given);
    case "primitive":
      return callPrimitive(body, target.declaration as ts.FunctionDeclaration, given as readonly Value[]);
    case "conversion":
      return toSized(body, argumentAt(body, given, 0), target.name);
    case "math":
      if (!("packed" in given))
        return mathCall(
          body,
          target.name,
          given.map((value) => toNumber(body, value)),
        );
      if (target.declaration !== undefined) return callDeclared(body, target.declaration, { given });
      return body.refuse(`Math.${target.name} does not take spread arguments. Write each argument out.`);
    case "typed array":
      return body.internally(() =>
        callMember(
          body,
          newTypedArray(body, target.shape, numberValue(0)),
          target.method ?? "from",
          () => given,
        ),
      );
    case "class": {
      const count = "packed" in given ? "" : given.length;
      const [call] = [`call${count}`, "call"].flatMap((key) =>
        findMembers(world, target.declaration, key, true),
      );
      return call ? callDeclared(body, call, { given }) : createObject(body, target.declaration, given);
    }
    default:
      return body.refuse("This cannot be called.");
  }
}

/**
 * Lowers `new Uint8Array([1, 2])`, `Uint8Array.from([1, 2])` and `Uint8Array.of(1, 2)` without an array
 * between.
 */
function typedTable(
  body: Body,
  target: Named | undefined,
  nodes: readonly ts.Expression[],
): Value | undefined {
  if (target?.kind !== "typed array") return undefined;
  if (target.method === "of") return constantTable(body, nodes, target.shape);
  const [only] = nodes;
  const isLiteral = nodes.length === 1 && only !== undefined && ts.isArrayLiteralExpression(only);
  return isLiteral ? constantTable(body, only.elements, target.shape) : undefined;
}

function callSuper(body: Body, node: ts.CallExpression, given: Arguments): Value {
  const owner = ts.findAncestor(node, ts.isClassDeclaration) as ts.ClassDeclaration;
  const receiver = readThis(body, node);
  construct(body, baseClassOf(body.world, owner) as ts.ClassDeclaration, receiver, given);
  initializeFields(body, owner, receiver);
  storeParameters(body, owner, receiver);
  return receiver;
}

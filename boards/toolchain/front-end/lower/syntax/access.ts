/** Names, property accesses, calls and `new`, including optional chains. */

import ts from "typescript";
import { isVar } from "../../analyse/hoisting.ts";
import { isJavaScript, isSloppy } from "../../analyse/module-syntax.ts";
import { isUndeclared, thisOwnerOf, thisVariableOf, unitNodeOf } from "../../analyse/scopes.ts";
import { isFunctionNode, isStatic, keyOf, unwrapped } from "../../analyse/syntax.ts";
import { type Arguments, type Body, type Condition, negated } from "../../infer/body.ts";
import { classAt } from "../../infer/class-escapes.ts";
import { plainKeyOf } from "../../infer/escapes.ts";
import { ALL_KINDS, isOnly, NULLISH, ofRange, STRING } from "../../infer/inferred.ts";
import type { Named } from "../../infer/named.ts";
import type { LocalObject } from "../../infer/unit.ts";
import {
  codeAs,
  low32Of,
  NO_VALUE,
  stringValue,
  typedValue,
  UNDEFINED_VALUE,
  type Value,
} from "../../infer/values.ts";
import { consoleLevelOf, lowerConsoleCall } from "../built-ins/console.ts";
import { callNamed, constructNamed, namedValue } from "../built-ins/named-values.ts";
import { argumentAt, callDeclared, callValue, functionValue, unitOf } from "../calls/calls.ts";
import { readComputed, requireDeleted } from "../objects/built-in-keys.ts";
import {
  baseClassOf,
  baseFunctionOf,
  constructBase,
  findMembers,
  initializeFields,
  storeParameters,
} from "../objects/classes.ts";
import { noteSuperCall, requireSuperCalled } from "../objects/construction.ts";
import { asDeclared } from "../objects/declared-types.ts";
import { unlessFrozen } from "../objects/freezing.ts";
import { refuseArrayMember } from "../objects/imitations.ts";
import { deleteProperty } from "../objects/indexing.ts";
import { constructValue } from "../objects/instances.ts";
import { lowerArguments } from "../objects/literals.ts";
import { callGetter, callMember, readMember } from "../objects/members.ts";
import { lowerRequire } from "../objects/modules.ts";
import { named } from "../objects/names.ts";
import { withKey } from "../objects/symbols.ts";
import { assertInside } from "../operations/assertions.ts";
import { conditionValue } from "../operations/comparisons.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import { split } from "../operations/dispatch.ts";
import { isInside } from "../operations/elements.ts";
import { enumLookup } from "../operations/enums.ts";
import { throwError } from "../operations/exceptions.ts";
import { loadMember, localObjectAt, readRest } from "../operations/local-objects.ts";
import { constantTable } from "../operations/tables.ts";
import { requireSupportedSyntax } from "../operations/unsupported.ts";
import { readIfSet, readVariable, requireDeclaredClass } from "../operations/variables.ts";
import { callLocalMember } from "./local-instances.ts";
import { callClosureLocally, callFunctionLocally, callMethodLocally, lowerMembers } from "./local-uses.ts";

type Access = ts.PropertyAccessExpression | ts.ElementAccessExpression | ts.CallExpression;
/** Continues with the value of a link of a chain. `?.` skips it. */
type Rest = (value: Value) => Value;

export function lowerAccess(body: Body, node: Access | ts.Identifier): Value {
  requireDeclaredClass(body, node);
  if (!ts.isIdentifier(node)) return link(body, node, (value) => value);
  const target = named(body, node) as Named;
  if (target.kind === "variable" && isJavaScript(node) && precedesBinding(node, target.declaration))
    return throwError(body, "ReferenceError", `Cannot access '${node.text}' before initialization`);
  const user = ts.findAncestor(node.parent, (above) => !ts.isParenthesizedExpression(above)) as ts.Node;
  if (target.kind === "variable" && isUndeclared(target.declaration) && ts.isTypeOfExpression(user))
    return readIfSet(body, target.declaration);
  return namedValue(body, target);
}

export function lowerDelete(body: Body, node: ts.Expression): Value {
  if (!ts.isPropertyAccessExpression(node) && !ts.isElementAccessExpression(node))
    return body.refuse("`delete` needs a property.");
  // In strict mode, a deletion that fails throws.
  const canFail = isSloppy(node) && !ts.isExpressionStatement(body.node.parent);
  const isLeft = operand(body, node, (object) => {
    const given = ts.isPropertyAccessExpression(node)
      ? stringValue(keyOf(node.name) as string)
      : body.expression(node.argumentExpression);
    return withKey(body, given, (one) => {
      const key = toText(body, one);
      const isPresent = (): Condition => truthOf(body, body.library("hasOwnKey", object, key));
      unlessFrozen(body, object, () => deleteProperty(body, object, key), isPresent);
      requireDeleted(body, object, key);
      return canFail ? body.library("hasOwnKey", object, key) : UNDEFINED_VALUE;
    });
  });
  return conditionValue(body, negated(truthOf(body, isLeft)));
}

export function lowerNew(body: Body, node: ts.NewExpression): Value {
  requireDeclaredClass(body, node);
  const target = named(body, node.expression);
  if (target?.kind === "unsupported") return body.refuse(target.message);
  const table = typedTable(body, target, node.arguments ?? []);
  if (table !== undefined) return table;
  const evaluate = (): Arguments => lowerArguments(body, node.arguments ?? []);
  return target?.kind === "class" || target?.kind === "typed array"
    ? constructNamed(body, target, evaluate())
    : constructValue(body, body.expression(node.expression), evaluate());
}

export function readThis(body: Body, node: ts.Node): Value {
  const receiver = readVariable(body, thisVariableOf(node));
  const owner = thisOwnerOf(node);
  requireSuperCalled(body, owner, receiver);
  return isFunctionNode(owner) && isSloppy(owner) ? sloppyThis(body, node, receiver) : receiver;
}

/** Outside strict mode, `this` is the global object in a plain call, and otherwise wraps a primitive value. */
function sloppyThis(body: Body, { parent }: ts.Node, receiver: Value): Value {
  // Using a property of undefined throws, and the global object is an instance of no class of the app.
  const isMember = ts.isPropertyAccessExpression(parent) && !ts.isOptionalChain(parent);
  const isTested =
    ts.isBinaryExpression(parent) && parent.operatorToken.kind === ts.SyntaxKind.InstanceOfKeyword;
  if (isMember || (isTested && parent.right.getText() !== "Object")) return receiver;
  const wrap = (): Value =>
    throwError(body, "TypeError", "Outside strict mode, `this` cannot be a primitive value");
  return split(
    body,
    receiver,
    { kinds: NULLISH },
    () => namedValue(body, { kind: "global", name: "globalThis" }),
    (given) => split(body, given, { kinds: ALL_KINDS }, wrap, (object) => object),
  );
}

/** Returns the members of the base class that `super.name` refers to. */
export function superMembers(body: Body, node: ts.PropertyAccessExpression): readonly ts.ClassElement[] {
  requireSupportedSyntax(body.world, node.expression);
  const owner = ts.findAncestor(node, ts.isClassLike);
  return findMembers(body.world, owner && baseClassOf(body.world, owner), keyOf(node.name) as string);
}

/** Whether a parameter list or the head of a loop reads one of its own variables before that has a value. */
function precedesBinding(use: ts.Identifier, variable: ts.Node): boolean {
  const root = ts.isBindingElement(variable) ? ts.walkUpBindingElementsAndPatterns(variable) : variable;
  if (!ts.isParameter(root) && (!ts.isVariableDeclaration(root) || isVar(root))) return false;
  const owner = root.parent.parent;
  const isLoop = !ts.isParameter(root) && (ts.isForOfStatement(owner) || ts.isForInStatement(owner));
  const source = isLoop ? owner.expression : root.initializer;
  const isInSource = source !== undefined && use.pos >= source.pos && use.end <= source.end;
  // A closure in the head of a loop keeps a variable that never gets a value.
  if (isLoop && isInSource) return true;
  return (use.end <= variable.end || isInSource) && unitNodeOf(use) === unitNodeOf(root);
}

function readSuper(body: Body, node: ts.PropertyAccessExpression): Value {
  const { world } = body;
  const members = superMembers(body, node);
  const [first] = members;
  if (first && ts.isMethodDeclaration(first)) return functionValue(world, unitOf(world, first));
  const base = first
    ? undefined
    : baseFunctionOf(world, ts.findAncestor(node, ts.isClassLike) as ts.ClassLikeDeclaration);
  if (base === undefined && !first && node.name.text in {})
    return body.refuse(`The base class has no member ${node.name.text}.`);
  if (base === undefined) return callGetter(body, members, readThis(body, node));
  return readMember(
    body,
    readMember(body, body.expression(base), "prototype"),
    node.name.text,
    readThis(body, node),
  );
}

function link(body: Body, node: Access, rest: Rest): Value {
  if (ts.isCallExpression(node)) return lowerCall(body, node, (value) => rest(asDeclared(body, value, node)));
  const local = localObjectAt(body, node.expression);
  if (local !== undefined)
    return rest(body.at(node, () => asDeclared(body, readLocal(body, node, local), node)));
  const target = named(body, node);
  if (target !== undefined) return rest(body.at(node, () => namedValue(body, target)));
  if (ts.isPropertyAccessExpression(node) && node.expression.kind === ts.SyntaxKind.SuperKeyword)
    return rest(readSuper(body, node));
  const owner = ts.isElementAccessExpression(node) ? named(body, node.expression) : undefined;
  if (owner?.kind === "enum" && ts.isElementAccessExpression(node))
    return rest(enumLookup(body, owner.declaration, body.hold(body.expression(node.argumentExpression))));
  const key =
    ts.isPropertyAccessExpression(node) && !ts.isOptionalChain(node) ? plainKeyOf(node.name) : undefined;
  if (key === undefined || !ts.isCallExpression(node.expression))
    return operand(body, node, (object) => rest(readFrom(body, node, object)));
  const result = lowerMembers(body, node.expression, { isList: false, keys: [key] });
  if (!body.isReachable) return NO_VALUE;
  if (result.members === undefined) return rest(readFrom(body, node, result));
  const member = result.members.get(key) ?? UNDEFINED_VALUE;
  return rest(body.at(node, () => asDeclared(body, member, node)));
}

function readLocal(
  body: Body,
  node: ts.PropertyAccessExpression | ts.ElementAccessExpression,
  object: LocalObject,
): Value {
  if (ts.isElementAccessExpression(node))
    return readRest(body, node.expression, object, body.expression(node.argumentExpression));
  const key = keyOf(node.name) as string;
  const isGetter = !object.has(key) && classAt(body.world, node.expression) !== undefined;
  return isGetter ? callLocalMember(body, node, object) : loadMember(body, object, key);
}

function readFrom(
  body: Body,
  node: ts.PropertyAccessExpression | ts.ElementAccessExpression,
  object: Value,
): Value {
  return body.at(node, () => {
    if (ts.isPropertyAccessExpression(node)) refuseArrayMember(body, object, keyOf(node.name));
    const value = ts.isPropertyAccessExpression(node)
      ? readMember(body, object, keyOf(node.name) as string)
      : readComputed(body, body.hold(object), body.hold(body.expression(node.argumentExpression)));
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
  if (ts.isIdentifier(callee) && callee.text === "require" && !body.world.program.declarationOf(callee))
    return finish(() => lowerRequire(body, node));
  const local = ts.isPropertyAccessExpression(callee) ? localObjectAt(body, callee.expression) : undefined;
  if (local !== undefined)
    return finish(() => callLocalMember(body, callee as ts.PropertyAccessExpression, local, node));
  const target = named(body, callee);
  if (target !== undefined && target.kind !== "variable" && target.kind !== "accessor") {
    if (target.kind === "unsupported") return body.refuse(target.message);
    if (
      target.kind === "function" &&
      ts.isPropertyAccessExpression(callee) &&
      isStatic(target.declaration) &&
      body.world.scopes.usesThis(target.declaration)
    )
      return finish(() =>
        callDeclared(body, target.declaration, {
          receiver: body.expression(callee.expression),
          given: evaluate(),
        }),
      );
    const level = target.kind === "function" ? consoleLevelOf(body, target.declaration) : undefined;
    if (level !== undefined) return finish(() => lowerConsoleCall(body, node, level));
    return finish(
      () =>
        (target.kind === "function"
          ? callFunctionLocally(body, node, target.declaration)
          : typedTable(body, target, node.arguments)) ?? callNamed(body, target, evaluate()),
    );
  }
  // The text is part of an error message in the app's memory, and a callee can be a whole function.
  const name = isJavaScript(callee) ? "the value" : callee.getText();
  const isMember =
    target === undefined && (ts.isPropertyAccessExpression(callee) || ts.isElementAccessExpression(callee));
  if (!isMember)
    return operand(body, node, (value) =>
      finish(
        () => callClosureLocally(body, node, value) ?? callValue(body, value, { given: evaluate() }, name),
      ),
    );
  if (ts.isPropertyAccessExpression(callee) && callee.expression.kind === ts.SyntaxKind.SuperKeyword) {
    const [method] = superMembers(body, callee);
    if (method === undefined || !ts.isMethodDeclaration(method)) {
      const inherited = readSuper(body, callee);
      return finish(() =>
        callValue(body, inherited, { receiver: readThis(body, node), given: evaluate() }, name),
      );
    }

    return finish(() => callDeclared(body, method, { receiver: readThis(body, node), given: evaluate() }));
  }
  return operand(body, callee, (object) => {
    const key =
      ts.isPropertyAccessExpression(callee) && !node.questionDotToken ? keyOf(callee.name) : undefined;
    refuseArrayMember(body, object, key);
    if (key !== undefined)
      return finish(
        () => callMethodLocally(body, node, object, key) ?? callMethod(body, object, key, evaluate, name),
      );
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
  assertInside(body, low32Of(index), `$.sizeOf(${codeAs(object, "reference")}) >> 1`);
  return typedValue(
    ofRange(0, 0xffff),
    `i32($.codeUnitAt(${codeAs(object, "reference")}, ${low32Of(index)}))`,
  );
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
  const owner = ts.findAncestor(node, ts.isClassLike) as ts.ClassLikeDeclaration;
  const receiver = readVariable(body, thisVariableOf(node));
  constructBase(body, owner, receiver, given);
  noteSuperCall(body, thisOwnerOf(node), receiver);
  initializeFields(body, owner, receiver);
  storeParameters(body, owner, receiver);
  return receiver;
}

/** Lowers the literals and the calls that create or take local objects (local-objects.ts). */
import ts from "typescript";
import { parametersOf, unwrapped } from "../../analyse/syntax.ts";
import { newArrayType } from "../../infer/array-families.ts";
import type { Body, Call } from "../../infer/body.ts";
import {
  createdMembersOf,
  entriesOf,
  hasLocalObjects,
  isOwn,
  type Members,
  usedMembersOf,
} from "../../infer/escapes.ts";
import { join, NEVER, NULLISH, ofShapes, without } from "../../infer/inferred.ts";
import type { LocalObject } from "../../infer/unit.ts";
import { NO_VALUE, typedValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { callDeclared, callUnit } from "../calls/calls.ts";
import { literalShape, lowerArguments } from "../objects/literals.ts";
import { memberOf } from "../objects/member-lookup.ts";
import { readMember } from "../objects/members.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { split, variantsOf } from "../operations/dispatch.ts";
import {
  loadMember,
  localObjectAt,
  type MemberValues,
  newLocalObject,
  realObjectFlag,
  resultMembersOf,
  storeMembers,
} from "../operations/local-objects.ts";
import { lowerCondition } from "./conditions.ts";

/** Whether `lowerMembers` can give a local object for an expression. */
export function mayBeLocal(body: Body, expression: ts.Expression): boolean {
  const node = unwrapped(expression);
  return (
    ts.isCallExpression(node) ||
    createdMembersOf(node) !== undefined ||
    localObjectAt(body, node) !== undefined
  );
}

/** Lowers an expression of which only some members are used. The result can be a real value too. */
export function lowerMembers(body: Body, expression: ts.Expression, wanted: Members): Value {
  const node = unwrapped(expression);
  const local = localObjectAt(body, node);
  if (local !== undefined) return { ...UNDEFINED_VALUE, members: loaded(body, local, wanted) };
  if (ts.isCallExpression(node)) body.wantedMembers.set(node, wanted);
  if (!body.isReachable || createdMembersOf(node)?.isList !== wanted.isList) {
    const value = body.expression(expression);
    body.wantedMembers.delete(node);
    return value;
  }
  const value = body.at(node, () =>
    ts.isConditionalExpression(node) ? lowerChoice(body, node, wanted) : lowerLiteral(body, node),
  );
  if (!body.isReachable) return NO_VALUE;
  body.noteObjects(node, value);
  return value;
}

/** Lowers what the current function returns. */
export function lowerResult(body: Body, expression: ts.Expression): Value {
  const members = resultMembersOf(body, body.unit.node);
  return members ? lowerMembers(body, expression, members) : body.expression(expression);
}

/** Returns how to evaluate the arguments of a call, if it passes or gets a local object. */
function planOf(body: Body, node: ts.CallExpression, callee: ts.Node): (() => Call) | undefined {
  const { world } = body;
  // Where `?.` can skip the call, its result meets undefined, and so must be a real value.
  if (ts.isOptionalChain(node) || node.arguments.some(ts.isSpreadElement) || !isOwn(world, callee))
    return undefined;
  const parameters = parametersOf(callee);
  const uses = node.arguments.map((argument, at) => {
    const parameter = parameters[at];
    if (parameter === undefined || parameter.dotDotDotToken || !mayBeLocal(body, argument)) return undefined;
    const used = usedMembersOf(world, parameter);
    return used && !body.isSet(realObjectFlag(world, parameter)) ? used : undefined;
  });
  const asked = body.wantedMembers.get(node);
  const wanted = asked && resultMembersOf(body, callee)?.isList === asked.isList ? asked : undefined;
  if (wanted === undefined && uses.every((used) => used === undefined)) return undefined;
  return () => ({
    wanted,
    given: node.arguments.map((argument, at) => {
      const used = uses[at];
      return used ? lowerMembers(body, argument, used) : body.expression(argument);
    }),
  });
}

/** Evaluates the arguments of a call whose callee is known, with or without local objects. */
export function evaluateCall(body: Body, node: ts.CallExpression, callee: ts.Node): Call {
  return planOf(body, node, callee)?.() ?? { given: lowerArguments(body, node.arguments) };
}

/** These three return undefined, and emit nothing, for a call without local objects. */
export function callFunctionLocally(body: Body, node: ts.CallExpression, callee: ts.Node): Value | undefined {
  const evaluate = mayInvolveLocals(body, node) ? planOf(body, node, callee) : undefined;
  return evaluate && callDeclared(body, callee, evaluate());
}

export function callClosureLocally(body: Body, node: ts.CallExpression, closure: Value): Value | undefined {
  const [only, ...others] = mayInvolveLocals(body, node) ? variantsOf(body, closure.type) : [];
  const isPlain =
    typeof only === "object" && only.kind === "closure" && !builtInOf(only) && others.length === 0;
  const unit = isPlain ? body.world.functionOf.get(only) : undefined;
  const evaluate = unit && planOf(body, node, unit.node);
  return unit && evaluate && callUnit(body, unit, { ...evaluate(), closure });
}

export function callMethodLocally(
  body: Body,
  node: ts.CallExpression,
  object: Value,
  key: string,
): Value | undefined {
  const variants = mayInvolveLocals(body, node) ? variantsOf(body, without(object.type, NULLISH)) : [];
  const [method, ...others] = new Set(
    variants.map((variant) => {
      const member = memberOf(body, variant, key);
      return member.kind === "method" ? member.declaration : undefined;
    }),
  );
  const evaluate = method && others.length === 0 ? planOf(body, node, method) : undefined;
  if (method === undefined || evaluate === undefined) return undefined;
  const receiver = split(
    body,
    object,
    { kinds: NULLISH },
    (absent) => readMember(body, absent, key),
    (one) => one,
  );
  return callDeclared(body, method, { ...evaluate(), receiver });
}

function mayInvolveLocals(body: Body, node: ts.CallExpression): boolean {
  return (
    hasLocalObjects(body.world) &&
    (body.wantedMembers.has(node) || node.arguments.some((argument) => mayBeLocal(body, argument)))
  );
}

/** The result has the type that the real object would have, because unsound-types.ts looks at that. */
function lowerLiteral(body: Body, node: ts.Expression): Value {
  const entries = entriesOf(node as ts.ObjectLiteralExpression | ts.ArrayLiteralExpression) ?? [];
  const members = new Map(entries.map(([key, value]) => [key, body.expression(value)]));
  const type = ts.isArrayLiteralExpression(node)
    ? newArrayType(body, members.size)
    : ofShapes(literalShape(body.world, [...members.keys()], "plain").bit);
  return { ...typedValue(type, "u32(0)"), members };
}

function lowerChoice(body: Body, node: ts.ConditionalExpression, wanted: Members): Value {
  const object = newLocalObject(body, node, wanted.keys);
  let type = NEVER;
  const way = (expression: ts.Expression) => (): void => {
    const value = lowerMembers(body, expression, wanted);
    type = join(type, value.type);
    if (value.members !== undefined) storeMembers(body, object, value.members);
  };
  body.branch(lowerCondition(body, node.condition), way(node.whenTrue), way(node.whenFalse));
  return { ...typedValue(type, "u32(0)"), members: loaded(body, object, wanted) };
}

function loaded(body: Body, object: LocalObject, { keys }: Members): MemberValues {
  return new Map(keys.map((key) => [key, loadMember(body, object, key)]));
}

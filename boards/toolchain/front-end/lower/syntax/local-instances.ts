/** Lowers the construction and the methods of instances that are local objects (class-escapes.ts). */
import type ts from "typescript";
import { keyOf, unwrapped } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { classAt, fieldKeysOf, localClassOf } from "../../infer/class-escapes.ts";
import { ofShapes } from "../../infer/inferred.ts";
import type { LocalObject } from "../../infer/unit.ts";
import { typedValue, type Value } from "../../infer/values.ts";
import { callDeclared } from "../calls/calls.ts";
import { classShape, construct } from "../objects/classes.ts";
import { lowerArguments } from "../objects/literals.ts";
import { memberOf } from "../objects/member-lookup.ts";
import { callGetter } from "../objects/members.ts";
import { needRealObject, newLocalObject, realObjectFlag, receiverFor } from "../operations/local-objects.ts";
import { evaluateCall } from "./local-uses.ts";

/** Lowers `const name = new Class(…)`. Returns false, and emits nothing, if the instance must be a real object. */
export function declareLocalInstance(body: Body, holder: ts.VariableDeclaration): boolean {
  const { world } = body;
  const owner = localClassOf(world, holder);
  if (owner === undefined || body.isSet(realObjectFlag(world, owner))) return false;
  const node = unwrapped(holder.initializer as ts.Expression) as ts.NewExpression;
  const object = newLocalObject(body, holder, fieldKeysOf(owner));
  body.at(node, () => {
    // unsound-types.ts looks at the type that the real object would have.
    body.noteObjects(node, typedValue(ofShapes(classShape(world, owner).bit), ""));
    construct(body, owner, receiverFor(object), lowerArguments(body, node.arguments ?? []));
  });
  body.localObjects.set(holder, object);
  return true;
}

/** Calls the getter that `access` names, or the method if there is a `call`. */
export function callLocalMember(
  body: Body,
  access: ts.PropertyAccessExpression,
  object: LocalObject,
  call?: ts.CallExpression,
): Value {
  const owner = classAt(body.world, access.expression) as ts.ClassDeclaration;
  const member = memberOf(body, classShape(body.world, owner), keyOf(access.name) as string);
  const receiver = receiverFor(object);
  if (member.kind === "accessor") return callGetter(body, member.declarations, receiver);
  // Other code may have replaced the method.
  if (member.kind !== "method" || call === undefined) return needRealObject(body, owner);
  return callDeclared(body, member.declaration, {
    ...evaluateCall(body, call, member.declaration),
    receiver,
  });
}

/** Lowers the construction and the methods of instances that are local objects (class-escapes.ts). */
import type ts from "typescript";
import type { Body } from "./body.ts";
import { callDeclared } from "./calls.ts";
import { classAt, fieldKeysOf, localClassOf } from "./class-escapes.ts";
import { classShape, construct } from "./classes.ts";
import { ofShapes } from "./inferred.ts";
import { lowerArguments } from "./literals.ts";
import { needRealObject, newLocalObject, realObjectFlag, receiverFor } from "./local-objects.ts";
import { evaluateCall } from "./local-uses.ts";
import { memberOf } from "./member-lookup.ts";
import { callGetter } from "./members.ts";
import { keyOf, unwrapped } from "./syntax.ts";
import type { LocalObject } from "./unit.ts";
import { typedValue, type Value } from "./values.ts";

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

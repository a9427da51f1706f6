/** Calls of the SDK's functions, constructors and methods, and its properties. */

import ts from "typescript";
import { nameOf, parametersOf } from "../../analyse/syntax.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { ofShapes, UNDEFINED } from "../../infer/inferred.ts";
import { bitsOf } from "../../infer/shapes.ts";
import { codeAs, numberValue, type Value } from "../../infer/values.ts";
import { relation } from "../operations/comparisons.ts";
import { ANY_STRING } from "../operations/conversions.ts";
import { split } from "../operations/dispatch.ts";
import { throwUnsupported } from "../operations/exceptions.ts";
import { callValue } from "./calls.ts";
import { type BoundCallback, bindCallback, ONCE, poolMemory } from "./sdk-callbacks.ts";
import { fromSdk, sdkName, sdkShape, toSdk } from "./sdk-values.ts";
import { makeRoomForSdk, requireSetup } from "./setup-calls.ts";

/** Each call of these adds a callback. Other methods replace the callback that they were given before. */
const ADDING_METHODS = new Set(["onEdge", "onLine", "onFrame"]);

/** These keep a buffer or string that they are given, so the collector must know the field that holds it. */
const KEPT_ARGUMENTS: Readonly<Record<string, { module: string; holder: string; field: string }>> = {
  "Uart.onFrame": { module: "uart", holder: "FrameReader", field: "frame" },
  "Nodes.add": { module: "placement", holder: "Nodes", field: "last" },
  onHostCall: { module: "host", holder: "Handler", field: "name" },
};
const SETUP_ONLY =
  /^(every\w*|on(Command|HostCall|TopicsReady)|subscribe|command(Argument|Text)|metric|shadow\w+|state(Bool|Number|Text)|stored|sendWithin|secondUart)$/;

/** `declaration` is the first of a function's overloads, which has all its parameters. */
export function callSdk(
  body: Body,
  declaration: ts.SignatureDeclaration,
  given: Arguments,
  receiver?: Value,
): Value {
  if ("packed" in given)
    return body.refuse("The SDK does not take spread arguments. Write each argument out.");
  const { parameters } = declaration;
  const name = nameOf(declaration);
  if (name === "toString" && receiver !== undefined)
    return body.allocate(ANY_STRING, `$.stringOfText(${receiverCode(body, declaration, receiver)})`);
  const values = given.slice(0, parameters.length);
  const last = values.at(-1);
  if (parameters.at(-1)?.name.getText() === "done" && values.length === parameters.length - 1)
    return callAsPromise(body, declaration, values, receiver);
  if (last !== undefined && last.type.kinds & UNDEFINED && parameters[values.length - 1]?.questionToken) {
    const before = values.slice(0, -1);
    const omitted = (): Value => callSdk(body, declaration, before, receiver);
    return split(body, last, { kinds: UNDEFINED }, omitted, (one) =>
      callSdk(body, declaration, [...before, one], receiver),
    );
  }
  const viewAt = values.findIndex(({ type }) =>
    body.world.shapes.in(type.shapes).some(({ viewOf }) => viewOf),
  );
  if (viewAt >= 0 && !name?.startsWith("on")) {
    // The SDK needs a typed array of its own, so it gets a copy of a view, which is written back afterwards.
    const callWith = (array: Value): Value =>
      callSdk(body, declaration, values.with(viewAt, array), receiver);
    const callWithCopy = (view: Value): Value => {
      const copy = body.method(view, "slice");
      const status = callWith(copy);
      body.method(view, "set", copy);
      return status;
    };
    return split(
      body,
      values[viewAt] as Value,
      { kinds: 0, shapes: bitsOf([...body.world.shapes.views.values()]) },
      callWithCopy,
      callWith,
    );
  }
  let entry: BoundCallback["entry"];
  const isOnce = name === "after" || parameters.at(-1)?.name.getText() === "done";
  const codes = values.map((argument, index) => {
    const { type, questionToken } = parameters[index] as ts.ParameterDeclaration;
    const missing = (): Value => throwUnsupported(body, "Only the last argument of the SDK can be undefined");
    const value = questionToken
      ? split(body, argument, { kinds: UNDEFINED }, missing, (one) => one)
      : argument;
    if (type === undefined || !body.isReachable) return "";
    if (!ts.isFunctionTypeNode(type)) return toSdk(body, value, type);
    const bound = bindCallback(
      body,
      value,
      type,
      isOnce ? ONCE : replacementKey(body, declaration, receiver),
    );
    entry = bound.entry;
    return bound.code;
  });
  const result = invoke(body, declaration, codes, receiver);
  if (isOnce && entry !== undefined)
    body.emit(`$.settleCallback(${entry.pool}, ${entry.index}, ${result.code});`);
  if (name === "cancel" && receiver === undefined && body.world.program.originOf(body.node) === "app")
    body.emit(`$.cancelCallback(${poolMemory(body.world, "() => void")}, ${codes[0]});`);
  return result;
}

export function readSdkProperty(body: Body, member: ts.ClassElement, receiver: Value): Value {
  const code = `${receiverCode(body, member, receiver)}.${nameOf(member)}`;
  return fromSdk(body, code, (member as ts.PropertyDeclaration).type);
}

export function writeSdkProperty(body: Body, member: ts.ClassElement, receiver: Value, value: Value): void {
  const type = ts.isSetAccessor(member)
    ? member.parameters[0]?.type
    : (member as ts.PropertyDeclaration).type;
  const code = toSdk(body, value, type as ts.TypeNode);
  body.emit(`${receiverCode(body, member, receiver)}.${nameOf(member)} = ${code};`);
}

function invoke(
  body: Body,
  declaration: ts.SignatureDeclaration,
  codes: readonly string[],
  receiver?: Value,
): Value {
  const { world } = body;
  const list = `(${codes.join(", ")})`;
  const isConstructor = ts.isConstructorDeclaration(declaration);
  const name = nameOf(declaration) ?? "";
  if (isConstructor || (receiver === undefined ? SETUP_ONLY.test(name) : ADDING_METHODS.has(name)))
    requireSetup(body);
  else if (name === "wakeBy") makeRoomForSdk(body);
  if (name.startsWith("powerDown")) body.set(world.powersDown);
  noteKeptArgument(body, receiver ? `${nameOf(declaration.parent)}.${name}` : name);
  if (mayCallBack(declaration)) body.noteCall("sdk");
  if (isConstructor) {
    const owner = declaration.parent as ts.ClassDeclaration;
    return body.compute(
      ofShapes(sdkShape(world, owner).bit),
      `changetype<u32>(new ${sdkName(world, owner)}${list})`,
    );
  }
  const callee = receiver
    ? `${receiverCode(body, declaration, receiver)}.${nameOf(declaration)}`
    : sdkName(world, declaration);
  const result = fromSdk(body, callee + list, declaration.type);
  body.forgetSite();
  return result;
}

function noteKeptArgument({ world }: Body, name: string): void {
  const kept = KEPT_ARGUMENTS[name];
  if (kept === undefined) return;
  const alias = `${kept.holder}$holder`;
  world.declarations.set(
    alias,
    `import { ${kept.holder} as ${alias} } from "tardigrade/firmware/sdk/${kept.module}";`,
  );
  world.roots.add(`$.visitSdkField(idof<${alias}>(), offsetof<${alias}>("${kept.field}"));`);
}

/** An object that takes a callback may call it from any of its methods. The SDK's functions do not. */
function mayCallBack({ parent }: ts.SignatureDeclaration): boolean {
  const parameters = ts.isClassDeclaration(parent) ? parent.members.flatMap(parametersOf) : [];
  return parameters.some(({ type }) => type !== undefined && ts.isFunctionTypeNode(type));
}

/** Without its `done` callback, a method returns a promise of the status. */
function callAsPromise(
  body: Body,
  declaration: ts.SignatureDeclaration,
  values: readonly Value[],
  receiver?: Value,
): Value {
  const promise = body.library("newPromise");
  const done = body.library("resolverOf", promise);
  const status = callSdk(body, declaration, [...values, done], receiver);
  body.branch(relation(body, "<", status, numberValue(0)), () => callValue(body, done, { given: [status] }));
  return promise;
}

function replacementKey(
  body: Body,
  declaration: ts.SignatureDeclaration,
  receiver: Value | undefined,
): string {
  const name = nameOf(declaration) ?? "";
  if (receiver === undefined) return name === "onShadow" ? "1" : "0";
  if (ADDING_METHODS.has(name)) return "0";
  const index = (declaration.parent as ts.ClassDeclaration).members.indexOf(declaration as ts.ClassElement);
  return body.isReachable ? `$.pairOf(${codeAs(receiver, "reference")}, ${index + 1})` : "0";
}

function receiverCode(body: Body, member: ts.Node, receiver: Value): string {
  return `changetype<${sdkName(body.world, member.parent)}>(${codeAs(receiver, "reference")})`;
}

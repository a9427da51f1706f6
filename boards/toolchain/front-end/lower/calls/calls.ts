/** Calls of the program's own functions, and functions as values. */

import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { runsOnce } from "../../analyse/scopes.ts";
import { commentOf, type FunctionNode, isResumable, nameOf, parametersOf } from "../../analyse/syntax.ts";
import type { Arguments, Body, Call } from "../../infer/body.ts";
import { passOnToCallee } from "../../infer/callers.ts";
import type { Callee } from "../../infer/code.ts";
import { noteBusyCall } from "../../infer/economy.ts";
import { returnedMembersOf } from "../../infer/escapes.ts";
import { isNever, representationOf, UNDEFINED } from "../../infer/inferred.ts";
import { noteLibraryCall, noteTaken } from "../../infer/risks.ts";
import type { Field, Shape } from "../../infer/shapes.ts";
import type { Slot } from "../../infer/slot.ts";
import type { Unit } from "../../infer/unit.ts";
import {
  codeAs,
  NO_VALUE,
  numberValue,
  simplified,
  typedValue,
  UNDEFINED_VALUE,
  type Value,
} from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { dispatch, split } from "../operations/dispatch.ts";
import { arrayOf, readElement } from "../operations/elements.ts";
import { propagate, resultType, throwError } from "../operations/exceptions.ts";
import {
  argumentCodes,
  realObjectFlag,
  receiverCodes,
  restAsMembers,
  takeChanges,
  takeResult,
} from "../operations/local-objects.ts";
import { addField, allocateObject, staticObject, storeCode } from "../operations/objects.ts";
import { noteCallSite, restoreSite } from "../operations/sites.ts";
import { capturedPart, enterScope, initializeVariable, variableOf } from "../operations/variables.ts";
import { versionFor } from "../operations/versions.ts";
import { requireSetup } from "./setup-calls.ts";

/** Returns the function for a declaration that captures nothing. Each `context` has a function of its own. */
export function unitOf(world: World, node: ts.Node, context: unknown = "plain"): Unit {
  return world.memo(node, context, () => world.newUnit(titleOf(node), node));
}

/**
 * Calls a function that is declared at the top level, or a method. A function of the library that is tagged
 * `@specialize` is compiled for each call, so that its callbacks and numbers do not mix with other callers'.
 * One of `tardigrade/app` that is tagged `@setup` declares something, which a callback must not do.
 */
export function callDeclared(body: Body, node: ts.Node, call: Call, context?: unknown): Value {
  const { world } = body;
  if (call.receiver?.local) return callUnit(body, unitOf(world, node, "local this"), call);
  if (passesThis(world, node, call.given)) {
    const values = call.given as readonly Value[];
    const count = parametersOf(node).length;
    const bind = (callback: Value): Value => body.method(callback, "bind", values[count] as Value);
    const bound = split(body, values[count - 1] as Value, { kinds: UNDEFINED }, (absent) => absent, bind);
    return callDeclared(body, node, { ...call, given: [...values.slice(0, count - 1), bound] }, context);
  }
  const isSpecialized = world.memo(
    node,
    "specialized",
    () => world.program.originOf(node) === "library" && commentOf(node).includes("@specialize"),
  );
  if (world.program.isAppApi(node) && commentOf(node).includes("@setup")) requireSetup(body);
  const place = (): unknown =>
    world.memo(
      world.memo(body.unit, body.node, () => ({})),
      context,
      () => ({}),
    );
  return callUnit(body, unitOf(world, node, isSpecialized ? place() : context), call);
}

/** In Node, these methods take one more argument, which becomes the `this` of their callback. */
function passesThis(world: World, node: ts.Node, given: Arguments): boolean {
  return (
    ts.isMethodDeclaration(node) &&
    "length" in given &&
    given.length > parametersOf(node).length &&
    world.program.originOf(node) === "library" &&
    /^(forEach|map|flatMap|filter|some|every|find\w*|from)$/.test(nameOf(node) ?? "")
  );
}

export function callUnit(
  body: Body,
  unit: Unit,
  { given, receiver = UNDEFINED_VALUE, closure, wanted }: Call,
): Value {
  const longer = longerVersionOf(body.world, unit.node, given);
  if (longer !== undefined) return callDeclared(body, longer, { given });
  const values = parametersOf(unit.node).map(
    (parameter, index) =>
      (parameter.dotDotDotToken && restAsMembers(body, parameter, given, index)) ??
      argumentAt(body, given, index, parameter),
  );
  if (body.world.scopes.argumentsOf(unit.node))
    values.push("packed" in given ? given.packed : arrayOf(body, given));
  if (!body.isReachable) return NO_VALUE;
  const version = versionFor(body.world, unit, values);
  noteLibraryCall(body, version, [
    receiver,
    ...values.flatMap((one) => [...(one.members?.values() ?? [one])]),
  ]);
  if (wanted === undefined && returnedMembersOf(body.world, unit.node))
    body.set(realObjectFlag(body.world, unit.node));
  const { local } = receiver;
  const codes = [
    ...(closure !== undefined && unit.captured.size > 0 ? [codeAs(closure, "reference")] : []),
    ...(local ? receiverCodes(body, version, local) : []),
    ...(!local && body.world.scopes.usesThis(unit.node) ? [body.codeFor(version.receiver, receiver)] : []),
    ...values.flatMap((value, index) => argumentCodes(body, version, index, value)),
    ...(isResumable(unit.node) ? ["u32(0)"] : []),
  ];
  const result = emitCall(body, version, codes);
  if (local && body.isReachable) takeChanges(body, version, local);
  if (body.world.program.originOf(unit.node) === "app")
    for (const source of [receiver, closure ?? UNDEFINED_VALUE]) noteTaken(body, source, result.type);
  return wanted && body.isReachable ? { ...result, members: takeResult(body, version, wanted) } : result;
}

/** The library has a second version of a function such as `setTimeout`, for calls with further arguments. */
function longerVersionOf({ program }: World, node: ts.Node, given: Arguments): ts.Node | undefined {
  const hasMore = "packed" in given || given.length > parametersOf(node).length;
  return hasMore && ts.isFunctionDeclaration(node) && program.originOf(node) === "library"
    ? program.libraryExport(`${nameOf(node)}WithMore`)
    : undefined;
}

/** Returns the slots of a function's parameters in the generated code, without the closure and the frame. */
export function parameterSlots(world: World, unit: Unit): readonly Slot[] {
  const receiver = world.scopes.usesThis(unit.node) ? [unit.receiver] : [];
  const length = parametersOf(unit.node).length + (world.scopes.argumentsOf(unit.node) ? 1 : 0);
  return [...receiver, ...Array.from({ length }, (_, index) => unit.parameter(index))];
}

export function emitCall(body: Body, unit: Unit, codes: readonly string[]): Value {
  if (!body.isReachable) return NO_VALUE;
  const { world } = body;
  world.reach(unit);
  body.unit.output.callees.add(unit);
  noteBusyCall(body, unit);
  passOnToCallee(body, unit);
  const isLibrary = world.program.originOf(unit.node) === "library";
  const savedSite = noteCallSite(body, unit);
  const call = `${unit.name}(${codes.join(", ")})`;
  const type = body.read(unit.result);
  let code = "";
  body.noteCall(unit.name as Callee);
  if (resultType(body, unit.result) === "void") body.emit(`${call};`);
  else code = body.temporary(representationOf(type), call);
  if (body.isSet(unit.marksSite)) body.forgetSite();
  if (isLibrary && isNever(type)) body.noteDeadEnd(unit);
  if (body.isSet(unit.throws)) body.branch(body.test(isNever(type) || "$.isThrown"), () => propagate(body));
  if (savedSite !== undefined) restoreSite(body, savedSite);
  return body.checked(simplified(typedValue(type, code)));
}

export function callValue(body: Body, callee: Value, call: Omit<Call, "closure">, name = "the value"): Value {
  return dispatch(body, callee, (variant) => {
    const provided = builtInOf(variant)?.call;
    if (provided !== undefined)
      return { key: variant, run: (closure) => provided(body, { ...call, closure }) };
    const unit =
      typeof variant !== "number" && variant.kind === "closure"
        ? body.world.functionOf.get(variant)
        : undefined;
    if (unit === undefined)
      return { key: "other", run: () => throwError(body, "TypeError", `${name} is not a function`) };
    return { key: unit, run: (closure) => callUnit(body, unit, { ...call, closure }) };
  });
}

/** Returns a top-level function or a method as a value. */
export function functionValue(world: World, unit: Unit): Value {
  return staticObject(world, closureShapeOf(world, unit));
}

export function createClosure(body: Body, node: FunctionNode): Value {
  const ownName = ts.isFunctionExpression(node) ? node.name : undefined;
  if (ownName === undefined || !body.world.scopes.isMentioned(ownName)) return newClosure(body, node);
  enterScope(body, [ownName]);
  const closure = newClosure(body, node);
  initializeVariable(body, ownName, closure);
  return closure;
}

function newClosure(body: Body, node: FunctionNode): Value {
  if (!body.isReachable) return NO_VALUE;
  const { world } = body;
  const unit = world.memo(node, body.unit, () => world.newUnit(titleOf(node), node, body.unit));
  const shape = closureShapeOf(world, unit);
  const variables = world.scopes.capturesOf(node).map((declaration) => variableOf(body, declaration));
  if (variables.length === 0 && (runsOnce(node) || isOnlyCalled(world, node)))
    return staticObject(world, shape);
  const closure = allocateObject(body, shape);
  for (const variable of variables) {
    const content = variable.cell === undefined ? variable.slot : "reference";
    if (!unit.captured.has(variable))
      unit.captured.set(variable, addField(world, shape, variable.name + shape.fields.size, { content }));
    const { representation, code } = capturedPart(body, variable);
    body.emit(storeCode(representation, closure.code, unit.captured.get(variable) as Field, code));
  }
  return closure;
}

function closureShapeOf(world: World, unit: Unit): Shape {
  unit.closure ??= world.shapes.add({ name: "Function", kind: "closure" });
  world.functionOf.set(unit.closure, unit);
  return unit.closure;
}

/** A function that is handed to the library or the SDK as a callback is never compared with another. */
function isOnlyCalled({ program }: World, node: FunctionNode): boolean {
  const call = node.parent;
  if (!ts.isCallExpression(call) || call.expression === node || isJavaScript(node)) return false;
  const signature = program.checker.getResolvedSignature(call)?.declaration;
  if (signature === undefined || program.originOf(signature) === "app") return false;
  const parameter = parametersOf(signature)[call.arguments.indexOf(node as ts.Expression)];
  return parameter?.type?.getText().includes("=>") ?? false;
}

export function argumentAt(
  body: Body,
  given: Arguments,
  index: number,
  parameter?: ts.ParameterDeclaration,
): Value {
  if (!("packed" in given))
    return parameter?.dotDotDotToken ? arrayOf(body, given.slice(index)) : (given[index] ?? UNDEFINED_VALUE);
  if (parameter?.dotDotDotToken)
    return index === 0 ? given.packed : body.method(given.packed, "slice", numberValue(index));
  return readElement(body, body.world.shapes.array, given.packed, numberValue(index));
}

function titleOf(node: ts.Node): string {
  if (ts.isSourceFile(node)) return "~start";
  if (ts.isClassLike(node)) return `${nameOf(node)}#constructor`;
  const name = ts.isConstructorDeclaration(node) ? "constructor" : nameOf(node)?.replace("#", "");
  return ts.isClassLike(node.parent) ? `${nameOf(node.parent)}#${name}` : (name ?? "~anonymous");
}

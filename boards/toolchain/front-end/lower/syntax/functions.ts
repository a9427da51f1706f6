/** Lowers a whole function: its parameters, its body and, for an async function, its promise. */

import ts from "typescript";
import { varsIn } from "../../analyse/hoisting.ts";
import { isJsonFile, withoutNamespaces } from "../../analyse/module-syntax.ts";
import { Refusal } from "../../analyse/problems.ts";
import {
  bindingsOf,
  type FunctionNode,
  implicitVariable,
  isAsync,
  isGenerator,
  isResumable,
  parametersOf,
} from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { representationOf } from "../../infer/inferred.ts";
import type { Slot } from "../../infer/slot.ts";
import { MACHINE_TYPES, simplified, typedValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import {
  baseNameOf,
  initializeFields,
  lowerInitializers,
  ownReceiver,
  storeParameters,
} from "../objects/classes.ts";
import { argumentsValue } from "../objects/imitations.ts";
import { enterModule } from "../objects/modules.ts";
import { caught, resultType } from "../operations/exceptions.ts";
import { declareLocalObject, declareLocalThis, passedMembersOf } from "../operations/local-objects.ts";
import { allocateObject } from "../operations/objects.ts";
import { keepingSite, takeCaller } from "../operations/sites.ts";
import { FRAME, frameShape } from "../operations/suspension.ts";
import { requireSupportedFunction } from "../operations/unsupported.ts";
import { CLOSURE, enterScope, initializeVariable } from "../operations/variables.ts";
import { emitReturn, lowerReturn } from "./exits.ts";
import { lowerGenerator } from "./generators.ts";
import { guarded } from "./guards.ts";
import { lowerResult } from "./local-uses.ts";
import { lowerScope } from "./statements.ts";
import { bind, withFallback } from "./targets.ts";

export function lowerFunction(body: Body): void {
  const { unit, world } = body;
  const { node } = unit;
  world.scopes.prepare(node);
  const { parameters } = unit.output;
  if (unit.captured.size > 0) parameters.set(CLOSURE, "reference");
  const passed = (name: string, slot: Slot): Value => {
    const type = body.read(slot);
    parameters.set(name, representationOf(type));
    return simplified(typedValue(type, name));
  };
  if (unit.hasLocalThis) declareLocalThis(body, passed);
  const receiver =
    !unit.hasLocalThis && world.scopes.usesThis(node) ? passed("$this", unit.receiver) : undefined;
  const given = parametersOf(node).map((_, index): Value => {
    const slots = passedMembersOf(body, unit, index);
    if (slots === undefined) return passed(`$p${index}`, unit.parameter(index));
    const members = [...slots].map(([key, slot], at) => [key, passed(`$p${index}$${at}`, slot)] as const);
    return { ...UNDEFINED_VALUE, members: new Map(members) };
  });
  const list = world.scopes.argumentsOf(node);
  const all = list && passed("$arguments", unit.parameter(given.length));
  const run = (): void => {
    requireSupportedFunction(body);
    if (receiver !== undefined) initializeVariable(body, implicitVariable(node, "this"), receiver);
    if (list && all) {
      enterScope(body, [list]);
      initializeVariable(body, list, argumentsValue(body, list, all));
    }
    lowerInside(body, given);
  };
  takeCaller(body);
  try {
    if (isAsync(node)) lowerAsync(body, run);
    else run();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    unit.output.problems.push(error.problem);
  }
  if (isResumable(node)) parameters.set(FRAME, "reference");
  const declared = [...parameters].map(([name, type]) => `${name}: ${MACHINE_TYPES[type]}`);
  unit.output.signature = `(${declared.join(", ")}): ${resultType(body, unit.result)}`;
}

function lowerInside(body: Body, given: readonly Value[]): void {
  const { node } = body.unit;
  if (ts.isSourceFile(node)) {
    enterModule(body, node);
    if (!isJsonFile(node)) lowerScope(body, node.statements.flatMap(withoutNamespaces));
  } else if (ts.isClassLike(node)) lowerInitializers(body, node);
  else {
    const parameters = parametersOf(node);
    // In a class without a base, the fields are set before the defaults of the parameters are evaluated.
    const owner = ts.isConstructorDeclaration(node) ? (node.parent as ts.ClassLikeDeclaration) : undefined;
    const root = owner && baseNameOf(owner) === undefined ? owner : undefined;
    if (root !== undefined) initializeFields(body, root, ownReceiver(body));
    enterScope(
      body,
      parameters.flatMap(({ name }) => bindingsOf(name)),
    );
    for (const [index, parameter] of parameters.entries())
      body.at(parameter.name, () => bindParameter(body, parameter, given[index] as Value));
    if (root !== undefined) storeParameters(body, root, ownReceiver(body));
    const code = (node as FunctionNode).body as ts.ConciseBody;
    const { world } = body;
    enterScope(
      body,
      world.memo(node, "vars", () =>
        varsIn(code).filter((one) => world.scopes.mainDeclarationOf(one) === one),
      ),
    );
    if (isGenerator(node)) lowerGenerator(body, () => lowerScope(body, (code as ts.Block).statements));
    else if (ts.isBlock(code)) lowerScope(body, code.statements);
    else body.at(code, () => lowerReturn(body, lowerResult(body, code)));
  }
  lowerReturn(body, UNDEFINED_VALUE);
}

function bindParameter(body: Body, parameter: ts.ParameterDeclaration, value: Value): void {
  const { name, initializer } = parameter;
  if (value.members === undefined) bind(body, name, withFallback(body, value, initializer));
  else if (!ts.isIdentifier(name)) bind(body, name, value);
  else declareLocalObject(body, parameter, [...value.members.keys()], value.members);
}

function lowerAsync(body: Body, run: () => void): void {
  body.set(body.world.catches);
  const promise = body.library("newPromise");
  if (!body.isReachable) return;
  body.promise = promise;
  body.write(body.unit.result, promise.type);
  body.emit(`${FRAME} = ${allocateObject(body, frameShape(body)).code};`);
  guarded(body, run, () => {
    const error = caught(body);
    keepingSite(body, () => body.library("rejectPromise", promise, error));
    emitReturn(body, promise);
  });
}

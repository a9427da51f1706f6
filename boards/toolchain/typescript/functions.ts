/** Lowers a whole function: its parameters, its body and, for an async function, its promise. */
import ts from "typescript";
import type { Body } from "./body.ts";
import { baseClassOf, initializeFields, lowerInitializers, storeParameters } from "./classes.ts";
import { caught, resultType } from "./exceptions.ts";
import { emitReturn, guarded, lowerReturn } from "./exits.ts";
import { representationOf } from "./inferred.ts";
import { allocateObject } from "./objects.ts";
import { Refusal } from "./problems.ts";
import type { Slot } from "./slot.ts";
import { lowerScope } from "./statements.ts";
import { FRAME, frameShape } from "./suspension.ts";
import { bindingsOf, type FunctionNode, isAsync, parametersOf } from "./syntax.ts";
import { bind, withFallback } from "./targets.ts";
import { MACHINE_TYPES, simplified, typedValue, UNDEFINED_VALUE, type Value } from "./values.ts";
import { CLOSURE, enterScope, initializeVariable, readVariable } from "./variables.ts";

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
  const receiver = world.scopes.usesThis(node) ? passed("$this", unit.receiver) : undefined;
  const given = parametersOf(node).map((_, index) => passed(`$p${index}`, unit.parameter(index)));
  const run = (): void => {
    if (receiver !== undefined) initializeVariable(body, node, receiver);
    lowerInside(body, given);
  };
  try {
    if (isAsync(node)) lowerAsync(body, run);
    else run();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    unit.output.problems.push(error.problem);
  }
  if (isAsync(node)) parameters.set(FRAME, "reference");
  const list = [...parameters].map(([name, type]) => `${name}: ${MACHINE_TYPES[type]}`);
  unit.output.signature = `(${list.join(", ")}): ${resultType(body, unit.result)}`;
}

function lowerInside(body: Body, given: readonly Value[]): void {
  const { node } = body.unit;
  if (ts.isSourceFile(node)) lowerScope(body, node.statements);
  else if (ts.isClassDeclaration(node)) lowerInitializers(body, node);
  else {
    const parameters = parametersOf(node);
    // In a class without a base, the fields are set before the defaults of the parameters are evaluated.
    const owner = ts.isConstructorDeclaration(node) ? (node.parent as ts.ClassDeclaration) : undefined;
    const root = owner && baseClassOf(body.world, owner) === undefined ? owner : undefined;
    if (root !== undefined) initializeFields(body, root, readVariable(body, node));
    enterScope(
      body,
      parameters.flatMap(({ name }) => bindingsOf(name)),
    );
    for (const [index, { name, initializer }] of parameters.entries())
      body.at(name, () => bind(body, name, withFallback(body, given[index] as Value, initializer)));
    if (root !== undefined) storeParameters(body, root, readVariable(body, node));
    const code = (node as FunctionNode).body as ts.ConciseBody;
    if (ts.isBlock(code)) lowerScope(body, code.statements);
    else body.at(code, () => lowerReturn(body, body.expression(code)));
  }
  lowerReturn(body, UNDEFINED_VALUE);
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
    // Lowered as part of the library, the call keeps the line at which the exception arose.
    body.at(body.world.program.library[0] as ts.Node, () => body.library("rejectPromise", promise, error));
    emitReturn(body, promise);
  });
}

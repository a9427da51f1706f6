/** Generator functions. They suspend as async functions do, and library/generator.ts continues them. */

import type ts from "typescript";
import { type Body, negated } from "../../infer/body.ts";
import { UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { truthOf } from "../operations/conversions.ts";
import { caught, throwValue } from "../operations/exceptions.ts";
import { allocateObject } from "../operations/objects.ts";
import { keepingSite, saveSite } from "../operations/sites.ts";
import { FRAME, frameShape } from "../operations/suspension.ts";
import { lowerReturn } from "./exits.ts";
import { guarded } from "./guards.ts";

/** Lowers what follows the parameters. The first call only creates the generator. */
export function lowerGenerator(body: Body, lowerCode: () => void): void {
  const frame = allocateObject(body, frameShape(body));
  body.emit(`${FRAME} = ${frame.code};`);
  const generator = body.library("GeneratorCursor", frame);
  if (!body.isReachable) return;
  body.generator = generator;
  body.write(body.unit.result, generator.type);
  const run = (): void => {
    suspend(body, generator);
    takeInput(body, generator);
    lowerCode();
  };
  guarded(body, run, () => {
    const site = saveSite(body);
    const error = caught(body);
    keepingSite(body, () => body.library("finishGenerator", generator, UNDEFINED_VALUE));
    if (body.isReachable) throwValue(body, error, site);
  });
}

export function lowerYield(body: Body, node: ts.YieldExpression): Value {
  const generator = body.generator as Value;
  const value = node.expression ? body.expression(node.expression) : UNDEFINED_VALUE;
  if (node.asteriskToken === undefined) {
    body.library("yieldValue", generator, value);
    suspend(body, generator);
    return takeInput(body, generator);
  }
  const inner = body.library("beginDelegation", generator, value);
  body.enclose("loop", (exit) => {
    body.branch(negated(truthOf(body, body.library("delegate", generator, inner))), () => body.jump(exit));
    suspend(body, generator);
  });
  return takeInput(body, generator);
}

function suspend(body: Body, generator: Value): void {
  body.add({ kind: "suspend", reads: [generator.code, FRAME], node: body.node });
  body.forgetSite();
}

/** Does what the call of `next`, `return` or `throw` has asked for. */
function takeInput(body: Body, generator: Value): Value {
  const input = body.library("inputOf", generator);
  body.branch(truthOf(body, body.library("isReturning", generator)), () => lowerReturn(body, input));
  return input;
}

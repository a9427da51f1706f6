/**
 * `await`. An async function saves its live locals in a *frame* on the heap and returns. To continue, it is
 * called again with that frame, and runs from its start to the `await` without executing anything: while
 * `$state` is the number of an `await`, every statement that does not contain that `await` is skipped.
 */

import type ts from "typescript";
import type { Body } from "../../infer/body.ts";
import { childrenOf, flattened, type Statement } from "../../infer/code.ts";
import { ofShapes } from "../../infer/inferred.ts";
import { Locals } from "../../infer/liveness.ts";
import type { Shape } from "../../infer/shapes.ts";
import type { Unit } from "../../infer/unit.ts";
import { typedValue, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { addField, loadCode, storeCode } from "./objects.ts";

/** The last parameter of an async function. It is 0 in the first call. */
export const FRAME = "$frame";
const STATE = "$state";

export function frameShape({ world, unit }: Body): Shape {
  unit.frame ??= world.shapes.add({ name: `frame of ${unit.title}`, kind: "internal" });
  world.functionOf.set(unit.frame, unit);
  return unit.frame;
}

export function lowerAwait(body: Body, value: Value): Value {
  const promise = body.library("promiseOf", value);
  body.library("suspendOn", promise, typedValue(ofShapes(frameShape(body).bit), FRAME));
  body.add({ kind: "suspend", reads: [body.promise?.code as string, FRAME], node: body.node });
  body.hasAwaited = true;
  body.forgetSite();
  return body.library("outcomeOf", promise);
}

/** Rewrites the statements of an async function, whose frames have this shape. */
export function makeResumable(world: World, { output, node }: Unit, shape: Shape): void {
  const stateField = shape.fields.get(STATE) ?? addField(world, shape, STATE, { content: "i32" });
  const locals = new Locals([...output.parameters, ...output.locals].filter(([name]) => name !== FRAME));
  const live = locals.liveAfter(output.statements);
  const awaits: readonly Statement[] = flattened(output.statements).filter(({ kind }) => kind === "suspend");
  const line = (text: string, node: ts.Node): Statement => ({ kind: "line", text, node });
  const when = (node: ts.Node, test: string, yes: Statement[], no: Statement[] = []): Statement => ({
    kind: "if",
    test,
    yes,
    no,
    node,
  });
  const numbersIn = (statement: Statement): readonly number[] =>
    statement.kind === "suspend" ? [awaits.indexOf(statement) + 1] : childrenOf(statement).flatMap(numbersIn);
  const isIn = (numbers: readonly number[]): string =>
    numbers.length === 0 ? "false" : `(${STATE} >= ${numbers[0]} && ${STATE} <= ${numbers.at(-1)})`;

  const suspend = (statement: Statement, promise: string): Statement => {
    const saved = locals.in(live.get(statement) ?? 0n).map(({ name, representation: type }, at, all) => {
      // All awaits of a function share the fields of each representation.
      const key = `${type} ${all.slice(0, at).filter((one) => one.representation === type).length}`;
      return { name, type, field: shape.fields.get(key) ?? addField(world, shape, key, { content: type }) };
    });
    const leave = [
      ...saved.map(({ name, type, field }) => storeCode(type, FRAME, field, name)),
      storeCode("i32", FRAME, stateField, `${numbersIn(statement)[0]}`),
      `return ${promise};`,
    ];
    const restore = saved.map(({ name, type, field }) => `${name} = ${loadCode(type, FRAME, field)};`);
    const resume = [...restore, `$.clearFrame(${FRAME});`, `${STATE} = 0;`];
    const lines = (texts: readonly string[]): Statement[] => texts.map((text) => line(text, statement.node));
    return when(statement.node, `(${STATE} == 0)`, lines(leave), lines(resume));
  };
  const rewrite = (statement: Statement): Statement => {
    if (statement.kind === "if") {
      const test = `(${STATE} == 0 ? ${statement.test} : ${isIn(statement.yes.flatMap(numbersIn))})`;
      return { ...statement, test, yes: rewriteAll(statement.yes), no: rewriteAll(statement.no) };
    }
    if (statement.kind === "suspend") return suspend(statement, statement.reads[0]);
    return "body" in statement ? { ...statement, body: rewriteAll(statement.body) } : statement;
  };
  const rewriteAll = (statements: readonly Statement[]): Statement[] => {
    const index = statements.findIndex((statement) => numbersIn(statement).length > 0);
    const found = statements[index];
    if (found === undefined) return [...statements];
    const skipped = index === 0 ? [] : [when(found.node, `(${STATE} == 0)`, statements.slice(0, index))];
    const guarded = when(found.node, `(${STATE} <= ${numbersIn(found).at(-1)})`, [rewrite(found)]);
    return [...skipped, guarded, ...rewriteAll(statements.slice(index + 1))];
  };
  const resume = when(node, `(${FRAME} != 0)`, [
    line(`${STATE} = ${loadCode("i32", FRAME, stateField)};`, node),
  ]);
  output.statements = [resume, ...rewriteAll(output.statements)];
  output.locals.set(STATE, "i32");
}

/**
 * `await`. An async function saves its live locals in a *frame* on the heap and returns. To continue, it is
 * called again with that frame, and runs from its start to the `await` without executing anything: while
 * `$state` is the number of an `await`, every statement that does not contain that `await` is skipped.
 */
import type { Body } from "./body.ts";
import { childrenOf, type Statement } from "./code.ts";
import { ofShapes, type Representation } from "./inferred.ts";
import { addField, loadCode, storeCode } from "./objects.ts";
import type { Field, Shape } from "./shapes.ts";
import { typedValue, type Value } from "./values.ts";

/** The last parameter of an async function. It is 0 in the first call. */
export const FRAME = "$frame";
const STATE = "$state";

/** The first and the last position at which something occurs, counted in statements. */
interface Span {
  first: number;
  last: number;
}

export function frameShape({ world, unit }: Body): Shape {
  unit.frame ??= world.shapes.add({ name: `frame of ${unit.title}`, kind: "internal" });
  world.functionOf.set(unit.frame, unit);
  return unit.frame;
}

export function lowerAwait(body: Body, value: Value): Value {
  const promise = body.library("promiseOf", value);
  body.library("suspendOn", promise, typedValue(ofShapes(frameShape(body).bit), FRAME));
  body.add({ kind: "suspend", node: body.node });
  body.forgetSite();
  return body.library("outcomeOf", promise);
}

/**
 * Rewrites the statements of an async function. `parameters` are its locals that hold a value at the start.
 */
export function makeResumable(body: Body, parameters: ReadonlyMap<string, Representation>): void {
  const { output, node } = body.unit;
  const shape = frameShape(body);
  shape.fields.clear();
  const stateField = addField(body.world, shape, STATE, { content: "i32" });
  const locals = new Map([...parameters, ...output.locals]);
  const { spans, awaits } = survey(output.statements, [...parameters.keys()]);
  // Every `await` returns the function's promise.
  spans.set(body.promise?.code as string, { first: 0, last: Infinity });
  const line = (text: string): Statement => ({ kind: "line", text, node });
  const when = (test: string, yes: Statement[], no: Statement[] = []): Statement => ({
    kind: "if",
    test,
    yes,
    no,
    node,
  });
  const numbersIn = (statement: Statement): readonly number[] =>
    statement.kind === "suspend"
      ? [[...awaits.keys()].indexOf(statement) + 1]
      : childrenOf(statement).flatMap(numbersIn);
  const isIn = (numbers: readonly number[]): string =>
    numbers.length === 0 ? "false" : `(${STATE} >= ${numbers[0]} && ${STATE} <= ${numbers.at(-1)})`;

  const suspend = (statement: Statement): Statement => {
    const at = awaits.get(statement) as number;
    const saved = [...locals].filter(
      ([name]) => (spans.get(name)?.first ?? at) < at && (spans.get(name)?.last ?? at) > at,
    );
    const fieldOf = (name: string, content: Representation): Field =>
      shape.fields.get(name) ?? addField(body.world, shape, name, { content });
    const save = saved.map(([name, type]) => line(storeCode(type, FRAME, fieldOf(name, type), name)));
    const restore = saved.map(([name, type]) =>
      line(`${name} = ${loadCode(type, FRAME, fieldOf(name, type))};`),
    );
    const leave = [
      line(storeCode("i32", FRAME, stateField, `${numbersIn(statement)[0]}`)),
      line(`return ${body.promise?.code};`),
    ];
    return when(`(${STATE} == 0)`, [...save, ...leave], [...restore, line(`${STATE} = 0;`)]);
  };
  const rewrite = (statement: Statement): Statement => {
    if (statement.kind === "if") {
      const test = `(${STATE} == 0 ? ${statement.test} : ${isIn(statement.yes.flatMap(numbersIn))})`;
      return { ...statement, test, yes: rewriteAll(statement.yes), no: rewriteAll(statement.no) };
    }
    return statement.kind === "block" || statement.kind === "loop"
      ? { ...statement, body: rewriteAll(statement.body) }
      : suspend(statement);
  };
  const rewriteAll = (statements: readonly Statement[]): Statement[] => {
    const index = statements.findIndex((statement) => numbersIn(statement).length > 0);
    const found = statements[index];
    if (found === undefined) return [...statements];
    const skipped = index === 0 ? [] : [when(`(${STATE} == 0)`, statements.slice(0, index))];
    const guarded = when(`(${STATE} <= ${numbersIn(found).at(-1)})`, [rewrite(found)]);
    return [...skipped, guarded, ...rewriteAll(statements.slice(index + 1))];
  };
  const resume = when(`(${FRAME} != 0)`, [line(`${STATE} = ${loadCode("i32", FRAME, stateField)};`)]);
  output.statements = [resume, ...rewriteAll(output.statements)];
  output.locals.set(STATE, "i32");
}

/** Finds where each local is in use, and where each `await` is. */
function survey(
  statements: readonly Statement[],
  parameters: readonly string[],
): { spans: Map<string, Span>; awaits: Map<Statement, number> } {
  const spans = new Map<string, Span>(parameters.map((name) => [name, { first: 0, last: 0 }]));
  const awaits = new Map<Statement, number>();
  let position = 0;
  const visit = (statement: Statement): void => {
    const start = ++position;
    if (statement.kind === "suspend") awaits.set(statement, start);
    const text = statement.kind === "line" ? statement.text : statement.kind === "if" ? statement.test : "";
    for (const name of text.match(/[\w$]+/g) ?? [])
      spans.set(name, { first: spans.get(name)?.first ?? start, last: start });
    for (const child of childrenOf(statement)) visit(child);
    if (statement.kind !== "loop") return;
    // What comes from before a loop and is used inside it is needed again in the next turn.
    position += 1;
    for (const span of spans.values()) if (span.first < start && span.last > start) span.last = position;
  };
  for (const statement of statements) visit(statement);
  return { spans, awaits };
}

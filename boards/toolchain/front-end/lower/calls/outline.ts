/** Functions that the front end makes up, for code that many places share or that calls itself. */

import type ts from "typescript";
import { problemAt, Refusal } from "../../analyse/problems.ts";
import { type Body, GENERATED } from "../../infer/body.ts";
import { MACHINE_TYPES, NO_VALUE, simplified, typedValue, type Value } from "../../infer/values.ts";
import { resultType } from "../operations/exceptions.ts";
import { emitCall } from "./calls.ts";

/**
 * Calls the function that `subject` and `name` identify. `lower` gives its code. It must use only the body
 * and the values that it receives, and not those of the caller.
 */
export function callOutlined<const Values extends readonly Value[]>(
  body: Body,
  subject: unknown,
  name: string,
  values: Values,
  lower: (inner: Body, ...values: Values) => Value,
): Value {
  if (!body.isReachable) return NO_VALUE;
  const { world, node } = body;
  const unit = world.memo(subject, `outlined ${name}`, () => {
    const made = world.newUnit(`~lib/${name.replace(/\W/g, "_")}`, world.program.library[0] as ts.Node);
    GENERATED.set(made, (inner) => {
      try {
        lowerGenerated(inner, values.length, (given) => lower(inner, ...(given as Values)));
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        made.output.problems.push(problemAt(node, error.message));
      }
    });
    return made;
  });
  return emitCall(
    body,
    unit,
    values.map((value, index) => body.codeFor(unit.parameter(index), value)),
  );
}

/** Lowers a function without source, which has `count` parameters and returns what `lower` gives. */
export function lowerGenerated(body: Body, count: number, lower: (given: readonly Value[]) => Value): void {
  const { unit } = body;
  const given = Array.from({ length: count }, (_, index) =>
    typedValue(body.read(unit.parameter(index)), `$p${index}`),
  );
  for (const { code, representation } of given) unit.output.parameters.set(code, representation);
  const code = body.codeFor(unit.result, lower(given.map(simplified)));
  const type = resultType(body, unit.result);
  const list = given.map((value) => `${value.code}: ${MACHINE_TYPES[value.representation]}`);
  unit.output.signature = `(${list.join(", ")}): ${type}`;
  body.end(type === "void" ? "return;" : `return ${code};`);
}

/** Says in words why a request does not match its schema, in the same way for HTTP and MQTT. */

import type { TSchema } from "typebox";
import { Value } from "typebox/value";
import { nearest } from "../../../protocols/nearest.ts";
import { PATTERN_WORDS } from "../../io/yaml/schema-parts.ts";

/** Problems named in one answer. */
const PROBLEMS_MAX = 5;
const A_VALUE = "a boolean, a number or a short string";

/** `part` names what was checked, such as "body". Each problem begins with it. */
export function problemsOf(schema: TSchema, value: unknown, part: string): string {
  const problems = new Set<string>();
  const errors = Value.Errors(schema, value);
  for (const problem of errors) {
    // Where any name is allowed, a value of the wrong type has a problem of its own.
    const inside = `${problem.schemaPath}/additionalProperties`;
    if (
      problem.keyword === "additionalProperties" &&
      errors.some(({ keyword, schemaPath }) => keyword !== "boolean" && schemaPath.startsWith(inside))
    )
      continue;
    // Branches of a union, and the schema `false` that stands for a forbidden key, are told by their parent.
    if (problem.keyword === "boolean" || problem.schemaPath.includes("/anyOf/")) continue;
    problems.add(sentence(problem, part, schema));
    if (problems.size === PROBLEMS_MAX) break;
  }
  // The library stops after eight errors, which may all be branches of one union.
  return [...problems].join("; ") || `${part}${errors[0]?.instancePath ?? ""}: must be ${A_VALUE}`;
}

type Problem = ReturnType<typeof Value.Errors>[number];

function sentence(problem: Problem, part: string, schema: TSchema): string {
  const where = part + problem.instancePath;
  const params = problem.params as {
    additionalProperties?: unknown;
    requiredProperties?: unknown;
    allowedValues?: unknown;
    pattern?: unknown;
  };
  switch (problem.keyword) {
    case "additionalProperties":
      return `${where}: unknown ${unknownFields(params.additionalProperties as string[], problem, schema)}`;
    case "required":
      return `${where}: ${quote(params.requiredProperties)} is missing`;
    case "enum":
      return `${where}: must be one of ${quote(params.allowedValues)}`;
    case "pattern": {
      // People type what a body has, as in the preview of a rule.
      if (part !== "body") return `${where}: ${problem.message}`;
      const words = PATTERN_WORDS[String(params.pattern)];
      return `${where}: ${words ? `must be ${words}` : "has a character or a length that is not allowed"}`;
    }
    case "anyOf":
      return `${where}: must be ${isSwitch(problem) ? "true, false or null" : A_VALUE}`;
    default:
      return `${where}: ${problem.message}`;
  }
}

function unknownFields(names: readonly string[], { schemaPath }: Problem, schema: TSchema): string {
  const known = Object.keys(Value.Pointer.Get(schema, `${schemaPath.slice(1)}/properties`) ?? {});
  const named = names.slice(0, PROBLEMS_MAX).map((name) => {
    const meant = nearest(name, known);
    return meant === undefined ? quote(name) : `${quote(name)} (did you mean "${meant}"?)`;
  });
  return named.join(", ");
}

/** The requests have two kinds of union: the value of a shadow or an argument, and the field `enabled`. */
function isSwitch({ schemaPath }: Problem): boolean {
  return schemaPath.endsWith("/properties/enabled");
}

function quote(names: unknown): string {
  const list = Array.isArray(names) ? names : [names];
  return list
    .slice(0, PROBLEMS_MAX)
    .map((name) => JSON.stringify(String(name).slice(0, 40)))
    .join(", ");
}

/**
 * Checks inputs against their schemas by typebox, in place of fastify's ajv set-up, which drops unknown keys
 * in silence and turns "1" into 1 inside bodies. Here text becomes a number only where HTTP knows nothing but
 * text (query, parameters).
 */
import { type TSchema, Type } from "typebox";
import { Compile } from "typebox/compile";
import { Value } from "typebox/value";
import { requestError } from "../../protocols/error.ts";
import { problemsOf } from "../model/operations/problems.ts";

export type HttpPart = "body" | "querystring" | "params" | "headers";

export function validatorOf(
  schema: TSchema,
  part: HttpPart,
): (input: unknown) => { value: unknown } | { error: Error } {
  // Most routes are never used on a given gateway, and a compiled check takes memory.
  let compiled: ReturnType<typeof Compile> | undefined;
  return (input) => {
    compiled ??= Compile(schema);
    const value = part === "querystring" ? Value.Convert(schema, Value.Default(schema, input ?? {})) : input;
    // A route without fields needs no body.
    if (
      (value ?? undefined) === undefined &&
      Type.IsObject(schema) &&
      Object.keys(schema.properties).length === 0
    )
      return { value: {} };
    if (compiled.Check(value)) return { value };
    return { error: requestError(problemsOf(schema, value, part)) };
  };
}

/** Given at the start, so that fastify does not load its own, Ajv and fast-json-stringify. */
export const COMPILERS = {
  buildValidator: () => (route: { readonly schema: TSchema; readonly httpPart?: HttpPart }) =>
    validatorOf(route.schema, route.httpPart ?? "body"),
  // The response schemas are documentation: a field that they lack is not worth losing.
  buildSerializer: () => () => (value: unknown) => JSON.stringify(value),
};

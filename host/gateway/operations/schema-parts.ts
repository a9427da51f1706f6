/** What the schemas of requests and answers are made of. */
import { type TSchema, Type } from "typebox";
import { LIMITS, SEVERITIES } from "../../../protocols/table.ts";

export const closed = { additionalProperties: false } as const;
export const TimeMs = (description: string) => Type.Number({ description: `${description}, ms since 1970` });
export const list = <T extends TSchema>(name: string, of: T, options: { readonly title: string }) =>
  Type.Object({ [name]: Type.Array(of) }, options);
export const oneOf = <const T extends readonly string[]>(values: T) =>
  Type.Unsafe<T[number]>({ type: "string", enum: [...values] });
export const Count = Type.Integer({ minimum: 0 });
export const Severity = oneOf(SEVERITIES);
export const ShadowValue = Type.Union([
  Type.Boolean(),
  Type.Number(),
  Type.String({ maxLength: LIMITS.TEXT_VALUE_BYTES_MAX }),
]);

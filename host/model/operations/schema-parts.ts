/** What the schemas of requests and answers are made of. */
import { type Static, type TObject, type TProperties, type TSchema, Type } from "typebox";
import { LIMITS, SEVERITIES } from "../../../protocols/table.ts";

/** A tag as it is typed, with blanks around it. */
export const TAG_CHARS_MAX = 64;

export const closed = { additionalProperties: false } as const;
/** An input. It refuses unknown fields, because a request that ignores one does not do what was meant. */
export const fields = <T extends TProperties>(properties: T): TObject<T> => Type.Object(properties, closed);
export const TimeMs = (description: string) => Type.Number({ description: `${description}, ms since 1970` });
export const oneOf = <const T extends readonly string[]>(values: T) =>
  Type.Unsafe<T[number]>({ type: "string", enum: [...values] });
export const Count = Type.Integer({ minimum: 0 });
export const Severity = oneOf(SEVERITIES);
export const ShadowValue = Type.Union([
  Type.Boolean(),
  Type.Number(),
  Type.String({ maxLength: LIMITS.TEXT_VALUE_BYTES_MAX }),
]);

export const Word = Type.String({ minLength: 1, maxLength: 128 });
export const OptionalWord = Type.Optional(Word);
/** Null stands for the default, as many JSON libraries write a value that was not set. */
export const OptionalAmount = Type.Optional(
  Type.Unsafe<number | null>({ type: ["number", "null"], minimum: 0 }),
);
export const DeviceId = Type.String({
  pattern: "^[a-z0-9][a-z0-9-]{0,30}$",
  maxLength: LIMITS.DEVICE_ID_BYTES_MAX,
  description: "Device id",
});
export const Tag = Type.String({
  minLength: 1,
  maxLength: TAG_CHARS_MAX,
  description: "Tag that selects the devices",
});
export const NoFields = fields({});
export const OfDevice = fields({ device: Word });
export const Nothing = Type.Object({}, { ...closed, description: "The request succeeded." });

/** A value of any length. The shadow or the command checks the length, and its message gives a remedy. */
export const AnyValue = Type.Union([Type.Boolean(), Type.Number(), Type.String()]);
export const valuesByName = <T extends TSchema>(value: T) =>
  Type.Unsafe<Record<string, Static<T>>>({ type: "object", additionalProperties: value });
/** The same with the limits of the device protocol, so that OpenAPI states them. */
export const limitedValuesByName = <T extends TSchema>(value: T, countMax: number) =>
  Type.Unsafe<Record<string, Static<T>>>({
    type: "object",
    patternProperties: { [`^[^\\u0000]{1,${LIMITS.NAME_BYTES_MAX}}$`]: value },
    additionalProperties: false,
    maxProperties: countMax,
  });

/** Spread this into a route whose output is a list. HTTP answers with an object that has it under `name`. */
export function listedAs(
  name: string,
  item: TSchema,
  title?: string,
): { readonly response: TSchema; toResponse(list: unknown): unknown } {
  return {
    response: Type.Object({ [name]: Type.Array(item) }, title === undefined ? {} : { title }),
    toResponse: (list) => ({ [name]: list }),
  };
}

/** The schemas of commands. */

import { type Static, type TObject, Type } from "typebox";
import { LIMITS } from "../../../protocols/table.ts";
import {
  AnyValue,
  Count,
  limitedValuesByName,
  OptionalAmount,
  OptionalWord,
  oneOf,
  ShadowValue,
  TimeMs,
  valuesByName,
  Word,
} from "../operations/schema-parts.ts";
import { COMMAND_TIMEOUT_MS_MAX, type CommandRequest } from "../service/commands.ts";

export const Command = Type.Object(
  {
    device: Type.String(),
    id: Count,
    name: Type.String(),
    state: oneOf(["sent", "acked", "failed", "timeout"]),
    code: Type.Optional(Type.String()),
    result: Type.Optional(ShadowValue),
    percent: Type.Optional(Type.Integer({ description: "The progress that the device last reported" })),
    reason: Type.Optional(Type.String({ description: "Why the device has refused the command" })),
    sentMs: TimeMs("When the command was sent"),
    endedMs: Type.Optional(TimeMs("When the command ended")),
  },
  { title: "Command" },
);

const Traceparent = Type.Optional(
  Type.String({ description: "W3C trace context that the command's span joins" }),
);

export const COMMAND_FIELDS = {
  name: Word,
  args: Type.Optional(valuesByName(AnyValue)),
  timeoutMs: OptionalAmount,
  idempotencyKey: OptionalWord,
  traceparent: Traceparent,
} as const;

/** What the routes that send a command have in common. */
export const COMMAND_ROUTE = {
  method: "POST",
  without: ["idempotencyKey"],
  fields: {
    name: Type.String({ minLength: 1, maxLength: LIMITS.NAME_BYTES_MAX }),
    args: Type.Optional(limitedValuesByName(ShadowValue, LIMITS.COMMAND_ARGS_MAX)),
    timeoutMs: Type.Optional(Type.Integer({ minimum: 100, maximum: COMMAND_TIMEOUT_MS_MAX })),
    traceparent: Traceparent,
    "idempotency-key": Type.Optional(
      Type.String({
        pattern: "^[ -~]{1,128}$",
        description: "Requests with the same key run the command only once, and get the same response",
      }),
    ),
  },
  headers: ["idempotency-key", "traceparent"],
} as const;

/** Makes an input from the fields of such a route. */
export function withIdempotencyKey<Given extends { readonly "idempotency-key"?: string }>({
  "idempotency-key": idempotencyKey,
  ...rest
}: Given): Omit<Given, "idempotency-key"> & { readonly idempotencyKey?: string } {
  return idempotencyKey === undefined ? rest : { ...rest, idempotencyKey };
}

export function toCommand({ timeoutMs, ...rest }: Static<TObject<typeof COMMAND_FIELDS>>): CommandRequest {
  return typeof timeoutMs === "number" ? { ...rest, timeoutMs } : rest;
}

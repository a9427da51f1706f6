/** Names, values and JSON that people and programs send: shadows, arguments of commands, requests. */
import { requestError, TardigradeError } from "../../protocols/error.ts";
import type { Value } from "../../protocols/messages.generated.ts";
import { LIMITS } from "../../protocols/table.ts";
import { JSON_DEPTH_MAX, parseOutsideJson } from "../io/outside-json.ts";

/** A change of a shadow; null removes a key. */
export type Patch = Readonly<Record<string, Value | null>>;

/** What is wrong with a name or value that comes from outside; also for the arguments of a command. */
export function problemOf(key: string, value: unknown): string | undefined {
  const bytes = (text: string): number => new TextEncoder().encode(text).length;
  if (key === "" || key === "__proto__") return "is not a valid name for a value";
  if (!key.isWellFormed() || bytes(key) > LIMITS.NAME_BYTES_MAX)
    return `must have at most ${LIMITS.NAME_BYTES_MAX} bytes of UTF-8`;
  if (value === null || typeof value === "boolean") return undefined;
  if (typeof value === "number") return Number.isFinite(value) ? undefined : "must be a finite number";
  if (typeof value !== "string") return "must be a boolean, a number, a string or null";
  if (value.isWellFormed() && bytes(value) <= LIMITS.TEXT_VALUE_BYTES_MAX) return undefined;
  return `must be a string of at most ${LIMITS.TEXT_VALUE_BYTES_MAX} bytes of UTF-8`;
}

/** A JSON object from outside. Throws REQUEST_INVALID. */
export function parseObject(payload: Uint8Array, what: string): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = parseOutsideJson(new TextDecoder("utf-8", { fatal: true }).decode(payload));
  } catch (cause) {
    throw new TardigradeError(
      "REQUEST_INVALID",
      `${what} must be JSON in UTF-8, nested at most ${JSON_DEPTH_MAX} levels deep.`,
      { cause },
    );
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw requestError(`${what} must be a JSON object.`);
  }
  return value as Readonly<Record<string, unknown>>;
}

/** What OpenAPI says about the answers of a route. */
import type { TSchema } from "typebox";
import { Failure } from "./schemas.ts";

export const failures = {
  "4xx": describedAs("The request was refused: `code` says why, and `recovery` says what to do", Failure),
  "5xx": describedAs("The gateway or the device failed; `recovery` says what to do", Failure),
};

/** What OpenAPI says of a route that answers JSON. */
export function doc(operationId: string, summary: string, shape: TSchema) {
  return { operationId, summary, response: { 200: describedAs(summary, shape), ...failures } };
}

/** The answer is described, and not its shape, which others may share. */
export function describedAs(description: string, shape: TSchema) {
  return { "x-response-description": description, ...shape };
}

/** Reads a secret from an environment variable. */
import { withoutEnding } from "./trim.ts";

/** Returns undefined if the variable is not set. A line end, as `echo` leaves one, is no part of a secret. */
export function secretIn(
  environment: Readonly<Record<string, string | undefined>>,
  variable: string,
): string | undefined {
  const value = environment[variable];
  return value && withoutEnding(value, "\r\n");
}

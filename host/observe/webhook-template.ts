/** Fills in the body and the headers of a webhook. */
import { TardigradeError } from "../../protocols/error.ts";
import type { Templates } from "../io/seams.ts";

/**
 * Renders every string in a structure. JSON is made only afterwards, so a quote in an alert cannot break it.
 * Throws REQUEST_INVALID.
 */
export function filledIn<T>(template: T, render: ReturnType<Templates["with"]>): T {
  return JSON.parse(JSON.stringify(template), (key, value: unknown) => {
    const result = typeof value === "string" ? render(value) : value;
    if (!(result instanceof Error)) return result;
    throw new TardigradeError(
      "REQUEST_INVALID",
      `The template${key && ` of "${key}"`} fails: ${result.message}.`,
    );
  });
}

/** A header can hold only one line of ASCII, so other characters are percent-encoded. */
export function asHeaders(values: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      name.toLowerCase(),
      value.toWellFormed().replace(/[^ -~]+/g, encodeURIComponent),
    ]),
  );
}

/** Fills in the body and the headers of a webhook. */
import { requestError } from "../../protocols/error.ts";
import type { Templates } from "../io/seams.ts";

/**
 * Renders every string in a structure. JSON is made only afterwards, so a quote in an alert cannot break it.
 * Throws REQUEST_INVALID.
 */
export function filledIn<T>(template: T, render: ReturnType<Templates["with"]>): T {
  return JSON.parse(JSON.stringify(template), (key, value: unknown) => {
    const result = typeof value === "string" ? render(value) : value;
    if (!(result instanceof Error)) return result;
    throw requestError(`The template${key && ` of "${key}"`} fails: ${result.message}.`);
  });
}

/**
 * Returns a template that is JSON in one string as its structure, so that its values are escaped too. A
 * template that escapes by itself, has statements or computes a key stays as it is.
 */
export function structured(
  template: object | string | undefined,
  headers: Readonly<Record<string, string>> = {},
): object | string | undefined {
  const isJson = /json/i.test(asHeaders(headers)["content-type"] ?? "");
  if (typeof template !== "string" || !isJson || /\{%|tojson|replace|\}\}[^"}]*" ?:/.test(template))
    return template;
  try {
    const parsed: unknown = JSON.parse(template);
    return typeof parsed === "object" && parsed !== null ? parsed : template;
  } catch {
    return template;
  }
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

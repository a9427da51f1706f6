/** Values as people type them, on the command line and on the page. */
import type { Value } from "./messages.generated.ts";

/** `true`, `27.5`, `auto`: the value that it looks like. Between double quotes it is a text. */
export function typedValue(text: string): Value {
  if (/^"[^"]*"$/.test(text)) return text.slice(1, -1);
  if (text === "true" || text === "false") return text === "true";
  return text.trim() !== "" && Number.isFinite(Number(text)) ? Number(text) : text;
}

/**
 * The same behind a shell. Scripts have always passed quotes on, so only those go that make a text of `"12"`.
 */
export function argumentValue(text: string): Value {
  const value = typedValue(text);
  return typeof value === "string" && typeof typedValue(value) === "string" ? text : value;
}

/** Values as people type them, on the command line and on the page. */
import type { Value } from "./messages.generated.ts";

/** `true`, `27.5`, `auto`: the value that it looks like. Between double quotes it is a text. */
export function typedValue(text: string): Value {
  if (/^"[^"]*"$/.test(text)) return text.slice(1, -1);
  if (text === "true" || text === "false") return text === "true";
  return text.trim() !== "" && Number.isFinite(Number(text)) ? Number(text) : text;
}

/** Fills the {{ expressions }} in the values, payloads and messages of a step. */
import type { Value } from "../../../../protocols/messages.generated.ts";

type Evaluate = (expression: string) => Value;

/** Returns the expressions in a string, or in all strings of a map or a list. */
export function templatesIn(template: unknown): readonly string[] {
  if (typeof template === "string") return partsOf(template).filter((_part, at) => at % 2 === 1);
  return Object.values(template ?? {}).flatMap(templatesIn);
}

/** Returns an expression without the braces that people put around it out of habit. */
export function expressionIn(text: string): string {
  return /^\s*\{\{([^{}]*)\}\}\s*$/.exec(text)?.[1]?.trim() ?? text;
}

/** A text that is only one expression gives that expression's value, with its type. */
export function filled(template: Value, evaluate: Evaluate): Value {
  if (typeof template !== "string") return template;
  const parts = partsOf(template).map((part, at) => (at % 2 === 1 ? evaluate(part) : part));
  return parts.length === 3 && parts[0] === "" && parts[2] === "" ? (parts[1] as Value) : parts.join("");
}

/** A map or a list becomes JSON. In a string that is JSON, no value can reach beyond its own place. */
export function filledPayload(template: unknown, evaluate: Evaluate): string {
  if (typeof template !== "string")
    return JSON.stringify(template, (_key, one) => (typeof one === "string" ? filled(one, evaluate) : one));
  const parts = partsOf(template);
  const sample = parts.map((part, at) => (at % 2 === 1 ? "1" : part)).join("");
  const isMeantAsJson = /^[\s[]*\{\s*"/.test(sample) || (/^\s*["[]/.test(sample) && isJson(sample));
  if (!isMeantAsJson) return String(filled(template, evaluate));
  let isInString = false;
  let json = "";
  for (const [at, part] of parts.entries()) {
    if (at % 2 === 0) {
      for (const [token] of part.matchAll(/\\.|"/gs)) if (token === '"') isInString = !isInString;
      json += part;
      continue;
    }
    const text = String(evaluate(part));
    // A text such as 255,0,0 may fill a whole list.
    const isList = json.trimEnd().endsWith("[") && parts[at + 1]?.trimStart().startsWith("]");
    if (isInString) json += JSON.stringify(text).slice(1, -1);
    else json += isJson(isList ? `[${text}]` : text) ? text : JSON.stringify(text);
  }
  return json;
}

/** Returns the text's parts. Those at odd positions are expressions. */
function partsOf(text: string): readonly string[] {
  return text.split(/\{\{([^{}]*)\}\}/);
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

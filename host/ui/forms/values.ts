/** Converts between the text of a form's fields and the values that a JSON schema describes. */
import { deviceIdOf } from "../device-names.ts";
import { parseValue } from "../format.ts";
import { fieldText, numberIn } from "../typed-number.ts";

/** The part of JSON Schema that forms understand. */
export interface Schema {
  readonly type?: string;
  readonly format?: string;
  readonly title?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly default?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

export type Values = Readonly<Record<string, unknown>>;
/** Messages by the name of their field. The empty name stands for the whole form. */
export type Problems = Readonly<Record<string, string>>;

export const isSecret = (name: string): boolean => name === "password" || name === "token";

/** `forSeconds` becomes "For seconds". */
export function labelOf(name: string, { title }: Schema): string {
  const words = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return title ?? words.replace(/^(?:(?:url|tls|ca)\b|.)/, (start) => start.toUpperCase());
}

export function textOf(value: unknown): string {
  if (Array.isArray(value) && value.every((item) => typeof item !== "object")) return value.join(", ");
  if (typeof value === "number") return fieldText(value);
  return typeof value === "object" ? JSON.stringify(value) : String(value ?? "");
}

/** Returns undefined for an empty field. Throws an error whose message is for the user. */
export function valueFrom(text: string, schema: Schema): unknown {
  const trimmed = text.trim();
  if (trimmed === "") return undefined;
  switch (schema.type) {
    case "string":
      return trimmed;
    case "number":
    case "integer":
      return numberFrom(trimmed, schema);
    case "array":
      return trimmed.split(/[,;\n]/).flatMap((item) => valueFrom(item, schema.items ?? {}) ?? []);
    case "object":
      return JSON.parse(trimmed);
    default:
      return parseValue(trimmed);
  }
}

function numberFrom(
  text: string,
  { type, minimum = -Number.MAX_VALUE, maximum = Number.MAX_VALUE }: Schema,
): number {
  const value = numberIn(text);
  if (typeof value === "string") throw new Error(value);
  if (type === "integer" && !Number.isInteger(value)) throw new Error("Enter a whole number.");
  if (value < minimum) throw new Error(`Enter at least ${minimum}.`);
  if (value > maximum) throw new Error(`Enter at most ${maximum}.`);
  return value;
}

/** A field that was not typed into keeps its initial value exactly. */
export function readForm(
  { properties = {}, required = [] }: Schema,
  initial: Values,
  typed: Readonly<Record<string, string>>,
): { readonly values: Values; readonly problems: Problems } {
  const [values, problems] = [new Map<string, unknown>(), new Map<string, string>()];
  for (const [name, schema] of Object.entries(properties)) {
    const text = typed[name];
    try {
      const value =
        text === undefined
          ? initial[name]
          : isSecret(name) && schema.type === "string"
            ? text || undefined
            : valueFrom(text, typeof initial[name] === "object" ? { type: "object", ...schema } : schema);
      if (value !== undefined)
        values.set(name, name === "device" && text ? deviceIdOf(String(value)) : value);
      else if (required.includes(name) && schema.default === undefined)
        problems.set(name, "Fill in this field.");
    } catch (error) {
      problems.set(name, (error as Error).message);
    }
  }
  return { values: Object.fromEntries(values), problems: Object.fromEntries(problems) };
}

/** Puts each line of the gateway's refusal at the field that its path or its first fitting word names. */
export function problemsIn(message: string, names: readonly string[]): Problems {
  const problems = new Map<string, string>();
  for (const line of message.split(/\n|; (?=body)/)) {
    const [, path, rest] = /(?:\w\[\d+\]|^body)(?:[./](\w+)\S*?)?:? (.*)/.exec(line) ?? [];
    const text = (rest ?? line)
      .replace(
        /^must match (?:pattern ")?\^\[a-z0-9\]\[a-z0-9-\].*/,
        "must have only lower-case letters, digits and hyphens",
      )
      .replace(/^must match pattern .*/, "has a character or a length that is not allowed");
    const words = text.replace(/"[^"]*"|\bto\b/g, "").match(/\w+/g) ?? [];
    const name = [path, ...words].find((word) => names.includes(word ?? "")) ?? "";
    const sentence =
      rest === undefined ? text : `${/^(must|is|has|needs|would|can)\b/.test(text) ? "It " : ""}${text}.`;
    problems.set(name, `${problems.get(name) ?? ""} ${sentence}`.trim());
  }
  return Object.fromEntries(problems);
}

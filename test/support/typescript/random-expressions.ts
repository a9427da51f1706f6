/** Random, well-typed expressions, made from the patterns of random-patterns.ts and random-library.ts. */
import type { Random } from "../../../host/io/seams.ts";
import { LIBRARY } from "./random-library.ts";
import { LANGUAGE, LEAVES, TYPES, type Type } from "./random-patterns.ts";

export interface Variable {
  readonly name: string;
  readonly type: Type;
  readonly isMutable: boolean;
}
export interface Scope {
  readonly variables: Variable[];
  /** Patterns that call the program's own functions, and give a number. */
  readonly calls: string[];
  readonly isAsync: boolean;
  /** Whether the module may use a pattern. */
  readonly allows: (pattern: string) => boolean;
}

const SMALL_NUMBERS = [0, 0, 1, 1, 2, 3, 5, 7, 8, 10, 31, 32, 100, 255, 256, 65535, 1e6];
const LARGE_NUMBERS = [2 ** 30, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53, 1e21, Infinity];
const NUMBERS = [...SMALL_NUMBERS, ...LARGE_NUMBERS, 0.5, 0.1, 2.5, 1e-7, NaN];
const STRINGS = ['""', '"a"', '"ab,c"', '" 12 "', '"-0.5"', '"1e3"', '"Grüße"', '"😀"', '"0x1f"', '"7"'];
const ASSIGNMENTS = "= = += += -= *= /= %= **= |= &= ^= <<= >>= >>>= ||= &&= ++ ++ --".split(" ");
/** A pattern gives a narrower type than these. */
const CAST_TYPES: readonly Type[] = [
  "maybe",
  "mixed",
  "bytes",
  "point",
  "message",
  "pair",
  "animal",
  "record",
];

export function oneOf<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.u32() % items.length] as Item;
}

/** Most numbers and booleans come from operators, where the choice between integers and doubles is made. */
export function randomPattern(random: Random, scope: Scope, kind: Type | "effect"): string | undefined {
  const language = (LANGUAGE[kind] ?? []).filter(scope.allows);
  const library = LIBRARY.flatMap((patterns) => patterns[kind] ?? []).filter(scope.allows);
  const libraryShare = kind === "number" ? 0.2 : kind === "boolean" ? 0.35 : 0.6;
  const isLibrary = language.length === 0 || (library.length > 0 && random.unit() < libraryShare);
  return oneOf(random, isLibrary ? library : language);
}

export function randomExpression(random: Random, scope: Scope, type: Type, depth: number): string {
  const pattern = depth <= 0 || random.unit() < 0.15 ? undefined : randomPattern(random, scope, type);
  if (pattern !== undefined) {
    const code = filled(random, scope, pattern, depth - 1);
    return CAST_TYPES.includes(type) ? `(${code} as ${TYPES[type]})` : code;
  }
  const variables = scope.variables.filter((variable) => variable.type === type);
  if (variables.length > 0 && random.unit() < 0.75)
    return `(${oneOf(random, variables).name} as ${TYPES[type]})`;
  if (type === "number") return `(${random.unit() < 0.25 ? "-" : ""}${oneOf(random, NUMBERS)})`;
  return type === "string" ? oneOf(random, STRINGS) : LEAVES[type];
}

/** Replaces what stands in angle brackets. A pattern that contains a function cannot use `await`. */
export function filled(random: Random, outer: Scope, pattern: string, depth: number): string {
  const scope = /=>|function/.test(pattern) ? { ...outer, isAsync: false } : outer;
  const fill = (inner: string): string => filled(random, scope, inner, depth);
  return pattern.replace(/(?<!\w)<([\w.|]+)>/g, (_, name: string) => {
    if (name.includes("|")) return oneOf(random, name.split("|"));
    if (name === "awaited") return fill(scope.isAsync ? "(await <promise>)" : "<number>");
    if (name === "called") return fill(oneOf(random, scope.calls) ?? "<number>");
    if (name === "assigned") return fill(assignmentPattern(random, scope));
    return randomExpression(random, scope, name as Type, depth);
  });
}

function assignmentPattern(random: Random, scope: Scope): string {
  const targets = scope.variables.filter(({ type, isMutable }) => type === "number" && isMutable);
  if (targets.length === 0) return "<number>";
  const target = oneOf(random, targets).name;
  const operator = oneOf(random, ASSIGNMENTS);
  // Other powers are approximated.
  if (operator === "**=") return `(${target} **= 2)`;
  if (operator !== "++" && operator !== "--") return `(${target} ${operator} <number>)`;
  return random.unit() < 0.5 ? `(${target}${operator})` : `(${operator}${target})`;
}

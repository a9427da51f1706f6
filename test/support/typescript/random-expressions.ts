/**
 * Random, well-typed expressions. Casts such as `(x as number)` only keep TypeScript from narrowing a type to
 * a literal and then rejecting a comparison. The front end infers its own types, and ignores them.
 */
import type { Random } from "../../../host/io/seams.ts";

export const TYPES = {
  number: "number",
  string: "string",
  boolean: "boolean",
  maybe: "number | undefined",
  mixed: "number | string | null",
  list: "number[]",
  words: "string[]",
  bytes: "Uint8Array | Int16Array | Uint32Array | Float32Array",
  point: "Point",
  animal: "Base",
  table: "Map<string, number>",
  set: "Set<number>",
  record: "Record<string, number>",
  closure: "(n: number) => number",
} as const;
export type Type = keyof typeof TYPES;

export interface Variable {
  readonly name: string;
  readonly type: Type;
  readonly isMutable: boolean;
}
export interface Scope {
  readonly variables: Variable[];
  readonly isAsync: boolean;
  /** Whether the module may use a pattern. */
  readonly allows: (pattern: string) => boolean;
}

/** What all programs of a module share. */
export const PRELUDE = `import { opaque, show } from "./show.ts";
interface Point { x: number; label: string; z?: number }
enum Level { Low = -1, Mid, High = 70000 }
class Base {
  static made = 0;
  protected total = 0;
  constructor(public weight: number) { Base.made++; }
  get half() { return this.weight / 2; }
  set half(value: number) { this.weight = value * 2; }
  feed(amount: number) { return (this.total += amount); }
}
class Derived extends Base {
  tag = "d";
  override feed(amount: number) { return super.feed(amount) - this.weight; }
}
function pick<T>(first: boolean, a: T, b: T): T { return first ? a : b; }
function check(n: number) { if (n > 2) throw new RangeError("large"); return n; }
async function later<T>(value: T) { await null; return value; }
`;

const NUMBERS = [
  0,
  0,
  1,
  1,
  2,
  3,
  5,
  7,
  8,
  10,
  31,
  32,
  100,
  255,
  256,
  65535,
  1e6,
  2 ** 30,
  2 ** 31 - 1,
  2 ** 31,
  2 ** 32 - 1,
]
  .concat([2 ** 32, 2 ** 53, 0.5, 0.1, 2.5, 1e-7, 1e21, Infinity, NaN])
  .map(String);
const STRINGS = ['""', '"a"', '"ab,c"', '" 12 "', '"-0.5"', '"1e3"', '"Grüße"', '"😀"', '"0x1f"', '"7"'];

/**
 * Each pattern gives a value of its type. A type's name in angle brackets stands for an expression of it. The
 * `+` after `<<` keeps TypeScript from reading `<< ({` as the start of a type.
 */
const PATTERNS: Readonly<Record<Type, readonly string[]>> = {
  number: [
    ..."+ + - - * * / % % & | ^ << >> >>>"
      .split(" ")
      .flatMap((operator) => Array(3).fill(`(<number> ${operator} ${operator === "<<" ? "+" : ""}<number>)`)),
    ..."floor floor ceil round trunc abs sign clz32 fround sqrt"
      .split(" ")
      .map((name) => `Math.${name}(<number>)`),
    ..."min min max max imul".split(" ").map((name) => `Math.${name}(<number>, <number>)`),
    ...[
      "(-<number>)",
      "(- <number>)",
      "(~<number>)",
      "(<number> | 0)",
      "(<number> >>> 0)",
      "(<number> & 255)",
      "((<number>) ** 2)",
    ],
    ...[
      "(<boolean> ? <number> : <number>)",
      "(<boolean> ? <number> : <number>)",
      "opaque(<number>)",
      "check(<number>)",
    ],
    ...[
      "((<number> - 0) || <number>)",
      "(opaque(<number>) && <number>)",
      "((opaque(1) ? <maybe> : <point>.z) ?? <number>)",
      "(+<boolean>)",
    ],
    ...["<string>.length", "<string>.indexOf(<string>)", "<string>.charCodeAt(<number>)", "Number(<mixed>)"],
    ...[
      "parseFloat(<string>)",
      "parseInt(<string>)",
      "<list>[<number>]",
      "<list>.length",
      "<list>.indexOf(<number>)",
    ],
    ...[
      "<list>.reduce((sum, n) => sum + n * <number>, 0)",
      "Math.max(...<list>)",
      "<bytes>[<number> & 3]",
      "<bytes>[<number>]",
      "(<bytes>[<number> & 3] * <number> + <bytes>[<number> & 3])",
    ],
    ...[
      "<point>.x",
      "<animal>.half",
      "<animal>.feed(<number>)",
      "<table>.size",
      "<closure>(<number>)",
      "(Level.High as number)",
    ],
    ...[
      "<record>[<string>]",
      "pick<number>(<boolean>, <number>, <number>)",
      "<assigned>",
      "<assigned>",
      "<awaited>",
    ],
  ],
  string: [
    ...[
      "`${<number>}`",
      "`${<mixed>}:${<boolean>}`",
      "(<string> + <number>)",
      "String(<maybe>)",
      "(typeof <mixed> as string)",
    ],
    ...[
      "<string>.slice(<number>, <number>)",
      "<string>.substring(<number>)",
      "<string>.trim()",
      "<string>.toUpperCase()",
    ],
    ...[
      "<string>.padStart(<number> & 7, <string>)",
      "<string>.replace(<string>, <string>)",
      "<string>.charAt(<number>)",
    ],
    ...[
      "(<number>).toFixed(<number> & 3)",
      "(<number>).toPrecision(4)",
      "(<number> | 0).toString(16)",
      "<list>.join(<string>)",
    ],
    ...[
      "<words>[<number> & 1]",
      "<point>.label",
      "JSON.stringify(<point>)",
      "Level[<number>]",
      "(<boolean> ? <string> : <string>)",
    ],
  ],
  boolean: [
    ..."< < <= > >= === !=="
      .split(" ")
      .flatMap((operator) => Array(3).fill(`((<number> as number) ${operator} (<number> as number))`)),
    ...[
      "(<boolean> && <boolean>)",
      "(<boolean> || <boolean>)",
      "(!<boolean>)",
      "(<bytes>[<number> & 3] <= <number>)",
      "(<bytes>[<number> & 3] === <bytes>[<number> & 3] + 0)",
      "Boolean(<mixed>)",
      "Number.isInteger(<number>)",
    ],
    ...[
      "((<string> as string) === <string>)",
      "(<string> < <string>)",
      "(<mixed> == <mixed>)",
      "(<maybe> === undefined)",
    ],
    ...[
      "<string>.startsWith(<string>)",
      "<list>.includes(<number>)",
      "<list>.some((n) => n > <number>)",
      "<set>.has(<number>)",
    ],
    ...["(<animal> instanceof Derived)", "(<string> in <record>)", "<table>.delete(<string>)"],
  ],
  maybe: ["<number>", "undefined", "<list>.at(<number>)", "<list>.pop()", "<list>.find((n) => n < <number>)"]
    .concat(["<point>.z", "<table>.get(<string>)", "pick(<boolean>, <point>, undefined)?.x"])
    .map((pattern) => `(${pattern} as number | undefined)`),
  mixed: ["<number>", "<string>", "null", "(<boolean> ? <number> : <string>)"].map(
    (one) => `(${one} as number | string | null)`,
  ),
  list: [
    ...[
      "[<number>, <number>, <number>]",
      "[...<list>, <number>].slice(-4)",
      "<list>.map(<closure>)",
      "<list>.slice(<number>)",
    ],
    ...[
      "<list>.filter((n, i) => n + i > <number>)",
      "<list>.toSorted((a, b) => (a & 7) - (b & 7))",
      "<list>.toReversed()",
    ],
    ...[
      "[...<set>]",
      "Array.from(<bytes>)",
      "Object.values(<record>)",
      "<words>.map((word) => Number(word))",
    ],
  ],
  words: [
    "[<string>, <string>]",
    "<string>.split(<string>).slice(0, 4)",
    "[...<table>.keys()]",
    "Object.keys(<point>)",
  ],
  bytes: ["Uint8Array", "Int16Array", "Uint32Array", "Float32Array"].flatMap((name) => [
    "<bytes>.subarray(<number> & 1)",
    `new ${name}(3)`,
    `new ${name}(<list>)`,
  ]),
  point: [
    "({ x: <number>, label: <string> } as Point)",
    "({ ...<point>, z: <number> } as Point)",
    "(JSON.parse(JSON.stringify(<point>)) as Point)",
  ],
  animal: ["new Base(<number>)", "(new Derived(<number>) as Base)"],
  table: ["new Map<string, number>().set(<string>, <number>)", "<table>.set(<string>, <number>)"],
  set: ["new Set<number>(<list>)", "<set>.add(<number>)"],
  record: ["({ a: <number>, [`${<string>}${opaque(1)}`]: <number> } as Record<string, number>)"],
  closure: ["((n: number) => n + <number>)", "((n: number) => (n > <number> ? <number> : n))"],
};

const LEAVES: Readonly<Record<Type, string>> = {
  number: "",
  string: "",
  boolean: "(opaque(1) > 0)",
  maybe: "(undefined as number | undefined)",
  mixed: '("3" as number | string | null)',
  list: "[4, -1.5, 0]",
  words: '["x", "10"]',
  bytes: "Uint8Array.of(1, 200, 3)",
  point: '({ x: 1, label: "p" } as Point)',
  animal: "new Base(3)",
  table: 'new Map([["a", 1]])',
  set: "new Set([1, 2])",
  record: "({ b: 2 } as Record<string, number>)",
  closure: "((n: number) => n * 2)",
};

export function oneOf<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.u32() % items.length] as Item;
}

export function randomExpression(random: Random, scope: Scope, type: Type, depth: number): string {
  const variables = scope.variables.filter((variable) => variable.type === type);
  if (depth <= 0 || random.unit() < 0.15) {
    if (variables.length > 0 && random.unit() < 0.75)
      return `(${oneOf(random, variables).name} as ${TYPES[type]})`;
    if (type === "number") return `(${random.unit() < 0.25 ? "-" : ""}${oneOf(random, NUMBERS)})`;
    return type === "string" ? oneOf(random, STRINGS) : LEAVES[type];
  }
  const pattern = oneOf(random, PATTERNS[type].filter(scope.allows));
  if (pattern === undefined) return randomExpression(random, scope, type, 0);
  const inner = pattern.includes("=>") ? { ...scope, isAsync: false } : scope;
  return filled(random, inner, pattern, depth - 1);
}

/** Replaces each type's name in angle brackets by an expression. */
export function filled(random: Random, scope: Scope, pattern: string, depth: number): string {
  return pattern.replace(/(?<![\w])<(\w+)>/g, (_, name: string) => {
    const number = (): string => randomExpression(random, scope, "number", depth);
    if (name === "awaited") return scope.isAsync ? `(await later<number>(${number()}))` : number();
    if (name !== "assigned") return randomExpression(random, scope, name as Type, depth);
    const targets = scope.variables.filter(({ type, isMutable }) => type === "number" && isMutable);
    if (targets.length === 0) return number();
    const target = oneOf(random, targets).name;
    const operator = oneOf(random, ["=", "+=", "-=", "*=", "%=", "|=", "^=", ">>>=", "++", "--"]);
    return operator === "++" || operator === "--"
      ? `(${target}${operator})`
      : `(${target} ${operator} ${number()})`;
  });
}

/**
 * The patterns from which random programs are made. Each gives a value of the type under which it is listed.
 * A type's name in angle brackets stands for an expression of that type, and `<a|b>` for one of those words.
 *
 * Casts such as `(x as number)` only keep TypeScript from narrowing a type to a literal and then rejecting a
 * comparison. The front end infers its own types, and ignores them.
 */

export const TYPED_ARRAYS = [
  "Int8Array",
  "Uint8Array",
  "Uint8ClampedArray",
  "Int16Array",
  "Uint16Array",
  "Int32Array",
  "Uint32Array",
  "Float32Array",
  "Float64Array",
];

export const TYPES = {
  number: "number",
  string: "string",
  boolean: "boolean",
  maybe: "number | undefined",
  mixed: "number | string | null",
  list: "number[]",
  words: "string[]",
  bytes: "Bytes",
  view: "DataView",
  point: "Point",
  message: "Message",
  pair: "[number, string]",
  animal: "Base",
  error: "Error",
  table: "Map<string, number>",
  set: "Set<number>",
  record: "Record<string, number>",
  closure: "(n: number) => number",
  promise: "Promise<number>",
} as const;
export type Type = keyof typeof TYPES;

/** An `effect` is a statement. */
export type Patterns = Readonly<Partial<Record<Type | "effect", readonly string[]>>>;

/**
 * What all programs of a module share. A rejection that nothing handles stops an app, so every promise that
 * can be rejected goes through `handled`.
 */
export const PRELUDE = `import { sleep } from "tardigrade/firmware";
import * as shared from "./show.ts";
import { opaque, show } from "./show.ts";
type Bytes = ${TYPED_ARRAYS.map((name) => `${name}<ArrayBuffer>`).join(" | ")};
interface Point { x: number; label: string; z?: number; scale?: (n: number) => number }
type Message = { kind: "move"; to: number } | { kind: "say"; text: string };
enum Level { Low = -1, Mid, High = 70000 }
enum Unit { Volt = "V", Celsius = "°C" }
abstract class Counted {
  static made = 0;
  constructor() { Counted.made++; }
  abstract feed(amount: number): number;
}
class Base extends Counted {
  protected total = 0;
  constructor(public weight: number) { super(); }
  get half() { return this.weight / 2; }
  set half(value: number) { this.weight = value * 2; }
  feed(amount: number) { return (this.total += amount); }
}
class Derived extends Base {
  tag = "d";
  override feed(amount: number) { return super.feed(amount) - this.weight; }
}
class Fault extends Error {
  override name = "Fault";
  constructor(readonly code: number) { super("fault"); }
}
class Box<T> {
  constructor(private readonly value: T) {}
  map<U>(convert: (value: T) => U) { return new Box(convert(this.value)); }
  take() { return this.value; }
}
function pick<T>(first: boolean, a: T, b: T): T { return first ? a : b; }
function check(n: number) { if (n > 2) throw new RangeError("large"); return n; }
function sumTo(n: number): number { return n > 0 ? n + sumTo(n - 1) : 0; }
function handled<T>(promise: Promise<T>) { promise.catch(() => {}); return promise; }
async function later<T>(value: T) { await null; return value; }
`;

export const LEAVES: Readonly<Record<Exclude<Type, "number" | "string">, string>> = {
  boolean: "(opaque(1) > 0)",
  maybe: "(undefined as number | undefined)",
  mixed: '("3" as number | string | null)',
  list: "[4, -1.5, 0]",
  words: '["x", "10"]',
  bytes: "(Uint8Array.of(1, 200, 3) as Bytes)",
  view: "new DataView(Int32Array.of(-2, 0x3fc01234, 77, 1 << 31).buffer)",
  point: '({ x: 1, label: "p" } as Point)',
  message: '({ kind: "move", to: 2 } as Message)',
  pair: '([1, "t"] as [number, string])',
  animal: "new Base(3)",
  error: 'new Error("e")',
  table: 'new Map([["a", 1]])',
  set: "new Set([1, 2])",
  record: "({ b: 2 } as Record<string, number>)",
  closure: "((n: number) => n * 2)",
  promise: "later<number>(5)",
};

function thrice(pattern: string): string[] {
  return [pattern, pattern, pattern];
}

/**
 * The language itself, and the parts of `Math` whose ranges the front end follows. `<assigned>` assigns to a
 * variable, `<awaited>` awaits a promise and `<called>` calls one of the program's own functions. The `+`
 * after `<<` keeps TypeScript from reading `<< ({` as the start of a type.
 */
export const LANGUAGE: Patterns = {
  number: [
    ..."+ + - - * * / % % & | ^ << >> >>>"
      .split(" ")
      .flatMap((operator) => thrice(`(<number> ${operator} ${operator === "<<" ? "+" : ""}<number>)`)),
    ...thrice("Math.<floor|ceil|round|trunc>(<number>)"),
    ...thrice("Math.<floor|abs|sign|clz32|fround|sqrt>(<number>)"),
    ...thrice("Math.<min|max|min|max|imul>(<number>, <number>)"),
    ...thrice("<assigned>"),
    ...thrice("<awaited>"),
    ...thrice("<called>"),
    ...thrice("(<boolean> ? <number> : <number>)"),
    "(-<number>)",
    "(- <number>)",
    "(~<number>)",
    "(<number> | 0)",
    "(<number> >>> 0)",
    "(<number> & 255)",
    "((<number>) ** 2)",
    "<i8|u8|i16|u16|i32|u32|f32|f64>(<number>)",
    "<opaque|shared.opaque>(<number>)",
    "check(<number>)",
    "sumTo(<number> & 3)",
    "(void <number>, <number>)",
    "((<number> - 0) || <number>)",
    "(opaque(<number>) && <number>)",
    "((opaque(1) ? <maybe> : <point>.z) ?? <number>)",
    "(+<boolean>)",
    "<list>[<number>]",
    "<list>.length",
    "<bytes>[<number> & 3]",
    "<bytes>[<number>]",
    "(<bytes>[<number> & 3] * <number> + <bytes>[<number> & 3])",
    "<point>.x",
    "<point>.z!",
    "(({ x, z = <number> }: Point) => x - z)(<point>)",
    '((m: Message) => (m.kind === "move" ? m.to : m.text.length))(<message>)',
    "<pair>[0]",
    "<animal>.half",
    "<animal>.feed(<number>)",
    "({ n: <number>, plus(m: number) { return this.n + m; } }).plus(<number>)",
    "((x: number) => ({ x, label: <string> }) satisfies Point)(<number>).x",
    "new Box<string>(<string>).map((text) => `${text}`.length).take()",
    "<closure>(<number>)",
    "(<Level.High|Counted.made> as number)",
    // esbuild, which prepares the code for Node, would turn `Level.Low ** 2` into the syntax error `-1 ** 2`.
    "(Level.Low * 1)",
    "<record>[<string>]",
    "pick<number>(<boolean>, <number>, <number>)",
  ],
  string: [
    "`${<number>}`",
    "`${<mixed>}:${<boolean>}`",
    "(<string> + <number>)",
    "(typeof <mixed> as string)",
    "<words>[<number> & 1]",
    "<point>.label",
    "(<message>.kind as string)",
    "<pair>[1]",
    "Level[<number>]",
    "(Unit.<Volt|Celsius> as string)",
    "(<boolean> ? <string> : <string>)",
  ],
  boolean: [
    ..."< < <= > >= === !=="
      .split(" ")
      .flatMap((operator) => thrice(`((<number> as number) ${operator} (<number> as number))`)),
    "(<boolean> && <boolean>)",
    "(<boolean> || <boolean>)",
    "(!<boolean>)",
    "(<bytes>[<number> & 3] <= <number>)",
    "(<bytes>[<number> & 3] === <bytes>[<number> & 3] + 0)",
    "((<string> as string) === <string>)",
    "(<string> < <string>)",
    "(<mixed> == <mixed>)",
    "(<maybe> != null)",
    "(<maybe> === undefined)",
    "(<animal> instanceof Derived)",
    "(<error> instanceof <Error|Fault|RangeError>)",
    "(<string> in <record>)",
    '("to" in <message>)',
  ],
  maybe: [
    "<number>",
    "undefined",
    "<point>.z",
    "pick(<boolean>, <point>, undefined)?.x",
    "<point>.scale?.(<number>)",
    "pick<number[] | null>(<boolean>, <list>, null)?.[<number> & 1]",
  ],
  mixed: ["<number>", "<string>", "null", "(<boolean> ? <number> : <string>)"],
  list: ["[<number>, <number>, <number>]", "[...<list>, <number>].slice(-4)", "[...<set>]", "[...<bytes>]"],
  words: ["[<string>, <string>]", "[...<string>].slice(0, 4)"],
  point: [
    "({ x: <number>, label: <string> })",
    "({ ...<point>, z: <number> })",
    '({ label: "s", x: <number>, scale: <closure> })',
  ],
  message: ['({ kind: "move", to: <number> })', '({ kind: "say", text: <string> })'],
  pair: ["[<number>, <string>]"],
  animal: ["new Base(<number>)", "new Derived(<number>)"],
  error: ["new Fault(<number>)"],
  record: ["({ a: <number>, [`${<string>}${opaque(1)}`]: <number> })", "({ ...<record>, 7: <number> })"],
  closure: [
    "((n: number) => n + <number>)",
    "((n: number) => (n > <number> ? <number> : n))",
    "(function (n: number) { return n * <number>; })",
  ],
  promise: ["later<number>(<number>)", "handled((async () => check(await <promise>))())"],
  effect: [
    ...thrice("<assigned>;"),
    "show(<number>);",
    "show(<number>, <string>);",
    "<list>[(<number> >>> 0) % 5] = <number>;",
    "<bytes>[<number> * 1] = <number>;",
    "<bytes>[<number> & 3] += <number>;",
    "<point>.x += <number>;",
    "<point>.z ??= <number>;",
    "[<point>.x, <pair>[1]] = <pair>;",
    "({ x: <animal>.weight } = <point>);",
    "<animal>.half = <number>;",
    "<record>[<string>] = <number>;",
    "delete <record>[<string>];",
  ],
};

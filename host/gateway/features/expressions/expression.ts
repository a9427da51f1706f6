/**
 * Compiles the expressions of alert rules, computed values and automations. An unknown value is an error to
 * CEL, whose logic then gives the right results: `false && unknown` is false, and `1 + unknown` is unknown.
 */
import type { Environment } from "@marcbachmann/cel-js";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { loadCel } from "../../../io/cel.ts";
import { comparableOf, isSameValue, truthOfWord, type Worded } from "../../value-words.ts";
import { MATH } from "./functions.ts";
import { type Input, Translation, type ValueType } from "./translation.ts";

/** Supplies an expression's inputs by their positions. */
export interface Scope {
  value(input: number): Value | undefined;
  words(input: number): Worded;
}

export interface Expression {
  readonly inputs: readonly Input[];
  /** Returns undefined if the result is unknown. */
  evaluate(scope: Scope): Value | undefined;
}

export const EXPRESSION_CHARS_MAX = 1024;
const LIMITS = { maxAstNodes: 256, maxDepth: 32 };
/** Beyond this many expressions, the cache starts again. */
const CACHED_MAX = 5000;
const UNKNOWN = new Error("A value is unknown.");

const compiled = new Map<string, Expression>();
let cel: { readonly parser: Environment; readonly runtime: Environment } | undefined;
/** The scope of the running evaluation. The library passes no context to functions. */
let current: Scope | undefined;

/** Throws an error whose message says what is wrong. */
export function compile(text: string, type: ValueType): Expression {
  const known = compiled.get(`${type} ${text}`);
  if (known !== undefined) return known;
  if (text.length > EXPRESSION_CHARS_MAX)
    throw new Error(`it has more than ${EXPRESSION_CHARS_MAX} characters`);
  cel ??= { parser: new (loadCel().Environment)({ limits: LIMITS }), runtime: openRuntime() };
  const translation = new Translation();
  const run = cel.runtime.parse(translation.as(cel.parser.parse(text).ast, type));
  const { error } = run.check();
  if (error !== undefined) throw error;
  const evaluate = (scope: Scope): Value | undefined => {
    current = scope;
    try {
      return run();
    } catch (thrown) {
      if (thrown !== UNKNOWN) throw thrown;
      return undefined;
    } finally {
      current = undefined;
    }
  };
  const expression = { inputs: translation.inputs, evaluate };
  if (compiled.size >= CACHED_MAX) compiled.clear();
  compiled.set(`${type} ${text}`, expression);
  return expression;
}

/** Returns what is wrong with an expression, in words that follow the name of its setting. */
export function expressionProblem(text: string, type: ValueType, hasDevice: boolean): string | undefined {
  try {
    const own = compile(text, type).inputs.find((input) => !hasDevice && isOwn(input));
    return own && `has ${own.text} without a device; add device, tag or place, or write device("ID").NAME`;
  } catch (error) {
    const { message, range } = error as Error & { readonly range?: { readonly start: number } };
    const hint =
      range && /\b(and|or|not)\b|[^=!<>]=[^=]/.test(text) ? "; the operators are &&, ||, ! and ==" : "";
    return `is not a valid expression: ${message.split("\n")[0]}${range ? ` at character ${range.start + 1}` : ""}${hint}`;
  }
}

export function isOwn({ device, tag, clock }: Input): boolean {
  return (device ?? tag ?? clock) === undefined;
}

/** Returns NaN for what is unknown or no number. True is 1, and false is 0. */
export function numberOf(value: Value | undefined): number {
  const number = typeof value === "string" ? comparableOf(value) : Number(value);
  return typeof number === "number" ? number : Number.NaN;
}

function unknown(): never {
  throw UNKNOWN;
}

function finite(number: number): number {
  return Number.isFinite(number) ? number : unknown();
}

function openRuntime(): Environment {
  const runtime = new (loadCel().Environment)({ limits: { maxDepth: 4 * LIMITS.maxAstNodes } })
    .registerFunction("input(double): dyn", (at: number) => current?.value(at) ?? unknown())
    .registerFunction("known(double): bool", (at: number) => current?.value(at) !== undefined)
    .registerFunction("asNumber(dyn): double", (value: Value) => finite(numberOf(value)))
    .registerFunction("asString(dyn): string", (value: Value) => String(value))
    .registerFunction("asTruth(dyn, double): bool", (value: Value, at: number) =>
      typeof value === "string"
        ? (truthOfWord(value, current?.words(at)) ?? finite(numberOf(value)) !== 0)
        : Boolean(value),
    )
    .registerFunction("among(dyn, list, double): bool", (value: Value, others: Value[], at: number) =>
      others.some((other) =>
        isSameValue(value, other, typeof value === typeof other ? {} : current?.words(at)),
      ),
    )
    .registerFunction("remainder(double, double): double", (a: number, b: number) => finite(a % b));
  for (const [name, call] of MATH)
    runtime.registerFunction(
      `${name}(${new Array(call.length).fill("double").join(", ")}): double`,
      (...numbers: number[]) => finite(call(...numbers)),
    );
  return runtime;
}

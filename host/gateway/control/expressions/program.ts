/**
 * Turns a checked expression into a function, for the units that its inputs have. All conversions are chosen
 * here, so an evaluation only calculates. `false && unknown` is false, and `1 + unknown` is unknown.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { spellingOf } from "../../../model/units.ts";
import { isSameValue, truthOfWord, type Worded } from "../../../model/value-words.ts";
import {
  CLOCK_UNITS,
  MATH,
  numberOf,
  OPERATORS,
  randomBetween,
  STRING_TESTS,
  type WindowKind,
} from "./functions.ts";
import {
  baseOf,
  byHandText,
  type Convert,
  conversionOf,
  converterOf,
  type Doubt,
  hoursOf,
  isConvertedByHand,
  leaderOf,
  type Quantity,
  TIME_OF_DAY,
} from "./quantities.ts";
import type { Term, ValueType } from "./translation.ts";

/** Undefined is an unknown value, and null is one that does not apply. */
export type Result = Value | null | undefined;

/** Supplies an expression's inputs by their positions. */
export interface Scope {
  value(input: number): Result;
  isKnown(input: number): boolean;
  words(input: number): Worded;
  /** Runs a program with what the windows hold so far, even if they are still filling. */
  soFar?(run: Program): Result;
  /** Returns the local time or date of a moment. */
  local?(kind: "time" | "date", timeMs: number): Result;
}

export type Program = (scope: Scope) => Result;

export interface Units {
  readonly inputs: readonly (Omit<Quantity, "text"> & { readonly window?: WindowKind | undefined })[];
  /** The unit that the result is to have. */
  readonly result?: string | undefined;
}

interface Built extends Quantity {
  readonly run: Program;
}

const KEEP_UNIT = ["abs", "ceil", "floor", "round"];
const TRENDS = { movingMax: 1, movingMin: -1, movingMean: Number.NaN, change: 0 };
const NO_WORDS: Worded = {};
/** A larger step in another unit than the temperature's was probably meant as a temperature. */
const STEP_KELVIN_MAX = 10;
/** The latest moment that time() and date() take, in seconds since 1970. */
const MOMENT_MAX = Date.UTC(9999, 0) / 1000;

export function programOf(root: Term, type: ValueType, units: Units, doubt?: Doubt): Program {
  const built = new Builder(root, units, doubt).as(root, type);
  const to = { text: "the result", unit: type === "seconds" ? "s" : units.result };
  const { text, unit = "", factor = 1, isMixed, isDifference } = built;
  const convert = converterOf(unit, to.unit, isDifference || to.unit === "K");
  if (isMixed && (!to.unit || factor === 1000 || factor === 0.001))
    doubt?.(
      `${text} mixes units, and counts in ${spellingOf(unit)}; store it with a unit and without a factor`,
    );
  const isMeant = factor === 1 || ((isMixed || type === "seconds") && !isConvertedByHand(built, to));
  return converted(built, isMeant ? convert : undefined).run;
}

class Builder {
  readonly #inputs: Units["inputs"];
  readonly #doubt: Doubt | undefined;
  readonly #text: string;

  constructor({ text }: Term, { inputs }: Units, doubt: Doubt | undefined) {
    // A formula that has the zero of the Kelvin scale converts its kelvins by hand.
    this.#inputs = /\b273\b(?![.\d]* ?K)/.test(text)
      ? inputs.map((one) => (one.unit === "K" ? { window: one.window } : one))
      : inputs;
    this.#doubt = doubt;
    this.#text = text;
  }

  as(term: Term, wanted: ValueType): Built {
    const built = this.#build(term);
    const { run, text } = built;
    const { type, at = -1 } = term;
    if (wanted === "any" || wanted === type) return built;
    if (wanted === "string") return { text, run: mapped(run, String) };
    if (wanted !== "truth") return { ...built, run: mapped(run, (value) => finite(numberOf(value))) };
    return { text, run: mapped(run, (value, scope) => truthOf(value, scope, at)) };
  }

  #build(term: Term): Built {
    const { op, text, value, unit, name = "", at = -1 } = term;
    const operands = (type: ValueType) => term.args.map((one) => this.as(one, type)) as [Built, Built];
    switch (op) {
      case "literal":
        return { text, unit, constant: typeof value === "number" ? value : undefined, run: () => value };
      case "input":
        return { ...this.#inputs[at], text, run: (scope) => scope.value(at) };
      case "known":
        return { text, run: (scope) => scope.isKnown(at) };
      case "!":
        return { text, run: mapped(operands("truth")[0].run, (truth) => !truth) };
      case "&&":
      case "||":
        return { text, run: logical(op === "||", ...operands("truth")) };
      case "?:":
        return this.#choice(term);
      case "in":
        return { text, run: this.#among(term, operands("any")) };
      case "method":
        return { text, run: paired(STRING_TESTS.get(name), operands("string")) };
      case "call":
        return { ...this.#call(name, operands("number")), text, constant: undefined };
      case "time":
      case "date":
        return { text, unit: CLOCK_UNITS[op], run: formatted(op, operands("number")[0]) };
      case "negate":
        return { ...converted(operands("number")[0], (number) => -number), text };
      case "<":
      case "<=":
      case ">":
      case ">=":
        return { text, run: this.#order(term, operands("number")) };
      default:
        return { ...this.#arithmetic(op, ...operands("number")), text };
    }
  }

  /** Brings quantities to one unit, and describes a result that has this unit. */
  #aligned(given: readonly Built[], doubt = this.#doubt): { all: Built[]; result: Quantity } {
    const leader = leaderOf(given);
    const result = { ...leader, constant: undefined };
    const all = given.map((one) => {
      const convert = conversionOf(one, leader, doubt);
      if (one.constant !== undefined) return converted(one, convert);
      result.isAssumed ||= !one.unit && leader.constant !== undefined;
      result.isMixed ||= one.isMixed || (convert && one.unit !== "K" && leader.unit !== TIME_OF_DAY);
      if (one.unit === leader.unit && (one.factor ?? 1) !== (leader.factor ?? 1)) result.factor = Number.NaN;
      return converted(one, convert);
    });
    return { all, result };
  }

  /** One hot reading proves `movingMax(t, 1h) > 80`, so that must not wait for its window to fill. */
  #order(term: Term, sides: readonly Built[]): Program {
    const run = paired(OPERATORS.get(term.op), this.#aligned(sides).all);
    const trend = this.#trendOf({ ...term, op: "-" });
    if (trend === 0 || Number.isNaN(trend)) return run;
    const provable = term.op.startsWith(trend > 0 ? ">" : "<");
    return (scope) => {
      const result = run(scope);
      return result === undefined && scope.soFar?.(run) === provable ? provable : result;
    };
  }

  /** Returns how a term can move as its windows fill: 1 is up, -1 is down, and NaN is either way. */
  #trendOf({ op, args, at = -1 }: Term): number {
    const window = this.#inputs[at]?.window;
    if (window !== undefined) return op === "input" ? TRENDS[window] : Number.NaN;
    const trends = args.map((one) => this.#trendOf(one));
    if (trends.every((one) => one === 0)) return 0;
    const [left = 0, right = 0] = trends;
    if ((op === "*" || op === "/") && Number(args[1]?.value) > 0) return left;
    const added = op === "+" ? right : op === "-" ? -right : Number.NaN;
    return left * added >= 0 ? Math.sign(left + added) : Number.NaN;
  }

  #choice({ text, type, args }: Term): Built {
    const test = this.as(args[0] as Term, "truth").run;
    const { all, result } = this.#aligned(args.slice(1).map((one) => this.as(one, type)));
    const [yes, no] = all as [Built, Built];
    return { ...result, text, run: mapped(test, (truth, scope) => (truth ? yes : no).run(scope)) };
  }

  #among({ args }: Term, given: readonly Built[]): Program {
    const isTime = given.some(({ unit }) => unit === TIME_OF_DAY);
    const [first, ...others] = this.#aligned(given).all.map(({ run }) =>
      isTime ? mapped(run, (value) => finite(numberOf(value)) ?? value) : run,
    );
    const worded = args.find(({ op }) => op === "input")?.at ?? -1;
    return mapped(first as Program, (value, scope) => {
      let isAmong = false;
      for (const run of others) {
        const other = run(scope);
        if (other === undefined || other === null) return other;
        isAmong ||= isSameValue(value, other, typeof value === typeof other ? NO_WORDS : scope.words(worded));
      }
      return isAmong;
    });
  }

  #arithmetic(op: string, left: Built, right: Built): Built {
    const { all, result } =
      op === "+" || op === "-"
        ? this.#sum(op, left, right)
        : op === "%"
          ? this.#aligned([left, right])
          : this.#product(op, left, right);
    const exact = OPERATORS.get(op) as (a: number, b: number) => number;
    const isTime = result.unit === TIME_OF_DAY && left.unit && right.unit && (result.factor ?? 1) === 1;
    const calculate = (a: number, b: number) => finite(isTime ? hoursOf(exact(a, b) * 3600) : exact(a, b));
    const constant = calculate(all[0]?.constant ?? Number.NaN, all[1]?.constant ?? Number.NaN);
    return { ...result, constant, run: paired(calculate, all) };
  }

  #sum(op: string, left: Built, right: Built): { all: Built[]; result: Quantity } {
    if (baseOf(left.unit) !== "Cel" && baseOf(right.unit) !== "Cel") return this.#aligned([left, right]);
    // These numbers convert a temperature by hand, after which its unit is not known.
    if (
      [left, right].some(
        ({ unit, constant = 0 }) => !unit && [17, 32, 273].includes(Math.trunc(Math.abs(constant))),
      )
    )
      return { all: [left, right], result: { text: "" } };
    const asStep = (one: Built): Built => (one.constant === undefined ? one : { ...one, isDifference: true });
    const first = op === "+" && right.constant === undefined ? asStep(left) : left;
    const second = asStep(right);
    const step = converterOf(right.unit, left.unit, true)?.(right.constant ?? 0) ?? 0;
    if (op === "-" && step > STEP_KELVIN_MAX && right.unit !== "K" && !left.isDifference)
      this.#doubt?.(`${right.text} counts as a difference here; write it in ${spellingOf(left.unit ?? "")}`);
    const isLevel = ({ unit, isDifference }: Built): boolean => !!unit && !isDifference;
    // A temperature keeps its unit when a difference is added to it.
    const isSwapped = op === "+" && !isLevel(first);
    const { all, result } = this.#aligned(isSwapped ? [second, first] : [first, second]);
    const levels = [first, second].filter(isLevel).length;
    const isDifference =
      levels === 0 || (levels === 2 && op === "-" && (right.unit !== "K" || left.unit === "K"));
    return { all, result: { ...result, isDifference } };
  }

  #product(op: string, left: Built, right: Built): { all: Built[]; result: Quantity } {
    const all = [left, right];
    const isBare = ({ unit, constant }: Built): boolean => !unit && constant !== undefined;
    if (isBare(right) || (op === "*" && isBare(left))) {
      const scaled = isBare(right) ? left : right;
      const by = Math.abs((scaled === left ? right : left).constant ?? 1) ** (op === "*" ? 1 : -1);
      return { all, result: { ...scaled, factor: scaled.constant ? 1 : (scaled.factor ?? 1) * by } };
    }
    const typed = all.find(({ constant }) => constant !== undefined);
    if (op === "*") {
      // `count * 5m` is a duration, but `power * 1h` is none.
      const keepsUnit = all.every(({ unit }) => !unit || baseOf(unit) === baseOf(typed?.unit));
      const isPower = ["V", "A"].every((one) =>
        all.some(({ unit, factor = 1 }) => unit === one && factor === 1),
      );
      const share = all.map((one) =>
        one === typed && one.unit === "%" ? converted(one, (x) => x / 100) : one,
      );
      if (typed?.unit === "%") return { all: share, result: typed === left ? right : left };
      return { all, result: { text: "", unit: isPower ? "W" : keepsUnit ? typed?.unit : undefined } };
    }
    const convert = converterOf(right.unit, left.unit, true);
    if (typed !== undefined) return { all: [left, converted(right, convert)], result: { text: "" } };
    // The factor of a ratio may stand anywhere in the formula, so it is never added.
    if (convert && convert(1) !== 1 && !/\b(10|10{3,}|0\.0*1|1e-?\d|60|3600)\b/.test(this.#text))
      this.#doubt?.(`${left.text} and ${right.text} have different units; ${byHandText(right, left)}`);
    return { all, result: { text: "" } };
  }

  #call(name: string, given: readonly [Built, ...Built[]]): Built {
    const [first] = given;
    const call = (name === "random" ? randomBetween : MATH.get(name)) as (...numbers: number[]) => number;
    let all: readonly Built[] = given;
    let result: Quantity = KEEP_UNIT.includes(name) ? first : { text: "" };
    if (/^(min|max|clamp)$/.test(name)) ({ all, result } = this.#aligned(given));
    if (name === "random") {
      const limits = this.#aligned(given.slice(0, 2));
      all = [...limits.all, ...given.slice(2)];
      result = limits.result;
    }
    if (name === "dewPoint") {
      result = { text: "the first number of dewPoint", unit: "Cel" };
      all = given.with(0, converted(first, conversionOf(first, result, this.#doubt)));
    }
    const run: Program = (scope) => {
      const numbers = all.map((one) => one.run(scope));
      if (numbers.includes(null)) return null;
      return numbers.includes(undefined) ? undefined : finite(call(...(numbers as number[])));
    };
    return { ...result, run };
  }
}

function converted(built: Built, convert: Convert | undefined): Built {
  if (convert === undefined) return built;
  if (built.constant === undefined)
    return { ...built, run: mapped(built.run, (value) => finite(convert(numberOf(value))) ?? wordOr(value)) };
  const constant = finite(convert(built.constant));
  return { ...built, constant, run: () => constant };
}

/** Formats seconds since 1970, or a time of day such as sunset(). */
function formatted(kind: "time" | "date", { run, unit }: Built): Program {
  return mapped(run, (value, scope) => {
    const number = Number(value);
    if (number < 0 || number > MOMENT_MAX) return undefined;
    if (unit !== TIME_OF_DAY) return scope.local?.(kind, number * 1000);
    return kind === "time"
      ? new Date(Math.round((number % 24) * 3600) * 1000).toISOString().slice(11, 16)
      : undefined;
  });
}

/** A state with a unit may also be a word, such as "auto". */
function wordOr(value: Value): Result {
  return typeof value === "string" ? value : undefined;
}

function mapped(run: Program, map: (value: Value, scope: Scope) => Result): Program {
  return (scope) => {
    const value = run(scope);
    return value === undefined || value === null ? value : map(value, scope);
  };
}

function paired<Operand>(
  call: ((a: Operand, b: Operand) => Result) | undefined,
  all: readonly Built[],
): Program {
  const [left, right] = all.map(({ run }) => run) as [Program, Program];
  return (scope) => {
    const a = left(scope);
    const b = a === null ? null : right(scope);
    if (b === null) return null;
    return a === undefined || b === undefined ? undefined : call?.(a as Operand, b as Operand);
  };
}

/** `decisive` is the value of one side that makes the other side irrelevant. */
function logical(decisive: boolean, { run: left }: Built, { run: right }: Built): Program {
  // A side that does not apply excuses an unknown one only if that could not make the result true.
  const stronger = decisive ? undefined : null;
  return (scope) => {
    const a = left(scope);
    if (a === decisive) return a;
    const b = right(scope);
    return b === decisive || b === stronger || a === !decisive ? b : a;
  };
}

function truthOf(value: Value, scope: Scope, at: number): boolean | undefined {
  if (typeof value !== "string") return Boolean(value);
  const number = Number(truthOfWord(value, scope.words(at)) ?? numberOf(value));
  return Number.isNaN(number) ? undefined : number !== 0;
}

function finite(number: number): number | undefined {
  return Number.isFinite(number) ? number : undefined;
}

/** Finds the comparisons in an expression that can never hold, or that always do. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { isSameValue, truthOfWord, wordsOfState } from "../../../model/value-words.ts";
import { numberOf, OPERATORS } from "../../control/expressions/functions.ts";
import { converterOf, TIME_OF_DAY } from "../../control/expressions/quantities.ts";
import type { Term } from "../../control/expressions/translation.ts";
import { canBe, type Report, reportMisfit, type ValueModel, valuesText } from "./value-model.ts";

export interface Facts {
  model(input: number): ValueModel | undefined;
  /** Returns what an input such as `on` stands for, if it is no value of the device. */
  word(input: number): Value | undefined;
  /** Returns whether the input can have this value on any of the rule's devices. */
  suitsAny(input: number, value: Value): boolean;
}

/** A comparison of something with fixed values. */
interface Test {
  readonly subject: Term;
  readonly limits: readonly Value[];
  holds(value: Value): boolean;
}

const TRUTH: ValueModel = { type: "truth", min: 0, max: 1 };
const NEAR = 1e-6;

export class Comparisons {
  readonly #facts: Facts;
  readonly #report: Report;
  readonly #all: readonly Term[];

  constructor(root: Term, facts: Facts, report: Report) {
    this.#facts = facts;
    this.#report = report;
    this.#all = termsIn(root);
  }

  check(): void {
    for (const term of this.#all) {
      const { op, args } = term;
      if (op === "in") this.#equality(term);
      if (/^[<>]/.test(op)) this.#order(term);
      if (op === "&&" || op === "||") this.#joined(term);
      if (OPERATORS.has(op) || op === "call") for (const one of args) this.#asNumber(one);
    }
  }

  /** Checks an input that stands where true or false is needed. */
  asTruth(term: Term): void {
    const model = this.#modelOf(term);
    if (model?.type !== "word") return;
    const odd = model.choices?.find(
      (one) => truthOfWord(one, model.words) === undefined && Number.isNaN(numberOf(one)),
    );
    if (odd === undefined) return;
    // The history of words has no booleans, so a lock that is "jammed" now shows no other value.
    const isSometimes =
      wordsOfState(model.words ?? {}) !== undefined || [true, false].some((truth) => canBe(model, truth));
    const example = `${term.text} == ${JSON.stringify(odd.slice(0, 40))}`;
    this.#report(
      `${term.text} ${valuesText(model)}, and not true or false; compare it, as in ${example}`,
      isSometimes && model.isOpen,
    );
  }

  #asNumber(term: Term): void {
    const model = this.#modelOf(term);
    if (model?.type === "word" && model.choices?.every((one) => Number.isNaN(numberOf(one))))
      this.#report(`${term.text} ${valuesText(model)}, and not a number; compare it with ==`, model.isOpen);
  }

  #equality(term: Term): void {
    const { subject, limits = [] } = this.#testOf(term) ?? {};
    const model = subject && this.#modelOf(subject);
    if (subject === undefined || model === undefined) return;
    const { text, at = -1 } = subject;
    if (text === "hour()" && term.args.slice(1).some(({ unit, value }) => !unit && Number.isInteger(value)))
      this.#report(`${term.text} is about a single minute; write floor(hour()) for the whole hour`, true);
    if (model.unit === TIME_OF_DAY && model.type === "word") return;
    const isNegated = this.#all.some((one) => one.op === "!" && one.text === term.text);
    // A rule for several kinds of devices may name the words of each kind.
    const hasOwnWord = this.#all.some(
      (one) =>
        one.op === "in" &&
        one.args[0]?.at === at &&
        this.#testOf(one)?.limits.some((limit) => canBe(model, limit)),
    );
    for (const value of limits) {
      if (canBe(model, value) || ((hasOwnWord || model.isOpen) && this.#facts.suitsAny(at, value))) continue;
      const verdict = limits.length > 1 ? `never finds ${JSON.stringify(value)}` : verdictOf(isNegated);
      reportMisfit(
        `${model.isOpen ? "it seems that " : ""}${term.text} ${verdict}, because ${text}`,
        model,
        value,
        this.#report,
        limits,
      );
    }
  }

  #order(term: Term): void {
    const test = this.#testOf(term);
    const model = test && this.#modelOf(test.subject);
    if (test === undefined || model?.min === undefined || model.max === undefined) return;
    const { subject, limits, holds } = test;
    const isTime = model.unit === TIME_OF_DAY;
    const dotted = term.args.find(({ text }) => /^\d\d?\.([1-4]0|[14]5)$/.test(text))?.text;
    if (isTime && dotted)
      this.#report(`${dotted} is a decimal number of hours; did you mean ${dotted.replace(".", ":")}?`);
    const isAlways = holds(model.min);
    // `hour() >= 0` only spells out where a range begins.
    if (isAlways !== holds(model.max) || (isAlways && [model.min, model.max].includes(Number(limits[0]))))
      return;
    const negated =
      subject.op === "!" && term.text.startsWith("!")
        ? `; did you mean !(${term.text.slice(1).trim()})?`
        : "";
    this.#report(
      `${term.text} ${verdictOf(isAlways)}, because ${subject.text} ${valuesText(model)}${isTime ? "; write a time as 07:30" : negated}`,
      model.isOpen || (model.type === "number" && model.words !== undefined),
    );
  }

  #joined(term: Term): void {
    const isOr = term.op === "||";
    const tests = partsOfChain(term, this.#all).flatMap((one) => this.#testOf(one) ?? []);
    const isDecided = (group: readonly Test[]): boolean =>
      group.length > 1 &&
      group
        .flatMap(({ limits }) => limits)
        .flatMap((one): Value[] => (typeof one === "number" ? [one - NEAR, one, one + NEAR] : [one, "\0"]))
        .every((value) => group.some(({ holds }) => holds(value) === isOr));
    if ([...Map.groupBy(tests, ({ subject }) => subject.at ?? subject.text).values()].some(isDecided))
      this.#report(
        `${term.text} ${verdictOf(isOr)}; did you mean to join the comparisons with "${isOr ? "and" : "or"}"?`,
      );
  }

  #testOf({ op, args }: Term): Test | undefined {
    if (op === "!") {
      const inner = this.#testOf(args[0] as Term);
      return inner && { ...inner, holds: (value) => !inner.holds(value) };
    }
    if (op !== "in" && !/^[<>]/.test(op)) return undefined;
    const isSwapped = op !== "in" && /^-?\d/.test(args[0]?.text ?? "");
    const [subject, ...others] = (isSwapped ? args.toReversed() : args) as [Term, ...Term[]];
    const { unit, words } = this.#modelOf(subject) ?? {};
    const limits = others.flatMap((one) => this.#constantOf(one, unit) ?? []);
    if (limits.length === 0 || limits.length < others.length) return undefined;
    const compare = OPERATORS.get(op);
    const limit = numberOf(limits[0]);
    const holds = (value: Value): boolean => {
      if (compare === undefined) return limits.some((one) => isSameValue(value, one, words));
      return (isSwapped ? compare(limit, numberOf(value)) : compare(numberOf(value), limit)) === true;
    };
    return { subject, limits, holds };
  }

  /** Returns undefined also for a number that cannot be brought to this unit. */
  #constantOf(term: Term, toUnit: string | undefined): Value | undefined {
    if (term.op === "input") return this.#facts.word(term.at ?? -1);
    const { value, unit = toUnit } = term.op === "negate" ? (term.args[0] as Term) : term;
    if (typeof value !== "number") return value ?? undefined;
    const signed = term.op === "negate" ? -value : value;
    return unit === toUnit ? signed : converterOf(unit, toUnit)?.(signed);
  }

  #modelOf({ op, type, at = -1 }: Term): ValueModel | undefined {
    if (op === "input") return this.#facts.model(at);
    return type === "truth" ? TRUTH : type === "number" ? { type } : undefined;
  }
}

/** Returns the inputs that stand where true or false is needed. */
export function truthInputsIn(term: Term, isTruth: boolean): readonly Term[] {
  if (term.op === "input") return isTruth ? [term] : [];
  return term.args.flatMap((one, at) =>
    truthInputsIn(one, term.op === "?:" ? at === 0 || isTruth : ["!", "&&", "||"].includes(term.op)),
  );
}

export function termsIn(term: Term): readonly Term[] {
  return [term, ...term.args.flatMap(termsIn)];
}

/** Returns a, b and c for `a and b and c`, but nothing for its inner `a and b`. `all` has the expression's terms. */
export function partsOfChain(term: Term, all: readonly Term[]): readonly Term[] {
  const partsOf = (one: Term): readonly Term[] => (one.op === term.op ? one.args.flatMap(partsOf) : [one]);
  return all.some(({ op, args }) => op === term.op && args.includes(term)) ? [] : partsOf(term);
}

function verdictOf(isAlways: boolean): string {
  return isAlways ? "is always true" : "is never true";
}

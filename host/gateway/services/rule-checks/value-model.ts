/** What a device's model and its history say about the values that one metric or state can have. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { nearest } from "../../../../protocols/nearest.ts";
import {
  comparableOf,
  isSameValue,
  truthOfWord,
  type Worded,
  wordOfValue,
} from "../../../model/value-words.ts";
import { findSeries, searchKeyOf, unitOf } from "../../control/expressions/source.ts";
import type { Input } from "../../control/expressions/translation.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { wordsOf } from "../../data/state/state-codes.ts";
import { formerUnitOf } from "../../data/state/unit-changes.ts";

export interface ValueModel {
  /** It is absent for a state that has neither a value nor a declared range. */
  readonly type?: "number" | "truth" | "word" | undefined;
  readonly unit?: string;
  /** The unit that a board's state had before an update. */
  readonly formerUnit?: string | undefined;
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  /** The words that it declares or has had. */
  readonly choices?: readonly string[];
  /** It may have words that nobody has seen yet. */
  readonly isOpen?: boolean;
  readonly isReadOnly?: boolean;
  readonly isMetric?: boolean;
  readonly words?: Worded;
}

/** Takes what is wrong and what was probably meant. An unsure finding raises no alert. */
export type Report = (message: string, isUnsure?: boolean) => void;

const CHOICES_SHOWN = 8;
/** A state that accepts such a command also reports other words, such as "opening" or "jammed". */
const COMMAND = /^(open|lock|stop|toggle)$/i;

export function modelOf(
  row: DeviceRow,
  input: Pick<Input, "key" | "prefersState">,
  meanings: Meanings,
): ValueModel | undefined {
  const series = findSeries(row, searchKeyOf(input));
  if (series === undefined) return undefined;
  const unit = unitOf(meanings, series);
  if (series.subject === "metric") return { type: "number", unit, isMetric: true };
  const words = meanings.ofState(row, series.name);
  const { min, max, choices: declared } = words.accepts ?? {};
  const value = row.reported.entries[series.name] ?? min ?? max;
  const seen = [...(wordsOf(row.stateWords, series.name) ?? []), value].filter(
    (one) => typeof one === "string",
  );
  const choices = [...new Set([...(declared ?? []), ...seen])];
  const common = {
    unit,
    formerUnit: formerUnitOf(row, series.name),
    words,
    isReadOnly: words.isReadOnly === true,
  };
  // Some devices report other words than they accept, such as "closed" after CLOSE.
  const isDeclared = (one: Value): boolean => declared?.some((choice) => isSameValue(choice, one)) === true;
  const isThirdParty = row.model !== undefined && !row.reported.variables?.includes(words);
  const takesCommands = isThirdParty && !words.isReadOnly && declared?.some((one) => COMMAND.test(one));
  if (choices.length > 0 && (declared || typeof value === "string"))
    return {
      ...common,
      type: "word",
      choices,
      isOpen: takesCommands || ![...seen, value ?? []].flat().every(isDeclared),
    };
  if (typeof value === "number") return { ...common, type: "number", min, max, choices };
  if (typeof value !== "boolean" && words.sentAs === undefined) return common;
  // A third-party device's mode that has only been "off" so far looks like a boolean.
  const isOpen = isThirdParty && words.class === undefined;
  return { ...common, type: "truth", min: 0, max: 1, choices, isOpen };
}

export function canBe({ type, min, max, choices = [], words, isMetric }: ValueModel, value: Value): boolean {
  if (type === undefined || choices.some((one) => isSameValue(one, value, words))) return true;
  if (type === "word") return false;
  if (type === "truth") return [true, false].some((one) => isSameValue(one, value, words));
  const number = comparableOf(value);
  if (typeof number === "string") return truthOfWord(number, words) !== undefined;
  return isMetric === true || (number >= (min ?? number) && number <= (max ?? number));
}

/** Reports that a model lacks a value. `lead` begins the sentence, and no `listed` word is suggested. */
export function reportMisfit(
  lead: string,
  model: ValueModel,
  value: Value,
  report: Report,
  listed: readonly Value[] = [],
): void {
  const text = String(value);
  const choices = choicesOf(model).filter((one) => !listed.some((other) => isSameValue(one, other)));
  const lower = text.toLowerCase();
  const word =
    nearest(text, choices) ?? choices.find((one) => one.length > 2 && lower.startsWith(one.toLowerCase()));
  const number = typeof value === "string" ? Number.parseFloat(text.replace(",", ".")) : Number.NaN;
  const meant = model.type === "number" && !Number.isNaN(number) ? number : word && JSON.stringify(word);
  if (model.type === "word" && model.isOpen && meant === undefined) return;
  const isTypo = model.type === "truth" && word !== undefined && !lower.endsWith("ing");
  // A device may take a word for a number, such as "warm", and may report a number outside its range.
  const isOpen =
    model.type === "number" && !model.isMetric && model.words ? meant === undefined : model.isOpen;
  report(
    `${lead} ${valuesText(model)}${meant === undefined ? "" : `; did you mean ${meant}?`}`,
    isOpen && !isTypo,
  );
}

/** Says which values a model has, in words that follow the value's name. */
export function valuesText(model: ValueModel): string {
  const { type, min, max, isOpen } = model;
  if (type === "number")
    return `is a number${min === undefined ? "" : ` from ${min}`}${max === undefined ? "" : ` up to ${max}`}`;
  const choices = choicesOf(model);
  const shown = choices.slice(0, CHOICES_SHOWN).map((one) => JSON.stringify(one.slice(0, 40)));
  const rest = choices.length > CHOICES_SHOWN ? " and so on" : "";
  return `${isOpen ? "has so far been" : "is"} ${shown.join(" or ")}${rest}`;
}

function choicesOf({ type, choices = [], words }: ValueModel): readonly string[] {
  return type === "truth" ? [wordOfValue(true, words), wordOfValue(false, words), ...choices] : choices;
}

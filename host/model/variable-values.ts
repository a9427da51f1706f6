/** What is stored of a variable, and which values it accepts. */
import type { Value } from "../../protocols/messages.generated.ts";
import type { StateModel } from "./device-model.ts";
import { comparableOf, isSameValue } from "./value-words.ts";

export interface Declaration {
  readonly type: "boolean" | "number" | "choice" | "time" | "text";
  readonly state: StateModel;
  readonly initial: Value;
}

/** Null removes a declaration, or gives a variable its initial value again. */
export interface VariableEdit {
  readonly declared?: Readonly<Record<string, Declaration | null>>;
  readonly values?: Readonly<Record<string, Value | null>>;
  /** The id of the step that has set the values. */
  readonly step?: string | undefined;
}

export interface VariableStep {
  /** A step whose id the row has is not applied again. */
  readonly id: string;
  /** The values from which the step has computed the new ones. */
  readonly expected: Readonly<Record<string, Value>>;
}

/** The newest content of each name, with the timestamp of its record. */
export type Stamps<Content> = Readonly<
  Record<string, { readonly stamp: string; readonly content: Content | null }>
>;

export interface StoredVariables {
  readonly declared: Stamps<Declaration>;
  readonly values: Stamps<Value>;
  /** The ids of the last steps that were applied. */
  readonly steps: readonly string[];
}

const TEXT_CHARS_MAX = 255;

/** Returns the value as the variable stores it, or undefined if it does not fit. */
export function acceptedValue({ type, state }: Declaration, given: Value): Value | undefined {
  const { min = -Number.MAX_VALUE, max = Number.MAX_VALUE, choices = [] } = state.accepts ?? {};
  const text = String(given);
  switch (type) {
    case "boolean":
      return [true, false].find((truth) => isSameValue(truth, given));
    case "choice":
      return (
        choices.find((choice) => choice === given) ?? choices.find((choice) => isSameValue(choice, given))
      );
    case "time":
      return /^((?:[01]?\d|2[0-3]):[0-5]\d)(?::00)?$/.exec(text)?.[1]?.padStart(5, "0");
    case "text":
      return text.length <= TEXT_CHARS_MAX ? text.toWellFormed() : undefined;
    case "number": {
      const number = /\d/.test(text) ? comparableOf(given) : text;
      return typeof number === "number" && number >= min && number <= max ? number : undefined;
    }
  }
}

/** Says why a value does not fit, in words that follow the variable's name. */
export function misfitText({ type, state }: Declaration, given: Value): string {
  const { min, max, choices = [] } = state.accepts ?? {};
  const wanted = {
    boolean: "true or false",
    number: `a number${min === undefined ? "" : ` from ${min}`}${max === undefined ? "" : ` up to ${max}`}`,
    choice: `one of ${choices.join(", ")}`,
    time: "a time of day such as 06:30",
    text: `a string of at most ${TEXT_CHARS_MAX} characters`,
  }[type];
  return `must be ${wanted}, not ${JSON.stringify(given).slice(0, 40)}`;
}

/** Writes the values that an expression has read, for alerts and previews. */
import type { Value } from "../../../protocols/messages.generated.ts";
import { type Worded, wordOfValue, wordsOfState } from "../value-words.ts";
import { quantity } from "./amounts.ts";

export function shownValue(value: Value, words: Worded = {}): string {
  if (typeof value === "string") return `"${value.slice(0, 60).toWellFormed()}"`;
  return wordsOfState(words) === undefined ? String(value) : wordOfValue(value, words);
}

export function shownInputs(inputs: Readonly<Record<string, Value | null>>): string {
  const shown = (text: string, value: Value): string => {
    if (typeof value !== "number") return shownValue(value);
    return /^(?:hour|sunrise|sunset)\(\)$/.test(text) ? timeOfDay(value) : quantity(value, "");
  };
  return Object.entries(inputs)
    .map(([text, value]) => `${text} is ${value === null ? "unknown" : shown(text, value)}`)
    .join(", ");
}

function timeOfDay(hours: number): string {
  const minutes = Math.floor(Math.round(hours * 3600) / 60);
  return [Math.floor(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, "0")).join(":");
}

/**
 * The `detail` of an error record about a trap. Its upper half is the trap's index in TRAP_KINDS. Its lower
 * half is a location code, which only the app's image can turn into a source line; 0 means unknown.
 */
import { TRAP_KINDS, type TrapKind } from "./table.ts";

const HALF = 2 ** 32;

export const TRAP_WORDS: Readonly<Record<TrapKind, string>> = {
  none: "a trap",
  unreachable: "a throw, a null or an index out of range",
  memory: "an access outside the app's memory",
  "integer-overflow": "a quotient too large for its type",
  "divide-by-zero": "division by zero",
  "invalid-conversion": "a number that does not fit its integer type",
  "call-indirect": "an indirect call to a missing function, or to one of the wrong type",
  stack: "stack overflow",
  time: "a callback that has used up its time",
};

/** Returns text such as "division by zero, at location 0x1a4", or undefined if the kind is unknown. */
export function trapDetailText(detail: number): string | undefined {
  const kind = TRAP_KINDS[Math.floor(detail / HALF)];
  if (kind === undefined) return undefined;
  const location = detail % HALF;
  return location === 0 ? TRAP_WORDS[kind] : `${TRAP_WORDS[kind]}, at location 0x${location.toString(16)}`;
}

export function isStackOverflow(detail: number): boolean {
  return TRAP_KINDS[Math.floor(detail / HALF)] === "stack";
}

/** Reads the detail back from the text of an APP_TRAP record. Records that 0.2.0 has stored have it as a number. */
export function trapDetailIn(text: string): number | undefined {
  const number = /\((\d+)\)$/.exec(text)?.[1];
  if (number !== undefined) return Number(number);
  const [, words, location = "0"] = /\(([^()]+?)(?:, at location (0x[\da-f]+))?\)[^()]*$/.exec(text) ?? [];
  const kind = TRAP_KINDS.findIndex((one) => TRAP_WORDS[one] === words);
  return kind < 0 ? undefined : kind * HALF + Number(location);
}

/**
 * The history holds only numbers, so each value of a state has a code. A number is its own code. The other
 * codes lie in a range that no sensor uses, and that of a string is its checksum. The device's row has the
 * strings, so they reach other nodes and rebuilt states with the row.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { MODEL_VALUES_MAX } from "../../../model/device-model.ts";

/** Each state that has a history, with the values that its checksums stand for. The newest value is last. */
export type StateWords = Record<string, readonly Value[]>;

/** A state remembers this many different strings. Changes to an older one keep only their time. */
export const STATE_WORDS_MAX = 64;
const STATE_WORDS_CHARS_MAX = 2048;
/** Further names get no history. A device has at most half as many states at a time. */
const STATE_NAMES_MAX = 2 * MODEL_VALUES_MAX;

/** These three are exact in 32 bits, which halves their size on disk. */
const FALSE_CODE = -(2 ** 52);
const TRUE_CODE = FALSE_CODE - 2 ** 32;
export const ABSENT_CODE = TRUE_CODE - 2 ** 32;
const LOWEST_CODE = ABSENT_CODE - 2 ** 32;

const encoder = new TextEncoder();

export function codeOf(value: Value): number {
  if (typeof value === "boolean") return value ? TRUE_CODE : FALSE_CODE;
  if (isWord(value)) return LOWEST_CODE + crc32(encoder.encode(JSON.stringify(value)));
  return Number.isFinite(value) ? Number(value) : ABSENT_CODE;
}

/** Returns the inverse of codeOf(), which gives null for an absent state and for a forgotten string. */
export function decoderOf(words: readonly Value[]): (code: number) => Value | null {
  const values = new Map([false, true, ...words].map((value) => [codeOf(value), value]));
  return (code) => (isReserved(code) ? (values.get(code) ?? null) : code);
}

export function wordsOf(all: StateWords | undefined, state: string): readonly Value[] | undefined {
  return all !== undefined && Object.hasOwn(all, state) ? all[state] : undefined;
}

/** Notes that a state has had these values. Returns false if there is no room for another state. */
export function keepWords(all: StateWords, state: string, values: readonly Value[]): boolean {
  const known = wordsOf(all, state);
  if (known === undefined && Object.keys(all).length >= STATE_NAMES_MAX) return false;
  const older = known?.filter((word) => !values.includes(word)) ?? [];
  const words = [...older, ...values.filter(isWord)].slice(-STATE_WORDS_MAX);
  while (words.length > 1 && words.join("").length > STATE_WORDS_CHARS_MAX) words.shift();
  all[state] = words;
  return true;
}

/** Adds what another node knows. The own strings count as the newer ones. */
export function mergeWords(own: StateWords | undefined, other: StateWords): StateWords {
  const merged = { ...other };
  for (const [state, words] of Object.entries(own ?? {})) keepWords(merged, state, words);
  return merged;
}

function isWord(value: Value): boolean {
  return typeof value === "string" || (typeof value === "number" && isReserved(value));
}

function isReserved(code: number): boolean {
  return code >= LOWEST_CODE && code <= FALSE_CODE;
}

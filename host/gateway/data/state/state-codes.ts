/**
 * The history holds only numbers, so each value of a state has a code. A number is its own code. The other
 * codes lie in a range that no sensor uses, and that of a string is its checksum. The history has the strings
 * too (state-texts.ts). The device's row has a state's first strings, which are all that most states ever have.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { MODEL_VALUES_MAX } from "../../../model/device-model.ts";

/** Each state that has a history, with the first values that its checksums stand for. */
export type StateWords = Record<string, readonly Value[]>;

/**
 * A row takes this many different strings of a state, and further ones are only in the history. It never drops one,
 * because version 0.7.0 and earlier stored them nowhere else.
 */
export const STATE_WORDS_MAX = 64;
const STATE_WORDS_CHARS_MAX = 2048;
/** The rows of several nodes may have taken different strings. */
const MERGED_WORDS_MAX = 4 * STATE_WORDS_MAX;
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
  if (isWord(value)) return codeOfJson(encoder.encode(JSON.stringify(value)));
  return Number.isFinite(value) ? Number(value) : ABSENT_CODE;
}

export function codeOfJson(json: Uint8Array): number {
  return LOWEST_CODE + crc32(json);
}

/** Returns the inverse of codeOf(), which gives null for an absent state and undefined for any other string. */
export function decoderOf(words: readonly Value[]): (code: number) => Value | null | undefined {
  const values = new Map([false, true, ...words].map((value) => [codeOf(value), value]));
  return (code) => (code === ABSENT_CODE ? null : isReserved(code) ? values.get(code) : code);
}

export function wordsOf(all: StateWords | undefined, state: string): readonly Value[] | undefined {
  return all !== undefined && Object.hasOwn(all, state) ? all[state] : undefined;
}

/** Notes that a state has had these values. Returns false if there is no room for another state. */
export function keepWords(all: StateWords, state: string, values: readonly Value[]): boolean {
  const known = wordsOf(all, state);
  if (known === undefined && Object.keys(all).length >= STATE_NAMES_MAX) return false;
  let words = known ?? [];
  for (const value of values)
    if (isWord(value) && !words.includes(value) && hasRoom(words, value)) words = [...words, value];
  all[state] = words;
  return true;
}

/** Adds what another node knows. */
export function mergeWords(own: StateWords | undefined, other: StateWords): StateWords {
  const merged = { ...other };
  for (const [state, words] of Object.entries(own ?? {}))
    if (keepWords(merged, state, []))
      merged[state] = [...new Set([...words, ...(wordsOf(other, state) ?? [])])].slice(0, MERGED_WORDS_MAX);
  return merged;
}

/** Returns whether the value's code is a checksum. */
export function isWord(value: Value): boolean {
  return typeof value === "string" || (typeof value === "number" && isReserved(value));
}

function hasRoom(words: readonly Value[], value: Value): boolean {
  if (words.length === 0) return true;
  return words.length < STATE_WORDS_MAX && [...words, value].join("").length <= STATE_WORDS_CHARS_MAX;
}

function isReserved(code: number): boolean {
  return code >= LOWEST_CODE && code <= FALSE_CODE;
}

/**
 * When two values of a state or an event are equal, and what a value is called. Decoders, alert rules and the
 * dashboard all use this module, so a rule can name a value as the device sends it or as a page shows it.
 */
import type { Value } from "../../protocols/messages.generated.ts";
import type { StateModel, WordPair } from "./device-model.ts";

/** What decides on the words of a state. */
export type Worded = Partial<Pick<StateModel, "name" | "class" | "isInverted" | "sentAs">>;

const ON_OFF: WordPair = ["off", "on"];
const LITERALS: readonly WordPair[] = [ON_OFF, ["false", "true"]];
/** Decoders store these words as booleans. Adding a pair would change the type of stored states. */
const USUAL: readonly WordPair[] = [...LITERALS, ["offline", "online"], ["closed", "open"]];

const CLASS_ROWS: readonly (readonly [classes: string, ...WordPair])[] = [
  ["battery", "normal", "low"],
  ["battery_charging", "not charging", "charging"],
  ["carbon_monoxide,gas,motion,occupancy,smoke,sound,tamper,vibration", "clear", "detected"],
  ["cold", "normal", "cold"],
  ["connectivity", "disconnected", "connected"],
  ["door,garage_door,opening,window", "closed", "open"],
  ["heat", "normal", "hot"],
  ["light", "dark", "light"],
  ["lock", "locked", "unlocked"],
  ["moisture", "dry", "wet"],
  ["moving", "still", "moving"],
  ["plug", "unplugged", "plugged in"],
  ["presence", "away", "present"],
  ["problem", "ok", "problem"],
  ["running", "stopped", "running"],
  ["safety", "safe", "unsafe"],
  ["update", "up to date", "available"],
];
const CLASS_WORDS: ReadonlyMap<string | undefined, WordPair> = new Map(
  CLASS_ROWS.flatMap(([classes, ...pair]) => classes.split(",").map((name) => [name, pair] as const)),
);

export const HAZARD_CLASSES: readonly (string | undefined)[] = [
  "moisture",
  "smoke",
  "gas",
  "carbon_monoxide",
];
/** Sensors of those classes also send these words. */
const ALARM =
  /^(no[ _-]?)?(water[ _-]?)?(leak(age|ing)?|flood(ed)?|water|smoke|fire|gas|alarm|detected|triggered)([ _-]?detected)?$/;
const ALL_CLEAR = /^(normal|ok|none|clear|safe|not[ _-]?detected)$/;

/** Returns the boolean that a word stands for. The device's own words come first, then those of the class. */
export function truthOfWord(word: string, state: Worded = {}): boolean | undefined {
  const lower = word.trim().toLowerCase();
  // A contact is true when it is closed on some devices, and when it is open on others.
  const usual = state.name?.includes("contact") ? LITERALS : USUAL;
  return (
    truthIn([state.sentAs, classWordsOf(state)], lower) ??
    truthIn(usual, lower) ??
    hazardTruthOf(lower, state)
  );
}

/** Returns the boolean that any value stands for. Of the numbers, only 0 and 1 stand for one. */
export function truthOfValue(value: Value, state: Worded): boolean | undefined {
  const comparable = comparableOf(value);
  if (typeof comparable === "string") return truthOfWord(comparable, state);
  return comparable === 0 || comparable === 1 ? comparable === 1 : undefined;
}

function hazardTruthOf(word: string, { class: named, isInverted = false }: Worded): boolean | undefined {
  if (!HAZARD_CLASSES.includes(named)) return undefined;
  if (ALL_CLEAR.test(word)) return isInverted;
  return ALARM.test(word) ? word.startsWith("no") === isInverted : undefined;
}

/** Returns whether two values are equal. Case does not count, and `ON`, `true` and `1` are the same. */
export function isSameValue(one: Value, other: Value, state: Worded = {}): boolean {
  const [a, b] = [comparableOf(one), comparableOf(other)];
  if (typeof a === typeof b) return a === b;
  const [word, number] = typeof a === "string" ? [a, b] : [String(b), a];
  return Number(truthOfWord(word, state)) === number;
}

/** Returns a value as a number if it spells one or a boolean, and otherwise as a word in lower case. */
export function comparableOf(value: Value): number | string {
  if (typeof value !== "string") return Number(value);
  const text = value.trim().toLowerCase();
  const truth = truthIn(LITERALS, text);
  if (truth !== undefined) return Number(truth);
  return /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}

/** Returns the words for false and true, if the state's class or its device has any. */
export function wordsOfState(state: Worded): WordPair | undefined {
  return classWordsOf(state) ?? state.sentAs;
}

/** Returns what people call a value, such as "wet" or "open". Other booleans are "on" and "off". */
export function wordOfValue(value: Value, state: Worded = {}): string {
  return typeof value === "boolean" ? (wordsOfState(state) ?? ON_OFF)[value ? 1 : 0] : String(value);
}

/** Returns the field `sentAs` for a device's two payloads, unless they are numbers or plain on and off. */
export function sentAsOf(off: unknown, on: unknown): Pick<StateModel, "sentAs"> {
  const isWord = (one: unknown): one is string =>
    typeof one === "string" && /^[\p{L}\p{N} _-]{1,32}$/u.test(one);
  if (!isWord(off) || !isWord(on) || [off, on].every((one) => typeof comparableOf(one) === "number"))
    return {};
  return { sentAs: [off.toLowerCase(), on.toLowerCase()] };
}

/** Returns the field `sentAs` for a state that has sent a word such as "open". */
export function usualSentAs(word: string): Pick<StateModel, "sentAs"> {
  const [off, on] = USUAL.find((pair) => pair.includes(word.trim().toLowerCase())) ?? [];
  return sentAsOf(off, on);
}

function classWordsOf({ class: named, isInverted }: Worded): WordPair | undefined {
  const pair = CLASS_WORDS.get(named);
  return pair && isInverted ? [pair[1], pair[0]] : pair;
}

function truthIn(pairs: readonly (WordPair | undefined)[], word: string): boolean | undefined {
  for (const pair of pairs) if (pair?.includes(word)) return word === pair[1];
  return undefined;
}

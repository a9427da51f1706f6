/**
 * What a payload of somebody else's device holds: JSON as people's firmware writes it, a word or number
 * alone, or CBOR.
 *
 * Two things are taken that JSON does not have: `nan`, `inf` and their like, which C prints for a sensor that
 * hangs loose, are null; and an integer beyond 2^53 stays its digits, as a text.
 */

import { decode as decodeCbor } from "cbor-x";
import { withoutEnding } from "../../../../protocols/trim.ts";
import { isBoundedCbor } from "../../../io/outside-cbor.ts";
import { parseOutsideJson } from "../../../io/outside-json.ts";

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

const TEXT = new TextDecoder("utf-8", { fatal: true });
const ANY_TEXT = new TextDecoder();
/** Strings are stepped over whole, so that a word in one stays as it is. */
const NO_NUMBER = /"(?:[^"\\]|\\.?)*"?|[+-]?\b(?:nan(?:\([a-z0-9_]*\))?|inf(?:inity)?)\b/gi;
/** CBOR's arrays, maps, tags and floats: bytes that no UTF-8 text begins with. */
const CBOR_FIRST = /^(?:[89ab]|[c-d]|f[9ab])/;

/** The keys that lead to a value become its name. A long key above many values would multiply a payload. */
export const PATH_CHARS_MAX = 512;

/** Returns undefined if it is none of these, is nested too deeply, or has a path that is too long. */
export function readPayload(payload: Uint8Array): Json | undefined {
  const value = parse(payload);
  return payload.length <= PATH_CHARS_MAX || fitsPaths(value, PATH_CHARS_MAX) ? value : undefined;
}

function fitsPaths(value: Json | undefined, chars: number): boolean {
  if (typeof value !== "object" || value === null || chars < 0) return chars >= 0;
  if (Array.isArray(value)) return value.every((inner) => fitsPaths(inner, chars - 2));
  return Object.entries(value).every(([key, inner]) => fitsPaths(inner, chars - key.length - 1));
}

function parse(payload: Uint8Array): Json | undefined {
  let text: string;
  try {
    text = withoutEnding(TEXT.decode(payload), "\0");
  } catch {
    return cborOf(payload);
  }
  const begin = text.trimStart();
  if (begin.startsWith("{") || begin.startsWith("[")) return parseJson(text);
  // A program that makes JSON of a lone text puts it in quotes.
  return (begin.startsWith('"') ? parseJson(text) : undefined) ?? text;
}

/** Returns a payload as text. Firmware in C often sends the zero byte that closes its string. */
export function textOfPayload(payload: Uint8Array): string {
  return withoutEnding(ANY_TEXT.decode(payload), "\0");
}

function parseJson(text: string): Json | undefined {
  try {
    return parseExact(text);
  } catch {
    try {
      return parseExact(text.replace(NO_NUMBER, (found) => (found.startsWith('"') ? found : "null")));
    } catch {
      return undefined;
    }
  }
}

function parseExact(text: string): Json {
  if (!/\d{16}/.test(text)) return parseOutsideJson(text) as Json;
  const exact = (_: string, value: unknown, { source = "" }: { readonly source?: string } = {}): unknown =>
    typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? source : value;
  return parseOutsideJson(text, exact as (key: string, value: unknown) => unknown) as Json;
}

function cborOf(payload: Uint8Array): Json | undefined {
  if (!CBOR_FIRST.test((payload[0] ?? 0).toString(16).padStart(2, "0"))) return undefined;
  try {
    return isBoundedCbor(payload) ? plain(decodeCbor(payload), 8) : undefined;
  } catch {
    return undefined;
  }
}

/** CBOR has more kinds of values than JSON. */
function plain(value: unknown, depth: number): Json | undefined {
  switch (typeof value) {
    case "number":
    case "boolean":
    case "string":
      return value;
    case "bigint":
      return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
    case "object": {
      if (value === null || depth === 0) return null;
      if (value instanceof Date) return value.toISOString();
      if (ArrayBuffer.isView(value)) return null;
      if (Array.isArray(value)) return value.map((inner) => plain(inner, depth - 1) ?? null);
      const entries = value instanceof Map ? [...value] : Object.entries(value);
      return Object.fromEntries(
        entries.map(([key, inner]) => [String(key), plain(inner, depth - 1) ?? null] as const),
      );
    }
    default:
      return undefined;
  }
}

/** The number that it is or spells; undefined for anything else, `nan` included. */
export function numberOf(value: Json | undefined): number | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? value : undefined;
  if (typeof value !== "string") return undefined;
  const text = value.trim();
  if (!/^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(text)) return undefined;
  const number = Number(text);
  return Number.isFinite(number) ? number : undefined;
}

export function isRecord(value: Json | undefined): value is { readonly [key: string]: Json } {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns the keys and values of an object, and none of anything else. */
export function fieldsOf(value: Json | undefined): Readonly<Record<string, Json>> {
  return isRecord(value) ? value : {};
}

/** No device nests its values deeper than this. */
const DEPTH_MAX = 32;

/**
 * Returns all scalars by their paths, in which dots join the keys. A payload that is a scalar has the path
 * "".
 */
export function leavesOf(payload: Json): Map<string, boolean | number | string> {
  const leaves = new Map<string, boolean | number | string>();
  const collect = (value: Json, path: string, depth: number): void => {
    if (value === null) return;
    if (typeof value !== "object") leaves.set(path, value);
    else if (depth < DEPTH_MAX)
      for (const [key, inner] of Object.entries(value) as [string, Json][])
        collect(inner, path === "" ? key : `${path}.${key}`, depth + 1);
  };
  collect(payload, "", 0);
  return leaves;
}

/**
 * A long metric has two names. Up to version 0.5.0 it was cut to 24 characters that end in a hash of the whole, and
 * since then it is stored whole. Rules and queries may have either, and a fleet has both, so lookups compare short forms.
 */
import { crc32 } from "../../protocols/crc.ts";
import { LIMITS } from "../../protocols/table.ts";
import { withoutEnding } from "../../protocols/trim.ts";

const HASH_CHARS = 6;
const SHORT_CHARS = LIMITS.METRIC_NAME_BYTES_MAX;
/** Both names of a metric begin with the same so many characters. */
export const SHARED_CHARS = SHORT_CHARS - HASH_CHARS - 2;

export function hashed(
  text: string,
  { of, charsMax }: { readonly of: string; readonly charsMax: number },
): string {
  const hash = crc32(new TextEncoder().encode(of)).toString(16).padStart(8, "0").slice(0, HASH_CHARS);
  return `${withoutEnding(text.slice(0, charsMax - HASH_CHARS - 1), "-")}-${hash}`;
}

/** Returns the name that version 0.5.0 has for a metric. */
export function shortFormOf(name: string): string {
  return name.length <= SHORT_CHARS ? name : hashed(name, { of: name, charsMax: SHORT_CHARS });
}

export function mayHaveTwoNames(name: string): boolean {
  return name.length >= SHORT_CHARS - 1;
}

/** Two whole names are never the same metric, even if their hashes are equal. */
export function isSameMetric(a: string, b: string): boolean {
  return a === b || (a.length <= SHORT_CHARS ? a === shortFormOf(b) : b === shortFormOf(a));
}

/** Returns the one of `stored` that the given name means, or else the given name. */
export function storedNameOf(given: string, stored: readonly string[]): string {
  if (!mayHaveTwoNames(given) || stored.includes(given)) return given;
  return stored.find((name) => isSameMetric(name, given)) ?? given;
}

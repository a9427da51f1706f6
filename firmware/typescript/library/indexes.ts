/** The conversions of index arguments that strings and arrays share. */
import { whole } from "./primitives";

/** A negative index counts from the end. The result lies between 0 and `length`. @specialize */
export function relativeIndex(index: number | undefined, length: number, fallback: number): number {
  if (index === undefined) return fallback;
  const at = whole(index);
  return at < 0 ? Math.max(length + at, 0) : Math.min(at, length);
}

/** A negative index counts as 0. @specialize */
export function clampedIndex(index: number | undefined, length: number, fallback: number): number {
  return index === undefined ? fallback : Math.min(Math.max(whole(index), 0), length);
}

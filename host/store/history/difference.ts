/** Compares the raw readings of one series in two stores. */
import { crc32 } from "../../../protocols/crc.ts";
import type { RawPoint } from "./read.ts";

/** Two nodes that both stored a message of a board may have timed it this far apart. */
export const SAME_READING_MS = 8_000;

/** Returns the points as pairs of time and value, little-endian doubles. */
export function packPoints(points: readonly RawPoint[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(points.length * 16));
  points.forEach(({ timeMs, value }, index) => {
    view.setFloat64(index * 16, timeMs, true);
    view.setFloat64(index * 16 + 8, Number.isNaN(value) ? Number.NaN : value, true);
  });
  return new Uint8Array(view.buffer);
}

export function unpackPoints(bytes: Uint8Array): RawPoint[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return Array.from({ length: Math.floor(bytes.length / 16) }, (_, index) => ({
    timeMs: view.getFloat64(index * 16, true),
    value: view.getFloat64(index * 16 + 8, true),
  }));
}

/** The digest does not depend on the order in which readings of the same time arrived. */
export function digestOf(points: readonly RawPoint[]): string {
  const sorted = points.toSorted((a, b) => a.timeMs - b.timeMs || a.value - b.value);
  return `${points.length} ${crc32(packPoints(sorted))}`;
}

/** Removes the readings that both sides have, each as often as both have it. */
export function withoutCommon(
  own: readonly RawPoint[],
  theirs: readonly RawPoint[],
): { readonly own: RawPoint[]; readonly theirs: RawPoint[] } {
  const keyOf = ({ timeMs, value }: RawPoint): string => `${timeMs} ${value}`;
  const unmatched = Map.groupBy(own, keyOf);
  const onlyTheirs = theirs.filter((point) => unmatched.get(keyOf(point))?.pop() === undefined);
  return { own: [...unmatched.values()].flat(), theirs: onlyTheirs };
}

/**
 * Takes the readings that only one side has, and returns those that the own side lacks. A reading of the same
 * value at another time may be the same reading, timed by another clock, and adding it would count it twice.
 * So it is never added; if the times are far apart it counts as `misplaced`. `isNew` marks own readings that
 * the other side cannot have had yet.
 */
export function lackedOf(
  { own, theirs }: { readonly own: readonly RawPoint[]; readonly theirs: readonly RawPoint[] },
  isNew: (point: RawPoint) => boolean,
): { readonly lacked: readonly RawPoint[]; readonly misplaced: number } {
  const byValue = (points: readonly RawPoint[]): Map<number, RawPoint[]> =>
    Map.groupBy(
      points.toSorted((a, b) => a.timeMs - b.timeMs),
      ({ value }) => value,
    );
  const ownByValue = byValue(own);
  const lacked: RawPoint[] = [];
  let misplaced = 0;
  for (const [value, points] of byValue(theirs)) {
    const candidates = ownByValue.get(value) ?? [];
    const unmatched: RawPoint[] = [];
    let spare = 0;
    let at = 0;
    const passOver = (untilMs: number): void => {
      for (let next = candidates[at]; next !== undefined && next.timeMs < untilMs; next = candidates[++at])
        if (!isNew(next)) spare += 1;
    };
    for (const point of points) {
      passOver(point.timeMs - SAME_READING_MS);
      const isNear = (candidates[at]?.timeMs ?? Number.POSITIVE_INFINITY) <= point.timeMs + SAME_READING_MS;
      if (isNear) at += 1;
      else unmatched.push(point);
    }
    passOver(Number.POSITIVE_INFINITY);
    misplaced += Math.min(spare, unmatched.length);
    for (const point of unmatched.slice(spare)) lacked.push(point);
  }
  return { lacked, misplaced };
}

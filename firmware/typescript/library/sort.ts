/**
 * Stable sorts that compare the same pairs as Node does, in the same order. A comparison that contradicts itself, such
 * as `a > b ? 1 : 0`, or one with side effects, then gives Node's result too. Neither sort recurses.
 */
import { createLike, presentElement, setElement } from "./primitives";
import { sortedPositions } from "./sort-runs.ts";

type Comparer<T> = (one: T, other: T) => unknown;

/** Returns a new array with the sorted elements of an array. Nothing else may refer to `list`. @specialize @exact */
export function sortList<T>(list: T[], compare: Comparer<T>): T[] {
  const length = list.length;
  // Sorting positions lets all calls share one copy of the algorithm.
  const positions = sortedPositions(
    length,
    (one: number, other: number): boolean =>
      +(compare(presentElement(list, one), presentElement(list, other)) as never) < 0,
  );
  const sorted = createLike<T>(list, length);
  for (let at = 0; at < length; at++) setElement(sorted, at, presentElement(list, positions[at] | 0));
  return sorted;
}

/** Sorts a list in place, as Node sorts a typed array. It halves the list again and again, and merges the halves. @specialize @exact */
export function sortByHalves<T>(list: T[], compare: Comparer<T>): T[] {
  const length = list.length;
  const spare = createLike<T>(list, length);
  for (let end: i32 = 2; end <= length; end++) {
    for (let middle: i32 = end - 1; middle > 0;) {
      // This finds the part whose second half begins at `middle`. It is complete only if it ends at `end`.
      let from: i32 = 0;
      let to: i32 = length;
      for (let half: i32 = to >> 1; half !== middle; half = (from + to) >> 1) {
        if (middle < half) to = half;
        else from = half;
      }
      if (to !== end) break;
      for (let at: i32 = from; at < middle; at++) setElement(spare, at, presentElement(list, at));
      let right: i32 = middle;
      for (let left: i32 = from, at: i32 = from; left < middle; at++) {
        const earlier = presentElement(spare, left);
        if (right < end && +(compare(earlier, presentElement(list, right)) as never) > 0)
          setElement(list, at, presentElement(list, right++));
        else {
          setElement(list, at, earlier);
          left++;
        }
      }
      middle = from;
    }
  }
  return list;
}

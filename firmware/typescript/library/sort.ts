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
  // The part at hand has `size` elements. Two stacks of bits say for each level above it whether the part is a second
  // half, and whether the whole had an odd size. A leading 1 marks the top of the first stack.
  let from: i32 = 0;
  let size: i32 = length;
  let secondHalves: i32 = 1;
  let oddSizes: i32 = 0;
  for (;;) {
    for (; size > 1; size >>= 1) {
      secondHalves <<= 1;
      oddSizes = (oddSizes << 1) | (size & 1);
    }
    for (; (secondHalves & 1) === 1; secondHalves >>= 1) {
      if (secondHalves === 1) return list;
      const middle: i32 = from;
      const end: i32 = (middle + size) | 0;
      from = (middle - size + (oddSizes & 1)) | 0;
      size = (end - from) | 0;
      oddSizes >>= 1;
      for (let at: i32 = from; at < middle; at++) setElement(spare, at, presentElement(list, at));
      let left: i32 = from;
      let at: i32 = from;
      for (let right: i32 = middle; left < middle && right < end; at++) {
        const earlier = presentElement(spare, left);
        const later = presentElement(list, right);
        if (+(compare(earlier, later) as never) > 0) {
          setElement(list, at, later);
          right++;
        } else {
          setElement(list, at, earlier);
          left++;
        }
      }
      while (left < middle) setElement(list, at++, presentElement(spare, left++));
    }
    from = (from + size) | 0;
    size = (size + (oddSizes & 1)) | 0;
    secondHalves |= 1;
  }
}

/** A stable merge sort that needs no recursion. */
import { createArray } from "./primitives";

/**
 * Returns the sorted elements, in `list` or in a new array. Like Node, it asks whether the later element
 * belongs first. A comparison that never returns 0 then orders equal elements as it does there.
 */
export function sortList<T>(list: T[], compare: (one: T, other: T) => unknown): T[] {
  const length = list.length;
  let from = list;
  let to = createArray<T>(length);
  for (let width = 1; width < length; width *= 2) {
    for (let start = 0; start < length; start += 2 * width) {
      const middle = Math.min(start + width, length);
      const end = Math.min(middle + width, length);
      let left = start;
      let right = middle;
      for (let at = start; at < end; at++) {
        if (right < end && (left >= middle || +(compare(from[right], from[left]) as never) < 0))
          to[at] = from[right++];
        else if (left < middle) to[at] = from[left++];
      }
    }
    [from, to] = [to, from];
  }
  return from;
}

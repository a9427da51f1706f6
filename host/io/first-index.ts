/** Binary search. */

/** Returns the index of the first item that has reached something, in a list that is sorted by that. */
export function firstIndex<Item>(items: readonly Item[], hasReached: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (hasReached(items[middle] as Item)) high = middle;
    else low = middle + 1;
  }
  return low;
}

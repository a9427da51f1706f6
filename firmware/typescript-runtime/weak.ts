/**
 * The entries of all WeakMaps and WeakSets. They form one list, which is searched from its newest entry:
 *
 *   0 the next entry, or 0    4 the map or set    8 the key    then the value
 *
 * The first field counts as a number, so the list keeps nothing alive. The collector marks an entry once it
 * has marked the entry's map and key, and removes the others.
 */
import { UNDEFINED } from "./values";

export const WEAK_OWNER: usize = 4;
export const WEAK_KEY: usize = 8;

export let firstWeakEntry: u32 = 0;

export function findWeakEntry(owner: u32, key: u32): u32 {
  for (let entry = firstWeakEntry; entry != 0; entry = load<u32>(entry))
    if (load<u32>(entry, WEAK_KEY) == key && load<u32>(entry, WEAK_OWNER) == owner) return entry;
  return UNDEFINED;
}

export function addWeakEntry(entry: u32): void {
  store<u32>(entry, firstWeakEntry);
  firstWeakEntry = entry;
}

export function removeWeakEntry(unwanted: u32): void {
  let before: u32 = 0;
  for (let entry = firstWeakEntry; entry != unwanted; entry = load<u32>(entry)) before = entry;
  linkWeakEntry(before, load<u32>(unwanted));
}

/** Makes an entry follow another, or makes it the first if `before` is 0. */
export function linkWeakEntry(before: u32, entry: u32): void {
  if (before == 0) firstWeakEntry = entry;
  else store<u32>(before, entry);
}

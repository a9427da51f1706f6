/** A device's corrections are a set in which an entry can only be undone, so they merge in any order. */
import type { Correction } from "../../../model/service/consumption.ts";

export function addCorrections(
  row: { corrections?: readonly Correction[] },
  added: readonly Correction[] | undefined,
): void {
  if (added === undefined) return;
  const undoneMs = (one: Correction): number => one.undone?.timeMs ?? Number.POSITIVE_INFINITY;
  const all = new Map(row.corrections?.map((one) => [one.id, one]));
  for (const one of added) {
    const known = all.get(one.id);
    if (known === undefined || undoneMs(one) < undoneMs(known)) all.set(one.id, one);
  }
  row.corrections = [...all.values()].sort((a, b) => a.madeMs - b.madeMs || (a.id < b.id ? -1 : 1));
}

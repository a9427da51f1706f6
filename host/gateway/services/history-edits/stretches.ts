/** Works out what is left of a page of history without the readings that an import has added. */
import { type Entry, startOf, unitKeyOf } from "../../../store/history/entries.ts";
import { HOUR_MS, MINUTE_MS, type Span } from "../../../store/history/streams.ts";

export interface Stretch extends Span {
  readonly removed: Entry[];
  readonly entries: Entry[];
}

/**
 * Returns the stretches to replace, oldest first. A summary that also counts other readings cannot be divided,
 * so it stays as it is between two stretches, and `staying` counts the imported readings in it.
 */
export function stretchesOf(
  page: Span,
  entries: readonly Entry[],
  imported: readonly (readonly [timeMs: number, count: number])[],
): { readonly stretches: Stretch[]; readonly staying: number } {
  const counts = new Map<number, number>();
  for (const [timeMs, count] of imported)
    for (const name of [1, MINUTE_MS, HOUR_MS].map((unitMs) => unitKeyOf(timeMs, unitMs)))
      counts.set(name, (counts.get(name) ?? 0) + count);
  const stretches: Stretch[] = [];
  let open = { fromMs: page.fromMs, removed: [] as Entry[], entries: [] as Entry[] };
  let staying = 0;
  const close = (toMs: number): void => {
    if (open.removed.length > 0) stretches.push({ ...open, toMs });
  };
  for (const entry of entries) {
    const [timeMs, , summary] = entry;
    const name = unitKeyOf(timeMs, summary?.unitMs);
    const count = counts.get(name) ?? 0;
    if (count >= (summary?.count ?? 1)) {
      counts.set(name, count - (summary?.count ?? 1));
      open.removed.push(entry);
    } else if (summary === undefined) open.entries.push(entry);
    else {
      staying += count;
      close(startOf(timeMs, summary.unitMs));
      open = { fromMs: startOf(timeMs, summary.unitMs) + summary.unitMs, removed: [], entries: [] };
    }
  }
  close(page.toMs);
  return { stretches, staying };
}

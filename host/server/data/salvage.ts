/** Adds the readings of loose chunks and blocks to a history, unless it has them already. */
import { clockOf, salvageBlock, salvageChunk } from "../../store/history/salvage.ts";
import type { PageEntry } from "../../store/lmdb-pages.ts";
import type { StateStore } from "../../store/state-store.ts";
import { inBatches } from "./damaged-state.ts";
import { CORRECTIONS, isAggregate, isBlock, isHistory } from "./state-entries.ts";

/** `entries` include the corrections of their clocks. Returns the number of readings and aggregates added. */
export async function salvageHistory(store: StateStore, entries: readonly PageEntry[]): Promise<number> {
  const offMs = new Map<number, number>();
  for (const { key, read } of entries)
    if (key.startsWith(CORRECTIONS))
      offMs.set(Number(key.slice(CORRECTIONS.length)), Buffer.from(read()).readDoubleLE());
  // Aggregates come first, because they are compared with what is there, which readings would change.
  // Blocks come last, because a free page may still hold one that was merged into the chunks.
  const rankOf = ({ key }: PageEntry): number => Number(isBlock(key)) - Number(isAggregate(key));
  const ordered = entries.filter(({ key }) => isHistory(key)).sort((a, b) => rankOf(a) - rankOf(b));
  let added = 0;
  await inBatches(store, ordered, (transaction, { key, read }) => {
    const value = read();
    added += isBlock(key)
      ? salvageBlock(transaction, { key, block: value, offMs })
      : salvageChunk(transaction, { key, chunk: value, offMs: offMs.get(clockOf(value)) ?? 0 });
  });
  return added;
}

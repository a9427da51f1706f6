/**
 * An import turns the amounts of periods into the readings of a counter. That counter stands still where amounts
 * are missing, and may fall where the meter's own readings begin. A correction of the kind "imported" keeps those
 * facts, so that neither counts as consumption.
 */
import type { Correction, ImportedAmounts, TimeSpan } from "../../../model/service/consumption.ts";

export type ImportFacts = Pick<ImportedAmounts, "missing" | "fallsMs">;

/** Returns what holds after all imports. The corrections are those of one metric, oldest first. */
export function importFactsOf(corrections: readonly Correction[]): ImportFacts {
  let facts: ImportFacts = { missing: [], fallsMs: [] };
  for (const { covered, missing, fallsMs } of corrections.flatMap(({ amounts }) => amounts ?? [])) {
    const isKept = (ms: number): boolean => !covered.some(({ fromMs, toMs }) => fromMs < ms && ms < toMs);
    facts = {
      missing: [...covered.reduce(without, facts.missing), ...missing],
      fallsMs: [...facts.fallsMs.filter(isKept), ...fallsMs],
    };
  }
  return facts;
}

/** Returns whether an import's facts change those of the earlier ones. */
export function isNews(earlier: readonly Correction[], added: Correction): boolean {
  return JSON.stringify(importFactsOf(earlier)) !== JSON.stringify(importFactsOf([...earlier, added]));
}

function without(spans: readonly TimeSpan[], cut: TimeSpan): readonly TimeSpan[] {
  return spans
    .flatMap(({ fromMs, toMs }) => [
      { fromMs, toMs: Math.min(toMs, cut.fromMs) },
      { fromMs: Math.max(fromMs, cut.toMs), toMs },
    ])
    .filter(({ fromMs, toMs }) => fromMs < toMs);
}

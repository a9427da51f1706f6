/** Recognises the breaches that only imported readings show. They raise no alert. */

import type { Breach } from "../../../model/alerts/breach.ts";
import { MAX_AGE_SECONDS } from "../../../model/sample.ts";
import type { SeriesName } from "../../control/expressions/series-name.ts";
import type { Source } from "../../control/expressions/source.ts";
import { importedSpan } from "../../data/state/edited-series.ts";

/** `sources` are those of a rule with an expression. A breach that the device continues counts. */
export function isImported(
  breach: Breach,
  nowMs: number,
  watched: SeriesName,
  sources?: readonly Source[],
): boolean {
  return (sources?.flatMap(({ series }) => series ?? []) ?? [watched]).some(({ row, subject, name }) => {
    const imported = subject === "metric" ? importedSpan(row, name, nowMs) : undefined;
    if (imported === undefined || breach.firedMs < imported.fromMs) return false;
    if (breach.endedMs !== undefined) return breach.sinceMs < imported.toMs;
    const isNewest = (row.values[name]?.timeMs ?? 0) < imported.toMs;
    return isNewest && breach.last.timeMs < imported.toMs + MAX_AGE_SECONDS * 1000;
  });
}

/** Notes in a device's row which of its metrics have an edited history. */
import { unlessDamaged } from "../../../store/history/damage.ts";
import { isSuperseded, replacedOf, versionAt } from "../../../store/history/replaced.ts";
import { type Span, seriesKey } from "../../../store/history/streams.ts";
import type { StateReader } from "../../../store/state-store.ts";
import { LATE_PERIOD_MS, type LateData } from "./late-data.ts";

/** `fromMs` is the oldest time that the last run of edits has changed, and `storedMs` is when that ended. */
export interface SeriesEdits extends LateData {
  readonly metric: string;
  /** It spans all readings that came from an import, a join or a result of those. */
  readonly imported?: Span | undefined;
}

interface Row {
  readonly id: string;
  edited?: readonly SeriesEdits[];
}

export function editsOf(row: Row, metric: string): SeriesEdits | undefined {
  return row.edited?.find((one) => one.metric === metric);
}

/** Returns nothing while the clock is behind the import, because new readings then have times within it. */
export function importedSpan(row: Row, metric: string, nowMs: number): Span | undefined {
  const span = editsOf(row, metric)?.imported;
  return span !== undefined && span.toMs <= nowMs + 1 ? span : undefined;
}

export function noteEdit(row: Row, metric: string, edit: Omit<SeriesEdits, "metric">): void {
  const both = [edit, editsOf(row, metric) ?? edit];
  const storedMs = Math.max(...both.map((one) => one.storedMs));
  const lately = both.filter((one) => storedMs - one.storedMs < LATE_PERIOD_MS);
  const spans = both.flatMap((one) => one.imported ?? []);
  const imported = spans[0] && {
    fromMs: Math.min(...spans.map(({ fromMs }) => fromMs)),
    toMs: Math.max(...spans.map(({ toMs }) => toMs)),
  };
  row.edited = [
    ...(row.edited ?? []).filter((one) => one.metric !== metric),
    { metric, storedMs, fromMs: Math.min(...lately.map(({ fromMs }) => fromMs)), imported },
  ].sort((a, b) => (a.metric < b.metric ? -1 : 1));
}

/** Leaves out the readings of a copied record that were replaced after their node had stored them. */
export function withoutReplaced<Reading extends { readonly metric: string; readonly timeMs: number }>(
  reader: StateReader,
  row: Row,
  readings: Reading[],
  storedMs: number,
): Reading[] {
  if (row.edited === undefined) return readings;
  return (
    unlessDamaged(() =>
      readings.filter(
        ({ metric, timeMs }) =>
          storedMs >= (editsOf(row, metric)?.storedMs ?? 0) ||
          !isSuperseded(replacedOf(reader, seriesKey(row.id, metric)), timeMs, versionAt(storedMs)),
      ),
    ) ?? readings
  );
}

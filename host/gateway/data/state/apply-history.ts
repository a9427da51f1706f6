/** Applies edits of the history (ingest/history-edit.ts), and keeps replaced readings from coming back. */
import { correctionOf } from "../../../store/history/clocks.ts";
import { unlessDamaged } from "../../../store/history/damage.ts";
import {
  type Entry,
  entryBefore,
  lackedEntries,
  spanOf,
  writeEntries,
} from "../../../store/history/entries.ts";
import { eraseRange } from "../../../store/history/erase.ts";
import { keySeriesOf } from "../../../store/history/key-readings.ts";
import { addedBy, forgetImported, noteImported } from "../../../store/history/last-import.ts";
import type { RecentReadings } from "../../../store/history/recent.ts";
import {
  isIn,
  isSuperseded,
  madeMsOf,
  newsIn,
  type Replaced,
  replacedOf,
  saveReplaced,
  withNews,
} from "../../../store/history/replaced.ts";
import { seriesKey } from "../../../store/history/streams.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import type { HistoryEdit } from "../ingest/history-edit.ts";
import { noteAge } from "../old-values.ts";
import type { Applied } from "./apply-message.ts";
import { applyReadings, type DeviceRow } from "./device-row.ts";
import { editsOf, noteEdit } from "./edited-series.ts";

export interface Editing {
  readonly transaction: StateTransaction;
  readonly recent: RecentReadings;
  readonly row: DeviceRow;
}

/** Damage must not stop the log, so it skips the edit. In a site, the repair then fetches the result. */
export function applyHistoryEdit(
  editing: Editing,
  edit: HistoryEdit,
  { offset, wallMs, clock }: { readonly offset: number; readonly wallMs: number; readonly clock: number },
): Applied[] {
  const { transaction, row } = editing;
  const { metric, unit, fromMs, toMs, version, importId, isNews = false } = edit;
  const series = seriesKey(row.id, metric);
  const applied: Applied[] = [{ type: "history", offset, row, metric, fromMs, isNews }];
  unlessDamaged(() => {
    if (edit.replaces) erase(editing, metric, [{ fromMs, toMs, version }]);
    const replaced = replacedOf(transaction, series);
    const valid = edit.entries.filter(([timeMs]) => !isSuperseded(replaced, timeMs, version));
    const added = lackedEntries(transaction, series, valid, { own: addedBy(transaction, series, importId) });
    const offMs = correctionOf(transaction, clock);
    const timed = offMs === 0 ? added : added.map(([timeMs, value]): Entry => [timeMs - offMs, value]);
    const rawFull = writeEntries(
      transaction,
      series,
      timed.filter(([timeMs]) => timeMs >= 0),
      clock,
    );
    if (rawFull > 0) editing.recent.onRawFull?.(row.id, metric, rawFull);
    if (importId !== undefined)
      noteImported(transaction, series, { importId, device: row.id, metric, storedMs: wallMs }, added);
    const imported = isNews || added.length === 0 ? undefined : spanOf(added);
    noteEdit(row, metric, { storedMs: wallMs, fromMs, imported });
    if (isNews && added.length > 0) {
      const readings = added.map(([timeMs, value]) => ({ metric, unit, timeMs, value: value ?? Number.NaN }));
      applyReadings(row, readings, { wallMs, isFixed: false, isBacklog: false, follows: () => false });
      applied.push({ type: "readings", offset, row, readings, isBacklog: true });
    }
    const known = row.values[metric];
    // What an import adds after the newest reading needs no search, which would be a third of its work.
    const last = edit.replaces || isNews || offMs !== 0 ? undefined : added.at(-1);
    const newest = known && last && last[0] > known.timeMs ? last : undefined;
    if ((known?.timeMs ?? 0) < toMs) refreshNewest(transaction, row, metric, unit, newest);
  });
  return applied;
}

/** Empties the ranges that another node has replaced without this node's knowledge. */
export function adoptReplaced(editing: Editing, metric: string, told: readonly Replaced[]): void {
  unlessDamaged(() => {
    for (const one of erase(editing, metric, told))
      noteEdit(editing.row, metric, { storedMs: madeMsOf(one), fromMs: one.fromMs });
  });
}

/** Takes the row's newest value from the history. A value that changes in this way switches nothing. */
export function refreshNewest(
  reader: StateReader,
  row: DeviceRow,
  metric: string,
  unit = "",
  newest?: Entry,
): void {
  const known = row.values[metric];
  const series = seriesKey(row.id, metric);
  const [timeMs = -1, value] = newest ?? entryBefore(reader, series) ?? [];
  if (known !== undefined && timeMs <= known.timeMs) {
    const isSame =
      Math.floor(known.timeMs) === timeMs && value === (Number.isFinite(known.value) ? known.value : null);
    if (isSame || !replacedOf(reader, series).some((one) => isIn(one, known.timeMs))) return;
  }
  if (timeMs < 0) delete row.values[metric];
  else row.values[metric] = { value: value ?? Number.NaN, timeMs, unit: known?.unit ?? unit };
  noteAge(row, metric, timeMs >= 0);
}

/** Returns whether a copied edit may erase something that was stored after it, and has arrived before it. */
export function isOvertaken(row: DeviceRow, edit: HistoryEdit, madeMs: number): boolean {
  // Late readings are the cause of new results, and are not in their series.
  const others = (edit.isNews ? [] : (row.late ?? [])).concat(editsOf(row, edit.metric) ?? []);
  return edit.replaces && others.some(({ storedMs }) => storedMs > madeMs);
}

function erase({ transaction, recent, row }: Editing, metric: string, told: readonly Replaced[]): Replaced[] {
  const series = seriesKey(row.id, metric);
  const known = replacedOf(transaction, series);
  const news = newsIn(told, known);
  if (news.length === 0) return news;
  recent.merge(transaction, row.id);
  for (const range of news) {
    for (const one of [series, keySeriesOf(series)]) eraseRange(transaction, one, range);
    forgetImported(transaction, series, range);
  }
  saveReplaced(transaction, series, withNews(known, news));
  return news;
}

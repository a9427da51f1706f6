/** The log record that changes a metric's stored history. */
import {
  type Entry,
  inPieces,
  readEntries,
  spanOf,
  type Total,
  totalsByHour,
  wholeHours,
} from "../../../store/history/entries.ts";
import { isIn, type Replaced } from "../../../store/history/replaced.ts";
import type { StateReader } from "../../../store/state-store.ts";

/** A record has about this many entries at most, and each may take so many bytes. */
export const EDIT_ENTRIES = { countMax: 500, bytesMax: 200 };

export interface HistoryEdit extends Replaced {
  readonly metric: string;
  readonly unit: string;
  readonly entries: readonly Entry[];
  /** The range is emptied first. Otherwise, the entries only fill times that the series lacks. */
  readonly replaces: boolean;
  /** The entries follow from a device's late readings, so rules judge them like a backlog. */
  readonly isNews?: boolean;
  /** The entries are a part of this import, which can be undone (store/history/last-import.ts). */
  readonly importId?: string | undefined;
  /** What the first and the last hour have outside the range, for a receiver without single readings. */
  readonly rest?: readonly Total[];
}

/** Divides an edit into those of single records. Each one is complete for its own range. */
export function splitEdit(
  reader: StateReader,
  series: string,
  edit: HistoryEdit,
  length: number,
): HistoryEdit[] {
  const pieces = inPieces(edit.entries, length);
  // A join goes backwards in time, and must leave no gap behind it when it is interrupted.
  if (!edit.replaces) return pieces.reverse().map((entries) => ({ ...edit, ...spanOf(entries), entries }));
  const hours = wholeHours(edit);
  const all = [
    ...readEntries(reader, series, { fromMs: hours.fromMs, toMs: edit.fromMs }),
    ...edit.entries,
    ...readEntries(reader, series, { fromMs: edit.toMs, toMs: hours.toMs }),
  ];
  return (pieces.length > 0 ? pieces : [[]]).map((entries, at) => {
    const range = {
      fromMs: at === 0 ? edit.fromMs : spanOf(entries).fromMs,
      toMs: pieces[at + 1]?.[0]?.[0] ?? edit.toMs,
    };
    const around = wholeHours(range);
    const rest = totalsByHour(all.filter(([timeMs]) => isIn(around, timeMs) && !isIn(range, timeMs)));
    return { ...edit, ...range, entries, rest };
  });
}

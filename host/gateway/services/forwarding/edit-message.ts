/** Forwards an edit of the history as telemetry, so that every receiver gets its readings. */
import { crc32 } from "../../../../protocols/crc.ts";
import { totalsByHour } from "../../../store/history/entries.ts";
import type { HistoryEdit } from "../../data/ingest/history-edit.ts";

/** `correctionMs` is what the clock of its times has turned out to be off. */
export function editFields(device: string, edit: HistoryEdit, correctionMs = 0) {
  const { metric, unit, version, replaces, rest, entries } = edit;
  const corrected = (timeMs: number): number => Math.round(timeMs + correctionMs);
  return {
    type: "telemetry",
    device,
    id: `${device}/edit/${version}/${edit.fromMs}/${crc32(new TextEncoder().encode(metric)).toString(36)}`,
    readings: entries.flatMap(([ms, value, summary]) =>
      summary ? [] : { metric, unit, timeMs: corrected(ms), value },
    ),
    edit: {
      metric,
      unit,
      version,
      replaces,
      fromMs: corrected(edit.fromMs),
      toMs: corrected(edit.toMs),
      rest,
      hours: totalsByHour(entries.filter(([, , summary]) => summary)),
    },
  };
}

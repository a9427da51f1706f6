/** Collects the readings by hand, the notes and the alerts of a report's devices and time. */

import { nameOfZone } from "../../../core/time-zone.ts";
import type { Note, NoteService } from "../../../model/schemas/notes.ts";
import { LOG_ENTRIES_MAX } from "../../../model/schemas/saved-reports.ts";
import type { LogEntry, ReportLog } from "../../../model/service/report-log.ts";
import type { ReportQuery } from "../../../model/service/reports.ts";
import { isGroup, tagOf } from "../../../model/tags.ts";
import { EVERYTHING } from "../../../model/visible.ts";
import { summaryOf } from "../../data/state/summary.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { eachPeriod } from "../consumption/periods.ts";
import type { AlertArchive } from "./alert-archive.ts";

/** An alert about the whole site is in every log, because it may explain any gap. Throws REQUEST_INVALID. */
export async function reportLog(
  host: GatewayHost,
  archive: AlertArchive,
  query: ReportQuery,
  visible = EVERYTHING,
): Promise<ReportLog> {
  const { target } = query;
  const periods = [...eachPeriod(host.timeZone, query, host.clock.wallMs())];
  const fromMs = periods[0]?.fromMs ?? 0;
  const toMs = periods.at(-1)?.toMs ?? 0;
  const isMeant = (id: string): boolean =>
    visible.has(id) &&
    (target === undefined ||
      (isGroup(target) ? host.row(id)?.tags?.includes(tagOf(target)) === true : id === target));
  const summary = (id: string) => {
    const row = host.row(id);
    return row && summaryOf(row, { state: "unknown", duplicates: 0 }, host.meanings);
  };
  const summaries = new Map<string, ReturnType<typeof summary>>();
  const deviceOf = (id: string) => {
    if (!summaries.has(id)) summaries.set(id, summary(id));
    return summaries.get(id);
  };
  const nameOf = (id: string): string => deviceOf(id)?.label ?? id;
  const entryOf = ({ device, text = "", metric, isPeriod, ...note }: Note): LogEntry => ({
    kind: metric === undefined ? "note" : "reading",
    fromMs: note.fromMs,
    toMs: note.toMs,
    ...(isPeriod && note.toMs === undefined && { isOpen: true }),
    devices: [nameOf(device)],
    text,
    metric: deviceOf(device)?.metrics.find(({ name }) => name === metric)?.label ?? metric,
    value: note.value,
    unit: note.unit,
    by: note.by,
  });
  const isInRange = (
    one: { readonly fromMs: number; readonly toMs?: number | undefined },
    isOpen?: boolean,
  ): boolean => one.fromMs < toMs && (isOpen === true || (one.toMs ?? one.fromMs) >= fromMs);

  const notes = (await (host.serviceOf("notes") as NoteService | undefined)?.all()) ?? [];
  const { alerts, lacksUntilMs } = await archive.read(visible);
  const entries = [
    ...notes
      .filter((note) => isMeant(note.device) && isInRange(note, note.isPeriod && note.toMs === undefined))
      .map(entryOf),
    ...alerts
      .filter(
        (one) =>
          isInRange(one, one.toMs === undefined) && (one.devices.length === 0 || one.devices.some(isMeant)),
      )
      .map(
        ({ reads: _, ...one }): LogEntry => ({
          ...one,
          kind: "alert",
          devices: one.devices.filter(isMeant).map(nameOf),
          ...(one.toMs === undefined && { isOpen: true }),
        }),
      ),
  ].sort((a, b) => a.fromMs - b.fromMs);
  const shown = entries.slice(-LOG_ENTRIES_MAX);
  return {
    timeZone: nameOfZone(host.timeZone),
    entries: shown,
    ...(lacksUntilMs > fromMs && { lacksAlertsUntilMs: lacksUntilMs }),
    ...(shown.length < entries.length && { lacksEntriesUntilMs: shown[0]?.fromMs ?? toMs }),
  };
}

/** Writes an edit of the history into the log. Every node of the site must read the newest format. */
import { nextVersion, replacedOf } from "../../store/history/replaced.ts";
import { type Span, seriesKey } from "../../store/history/streams.ts";
import { EDIT_ENTRIES, type HistoryEdit, splitEdit } from "../data/ingest/history-edit.ts";
import { COMPUTED_LIFE } from "../data/ingest/life.ts";
import type { GatewayHost } from "./feature.ts";

/** Returns a version that beats all replacements in the span that this node knows. */
export function versionFor({ state, clock, random }: GatewayHost, series: string, span: Span): number {
  return nextVersion(replacedOf(state, series), span, clock.wallMs(), random.u32());
}

/** Returns the offset of the last record, or -1 if none is needed. Throws QUEUE_FULL. */
export function appendEdit({ state, log, appender }: GatewayHost, device: string, edit: HistoryEdit): number {
  const length = Math.min(EDIT_ENTRIES.countMax, Math.floor(log.recordBytesMax / EDIT_ENTRIES.bytesMax));
  // Results from late readings move with the gateway's clock, like the results around them.
  const context = edit.isNews ? (clock: number) => ({ life: COMPUTED_LIFE, clock }) : undefined;
  let offset = -1;
  for (const piece of splitEdit(state, seriesKey(device, edit.metric), edit, length))
    offset = appender.append({ type: "history", edit: piece }, { device, context });
  return offset;
}

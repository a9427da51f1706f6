/** The changes of states as pages of text. They are few beside readings, so they need no threads. */
import papaparse from "papaparse";
import { changesWithGaps, type ReportingDevice } from "../../gateway/data/state/state-gaps.ts";
import type { StateRange } from "../../gateway/data/state/state-history.ts";
import type { StateChange } from "../../model/service/devices.ts";
import { tagValue } from "../../observe/history-text.ts";
import { History, type HistoryQuery } from "../../store/history/history.ts";
import type { Series } from "../../store/history/series.ts";
import type { StateReader } from "../../store/state-store.ts";
import { readBesideGateway } from "./read-only-state.ts";

/** `metric` is the name of the state. */
type StateQuery = HistoryQuery & { readonly site?: string | undefined };
type Devices = ReadonlyMap<string, ReportingDevice>;

const FORMATS = {
  csv: { header: "\uFEFFtime,device,state,value\r\n", lines: csvLines },
  influx: { header: "", lines: influxLines },
  xlsx: { header: "time,device,state,value", lines: workbookLines },
} as const;

export function allStates(devices: Devices): Series[] {
  return [...devices.keys()].sort().flatMap((device) =>
    Object.keys(devices.get(device)?.stateWords ?? {})
      .sort()
      .map((metric) => ({ device, metric })),
  );
}

/** Each state begins with a row for the value that it had at the start of the range. */
export async function* statePages(
  queries: readonly StateQuery[],
  source: { readonly devices: Devices; readonly reader: () => StateReader },
  format: keyof typeof FORMATS,
): AsyncGenerator<{ readonly text: string; readonly rows: number }> {
  const history = new History();
  yield { text: FORMATS[format].header, rows: 0 };
  for (const query of queries) {
    const row = source.devices.get(query.device) as ReportingDevice;
    for (let fromMs: number | undefined = query.fromMs; fromMs !== undefined;) {
      const range: StateRange = { state: query.metric, fromMs, toMs: query.toMs };
      const { initial, changes, nextMs } = await readBesideGateway(source.reader(), () =>
        changesWithGaps({ history, state: source.reader() }, row, range),
      );
      const needsStart = fromMs === query.fromMs && initial !== null && changes[0]?.timeMs !== fromMs;
      const lines = FORMATS[format].lines(
        query,
        needsStart ? [{ timeMs: fromMs, value: initial }, ...changes] : changes,
      );
      yield { text: lines.join(""), rows: lines.length };
      fromMs = nextMs;
    }
  }
}

function csvLines({ device, metric }: StateQuery, changes: readonly StateChange[]): string[] {
  return changes.map(({ timeMs, value }) => {
    const row = [new Date(timeMs).toISOString(), device, metric, value];
    return `${papaparse.unparse([row], { escapeFormulae: /^[=+\-@\t\r]/ })}\r\n`;
  });
}

function workbookLines({ device, metric }: StateQuery, changes: readonly StateChange[]): string[] {
  return changes.map(({ timeMs, value }) => `${JSON.stringify([timeMs, device, metric, value])}\n`);
}

function influxLines({ device, metric, site }: StateQuery, changes: readonly StateChange[]): string[] {
  const series = `state,device=${tagValue(device)}${site ? `,site=${tagValue(site)}` : ""},state=${tagValue(metric)}`;
  let ordinal = 0;
  return changes.map(({ timeMs, value }, at) => {
    // InfluxDB keeps one point for each time, so the changes of one millisecond are a nanosecond apart.
    ordinal = timeMs === changes[at - 1]?.timeMs ? ordinal + 1 : 0;
    return `${series} ${fieldOf(value)} ${Math.round(timeMs)}${String(ordinal).padStart(6, "0")}\n`;
  });
}

/** A field of InfluxDB has one type in all series. */
function fieldOf(value: StateChange["value"]): string {
  if (value === null) return "unknown=true";
  if (typeof value !== "string") return `value=${Number(value)}`;
  return `text="${value.replace(/\p{Cc}/gu, " ").replace(/["\\]/g, "\\$&")}"`;
}

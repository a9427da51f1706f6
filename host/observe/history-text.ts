/** The history of a series as CSV (RFC 4180), for a workbook, or in InfluxDB's line protocol. */

import papaparse from "papaparse";
import { type EstimatedSpan, isTimeEstimated } from "../gateway/data/state/estimated-times.ts";
import { rounded } from "../gateway/services/reports/figures.ts";
import type { Resolution, RollupPoint } from "../store/history/history.ts";
import type { Series } from "../store/history/series.ts";
import { STREAM_OF } from "../store/history/streams.ts";

export interface NamedSeries extends Series {
  readonly site?: string | undefined;
  readonly unit?: string | undefined;
  /** If it is given, each row says whether it has a time in one of these spans. */
  readonly estimated?: readonly EstimatedSpan[] | undefined;
}

export type TextResolution = Resolution | "day" | "month";
/** A day or a month has its local name, and its end. */
export type TextPoint = Pick<RollupPoint, "timeMs" | "sum" | "count" | "min" | "max"> & {
  readonly name?: string;
  readonly toMs?: number;
};

export interface TextFormat {
  header(resolution: TextResolution, marksEstimates?: boolean): string;
  lines(series: NamedSeries, resolution: TextResolution, points: readonly TextPoint[]): string[];
}

const columnsOf: TextFormat["header"] = (resolution, marksEstimates) =>
  `time,device,metric,${resolution === "raw" ? "value" : "mean,min,max,count"}${marksEstimates ? ",time_estimated" : ""}`;

const csv: TextFormat = {
  // A byte-order mark tells spreadsheets that it is UTF-8.
  header: (resolution, marksEstimates) => `\uFEFF${columnsOf(resolution, marksEstimates)}\r\n`,
  lines({ device, metric, estimated }, resolution, points) {
    const names = papaparse.unparse([[device, metric]], { escapeFormulae: /^[=+\-@\t\r]/ });
    return points.map(({ timeMs, toMs, sum, count, min, max, name }) => {
      const mark = estimated === undefined ? "" : `,${hasEstimate(estimated, resolution, timeMs, toMs)}`;
      if (name !== undefined)
        return `${name},${names},${[sum / count, min, max].map(rounded)},${count}${mark}\r\n`;
      const values = resolution === "raw" ? sum : `${sum / count},${min},${max},${count}`;
      return `${new Date(timeMs).toISOString()},${names},${values}${mark}\r\n`;
    });
  },
};

const influx: TextFormat = {
  header: () => "",
  lines({ device, metric, site, unit, estimated }, resolution, points) {
    const name = resolution === "raw" ? "reading" : `reading_${resolution}`;
    const series = `${name},device=${tagValue(device)},metric=${tagValue(metric)}${site ? `,site=${tagValue(site)}` : ""}`;
    // It is a field, so that it is no part of the series' identity.
    const unitField = unit ? `,unit="${unit.replace(/["\\\p{Cc}]/gu, "_")}"` : "";
    let [lastMs, ordinal] = [Number.NaN, 0];
    // The protocol has neither NaN nor infinity.
    const finite = points.filter(({ sum }) => Number.isFinite(sum));
    return finite.map(({ timeMs, toMs, sum, count, min, max }) => {
      const fields =
        resolution === "raw" ? `value=${sum}` : `mean=${sum / count},min=${min},max=${max},count=${count}i`;
      // InfluxDB keeps one point for each time, so the readings of one millisecond are a nanosecond apart.
      ordinal = Math.round(timeMs) === lastMs ? ordinal + 1 : 0;
      lastMs = Math.round(timeMs);
      const mark =
        estimated && hasEstimate(estimated, resolution, timeMs, toMs) ? ",time_estimated=true" : "";
      return `${series} ${fields}${unitField}${mark} ${lastMs}${String(ordinal).padStart(6, "0")}\n`;
    });
  },
};

/** A row is a line of JSON, of which history-workbook.ts makes cells. A failed reading is an empty cell. */
const xlsx: TextFormat = {
  header: columnsOf,
  lines: ({ device, metric, estimated }, resolution, points) =>
    points.map(({ timeMs, toMs, sum, count, min, max }) => {
      const values = resolution === "raw" ? [sum] : [sum / count, min, max, count];
      const marks = estimated === undefined ? [] : [hasEstimate(estimated, resolution, timeMs, toMs)];
      return `${JSON.stringify([timeMs, device, metric, ...values, ...marks])}\n`;
    }),
};

export const TEXT_FORMATS = { csv, influx, xlsx } as const;

function hasEstimate(
  spans: readonly EstimatedSpan[],
  resolution: TextResolution,
  timeMs: number,
  toMs: number | undefined,
): boolean {
  const unitMs = resolution === "minute" || resolution === "hour" ? STREAM_OF[resolution].unitMs : 1;
  return isTimeEstimated(spans, timeMs, toMs ?? (Math.floor(timeMs / unitMs) + 1) * unitMs);
}

/** A tag cannot hold a line break, and InfluxDB's versions disagree on backslashes. */
export function tagValue(text: string): string {
  return text.replace(/[\\\p{Cc}]/gu, "_").replace(/[ ,=]/g, "\\$&");
}

/** Makes a page of a report from a gateway's history. A removed device keeps its row, and so its names. */

import { mapInSteps, type Steps, waitFor } from "../../../core/steps.ts";
import { limitsOf } from "../../../model/alerts/limits.ts";
import { isSameMetric } from "../../../model/metric-names.ts";
import type { Period } from "../../../model/service/consumption.ts";
import type { DeviceSummary, MetricSummary } from "../../../model/service/devices.ts";
import {
  PAGE_MAX,
  type ReportPage,
  type ReportQuery,
  type ReportSeries,
} from "../../../model/service/reports.ts";
import { isGroup, tagOf } from "../../../model/tags.ts";
import { EVERYTHING, visibleIds } from "../../../model/visible.ts";
import { SummaryReader } from "../../../store/history/summaries.ts";
import { absencesIn } from "../../data/state/absence-history.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { summaryOf } from "../../data/state/summary.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { storedConsumption } from "../consumption/stored-consumption.ts";
import { type ReportSubject, reportPage, seriesOf } from "./page.ts";

export function* gatewayReport(
  host: GatewayHost,
  query: ReportQuery,
  visible = EVERYTHING,
): Steps<ReportPage> {
  const { target, after = "" } = query;
  const tag = target !== undefined && isGroup(target) ? tagOf(target) : undefined;
  const [firstId = ""] = after.split(" ");
  const isOne = target !== undefined && tag === undefined;
  const ids = isOne ? [target].filter(visible.has) : visibleIds(host.projection.rows, visible, tag);
  const rows = ids.filter((id) => id >= firstId).flatMap((id) => host.projection.rows.get(id) ?? []);
  const wanted = query.metric === undefined ? undefined : [query.metric, ...query.metric.split(",")];
  const subjects: ReportSubject[] = [];
  let count = 0;
  for (const row of rows) {
    // Only the first page says how many series there are.
    if (after !== "" && count > PAGE_MAX.series) break;
    yield;
    const device = summaryOf(row, { state: "unknown", duplicates: 0 }, host.meanings);
    const metrics = device.metrics
      .filter(
        ({ name }) => `${row.id} ${name}` > after && (wanted?.some((one) => isSameMetric(one, name)) ?? true),
      )
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    count += metrics.length;
    for (const metric of metrics.slice(0, PAGE_MAX.series - subjects.length))
      subjects.push(subjectOf(host, query, device, metric));
  }
  return yield* reportPage({ subjects, count }, query, host.clock);
}

/**
 * Returns one row for each metric of the devices. Consumption is counted only by the calendar, so it has
 * none.
 */
export function* periodFigures(
  host: GatewayHost,
  rows: readonly DeviceRow[],
  period: Period,
): Steps<ReportSeries[]> {
  const devices = rows.map((row) => summaryOf(row, { state: "unknown", duplicates: 0 }, host.meanings));
  const calendar = { ...period, periods: [period], days: [period], nowMs: host.clock.wallMs() };
  const series: ReportSeries[] = [];
  for (const device of devices)
    for (const metric of device.metrics) {
      const subject = { ...subjectOf(host, {}, device, metric), consumption: () => waitFor([]) };
      series.push(yield* seriesOf(subject, {}, calendar));
    }
  return series;
}

function subjectOf(
  host: GatewayHost,
  query: ReportQuery,
  device: DeviceSummary,
  metric: MetricSummary,
): ReportSubject {
  const { site, timeZone, queries, history, state, clock } = host;
  const series = { device: device.id, metric: metric.name };
  const row = host.row(device.id);
  const firstHourMs = (name: string): number | undefined => {
    const reader = new SummaryReader(history, state, { ...series, metric: name, nowMs: clock.wallMs() });
    const [first] = reader.hoursFrom(0);
    return first?.fromMs;
  };
  return {
    key: `${device.id} ${metric.name}`,
    site,
    timeZone,
    device,
    metric: { ...metric, ...limitsOf(queries.rules().rules, device, metric.name) },
    endedMs: row?.isRemoved ? (row.values[metric.name]?.timeMs ?? 0) : undefined,
    *began() {
      const own = firstHourMs(metric.name);
      if (own !== undefined) return own;
      const others = yield* mapInSteps(device.metrics, ({ name }) => firstHourMs(name) ?? [], 1);
      return others.flat().sort((a, b) => a - b)[0];
    },
    absences: (range) => (row === undefined ? [] : absencesIn(host, row, range)),
    estimated: () => waitFor(row?.estimated ?? []),
    read: () => waitFor(new SummaryReader(history, state, { ...series, nowMs: clock.wallMs() }).forwards()),
    *consumption() {
      return (yield* storedConsumption(host, { ...query, ...series }, metric)).periods;
    },
  };
}

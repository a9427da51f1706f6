/**
 * An instance's /metrics. Those about sites and alerts come from the database, so all instances show the
 * same.
 */

import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { ProcessProbe } from "../../io/machine/process-probe.ts";
import { counter, gauge, type MetricRow } from "../../io/metric-rows.ts";
import { CRASH_METRICS } from "../../model/crashes/metric-rows.ts";
import { METRICS } from "../../observe/metric-table.ts";
import { createMetrics, type Metrics } from "../../observe/metrics.ts";
import { showCrashes } from "../../observe/service-metrics.ts";
import { fleetCrashes } from "../queries/crashes.ts";
import { IS_SILENT } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";

const SITES_MAX = 10_000;
const ofSite = (name: string, help: string, sql: string) => ({
  ...gauge(`tardigrade_fleet_site_${name}`, help, ["site"]),
  sql,
});
const alerts = (condition: string): string =>
  `(select count(*) from fleet.alerts where site = s.site and cleared is null and ${condition})`;
const OF_SITES = [
  ofSite("up", "1 unless the site is silent.", `(not ${IS_SILENT})::int`),
  ofSite("devices", "Devices that the site knows.", "health->>'devices'"),
  ofSite("devices_online", "Devices that were online at the site's last report.", "health->>'online'"),
  ofSite("backlog_bytes", "Bytes of the site's log that are not forwarded yet.", "health->>'backlogBytes'"),
  ofSite("alerts", "Open alerts of the site.", alerts("true")),
  ofSite(
    "critical_alerts",
    "Open alerts that are critical or fatal.",
    alerts("alert->>'severity' in ('critical', 'fatal')"),
  ),
  ofSite("rejected_messages", "Messages of the site that were set aside.", "rejected"),
  ofSite(
    "differing_devices",
    "Devices that differ from a desired state.",
    "(select sum((review->>'devices')::int - (review->>'conforming')::int) from fleet.job_sites join fleet.desired using (job) where site = s.site)",
  ),
];
export const FLEET_METRICS: readonly MetricRow[] = [
  ...METRICS.filter(({ name }) => /^(tardigrade_)?(process_(?!start)|http_request|notifications)/.test(name)),
  ...OF_SITES,
  ...CRASH_METRICS,
  counter("tardigrade_fleet_readings_total", "New readings that this instance has stored."),
  counter("tardigrade_fleet_batches_total", "Batches that were stored, or came from a retired site.", [
    "outcome",
  ]),
  counter("tardigrade_fleet_failures_total", "Failures after which this instance will try again."),
  gauge("tardigrade_fleet_queued_bytes", "Bytes of the batches that wait in this instance."),
  gauge("tardigrade_fleet_broker_up", "1 while this instance is connected to the broker."),
  gauge("tardigrade_fleet_database_up", "1 if the database has answered this scrape."),
  gauge("tardigrade_fleet_notifying", "1 at the instance that sends the notifications."),
];

export function fleetMetrics(query: Query, probe: ProcessProbe): Metrics {
  const metrics = createMetrics({ rows: FLEET_METRICS, isRowsOnly: true, probe });
  const metricsText = async (): Promise<string> => {
    const sites = await query<{ site: string; values: number[] }>(
      `select site, array[${OF_SITES.map(({ sql }) => `coalesce((${sql})::float8, 0)`)}] as values
       from fleet.sites s where retired is null and not is_expected`,
    ).catch(ignoring(OUTAGES));
    metrics.meter.gauge("fleet_database_up", Number(sites !== undefined));
    for (const [at, { name }] of OF_SITES.entries())
      metrics.replaceGauge(
        name,
        (sites ?? []).map(({ site, values }) => ({ labels: { site }, value: values[at] ?? 0 })),
        SITES_MAX,
      );
    showCrashes(metrics, await fleetCrashes(query, null).catch(() => ({ crashes: [], releases: [] })));
    return metrics.metricsText();
  };
  return { ...metrics, metricsText };
}

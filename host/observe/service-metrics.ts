/** Gauges of the gateway's state, set at each scrape. */

import type { Dispose } from "../io/seams.ts";
import type { CrashReport } from "../model/service/crashes.ts";
import type { GatewayService } from "../model/service/service.ts";
import { RELEASE_FIGURES } from "../model/wording/crashes.ts";
import type { Metrics } from "./metrics.ts";

export function observeService(metrics: Metrics, service: GatewayService): Dispose {
  const { meter } = metrics;
  const stopSummary = metrics.summary("device_values", () =>
    service.histograms().map(({ app, version, metric, unit, p50, p90, p99, sum, count }) => ({
      labels: { app, version, metric, unit },
      quantiles: { "0.5": p50, "0.9": p90, "0.99": p99 },
      sum,
      count,
    })),
  );
  const stopGauges = metrics.onScrape(() => {
    const info = service.info();
    meter.gauge("devices", info.totals.devices);
    meter.gauge("devices_online", info.totals.online);
    meter.gauge("log_segments", info.log.segments);
    meter.gauge("log_start_offset_bytes", info.log.startOffset);
    meter.gauge("log_synced_offset_bytes", info.log.syncedOffset);
    const { ready, resources: { machineShare = 0, memoryBytes = 1, memoryFreeBytes = memoryBytes } = {} } =
      service.health();
    meter.gauge("ready", ready ? 1 : 0);
    meter.gauge("machine_processor_ratio", machineShare);
    meter.gauge("machine_memory_ratio", 1 - memoryFreeBytes / memoryBytes);
    metrics.replaceGauge(
      "copy_backlog_bytes",
      (info.shared?.copies ?? []).map(({ gateway, behindBytes }) => ({
        labels: { gateway },
        value: behindBytes,
      })),
    );
    meter.gauge("alerts_active", service.alerts().filter((alert) => alert.clearedMs === undefined).length);
    showCrashes(metrics, service.crashes());
    const forwarder = info.forwarder;
    if (forwarder === undefined) return;
    meter.gauge("forwarder_connected", forwarder.connected ? 1 : 0);
    meter.gauge("forwarder_backlog_bytes", forwarder.backlogBytes);
  });
  return () => {
    stopSummary();
    stopGauges();
  };
}

/** The fleet server shows its sums in the same way. */
export function showCrashes(metrics: Metrics, { releases, crashes }: CrashReport): void {
  for (const figure of RELEASE_FIGURES)
    metrics.replaceGauge(
      figure.metric,
      releases.flatMap((release) => {
        const value = figure.value(release);
        return value === undefined ? [] : { labels: { app: release.app, version: release.version }, value };
      }),
    );
  metrics.replaceGauge(
    "tardigrade_crash_occurrences",
    crashes.flatMap(({ id, app, reason, releases }) =>
      releases.map(({ version, count }) => ({ labels: { app, version, crash: id, reason }, value: count })),
    ),
  );
}

/**
 * Devices by their tags, and the readings that the configuration asks for. A gateway counts the devices that
 * it serves, so that a site's add up.
 */

import type { Dispose } from "../io/seams.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import type { GatewayService } from "../model/service/service.ts";
import type { Metrics } from "./metrics.ts";
import { type ReadingsOptions, sampleValues } from "./value-metrics.ts";

/** No tag can be called so. */
const ALL = "*";

export function observeFleet(
  metrics: Metrics,
  service: Pick<GatewayService, "devices">,
  options: ReadingsOptions,
): Dispose {
  const { meter } = metrics;
  const countsOf = (devices: readonly DeviceSummary[]) =>
    new Map(devices.map(({ id, counts }) => [id, { ...counts }]));
  let before = countsOf(service.devices({ withoutMetrics: true }));
  const choice = { withoutMetrics: options.readings.length === 0 };
  const sampleAll = (): void => {
    const all = service.devices(choice);
    const served = all.filter(isServed);
    const groups = groupsOf(served);
    // By what each device has added: a sum of totals would jump when one joins a group.
    const countByGroup = (name: string, count: keyof DeviceSummary["counts"]): void => {
      const added = ({ id, counts }: DeviceSummary) =>
        Math.max(0, counts[count] - (before.get(id)?.[count] ?? 0));
      for (const [group, devices] of groups)
        meter.count(
          name,
          { group },
          devices.reduce((sum, device) => sum + added(device), 0),
        );
    };
    countByGroup("group_readings", "readings");
    countByGroup("group_errors", "errors");
    countByGroup("group_dropped_readings", "dropped");
    before = countsOf(all);
    const gaugeByGroup = (
      name: string,
      of: (devices: readonly DeviceSummary[]) => number | undefined,
    ): void =>
      metrics.replaceGauge(
        name,
        [...groups].flatMap(([group, devices]) => {
          const value = of(devices);
          return value === undefined ? [] : { labels: { group }, value };
        }),
      );
    gaugeByGroup("group_devices", ({ length }) => length);
    gaugeByGroup("group_devices_online", (devices) => devices.filter(isOnline).length);
    gaugeByGroup("group_processor_max_ratio", (devices) => highest(devices, "processorShare"));
    gaugeByGroup("group_outbox_max_ratio", (devices) => highest(devices, "outboxShare"));
    gaugeByGroup("group_signal_min_dbm", weakestSignal);
    sampleValues(metrics, served.filter(isOnline), options);
  };
  return metrics.onScrape(sampleAll, (taker, visible) =>
    sampleValues(taker, service.devices(choice, visible).filter(isServed).filter(isOnline), options),
  );
}

const isServed = ({ servedBy }: DeviceSummary): boolean => servedBy === undefined;
const isOnline = ({ state }: DeviceSummary): boolean => state === "online";

function groupsOf(devices: DeviceSummary[]): ReadonlyMap<string, readonly DeviceSummary[]> {
  const groups = new Map([[ALL, devices]]);
  for (const device of devices)
    for (const tag of device.tags ?? []) {
      const members = groups.get(tag) ?? [];
      members.push(device);
      groups.set(tag, members);
    }
  return groups;
}

function highest(devices: readonly DeviceSummary[], share: "processorShare" | "outboxShare"): number {
  return devices.filter(isOnline).reduce((most, { resources }) => Math.max(most, resources?.[share] ?? 0), 0);
}

function weakestSignal(devices: readonly DeviceSummary[]): number | undefined {
  const signals = devices.filter(isOnline).flatMap(({ resources }) => resources?.signalDbm ?? []);
  return signals.length === 0 ? undefined : signals.reduce((least, dbm) => Math.min(least, dbm));
}

/** What looks at a running gateway from outside: metrics, Home Assistant, backups. */

import type { Config } from "../../config/load.ts";
import type { Gateway } from "../../gateway/assembly/options.ts";
import type { Broker, Clock } from "../../io/seams.ts";
import { observeFleet } from "../../observe/fleet-metrics.ts";
import type { Metrics } from "../../observe/metrics.ts";
import { observeService } from "../../observe/service-metrics.ts";
import { packageVersion } from "../machine/package-version.ts";
import { type MachineOptions, observeMachine } from "./machine-metrics.ts";

interface Parts extends Pick<MachineOptions, "certificatesEnd"> {
  readonly gateway: Gateway;
  readonly metrics: Metrics;
  readonly broker: Broker;
  readonly clock: Clock;
  readonly closers: (() => unknown)[];
}

export async function openObservers(
  config: Config,
  { gateway, metrics, broker, clock, closers, certificatesEnd }: Parts,
): Promise<void> {
  closers.unshift(observeService(metrics, gateway));
  closers.unshift(observeFleet(metrics, gateway, { ...config.prometheus, site: config.site }));
  closers.unshift(observeMachine(metrics, { version: packageVersion(), data: config.data, certificatesEnd }));
  if (config.homeAssistant !== undefined) {
    const { openHomeAssistant } = await import("../../observe/home-assistant.ts");
    const { site, homeAssistant } = config;
    closers.unshift(await openHomeAssistant({ site, broker, service: gateway, clock, ...homeAssistant }));
  }
  if (config.backup !== undefined) {
    const { scheduleBackups } = await import("../backup/scheduled-backups.ts");
    closers.unshift(
      scheduleBackups(config.backup, {
        data: config.data,
        clock,
        meter: metrics.meter,
        monitor: gateway.errorMonitor,
      }),
    );
  }
}

/** Turns the configuration into the options of a gateway. */

import { resolve } from "node:path";
import type { Config } from "../../config/load.ts";
import { createHybridClock } from "../../core/hybrid-clock.ts";
import type { Audit } from "../../gateway/access/audit.ts";
import { DEFAULT_THRESHOLDS } from "../../gateway/runtime/error-monitor.ts";
import { packageVersion } from "../process/package-version.ts";
import type { BrokerParts } from "../setup/broker.ts";

const DAY_MS = 86_400_000;
const MB = 2 ** 20;

/** The MQTT client is loaded where one is used: by an external broker or a forwarder. */
export async function gatewayOptions(config: Config, parts: BrokerParts & { readonly audit: Audit }) {
  const { machine, core } = parts;
  const { clock, random } = machine;
  const { store, forward, site } = config;
  return {
    site,
    timeZone: config.timeZone,
    meanings: config.meanings,
    version: packageVersion(),
    disk: machine.disk(resolve(config.data)),
    clock,
    random,
    releases: machine.connections.releases(),
    stampClock: (floor: bigint) =>
      createHybridClock(core, clock, { floor, driftMsMax: Number.POSITIVE_INFINITY }),
    retentionMs: {
      raw: store.history.rawDays * DAY_MS,
      minute: store.history.minuteDays * DAY_MS,
      hour: store.history.hourDays * DAY_MS,
    },
    log: {
      syncPauseMs: store.syncPauseMs,
      segmentBytes: store.segmentMb * MB,
      segmentBytesMax: Math.min(store.retentionMb / 8, 256) * MB,
      pendingBytesMax: config.limits.pendingMb * MB,
    },
    limits: {
      devicesMax: config.limits.devices,
      logBytesMax: store.retentionMb * MB,
      ...(store.history.maxMb !== undefined && { historyBytesMax: store.history.maxMb * MB }),
      syncDelayMs: store.syncDelayMs,
      checkpointMs: store.stateSeconds * 1000,
    },
    acceptsFleetRules: config.forward?.acceptRules === true,
    thresholds: [...config.alerts.thresholds, ...DEFAULT_THRESHOLDS],
    ...(forward === undefined
      ? {}
      : { forwarder: await (await import("../uplink/open-uplink.ts")).uplinkOptions(forward, site, parts) }),
  };
}

/** Turns the configuration into the options of a gateway. */

import { resolve } from "node:path";
import type { Config } from "../../config/load.ts";
import { createHybridClock } from "../../core/hybrid-clock.ts";
import { DEFAULT_THRESHOLDS } from "../../gateway/data/errors/error-monitor.ts";
import { packageVersion } from "../machine/package-version.ts";
import type { BrokerParts } from "../setup/broker.ts";

const DAY_MS = 86_400_000;
const MB = 2 ** 20;

export function gatewayOptions(config: Config, { machine, core }: Pick<BrokerParts, "machine" | "core">) {
  const { clock, random } = machine;
  const { store, site } = config;
  return {
    site,
    timeZone: config.timeZone,
    location: config.location,
    meanings: config.meanings,
    version: packageVersion(),
    bootId: machine.bootId,
    disk: machine.disk(resolve(config.data)),
    clock,
    random,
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
    thresholds: [...config.alerts.thresholds, ...DEFAULT_THRESHOLDS],
  };
}

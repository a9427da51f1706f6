/** What the machine offers to the features. Each part is loaded only when a feature asks for it. */

import type { Audit } from "../../access/audit.ts";
import { readAccess } from "../../config/access-files.ts";
import type { Config } from "../../config/load.ts";
import type { MachineServices } from "../../gateway/assembly/feature-list.ts";
import type { OtlpParts } from "../monitoring/otlp.ts";
import type { Election } from "../site/site-options.ts";
import { openAlerts } from "./alerts.ts";

export function machineServices(
  settings: () => Config,
  parts: OtlpParts &
    Parameters<typeof openAlerts>[1] & { readonly audit: Audit; readonly election: Election | undefined },
): MachineServices {
  const { core, clock, logger, metrics, node: nodeOfSite, closers } = parts;
  const { name, connections } = parts.machine;
  return {
    onLogLine: logger.onLine,
    openAlerts: () => openAlerts(settings, parts),
    openUplink: async (config) => ({
      ...(await (await import("./open-uplink.ts")).uplinkOptions(config, settings().site, parts)),
      ...parts.election,
    }),
    expectedDevices: () => {
      const { data, serial, wifi, devices = [] } = settings();
      const named = [...(readAccess(data)?.devices ?? []), ...devices].map(({ id }) => id);
      return [...new Set([...named, ...serial.map(({ device }) => device), ...(wifi?.devices ?? [])])].sort();
    },
    releases: connections.releases,
    learning: connections.learning,
    exportOtlp: async (config) => (await import("../monitoring/otlp.ts")).otlpOf(config, parts),
    connectModbus: async (config) =>
      (await import("../machine/modbus.ts")).modbusSource(
        await connections.modbusLines(config),
        nodeOfSite !== undefined,
      ),
    joinGossip: async (config, node) =>
      (await import("../../library/gossip/join-group.ts")).joinGroup(config, settings().site, {
        logger,
        closers,
        node: node ?? name,
      }),
    loadPlugins: async (plugins) => {
      const { openPlugins } = await import("../machine/plugins.ts");
      const { decoders, close } = await openPlugins(
        plugins,
        { core, clock, meter: metrics.meter },
        connections.plugin,
      );
      closers.unshift(close);
      return decoders;
    },
  };
}

/** What the machine offers to the features. Each part is loaded only when a feature asks for it. */
import type { MachineServices, StartParts } from "../../gateway/start-parts.ts";
import type { Machine } from "../node/machine.ts";
import type { OtlpParts } from "./otlp.ts";

export function machineServices(
  parts: OtlpParts & Pick<StartParts<never>, "core" | "clock" | "closers"> & { readonly machine: Machine },
): MachineServices {
  const { core, clock, logger, metrics, box, closers } = parts;
  const { name, connections } = parts.machine;
  return {
    name,
    onLogLine: logger.onLine,
    learning: connections.learning,
    exportOtlp: async (config) => (await import("./otlp.ts")).otlpOf(config, parts),
    connectModbus: async (config) =>
      (await import("./modbus.ts")).modbusSource(await connections.modbusLines(config), box !== undefined),
    loadPlugins: async (plugins) => {
      const { openPlugins } = await import("./plugins.ts");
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

/**
 * Opens the gateway of the last release, or today's, from that version's sources. The public openGateway() takes a
 * disk, a clock and a broker, but no tardigrade.yaml. So this file also calls the version's own functions that
 * turn settings into options.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { FileContent } from "../../../host/client/import/readings.ts";
import type { Gateway, GatewayOptions } from "../../../host/exports/gateway.ts";
import { quietLogger } from "../../support/quiet.ts";
import type { ImportedFile, ReadFile } from "./imports.ts";

export type Parts = Pick<
  GatewayOptions,
  "disk" | "state" | "clock" | "random" | "broker" | "onFatal" | "bootId"
>;

export interface Version {
  readonly readFile: ReadFile;
  /** Loads all that the settings need, and returns the function that opens the gateway. */
  prepare(settings: object, parts: Parts): Promise<() => Promise<Gateway>>;
}

const nothing = (): void => undefined;
const meter = { count: nothing, gauge: nothing, duration: nothing };
const absent = (): never => {
  throw new Error("The comparison of versions does not simulate this.");
};
const learning = (): object => ({ forecast: absent, oddOnes: absent });

export async function loadVersion(folder: string): Promise<Version> {
  const load = (path: string) => import(pathToFileURL(join(folder, path)).href);
  const { openGateway } = await load("host/exports/gateway.ts");
  const { loadConfig } = await load("host/config/load.ts");
  const { openCore } = await load("host/core/core.ts");
  const { readCoreBytes } = await load("host/core/core-bytes.ts");
  const { startFeatures } = await load("host/server/setup/declared-features.ts");
  const { gatewayOptions } = await load("host/server/node/gateway-options.ts");
  const { machineServices } = await load("host/server/setup/machine-services.ts");
  return {
    readFile: (file) => readFile(folder, file),
    prepare: async (settings, { bootId, ...parts }) => {
      const config = loadConfig(JSON.stringify(settings), "tardigrade.yaml", {});
      const connections = { learning, releases: () => undefined };
      const machine = { ...parts, bootId, name: "node", disk: () => parts.disk, connections };
      const logger = { ...quietLogger, onLine: () => nothing };
      const given = { ...parts, machine, core: openCore(readCoreBytes()), logger, meter, closers: [] };
      const options = { ...(await gatewayOptions(config, given)), ...parts };
      const services = machineServices(() => config, { ...given, metrics: { meter } });
      const features = await startFeatures(() => config, { ...options, ...given, machine: services });
      // The reverse proxy reports its problems in real files, and a story has no data folder.
      const alerts = { settings: features.alerts?.settings ?? (() => config.alerts) };
      return () =>
        openGateway({
          ...options,
          ...features,
          alerts,
          logger,
          meter,
          acceptsFleetRules: true,
        });
    },
  };
}

/** Calls the part of `tardi history import` that turns a file into series. */
async function readFile(folder: string, { text, options }: ImportedFile): ReturnType<ReadFile> {
  const { readSeries } = await import(pathToFileURL(join(folder, "host/client/import/readings.ts")).href);
  const { series }: FileContent = await readSeries(() => [Buffer.from(text)], options);
  return series.map(({ metric, times, columns: [values = []] }) => ({
    metric,
    rows: Array.from(times, (timeMs, at) => [timeMs, Number(values[at])]).filter(
      ([, value]) => !Number.isNaN(value),
    ),
  }));
}

/**
 * Opens the gateway of any version since 0.4.0 from that version's sources. The released openGateway() takes a
 * disk, a clock and a broker, but no tardigrade.yaml. So this file also calls the version's own functions that
 * turn settings into options. It is the only part of the comparison that knows how versions differ inside.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { FileContent } from "../../../host/client/import/readings.ts";
import type { Gateway, GatewayOptions } from "../../../host/exports/gateway.ts";
import type { Clock } from "../../../host/io/seams.ts";
import { ProcessClock, SparseHeartbeats } from "../../../host/simulation/tools/site/heartbeats.ts";
import { quietLogger } from "../../support/quiet.ts";
import { MINUTE } from "./cast.ts";
import type { ImportedFile, ReadFile } from "./imports.ts";

export type Parts = Pick<
  GatewayOptions,
  "disk" | "state" | "clock" | "random" | "broker" | "onFatal" | "bootId"
>;

/** Slows an idle gateway's polling, as the version's own simulator does. A day would otherwise take minutes. */
export interface Pace {
  /** Returns the clock of a process that starts now. */
  newClock(): Clock & { end(): void };
  /** Lets the gateway catch up with the time, and then calls. */
  whenAwake(call: () => void): void;
}

export interface Version {
  /** The pace may delay the version's actions and alerts by so much. */
  readonly lagMs: number;
  readonly readFile: ReadFile;
  paceOn(world: Clock): Pace;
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
  // Version 0.5.0 was the first to take everything from a machine that can be replaced.
  const hasMachine = existsSync(join(folder, "host/server/node/gateway-options.ts"));
  const { gatewayOptions } = await load(
    hasMachine ? "host/server/node/gateway-options.ts" : "host/server/run-gateway.ts",
  );
  const { machineServices } = await load("host/server/setup/machine-services.ts");
  const paced = hasMachine ? undefined : await load("test/support/installations/pace.ts");
  return {
    lagMs: hasMachine ? 0 : MINUTE,
    readFile: (file) => readFile(folder, file),
    paceOn: (world) => {
      if (hasMachine) return paceByHeartbeats(world);
      const pace = new paced.Pace(world, false);
      pace.hold();
      return {
        newClock: () => {
          pace.wake(MINUTE);
          return new paced.PacedClock(pace);
        },
        whenAwake: (call) => pace.afterStir(call),
      };
    },
    prepare: async (settings, { bootId, ...parts }) => {
      const config = loadConfig(JSON.stringify(settings), "tardigrade.yaml", {});
      const connections = { learning, releases: () => undefined };
      const machine = { ...parts, bootId, name: "node", disk: () => parts.disk, connections };
      const logger = { ...quietLogger, onLine: () => nothing };
      const given = { ...parts, machine, core: openCore(readCoreBytes()), logger, meter, closers: [] };
      const options = { ...(await gatewayOptions(config, given)), ...parts };
      const services = hasMachine
        ? machineServices(() => config, { ...given, metrics: { meter } })
        : { name: machine.name, onLogLine: logger.onLine, learning };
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
          acceptsFleetRules: hasMachine || undefined,
        });
    },
  };
}

/** Calls the part of `tardi history import` that turns a file into series. */
async function readFile(folder: string, { text, options }: ImportedFile): ReturnType<ReadFile> {
  const urlOf = (name: string): URL => pathToFileURL(join(folder, "host/client", name, "readings.ts"));
  const bytes = Buffer.from(text);
  if (existsSync(urlOf("csv"))) return (await import(urlOf("csv").href)).readCsv(bytes, options).series;
  const { series }: FileContent = await (await import(urlOf("import").href)).readSeries(
    () => [bytes],
    options,
  );
  return series.map(({ metric, times, columns: [values = []] }) => ({
    metric,
    rows: Array.from(times, (timeMs, at) => [timeMs, Number(values[at])]).filter(
      ([, value]) => !Number.isNaN(value),
    ),
  }));
}

function paceByHeartbeats(world: Clock): Pace {
  const heartbeats = new SparseHeartbeats(world);
  return {
    newClock: () => {
      heartbeats.wake(MINUTE);
      return new ProcessClock(world, heartbeats);
    },
    whenAwake: (call) => call(),
  };
}

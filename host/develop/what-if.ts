/** Gathers what `tardi what-if` needs from a site's folder: its settings, its simulation and its gateway's data. */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { dataOf, readConfigText } from "../config/config-file.ts";
import { readMembership } from "../config/membership-file.ts";
import { effective, latest } from "../config/versions.ts";
import { readVersions } from "../config/versions-file.ts";
import { readStoredSite } from "../server/export/stored-devices.ts";
import { openSimulatedConfig } from "../simulation/tools/site/settings.ts";
import type { Report } from "../simulation/tools/what-if/report.ts";
import { type WhatIfOptions, whatIf } from "../simulation/tools/what-if/what-if.ts";
import { loadBuilder, simulationIn } from "./simulation-file.ts";

const NODES_MAX = 9;

export interface SiteFolder {
  readonly config?: string;
  readonly data?: string;
  /** With false, no simulation is used. */
  readonly simulation?: string | false;
}

export async function whatIfFolder(
  place: SiteFolder,
  options: Omit<WhatIfOptions, "build" | "known">,
): Promise<Report> {
  const file = readConfigText(place.config);
  if (file.source === "defaults")
    throw new TardigradeError(
      "FILE_UNREADABLE",
      "There is no tardigrade.yaml here. Run this in your site's folder, or name the file with --config.",
    );
  const folder = dirname(file.source);
  if (place.data !== undefined && !existsSync(place.data))
    throw new TardigradeError("FILE_UNREADABLE", `There is no data folder ${place.data}.`);
  const data = resolve(dataOf(place));
  const set = effective(latest(readVersions(data)));
  const { config } = openSimulatedConfig({ file, set, data, hasSerialPorts: true, leftOut: new Set() }).load(
    {},
  );
  const devices = await readStoredSite(data);
  if (devices === undefined)
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `The data folder ${data} cannot be read. Run this as the gateway's user, or check the folder with \`tardi repair\`.`,
    );
  const program = place.simulation === false ? undefined : (place.simulation ?? simulationIn(folder));
  if (program === undefined && devices.length === 0 && config.modbus === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `No device of this site is known, because ${data} has no data. Let the gateway run with its devices for an ` +
        "hour, or describe them in a simulation.mts, as docs/guides/simulate-a-site.md shows.",
    );
  const build = program === undefined ? undefined : await loadBuilder(program);
  const { members = [] } = readMembership(data) ?? {};
  const report = await whatIf({
    ...options,
    known: {
      site: config.site,
      devices,
      hasPatience: members.length === 0,
      cabled: config.serial.flatMap(({ device }) => device ?? []),
    },
    build: (simulation) => {
      simulation.overridesOf = (source) => (resolve(source) === resolve(file.source) ? set : {});
      // A stand-in needs no port, and a port without a board would raise an alert.
      const nodes = Math.min(Math.max(members.length, 1), NODES_MAX);
      return build?.(simulation) ?? simulation.addSite(file.source, { nodes, set: { serial: [] } });
    },
  });
  const changed = Object.keys(set).join(", ");
  const limits = [
    ...(changed ? [`The settings that \`tardi config set\` has changed were applied: ${changed}.`] : []),
    ...(members.length > 0 && devices.length > 0
      ? [
          "The nodes keep their patience with each device in their shared store, which was not read. So they may miss a silent device later than shown.",
        ]
      : []),
    ...(!build && members.some(({ isWitness }) => isWitness)
      ? ["The witness was simulated as a full node."]
      : []),
  ];
  return { ...report, limits: [...limits, ...report.limits] };
}

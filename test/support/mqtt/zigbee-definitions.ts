/**
 * The descriptions of all devices that Zigbee2MQTT supports, from its own package. The package is installed
 * into build/, because it brings radio drivers that nobody who installs the repository needs.
 */

import { existsSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { installedFixture } from "../npm-fixture.ts";

export interface Expose {
  readonly type: string;
  readonly property?: string;
  readonly access?: number;
  readonly unit?: string;
  readonly features?: readonly Expose[];
  readonly values?: readonly (string | number)[];
  readonly value_min?: number;
  readonly value_max?: number;
  readonly value_step?: number;
  readonly value_on?: string | boolean;
  readonly value_off?: string | boolean;
}

export interface Definition {
  readonly model: string;
  readonly exposes: readonly Expose[];
}

const DUMP = `
const { prepareDefinition } = require("zigbee-herdsman-converters");
const all = require("zigbee-herdsman-converters/devices/index").default.map(prepareDefinition);
const exposesOf = ({ exposes }) => typeof exposes === "function" ? exposes({ isDummyDevice: true }, {}) : exposes;
const listed = all.map((one) => ({ model: one.model, exposes: exposesOf(one) }));
require("node:fs").writeFileSync("dump.json", JSON.stringify(listed));
`;

export async function zigbeeDefinitions(): Promise<readonly Definition[]> {
  const folder = await installedFixture("zigbee");
  const file = join(folder, "definitions.json");
  if (!existsSync(file)) {
    await run(process.execPath, ["--input-type=commonjs", "-e", DUMP], folder);
    renameSync(join(folder, "dump.json"), file);
  }
  return JSON.parse(readFileSync(file, "utf8")) as Definition[];
}

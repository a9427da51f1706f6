/** Reads a real site's tardigrade.yaml for a simulated node, which lacks its secrets and network. */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { ConfigFile } from "../../../config/config-file.ts";
import { ANY_ENVIRONMENT, type Config, givenIn, loadLayers } from "../../../config/load.ts";
import type { Overrides } from "../../../config/overrides.ts";

export const MQTT_PORT = 1883;
export const BROKER_ADDRESS = "192.0.2.100";
export const LOGIN = { username: "devices", password: "a-password-for-simulated-devices" };

/** These would use real connections, files or programs. */
const LEFT_OUT = [
  "authority",
  "backup",
  "cluster",
  "enrolment",
  "gossip",
  "homeAssistant",
  "otlp",
  "proxy",
  "sparkplug",
  "virtualAddress",
  "wifi",
] as const satisfies readonly (keyof Config)[];

export interface SiteSettings {
  readonly file?: { readonly text: string; readonly source: string };
  readonly set?: Overrides;
}

export interface NodeSettings extends SiteSettings {
  readonly data: string;
  readonly hasSerialPorts: boolean;
  /** Without it, the settings decide. */
  readonly hasExternalBroker?: boolean;
  /** Collects the names of the settings that are left out. */
  readonly leftOut: Set<string>;
}

export function openSimulatedConfig(node: NodeSettings): ConfigFile {
  const { text = "", source = "tardigrade.yaml" } = node.file ?? {};
  return {
    source,
    warning: undefined,
    data: node.data,
    isTracked: false,
    given: () => givenIn(text, source),
    load: (overrides) => {
      const loaded = loadLayers(text, source, {
        environment: ANY_ENVIRONMENT,
        knownIn: () => ({ people: true, clients: true }),
        choicesAt: () => ({ "store.segmentMb": 1, timeZone: "UTC" }),
        overrides: { ...node.set, ...overrides },
      });
      return { ...loaded, config: adapt(withFilesBeside(loaded.config, source), node) };
    },
  };
}

function adapt(given: Config, node: NodeSettings): Config {
  const { mqtt, http, modbus } = given;
  const { data, hasSerialPorts, hasExternalBroker = mqtt.mode === "external", leftOut } = node;
  const config: Config = {
    ...given,
    data,
    firmata: [],
    discovery: { mdns: false, seeds: [] },
    log: { ...given.log, level: "warn" },
    http: { host: "127.0.0.1", port: http.port, requestsPerSecond: http.requestsPerSecond },
    mqtt: {
      mode: hasExternalBroker ? "external" : "embedded",
      ...(hasExternalBroker && { url: `mqtt://${BROKER_ADDRESS}:${MQTT_PORT}` }),
      host: "0.0.0.0",
      port: MQTT_PORT,
      ...LOGIN,
      ...(mqtt.adminRequests && { adminRequests: true }),
    },
    ...(!hasSerialPorts && { serial: [], ...(modbus && { modbus: { ...modbus, serial: [] } }) }),
  };
  if (given.firmata.length > 0) leftOut.add("firmata");
  if (mqtt.mode === "external" && !hasExternalBroker) leftOut.add("mqtt.mode");
  for (const key of ["tls", "allow", "listeners"] as const) if (mqtt[key]) leftOut.add(`mqtt.${key}`);
  for (const key of LEFT_OUT) {
    if (config[key] !== undefined) leftOut.add(key);
    delete config[key];
  }
  return config;
}

/** A real gateway usually runs in the folder of its tardigrade.yaml, but a test may run anywhere. */
function withFilesBeside(given: Config, source: string): Config {
  // The other sections stay the same objects, by which their lines in the file are found.
  const { plain, modbus } = given;
  const config = { ...given, ...structuredClone({ plain, ...(modbus && { modbus }) }) };
  const find = (file: string): string => [resolve(dirname(source), file)].find(existsSync) ?? file;
  const { serial = [], tcp = [], maps = [] } = config.modbus ?? {};
  for (const plugin of config.plain.plugins) plugin.file = find(plugin.file);
  for (const device of [...serial, ...tcp].flatMap(({ devices }) => devices))
    if (!maps.some(({ name }) => name === device.map)) device.map = find(device.map);
  return config;
}

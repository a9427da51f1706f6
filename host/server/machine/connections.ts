/** What a node reaches outside its site and its thread. Each real part is loaded only when it is used. */

import type { ModbusConfig } from "../../gateway/devices/modbus/config.ts";
import type { LineBinding } from "../../gateway/devices/modbus/modbus-source.ts";
import type { portsFor } from "../../io/devices/serial.ts";
import { postWebhook } from "../../io/http/webhook.ts";
import type { openExternalBroker } from "../../io/mqtt/external-broker.ts";
import type { ForwardLinkOptions, forwardLink } from "../../io/mqtt/forward-connection.ts";
import type { Broker } from "../../io/seams.ts";
import type { Learning } from "../../model/service/insight.ts";
import type { ReleaseTools } from "../../model/service/rollouts.ts";
import { receiverOf } from "../../observe/receivers.ts";
import { pooledLearning } from "../tasks/learning.ts";
import { releaseTools } from "../tasks/release-tools.ts";
import type { openPluginFile } from "./plugins.ts";

export interface Connections {
  externalBroker(options: Parameters<typeof openExternalBroker>[0]): Promise<Broker & { begin(): void }>;
  uplink(options: ForwardLinkOptions): Promise<ReturnType<typeof forwardLink>>;
  readonly receiver: typeof receiverOf;
  heartbeat(url: URL): Promise<void>;
  readonly serialPorts: typeof portsFor;
  modbusLines(config: ModbusConfig): Promise<readonly LineBinding[]>;
  readonly plugin: typeof openPluginFile;
  releases(): ReleaseTools;
  learning(): Learning;
}

export const SYSTEM_CONNECTIONS: Connections = {
  externalBroker: async (options) =>
    (await import("../../io/mqtt/external-broker.ts")).openExternalBroker(options),
  uplink: async (options) => (await import("../../io/mqtt/forward-connection.ts")).forwardLink(options),
  receiver: receiverOf,
  // Uptime Kuma takes only GET before its version 2, and healthchecks.io takes any method.
  heartbeat: (url) => postWebhook(url, "", { method: "GET" }),
  serialPorts: async (links) => (await import("../../io/devices/serial.ts")).portsFor(links),
  modbusLines: async (config) => (await import("./modbus.ts")).loadModbusLines(config),
  plugin: async (file, options) => (await import("./plugins.ts")).openPluginFile(file, options),
  releases: releaseTools,
  learning: pooledLearning,
};

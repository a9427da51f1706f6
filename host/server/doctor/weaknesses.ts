/** Lists for `tardi doctor` the unencrypted connections that a configuration has chosen. */

import { isLoopback } from "../../api/access.ts";
import type { Config } from "../../config/load.ts";
import { furtherListeners } from "../../config/sections/listeners.ts";
import { type Finding, finding } from "../finding.ts";

const USE_TLS = "Add `authority: {}` and give it `tls: { cert: auto, key: auto }`; see docs/guides/tls.md.";
const UNENCRYPTED = ["http:", "mqtt:", "tcp:", "ws:"];

export function findWeaknesses(config: Config): readonly Finding[] {
  const { mqtt, http, forward, sparkplug, otlp, alerts } = config;
  const servers = Object.entries({ http, ...(mqtt.mode === "embedded" && { mqtt }) });
  const clients: [string, { readonly url?: string } | undefined][] = [
    ...Object.entries({ forward, sparkplug, otlp, mqtt: mqtt.mode === "external" ? mqtt : undefined }),
    ...alerts.receivers.map((receiver): [string, typeof receiver] => [`receiver ${receiver.name}`, receiver]),
  ];
  return [
    ...checkListeners(mqtt),
    ...servers
      .filter(([, { host, tls }]) => !tls && !isLoopback(host))
      .map(([name]) =>
        finding(
          `${name} encryption`,
          "warning",
          `anybody on the network can read passwords and data, because ${name} has no TLS`,
          USE_TLS,
        ),
      ),
    ...clients
      .filter(([, client]) => isUnencrypted(client?.url))
      .map(([name]) =>
        finding(
          `${name} encryption`,
          "warning",
          "its traffic to another machine is not encrypted",
          "Use an address with mqtts://, wss:// or https://.",
        ),
      ),
  ];
}

function isUnencrypted(address = ""): boolean {
  const url = URL.parse(address);
  return (
    url !== null && UNENCRYPTED.includes(url.protocol) && !isLoopback(url.hostname.replace(/^\[|\]$/g, ""))
  );
}

function checkListeners(mqtt: Config["mqtt"]): readonly Finding[] {
  return furtherListeners(mqtt).flatMap(({ host, port, hasTls, allow }) => {
    const exposed = allow.filter((kind) => kind !== "devices");
    if (hasTls || isLoopback(host) || exposed.length === 0) return [];
    const problem = `port ${port} has no TLS, so anybody on the network can read these log-ins: ${exposed.join(", ")}`;
    return finding("MQTT listener encryption", "warning", problem, "Give this listener `allow: [devices]`.");
  });
}

/** Lists for `tardi doctor` where a configuration is less secure than the one of `tardi gateway init`. */

import { isLoopback } from "../../api/access.ts";
import type { Config } from "../../config/load.ts";
import { furtherListeners } from "../../config/sections/listeners.ts";
import { type Finding, finding } from "../finding.ts";

const USE_TLS = "Add `authority: {}` and give it `tls: { cert: auto, key: auto }`; see docs/guides/tls.md.";
const UNENCRYPTED = ["http:", "mqtt:", "tcp:", "ws:"];

export function findWeaknesses(config: Config): readonly Finding[] {
  const { mqtt, http, forward, sparkplug, otlp, alerts, bindSecrets } = config;
  const servers = Object.entries({ http, ...(mqtt.mode === "embedded" && { mqtt }) });
  const clients: [
    string,
    { readonly url?: string; readonly password?: string; readonly token?: string } | undefined,
  ][] = [
    ...Object.entries({ forward, sparkplug, otlp, mqtt: mqtt.mode === "external" ? mqtt : undefined }),
    ...alerts.receivers.map((receiver): [string, typeof receiver] => [`receiver ${receiver.name}`, receiver]),
  ];
  const hasSecrets = clients.some(([, client]) => (client?.password ?? client?.token) !== undefined);
  return [
    ...checkSharedLogin(mqtt),
    ...checkResponses(mqtt),
    ...checkListeners(mqtt),
    ...servers
      .filter(([, { host, tls }]) => tls === undefined && !isLoopback(host))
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
    ...(hasSecrets && !bindSecrets
      ? [
          finding(
            "secrets",
            "warning",
            "a saved password or token follows a changed address to the new server",
            "Set `bindSecrets: true`.",
          ),
        ]
      : []),
  ];
}

function isUnencrypted(address = ""): boolean {
  const url = URL.parse(address);
  return (
    url !== null && UNENCRYPTED.includes(url.protocol) && !isLoopback(url.hostname.replace(/^\[|\]$/g, ""))
  );
}

function checkSharedLogin({ mode, username, role }: Config["mqtt"]): readonly Finding[] {
  if (mode !== "embedded" || username === undefined) return [];
  const check = "shared MQTT log-in";
  if (role === "device") return [finding(check, "ok", `${username} can act only as a device`)];
  return [
    finding(
      check,
      "warning",
      `whoever knows the password of ${username} can command devices, update firmware and silence alerts`,
      "Set `mqtt.role: device`, and give people and programs their own log-in with `tardi user add`.",
    ),
  ];
}

function checkListeners(mqtt: Config["mqtt"]): readonly Finding[] {
  return furtherListeners(mqtt).flatMap(({ host, port, hasTls, allow }) => {
    const exposed = allow.filter((kind) => kind !== "devices");
    if (hasTls || isLoopback(host) || exposed.length === 0) return [];
    const problem = `port ${port} has no TLS, so anybody on the network can read these log-ins: ${exposed.join(", ")}`;
    return finding("MQTT listener encryption", "warning", problem, "Give this listener `allow: [devices]`.");
  });
}

function checkResponses(mqtt: Config["mqtt"]): readonly Finding[] {
  const { mode, privateResponses } = mqtt;
  const forUsers = [mqtt, ...furtherListeners(mqtt).filter(({ allow }) => allow.includes("users"))];
  if (mode !== "embedded" || forUsers.every(({ host }) => isLoopback(host)) || privateResponses) return [];
  const problem = "users can read each other's MQTT requests and responses, as far as their role goes";
  return [finding("MQTT responses", "warning", problem, "Set `mqtt.privateResponses: true`.")];
}

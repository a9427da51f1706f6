/** Reads from a gateway's configuration and data folder how a command on the same machine reaches it. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { BridgeOptions } from "../../client/bridge-client.ts";
import { type ConfigPlace, dataOf, openConfig } from "../../config/config-file.ts";
import { ANY_ENVIRONMENT } from "../../config/load.ts";
import { furtherListeners } from "../../config/sections/listeners.ts";
import { effective, inForce } from "../../config/versions.ts";
import { readVersions } from "../../config/versions-file.ts";
import type { ClientTls } from "../../io/tls/client-options.ts";
import { certificatesIn } from "../../io/tls/pem.ts";
import { authorityPath } from "../authority/files.ts";
import { LOCAL_TOKEN, readLocalToken } from "./local-token.ts";

/**
 * `unused` is a folder in which no gateway has run, such as a firmware project or a copy of a site's files.
 */
export function stateOfFolder(): "running" | "stopped" | "unused" {
  try {
    const data = dataOf({});
    return existsSync(join(data, "lock")) ? "running" : existsSync(data) ? "stopped" : "unused";
  } catch {
    // A mistake in the file must neither stop a command, nor send it to the remembered gateway.
    return "stopped";
  }
}

/** Throws CONFIG_INVALID and FILE_UNREADABLE. */
export function gatewayOfFolder(place: ConfigPlace): BridgeOptions {
  const file = openConfig(place, ANY_ENVIRONMENT);
  const { site, mqtt } = file.load(effective(inForce(readVersions(file.data)))).config;
  // The gateway's own log-in at another broker is not for people.
  if (mqtt.mode !== "embedded") return { site, url: (mqtt.url ?? "").replace(/^(\w+:\/\/).*@/, "$1") };
  const main = { ...mqtt, hasTls: Boolean(mqtt.tls) };
  const further = furtherListeners(mqtt).filter(({ protocol }) => protocol === "mqtt");
  const listener = [main, ...further].find(({ allow }) => allow?.includes("users") ?? true) ?? main;
  const host = ["0.0.0.0", "::"].includes(listener.host) ? "127.0.0.1" : listener.host;
  const { cert } = mqtt.tls || {};
  const token = readLocalToken(file.data);
  return {
    site,
    url: `${listener.hasTls ? "mqtts" : "mqtt"}://${host.includes(":") ? `[${host}]` : host}:${listener.port}`,
    ...(listener.hasTls && cert && { tls: trustOf(cert, file.data) }),
    ...(token !== undefined && { username: LOCAL_TOKEN, password: token }),
  };
}

/**
 * The command connects to an address that the certificate may lack, so it expects one of the certificate's
 * names.
 */
function trustOf(cert: string, data: string): ClientTls {
  if (cert === "auto") return { ca: authorityPath(data), serverName: "localhost" };
  const names = certificatesIn(cert).map(({ subjectAltName }) => subjectAltName);
  const [, name] = /DNS:([^,]+)/.exec(names.join()) ?? [];
  return { ca: cert, ...(name && { serverName: name.replace("*", "gateway") }) };
}

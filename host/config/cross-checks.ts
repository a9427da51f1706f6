/** What a schema cannot say of the configuration: what one key means for another, and addresses. */

import { isIP } from "node:net";
import { isTimeZone } from "../core/time-zone.ts";
import { checkAutomationNeeds } from "../gateway/control/automations/automation-checks.ts";
import { checkClaims, claimsOf } from "../gateway/feature-api/claims.ts";
import { checkLogin } from "../io/mqtt/login-config.ts";
import { dotted, type Path, shown } from "../io/yaml/path.ts";
import { type Places, type Problem, problem } from "../io/yaml/tree.ts";
import { FEATURE_SECTIONS } from "./feature-sections.ts";
import { valueAt } from "./overrides.ts";
import type { Config } from "./schema.ts";
import { externalLogin } from "./sections/listeners.ts";
import { AUTO_TLS_LINES, unencryptedProblem } from "./unencrypted.ts";

export const CLUSTER_NEEDS_BROKER =
  "cluster needs mqtt.mode external, because gateways can share devices only through a broker that all of them use";

/** Whether HTTP and MQTT ask who comes, by what the data folder says. */
export interface Known {
  readonly people: boolean;
  readonly clients: boolean;
}

/** What one key means for another. */
export function ruleProblems(config: Config, known: Known, places: Places): Problem[] {
  const { mqtt, http, store, serial, wifi, cluster } = config;
  const problems: Problem[] = [];
  const add = (path: Path, message: string, code: Problem["code"] = "CONFIG_INVALID"): void => {
    problems.push({ code, position: places.value(path), message });
  };
  if (config.timeZone !== undefined && !isTimeZone(config.timeZone))
    add(
      ["timeZone"],
      `timeZone ${shown(config.timeZone)} is not a time zone; give an IANA name such as Europe/Berlin or UTC`,
    );
  for (const [at, { mail }] of config.reports?.entries() ?? [])
    if (mail && !config.alerts.receivers.some(({ name, type }) => name === mail.receiver && type === "email"))
      add(
        ["reports", at, "mail", "receiver"],
        `reports[${at}].mail.receiver ${shown(mail.receiver)} must be the name of an entry of the type email in alerts.receivers`,
      );
  if (mqtt.mode === "external" && mqtt.url === undefined) {
    add(["mqtt", "mode"], "mqtt.mode external needs mqtt.url, such as mqtt://broker:1883");
  }
  if (mqtt.mode === "embedded" && mqtt.url !== undefined) {
    add(
      ["mqtt", "url"],
      "mqtt.url is for mqtt.mode external; the embedded broker uses mqtt.host and mqtt.port",
    );
  }
  // A proxy may run without a gateway, and needs no broker. A gateway checks this again when it starts.
  if (cluster !== undefined && mqtt.mode !== "external" && config.proxy === undefined)
    add(["cluster"], CLUSTER_NEEDS_BROKER);
  const schemes = new Set(cluster?.endpoints.map((endpoint) => /^https?:/.exec(endpoint)?.[0]));
  if (schemes.size > 1)
    add(["cluster", "endpoints"], "cluster.endpoints must be all HOST:PORT, all http:// or all https://");
  if (cluster?.tls !== undefined && !schemes.has("https:"))
    add(["cluster", "tls"], "cluster.tls is for etcd at https:// endpoints");
  if ((cluster?.tls?.cert === undefined) !== (cluster?.tls?.key === undefined))
    add(["cluster", "tls"], "cluster.tls needs cert and key, or neither");
  const mqttPassword = mqtt.password ?? mqtt.passwordEnv;
  checkLogins(config, add);
  checkListeners(config, add);
  checkEncryption(config, add);
  checkAutomationNeeds(config, add);
  for (const [name, { tls }] of [
    ["mqtt", mqtt],
    ["http", http],
  ] as const) {
    if (!tls) continue;
    if (tls.clientCertificates === "required" && tls.ca === undefined) {
      add(
        [name, "tls"],
        `${name}.tls.clientCertificates required needs ${name}.tls.ca, the authority that signs them`,
      );
    }
    if (tls.passphraseFile !== undefined && (tls.passphrase ?? tls.passphraseEnv) !== undefined) {
      add([name, "tls", "passphraseFile"], `${name}.tls has more than one passphrase; keep one`);
    }
  }
  const mqttIsOpen = mqttPassword === undefined && !known.clients;
  if (mqtt.mode === "embedded" && !isLoopbackName(mqtt.host) && mqttIsOpen) {
    add(
      ["mqtt", "host"],
      `mqtt.host ${shown(mqtt.host)} is reachable from other machines, so it needs authentication: add ` +
        "devices with `tardi device add`, or set mqtt.username and mqtt.password",
      "AUTH_REQUIRED",
    );
  }
  const tokens = [http.token ?? http.tokenEnv, http.tokenFile].filter((it) => it !== undefined);
  if (tokens.length > 1) add(["http", "tokenFile"], "http has more than one token; keep one");
  problems.push(...proxyProblems(http, places));
  const beyond = [
    { key: "host", value: http.host, isBeyond: !isLoopbackName(http.host) },
    {
      key: "publicUrl",
      value: http.publicUrl,
      isBeyond: !isLoopbackName(hostOf(http.publicUrl) ?? "localhost"),
    },
  ].find(({ isBeyond }) => isBeyond);
  if (beyond !== undefined && tokens.length === 0 && !known.people) {
    add(
      ["http", beyond.key],
      `http.${beyond.key} ${shown(beyond.value ?? "")} is reachable from other machines, so it needs ` +
        "authentication: add users with `tardi user add`, or set http.token, http.tokenFile or " +
        "http.tokenEnv",
      "AUTH_REQUIRED",
    );
  }
  const bothListen = mqtt.mode === "embedded" && mqtt.port === http.port && mqtt.port !== 0;
  if (bothListen) add(["http", "port"], `http.port ${http.port} is the same as mqtt.port; choose another`);
  if (store.retentionMb < 2 * store.segmentMb) {
    add(["store", "retentionMb"], "store.retentionMb must be at least twice store.segmentMb");
  }
  const taken = claimsOf("serial", serial);
  checkClaims(taken, [], add);
  for (const [index, device] of wifi?.devices.entries() ?? []) {
    const path = ["wifi", "devices", index];
    if (taken.some((claim) => claim.device === device))
      add(path, `${shown(device)} is already configured on another link; name each device once`);
    taken.push({ path, device });
  }
  for (const [key, section] of Object.entries(FEATURE_SECTIONS)) {
    const value = valueAt(config, [key]);
    if (value === undefined) continue;
    section.check?.(value, add, taken);
    taken.push(...(section.claims?.(value) ?? []));
  }
  return problems;
}

function checkEncryption({ mqtt, http, proxy }: Config, add: (path: Path, message: string) => void): void {
  const problems = {
    mqtt: mqtt.mode === "embedded" && unencryptedProblem("mqtt", mqtt, AUTO_TLS_LINES),
    http: unencryptedProblem("http", http, AUTO_TLS_LINES),
    proxy: proxy && unencryptedProblem("proxy", proxy),
  };
  for (const [section, message] of Object.entries(problems)) if (message) add([section, "host"], message);
  if (mqtt.mode === "external" && mqtt.tls === false)
    add(["mqtt", "tls"], "mqtt.tls false is for the embedded broker; remove it, because mqtt.url decides");
}

function checkListeners({ mqtt, http }: Config, add: (path: Path, message: string) => void): void {
  for (const key of ["allow", "listeners"] as const)
    if (mqtt.mode === "external" && mqtt[key] !== undefined)
      add(["mqtt", key], `mqtt.${key} is for the embedded broker; configure the external broker itself`);
  const taken = new Map([
    [mqtt.port, "mqtt.port"],
    [http.port, "http.port"],
  ]);
  for (const [index, { port, tls }] of mqtt.listeners?.entries() ?? []) {
    const path = ["mqtt", "listeners", index];
    if (taken.has(port))
      add(
        [...path, "port"],
        `${dotted(path)}.port ${port} is the same as ${taken.get(port)}; choose another`,
      );
    taken.set(port, `${dotted(path)}.port`);
    if (tls && !mqtt.tls)
      add(
        [...path, "tls"],
        `${dotted(path)}.tls needs mqtt.tls; give mqtt.port TLS, and list the unencrypted port here`,
      );
  }
}

function checkLogins({ mqtt, cluster }: Config, add: (path: Path, message: string) => void): void {
  if ((cluster?.username === undefined) !== ((cluster?.password ?? cluster?.passwordEnv) === undefined))
    add(["cluster"], "cluster needs username and password, or neither");
  if (cluster?.username !== undefined && !/^https?:/.test(cluster.endpoints[0] ?? ""))
    add(
      ["cluster", "username"],
      "cluster.username is for etcd, whose endpoints begin with http:// or https://",
    );
  if (mqtt.mode === "external") return checkLogin("mqtt", externalLogin(mqtt), add);
  if ((mqtt.username === undefined) !== ((mqtt.password ?? mqtt.passwordEnv) === undefined))
    add(["mqtt"], "mqtt needs username and password, or neither");
  for (const key of ["cert", "key"] as const)
    if (mqtt.tls && mqtt.tls[key] === undefined) add(["mqtt", "tls"], `mqtt.tls.${key} is missing`);
  for (const path of [["token"], ["proxy"], ["tls", "alpn"], ["tls", "serverName"]])
    if (valueAt(mqtt, path) !== undefined)
      add(["mqtt", ...path], `mqtt.${dotted(path)} is for mqtt.mode external`);
}

/** What a pattern cannot tell of addresses. */
function proxyProblems({ publicUrl, trustedProxies = [] }: Config["http"], places: Places): Problem[] {
  const problems: Problem[] = [];
  if (publicUrl !== undefined && !URL.canParse(publicUrl)) {
    const message = `http.publicUrl must be a URL such as https://iot.example.com/tardi/, not "${shown(publicUrl)}"`;
    problems.push(problem(places.value(["http", "publicUrl"]), message));
  }
  for (const [index, network] of trustedProxies.entries()) {
    const [address = "", bits] = network.split("/");
    const version = isIP(address);
    if (version !== 0 && Number(bits ?? 0) <= (version === 4 ? 32 : 128)) continue;
    const path = ["http", "trustedProxies", index] as const;
    const message = `${dotted(path)} must be an address or a network, such as 10.0.0.5 or 10.0.0.0/8, not "${shown(network)}"`;
    problems.push(problem(places.value(path), message));
  }
  return problems;
}

function hostOf(url: string | undefined): string | undefined {
  return url !== undefined && URL.canParse(url) ? new URL(url).hostname : undefined;
}

function isLoopbackName(host: string): boolean {
  return /^(?:localhost|127(?:\.[0-9]{1,3}){3}|\[?::1\]?)$/i.test(host);
}

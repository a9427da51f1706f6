/** What all nodes of a site have alike in their tardigrade.yaml. */
import { isDeepStrictEqual } from "node:util";
import { isLoopback } from "../../../api/access.ts";
import { parseAddress } from "../../../cluster/address.ts";
import type { Member } from "../../../cluster/members/member.ts";
import type { Config } from "../../../config/load.ts";
import { HISTORY_DAYS } from "../../../config/schema.ts";
import { AUTO_TLS, isAutoTls } from "../../../config/sections/authority.ts";
import { externalLogin } from "../../../config/sections/listeners.ts";
import type { BrokerLogin } from "../../../io/mqtt/login.ts";
import { DEFAULT_SETTINGS } from "../../../model/alerts/settings.ts";

/** Of this machine alone. */
const LOOPBACK = /^(?:localhost|127(?:\.[0-9]{1,3}){3}|\[::1\])$/;

/** With its secrets: only who was invited gets it. */
export function settingsFor(config: Config, own: Member): Readonly<Record<string, unknown>> {
  const { site, mqtt, plain, homeAssistant, forward, enrolment, sparkplug, prometheus, discovery } = config;
  const { mode, url = "", username, password } = mqtt;
  const { host } = parseAddress(own.address);
  // Plugins are files of this machine.
  const { families, rules, controls } = plain;
  const hasPlain = families.length + rules.length > 0;
  const isAuto = ({ tls }: Config["mqtt" | "http"]): boolean =>
    config.authority !== undefined && isAutoTls(tls);
  return withoutEmpty({
    site,
    timeZone: config.timeZone,
    location: config.location,
    mqtt: {
      mode,
      ...(mode === "external"
        ? { url: reachable(url, host), ...loginFor(externalLogin(mqtt)) }
        : listener(mqtt, isAuto(mqtt))),
      username,
      password,
      allow: mqtt.allow,
      // A listener on one address of this machine was not meant for every network of the new node.
      listeners: mqtt.listeners
        ?.filter(({ tls }) => !tls || (isAuto(mqtt) && !hasClientAuthority(mqtt)))
        .map((one) =>
          ["0.0.0.0", "::"].includes(one.host ?? mqtt.host) ? one : { ...one, host: "127.0.0.1" },
        ),
      adminRequests: mqtt.adminRequests,
    },
    authority: config.authority,
    ...(!isDeepStrictEqual({ ...config.store.history }, HISTORY_DAYS) && {
      store: { history: config.store.history },
    }),
    ...(isAuto(config.http) && { http: listener(config.http, true) }),
    ...(hasPlain ? { plain: { families, rules, controls } } : {}),
    alerts: alertsFor(config, host),
    heartbeat: config.heartbeat && {
      ...config.heartbeat,
      url: reachable(config.heartbeat.url ?? "", host),
      urlEnv: undefined,
    },
    computed: config.computed,
    variables: config.variables,
    automations: config.automations,
    outputs: config.outputs,
    interlocks: config.interlocks,
    homeAssistant,
    ...(config.meanings.length > 0 && { meanings: config.meanings }),
    discovery,
    enrolment: enrolment && { ...enrolment, tokenEnv: undefined },
    ...(prometheus.readings.length > 0 && { prometheus }),
    appTopics: config.appTopics,
    tracing: config.tracing,
    otlp: config.otlp && { ...config.otlp, url: reachable(config.otlp.url, host) },
    sparkplug: sparkplug && { ...sparkplug, url: reachable(sparkplug.url, host), ...loginFor(sparkplug) },
    forward: forward && { ...forward, url: reachable(forward.url, host), ...loginFor(forward) },
  });
}

/** Returns the keys of the section `alerts` that differ from their defaults, or undefined if none does. */
function alertsFor({ alerts }: Config, host: string): Readonly<Record<string, unknown>> | undefined {
  const defaults: Readonly<Record<string, unknown>> = { ...DEFAULT_SETTINGS, thresholds: [] };
  const all = { ...alerts, receivers: alerts.receivers.map((one) => receiverFor(one, host)) };
  const set = Object.entries(all).filter(([key, value]) => !isDeepStrictEqual(value, defaults[key]));
  return set.length === 0 ? undefined : Object.fromEntries(set);
}

/** The secrets go along in place of their variables. Of certificates, only the paths go along. */
function loginFor({ token, proxy, tls }: Omit<BrokerLogin, "url">): object {
  const variables = { passwordEnv: undefined, tokenEnv: undefined, proxyEnv: undefined };
  return { token, proxy, tls: tls && { ...tls, passphraseEnv: undefined }, ...variables };
}

type Receiver = Config["alerts"]["receivers"][number];

/** The secrets themselves go along, since the new node does not have this one's environment variables. */
function receiverFor({ passwordEnv, tokenEnv, urlEnv, ...receiver }: Receiver, host: string): Receiver {
  return receiver.url === undefined ? receiver : { ...receiver, url: reachable(receiver.url, host) };
}

/**
 * A new node stays on loopback until it has the files of its TLS, unless the site's authority is all it
 * needs.
 */
function listener(server: Config["mqtt" | "http"], isAuto: boolean): object {
  const { host, port, tls } = server;
  const own = isAuto ? { port, tls: AUTO_TLS } : { port, ...(tls === false && { tls }) };
  if ((isAuto ? hasClientAuthority(server) : tls) || isLoopback(host)) return { host: "127.0.0.1", ...own };
  return { host: host.includes(":") ? "::" : "0.0.0.0", ...own };
}

function hasClientAuthority({ tls }: Config["mqtt" | "http"]): boolean {
  return Boolean(tls && tls.ca !== undefined);
}

/** A broker on this machine, as another one reaches it. */
function reachable(url: string, host: string): string {
  if (!URL.canParse(url)) return url;
  const parsed = new URL(url);
  if (!LOOPBACK.test(parsed.hostname)) return url;
  return url.replace(parsed.hostname, host.includes(":") ? `[${host}]` : host);
}

function withoutEmpty(value: Record<string, unknown>): Record<string, unknown> {
  return JSON.parse(JSON.stringify(value)) as Record<string, unknown>;
}

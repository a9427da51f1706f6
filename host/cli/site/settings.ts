/** What all boxes of a site have alike in their tardigrade.yaml. */
import { isLoopback } from "../../api/access.ts";
import { parseAddress } from "../../cluster/address.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { Config } from "../config.ts";

/** Of this machine alone. */
const LOOPBACK = /^(?:localhost|127(?:\.[0-9]{1,3}){3}|\[::1\])$/;

/** With its secrets: only who was invited gets it. */
export function settingsFor(config: Config, own: Member): Readonly<Record<string, unknown>> {
  const { site, mqtt, plain, homeAssistant, forward, enrolment, sparkplug, prometheus, discovery } = config;
  const { mode, url = "", username, password, role } = mqtt;
  const { host } = parseAddress(own.address);
  // Plugins are files of this machine.
  const { families, rules, controls } = plain;
  const hasPlain = families.length + rules.length > 0;
  return withoutEmpty({
    site,
    mqtt: {
      mode,
      ...(mode === "external" ? { url: reachable(url, host) } : listener(mqtt)),
      username,
      password,
      role,
    },
    ...(hasPlain ? { plain: { families, rules, controls } } : {}),
    homeAssistant,
    discovery,
    enrolment: enrolment && { ...enrolment, tokenEnv: undefined },
    ...(prometheus.readings.length > 0 && { prometheus }),
    tracing: config.tracing,
    otlp: config.otlp && { ...config.otlp, url: reachable(config.otlp.url, host) },
    sparkplug: sparkplug && { ...sparkplug, url: reachable(sparkplug.url, host), passwordEnv: undefined },
    forward: forward && { ...forward, url: reachable(forward.url, host), passwordEnv: undefined },
  });
}

/** A certificate is one machine's: until the new box has its own, its broker stays on loopback. */
function listener({ host, port, tls }: Config["mqtt"]): Pick<Config["mqtt"], "host" | "port"> {
  if (tls !== undefined || isLoopback(host)) return { host: "127.0.0.1", port };
  return { host: host.includes(":") ? "::" : "0.0.0.0", port };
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

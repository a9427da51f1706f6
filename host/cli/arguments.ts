/** Values of options, read and bounded. */

import { InvalidArgumentError } from "commander";
import { secretIn } from "../../protocols/variable-secret.ts";
import type { BridgeOptions } from "../client/bridge-client.ts";
import type { StepOptions } from "../terminal/next-step.ts";

export const MQTT_PORT = 1883;

export function integer(low: number, high: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!Number.isInteger(value) || value < low || value > high)
      throw new InvalidArgumentError(`must be ${low} to ${high}.`);
    return value;
  };
}

/** `broker:1883` is what people call mqtt://broker:1883. */
export function brokerUrl(text: string): string {
  return text.includes("://") ? text : `mqtt://${text}`;
}

export const SEED_HELP =
  "search at these addresses instead of by mDNS: HOST[:PORT] or SRV names, separated by commas";

export function commaList(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, ...text.split(",")];
}

/** `90`, `90s`, `10m`, `1h`, `7d`: seconds. */
export function duration(text: string): number {
  const found = /^([0-9]+(?:\.[0-9]+)?)(ms|s|m|h|d)?$/.exec(text);
  const unit = { ms: 0.001, s: 1, m: 60, h: 3600, d: 86_400 }[found?.[2] ?? "s"] ?? 1;
  const value = Number(found?.[1]) * unit;
  if (!(value > 0 && value <= 2_592_000))
    throw new InvalidArgumentError("must be a time such as 30, 30s, 10m or 1h.");
  return value;
}

export function seconds(text: string): number {
  const value = Number(text);
  return value > 0 && value <= 31_536_000 ? value : duration(text);
}

/** Returns the options that another command needs to reach the same site. It hides a password in the URL. */
export function siteOptionsOf({
  url,
  site,
  username,
  foundBy,
}: BridgeOptions & { readonly foundBy?: StepOptions }): StepOptions {
  if (foundBy !== undefined) return foundBy;
  return {
    url:
      url === `mqtt://127.0.0.1:${MQTT_PORT}` ? undefined : url.replace(/(\/\/[^:/]*):.*@/, "$1:PASSWORD@"),
    site: site === "home" ? undefined : site,
    username,
  };
}

/** Adds what the environment says about the way to the broker: password, certificates, proxy and prefix. */
export function withPassword<T extends { readonly username?: string }>(
  options: T,
): T & Omit<BridgeOptions, "url" | "site"> {
  const [password, ca, cert, key, proxy, topicPrefix] = [
    "PASSWORD",
    "CA",
    "CERT",
    "KEY",
    "PROXY",
    "PREFIX",
  ].map((name) => secretIn(process.env, `TARDIGRADE_MQTT_${name}`));
  return {
    ...options,
    ...(password !== undefined && { password }),
    ...((ca || cert) && { tls: { ca: ca || undefined, cert: cert || undefined, key: key || undefined } }),
    ...(proxy && { proxy }),
    ...(topicPrefix && { topicPrefix }),
  };
}

/**
 * A site's own certificate authority, in the data folder. It never expires, so boards that trust it need
 * nothing when the gateway renews its certificate or gets another address.
 */

import { createPrivateKey } from "node:crypto";
import { existsSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { resolve } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Config } from "../../config/load.ts";
import { HOST_NAME, isAutoTls } from "../../config/sections/authority.ts";
import { changeText, readText } from "../../io/access-store.ts";
import { replaceWithoutSync } from "../../io/durable-files.ts";
import { generateKey, issueCertificate, type KeyKind } from "../../io/tls/issue.ts";
import { BELIEVED_FROM_MS } from "../../model/wall-clock.ts";
import { inState } from "../authority/authorities.ts";
import {
  authoritiesPath,
  authorityKeyPath,
  authorityPath,
  createAuthority,
  type Pair,
  pairIn,
  pairOf,
  readAuthorities,
  serverKeyPath,
  settleAuthorities,
  signerIn,
  writeTrusted,
} from "../authority/files.ts";

const DAY_MS = 86_400_000;
/**
 * A certificate is valid for a year before and after its issue, and is renewed half-way to either end. So a
 * clock may be wrong by months. Apple's systems accept at most 825 days.
 */
const VALID_MS = 365 * DAY_MS;
const RENEW_MS = VALID_MS / 2;
/** A board has little memory for a certificate, and a machine with containers has many addresses. */
const ADDRESSES_MAX = 8;

/** Devices may pin the gateway's keys. So each is also in a synced file that no renewal writes. */
const lastingKeyPath = (data: string, kind: KeyKind): string => resolve(data, `gateway-${kind}.key`);

/** Returns the file with the broker's RSA key and certificate, if it has one. */
export function rsaFileOf(config: Config): string | undefined {
  const path = serverKeyPath(config.data, "rsa");
  return keyKindsOf(config).includes("rsa") && pairIn(path) !== undefined ? path : undefined;
}

/** Returns the authority's private key and certificate, if this folder has them. */
export function readAuthority(data: string): string | undefined {
  return readText(authorityKeyPath(data));
}

/** Does nothing if the folder has an authority. Returns whether it has the given one then. */
export function keepAuthority(data: string, pem: string): Promise<boolean> {
  return changeText(authorityKeyPath(data), async (text = pem) => ({ text, result: text === pem }));
}

/** Creates the authority if there has never been one, and issues the gateway's certificate. */
export async function prepareAuthority(config: Config, nowMs: number): Promise<void> {
  const { data, site, authority } = config;
  if (authority === undefined) return;
  if (![authorityKeyPath, authorityPath, authoritiesPath].some((pathIn) => existsSync(pathIn(data))))
    await keepAuthority(data, createAuthority(site).pem);
  try {
    await settleAuthorities(data);
    for (const kind of keyKindsOf(config)) await keepServerKey(data, kind);
    renewIfDue(config, nowMs);
  } catch (error) {
    // The gateway runs with the certificate that it has, and raises an alert.
    if (pairIn(serverKeyPath(data)) === undefined) throw error;
  }
}

/** Throws CERTIFICATE_INVALID, and the errors of the disk. */
export function renewIfDue(config: Config, nowMs: number): void {
  const { data } = config;
  const all = readAuthorities(data);
  const authority = pairOf(signerIn(data, all)?.pem);
  if (authority === undefined)
    throw new TardigradeError(
      "CERTIFICATE_INVALID",
      `${authorityKeyPath(data)} is missing or damaged. Copy it from a backup or from another node. Or delete it and authority.pem and restart, which creates a new authority that every board must be given.`,
    );
  writeTrusted(data, all);
  for (const kind of keyKindsOf(config)) renewOne(config, kind, authority, nowMs);
}

/** Returns whether the folder has the key with which the gateway renews its certificate. */
export function canRenew(data: string): boolean {
  try {
    return pairOf(signerIn(data, readAuthorities(data))?.pem) !== undefined;
  } catch {
    return false;
  }
}

/** Returns a warning if the site's nodes use different authorities. Throws CERTIFICATE_INVALID. */
export function findSplit(data: string): { readonly message: string; readonly advice: string } | undefined {
  if (inState(readAuthorities(data), "in use").length < 2) return undefined;
  return {
    message:
      "The site's nodes use different certificate authorities, so a board that trusts only one cannot fail over.",
    advice:
      "Give the boards the present authority.pem, which has all of them. Then choose one with `tardi authority switch`.",
  };
}

function renewOne(config: Config, kind: KeyKind, authority: Pair, nowMs: number): void {
  const { data, site } = config;
  const hosts = hostsOf(config);
  const key = serverKeyOf(data, kind);
  const current = pairIn(serverKeyPath(data, kind))?.parsed;
  const issuedMs =
    current === undefined ? BELIEVED_FROM_MS.certificate : current.validToDate.getTime() - VALID_MS;
  const trustedMs = nowMs < BELIEVED_FROM_MS.certificate ? issuedMs : nowMs;
  const named = current?.subjectAltName?.split(", ") ?? [];
  const isGood =
    current?.verify(authority.parsed.publicKey) &&
    current.checkPrivateKey(createPrivateKey(key)) &&
    hosts.every((host) => named.includes(`DNS:${host}`));
  if (isGood && Math.abs(trustedMs - issuedMs) < RENEW_MS) return;
  const { cert } = issueCertificate({
    name: site,
    key,
    fromMs: trustedMs - VALID_MS,
    untilMs: trustedMs + VALID_MS,
    server: { hosts, authority },
  });
  // If a power cut loses this file, it is issued again.
  replaceWithoutSync(serverKeyPath(data, kind), key + cert + authority.cert);
}

/** The names and IPv4 addresses by which clients may reach this machine. */
export function hostsOf({
  authority,
  http,
}: Pick<Config, "authority"> & { readonly http: Pick<Config["http"], "publicUrl"> }): string[] {
  const addresses = Object.values(networkInterfaces()).flatMap((all = []) =>
    all.filter(({ family }) => family === "IPv4").map(({ address }) => address),
  );
  const own = [
    hostname(),
    `${hostname().split(".")[0]}.local`,
    "localhost",
    ...addresses.slice(0, ADDRESSES_MAX),
  ];
  const all = [...(authority?.names ?? []), URL.parse(http.publicUrl ?? "")?.hostname ?? "", ...own];
  return [...new Set(all.map((host) => host.toLowerCase()))].filter((host) =>
    new RegExp(HOST_NAME).test(host),
  );
}

function keyKindsOf({ authority, mqtt }: Config): readonly KeyKind[] {
  const isForBroker = authority !== undefined && mqtt.mode === "embedded" && isAutoTls(mqtt.tls);
  return isForBroker ? ["ecdsa", "rsa"] : ["ecdsa"];
}

async function keepServerKey(data: string, kind: KeyKind): Promise<void> {
  const path = lastingKeyPath(data, kind);
  if (privateKeyIn(path) === undefined)
    await changeText(path, async () => ({ text: serverKeyOf(data, kind), result: undefined }));
}

function serverKeyOf(data: string, kind: KeyKind): string {
  return (
    privateKeyIn(lastingKeyPath(data, kind)) ?? privateKeyIn(serverKeyPath(data, kind)) ?? generateKey(kind)
  );
}

function privateKeyIn(path: string): string | undefined {
  const text = readText(path) ?? "";
  try {
    return createPrivateKey(text).export({ type: "pkcs8", format: "pem" }).toString();
  } catch {
    return undefined;
  }
}

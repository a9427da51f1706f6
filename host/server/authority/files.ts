/**
 * The certificate authorities in a data folder. A change counts once the first file has it.
 *
 *   authorities.json   all of the site's authorities, once there has been a change or another node
 *   authority.key      the one that this node uses, which is all that a folder of version 0.4.0 has
 *   authority.pem      the certificates that clients should trust
 */
import { createPrivateKey, hash, randomBytes, X509Certificate } from "node:crypto";
import { resolve } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { changeText, readText } from "../../io/access-store.ts";
import { replaceWithoutSync } from "../../io/durable-files.ts";
import { FOR_EVER_MS, type Issued, issueCertificate, type KeyKind } from "../../io/tls/issue.ts";
import {
  type Authorities,
  type Authority,
  merge,
  NEW_RANK,
  NO_AUTHORITIES,
  signerFor,
  USED_RANK,
} from "./authorities.ts";

const FORMAT = 1;
const ID_CHARS = 12;

export type Pair = Issued & { readonly parsed: X509Certificate };

export const authoritiesPath = (data: string): string => resolve(data, "authorities.json");
export const authorityPath = (data: string): string => resolve(data, "authority.pem");
/** Each of these has a private key and its certificate. */
export const authorityKeyPath = (data: string): string => resolve(data, "authority.key");
export const serverKeyPath = (data: string, kind: KeyKind = "ecdsa"): string =>
  resolve(data, kind === "rsa" ? "authority-server-rsa.key" : "authority-server.key");

export function createAuthority(site: string): Authority {
  const name = `Tardigrade ${site} ${randomBytes(4).toString("hex")}`;
  const { key, cert } = issueCertificate({ name, fromMs: 0, untilMs: FOR_EVER_MS, isAuthority: true });
  return { id: idOf(cert), pem: key + cert, rank: NEW_RANK };
}

/** Throws CERTIFICATE_INVALID, FILE_UNREADABLE. */
export function readAuthorities(data: string): Authorities {
  const path = authoritiesPath(data);
  const text = readText(path);
  const saved = text === undefined ? NO_AUTHORITIES : parseAuthorities(text);
  if (saved === undefined)
    throw new TardigradeError(
      "CERTIFICATE_INVALID",
      `${path} is damaged, or from a later version. Copy it from a backup or from another node.`,
    );
  const own = pairIn(authorityKeyPath(data));
  return merge(saved, { trusted: own ? [{ id: idOf(own.cert), pem: own.key, rank: USED_RANK }] : [] });
}

/** Returns the authority that this node must use. If authority.key is lost, the last certificate shows it. */
export function signerIn(data: string, all: Authorities): Authority | undefined {
  const signed = (pairIn(authorityKeyPath(data)) ?? pairIn(serverKeyPath(data)))?.parsed;
  return signerFor(all, ({ pem }) => {
    const authority = new X509Certificate(pem);
    return signed !== undefined && (signed.raw.equals(authority.raw) || signed.verify(authority.publicKey));
  });
}

export async function changeAuthorities(
  data: string,
  change: (all: Authorities) => Authorities,
): Promise<Authorities> {
  const changed = await changeText(authoritiesPath(data), async () => {
    const result = change(readAuthorities(data));
    return { text: serializeAuthorities(result), result };
  });
  await settleAuthorities(data);
  return changed;
}

/** Brings authority.key and authority.pem up to date. */
export async function settleAuthorities(data: string): Promise<void> {
  const wanted = () => signerIn(data, readAuthorities(data))?.pem;
  const pem = wanted();
  if (pem === undefined) return;
  if (pem !== readText(authorityKeyPath(data)))
    await changeText(authorityKeyPath(data), async () => ({ text: wanted() ?? pem, result: undefined }));
  writeTrusted(data, readAuthorities(data));
}

export function writeTrusted(data: string, { trusted }: Authorities): void {
  const text = certificatesOf(trusted);
  if (readText(authorityPath(data)) !== text) replaceWithoutSync(authorityPath(data), text);
}

/** Returns the certificates as PEM, without their keys. */
export function certificatesOf(authorities: readonly Authority[]): string {
  return authorities.map(({ pem }) => new X509Certificate(pem).toString()).join("");
}

/** Returns one line. */
export function serializeAuthorities(all: Authorities): string {
  return `${JSON.stringify({ format: FORMAT, ...all })}\n`;
}

/** Returns undefined unless every part is usable. */
export function parseAuthorities(text: string): Authorities | undefined {
  const isUsable = ({ id, pem, rank }: Authority): boolean =>
    Number.isSafeInteger(rank) && rank >= NEW_RANK && pairOf(pem)?.parsed.ca === true && id === idOf(pem);
  const areIds = (ids: readonly unknown[]): boolean =>
    ids.every((id) => typeof id === "string" && id.length === ID_CHARS);
  try {
    const { format, trusted, replaced, retired } = JSON.parse(text) as Authorities & { format: unknown };
    const isWhole = format === FORMAT && trusted.every(isUsable) && areIds(replaced) && areIds(retired);
    return isWhole
      ? { trusted: trusted.map(({ id, pem, rank }) => ({ id, pem, rank })), replaced, retired }
      : undefined;
  } catch {
    return undefined;
  }
}

export function pairIn(path: string): Pair | undefined {
  return pairOf(readText(path));
}

/** Returns undefined unless the text has a certificate and its private key. */
export function pairOf(key = ""): Pair | undefined {
  try {
    const parsed = new X509Certificate(key);
    return parsed.checkPrivateKey(createPrivateKey(key))
      ? { key, cert: parsed.toString(), parsed }
      : undefined;
  } catch {
    return undefined;
  }
}

function idOf(pem: string): string {
  return hash("sha256", new X509Certificate(pem).raw).slice(0, ID_CHARS);
}

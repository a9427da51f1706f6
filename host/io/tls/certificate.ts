/**
 * Certificate chain of a TLS server, made of the files that people have: the certificate that fits the key
 * comes first, its issuers follow in order (RFC 5246, 7.4.2), whatever the order in the file. What is wrong
 * is an error where no server can begin with it, and else a warning.
 */
import { type KeyObject, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { createSecureContext, getCACertificates } from "node:tls";
import { certificatesIn, keyIn, PemError, readBytes, reasonOf } from "./pem.ts";

const DAY_MS = 86_400_000;
export const EXPIRING_MS = 30 * DAY_MS;
/** Certificates for days only are renewed by a machine, and always near their end. */
const SHORT_LIVED_MS = 7 * DAY_MS;
const SHORT_LIVED_SHARE = 1 / 4;

export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca?: string;
  readonly passphrase?: string;
  /** Its first line. */
  readonly passphraseFile?: string;
}

export interface Warning {
  readonly message: string;
  readonly advice: string;
}

export interface Identification {
  /** PEM: the server's certificate, then its issuers. */
  readonly cert: string;
  /** PEM, without a passphrase. */
  readonly key: string;
  readonly ca?: string;
  readonly leaf: X509Certificate;
  readonly warnings: readonly Warning[];
}

export interface Circumstances {
  readonly nowMs: number;
  /** The name that people type, where it is known. */
  readonly host?: string;
}

/** Throws PemError. */
export function readIdentification(files: CertificateFiles, circumstances: Circumstances): Identification {
  try {
    return identify(files, circumstances);
  } catch (error) {
    if (error instanceof PemError) throw error;
    throw new PemError(
      `${files.cert} with ${files.key} is refused by OpenSSL: ${reasonOf(error)}`,
      "Request a certificate with a stronger key or signature from your certificate authority.",
    );
  }
}

function identify(files: CertificateFiles, { nowMs, host }: Circumstances): Identification {
  const certificates = certificatesIn(files.cert);
  const key = keyIn(files.key, () => passphraseOf(files));
  const { path, beside } = chainOf(certificates, key);
  const leaf = path[0];
  if (leaf === undefined) {
    const [first] = certificates.toSorted((a, b) => Number(a.ca) - Number(b.ca));
    throw new PemError(
      `${files.key} is not the private key of the certificate ${nameOf(first as X509Certificate)} in ${files.cert}`,
      "Use the key with which this certificate was requested, or the certificate that belongs to this key.",
    );
  }
  const authorities = files.ca === undefined ? [] : certificatesIn(files.ca);
  const identification = {
    cert: pemOf([...path, ...beside]),
    key: key.export({ type: "pkcs8", format: "pem" }) as string,
    ...(files.ca === undefined ? {} : { ca: pemOf(authorities) }),
  };
  // What a server would stumble over, such as a key that is too short.
  createSecureContext({ ...identification, minVersion: "TLSv1.2" });
  const warnings = [
    ...chainWarnings(files.cert, path, { nowMs, authorities }),
    ...(host === undefined ? [] : hostWarnings(files.cert, leaf, host)),
    ...(files.ca === undefined ? [] : authorityWarnings(files.ca, authorities, nowMs)),
  ];
  return { ...identification, leaf, warnings };
}

export interface Validity extends Warning {
  readonly code: "CERTIFICATE_EXPIRING" | "CERTIFICATE_EXPIRED" | "CERTIFICATE_INVALID";
}

/** What the time makes of it; undefined while all is well. */
export function validityOf(leaf: X509Certificate, nowMs: number): Validity | undefined {
  const [fromMs, toMs] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()];
  const name = nameOf(leaf);
  if (nowMs < fromMs) {
    return {
      code: "CERTIFICATE_INVALID",
      message: `The certificate ${name} is not valid before ${dateOf(fromMs)}, so clients refuse to connect`,
      advice: "Correct this machine's clock, or wait until then.",
    };
  }
  if (nowMs >= toMs) {
    return {
      code: "CERTIFICATE_EXPIRED",
      message: `The certificate ${name} expired on ${dateOf(toMs)}, so clients refuse to connect`,
      advice: "Renew it; the gateway reloads the files automatically.",
    };
  }
  const lifeMs = toMs - fromMs;
  const expiringMs = lifeMs <= SHORT_LIVED_MS ? lifeMs * SHORT_LIVED_SHARE : EXPIRING_MS;
  if (toMs - nowMs > expiringMs) return undefined;
  return {
    code: "CERTIFICATE_EXPIRING",
    message: `The certificate ${name} expires on ${dateOf(toMs)}`,
    advice: "Renew it; the gateway reloads the files automatically.",
  };
}

export function nameOf({ subject, subjectAltName }: X509Certificate): string {
  return /^CN=(.+)$/m.exec(subject ?? "")?.[1] ?? subjectAltName ?? "without a name";
}

export function dateOf(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 10);
}

export function passphraseOf({
  passphrase,
  passphraseFile,
}: Pick<CertificateFiles, "passphrase" | "passphraseFile">): string | undefined {
  if (passphraseFile === undefined) return passphrase;
  return /^[^\r\n]*/.exec(readBytes(passphraseFile).toString("utf8"))?.[0];
}

function pemOf(certificates: readonly X509Certificate[]): string {
  return certificates.map(String).join("");
}

interface Chain {
  /** Each issued by the next; empty when no certificate fits the key. */
  readonly path: readonly X509Certificate[];
  /** Authorities beside it, as cross-signed ones are; clients choose their way. */
  readonly beside: readonly X509Certificate[];
}

function chainOf(certificates: readonly X509Certificate[], key: KeyObject): Chain {
  // A renewed one may stand beside the former, of the same key.
  const own = certificates
    .filter((it) => it.checkPrivateKey(key))
    .sort((a, b) => b.validToDate.getTime() - a.validToDate.getTime());
  const rest = new Set(certificates.filter((it) => !own.includes(it)));
  const path: X509Certificate[] = [];
  for (let next = own[0]; next !== undefined; next = issuerOf(next, rest)) {
    rest.delete(next);
    path.push(next);
  }
  return { path, beside: [...rest].filter(({ ca }) => ca) };
}

function issuerOf(
  certificate: X509Certificate,
  others: Iterable<X509Certificate>,
): X509Certificate | undefined {
  for (const other of others)
    if (certificate.checkIssued(other) && certificate.verify(other.publicKey)) return other;
  return undefined;
}

function* knownAuthorities(): Iterable<X509Certificate> {
  for (const store of ["bundled", "system"] as const)
    for (const text of getCACertificates(store)) yield new X509Certificate(text);
}

function chainWarnings(
  file: string,
  path: readonly X509Certificate[],
  { nowMs, authorities }: { readonly nowMs: number; readonly authorities: readonly X509Certificate[] },
): readonly Warning[] {
  const warnings = endedWarnings(file, path.slice(1), nowMs);
  const top = path.at(-1) as X509Certificate;
  // OpenSSL adds what `ca` has by itself.
  if ([[top], authorities, knownAuthorities()].some((among) => issuerOf(top, among) !== undefined))
    return warnings;
  const issuer = /^CN=(.+)$/m.exec(top.issuer)?.[1] ?? top.issuer.replaceAll("\n", ", ");
  return [
    ...warnings,
    {
      message:
        `${file} lacks the issuer of ${nameOf(top)}, ${issuer}; clients that do not know this issuer, such ` +
        "as browsers, may refuse to connect",
      advice: "Append the issuer's certificate to the file, or install it on the clients.",
    },
  ];
}

function endedWarnings(
  file: string,
  certificates: readonly X509Certificate[],
  nowMs: number,
): readonly Warning[] {
  return certificates
    .filter(({ validToDate }) => validToDate.getTime() <= nowMs)
    .map((it) => ({
      message: `${file}: the CA certificate ${nameOf(it)} expired on ${dateOf(it.validToDate.getTime())}`,
      advice: "Use the authority's current certificate.",
    }));
}

function authorityWarnings(
  file: string,
  authorities: readonly X509Certificate[],
  nowMs: number,
): readonly Warning[] {
  if (authorities.some(({ ca }) => ca)) return endedWarnings(file, authorities, nowMs);
  return [
    {
      message: `${file} contains no CA certificate, only the certificate ${nameOf(authorities[0] as X509Certificate)}`,
      advice: "Use the certificate of the authority that signs the certificates of your users and devices.",
    },
  ];
}

function hostWarnings(file: string, leaf: X509Certificate, host: string): readonly Warning[] {
  const isNamed = isIP(host) === 0 ? leaf.checkHost(host, { subject: "never" }) : leaf.checkIP(host);
  if (isNamed !== undefined) return [];
  return [
    {
      message: `${file} is not valid for ${host}, only for ${leaf.subjectAltName ?? "no name at all"}, so browsers refuse to connect`,
      advice: `Request a certificate that includes the name ${host}, unless a proxy presents its own certificate.`,
    },
  ];
}

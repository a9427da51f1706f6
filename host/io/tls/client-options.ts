/** Reads the certificates with which a gateway connects to another server. */
import type { X509Certificate } from "node:crypto";
import type { ConnectionOptions } from "node:tls";
import { nameOf, passphraseOf } from "./certificate.ts";
import { certificatesIn, keyIn, PemError } from "./pem.ts";

/** `ca`, `cert` and `key` are the paths of PEM files. */
export interface ClientTls {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly passphrase?: string;
  readonly passphraseFile?: string;
  readonly alpn?: string;
  readonly serverName?: string;
}

/** Call it for each connection, so that renewed files need no restart. Throws PemError. */
export function clientTlsOptions(tls: ClientTls = {}): ConnectionOptions {
  const { ca, alpn, serverName } = tls;
  const own = clientCertificate(tls);
  return {
    ...(ca !== undefined && { ca: certificatesIn(ca).map(String), allowPartialTrustChain: true }),
    ...(own !== undefined && { cert: own.cert, key: own.key }),
    ...(alpn !== undefined && { ALPNProtocols: [alpn] }),
    ...(serverName !== undefined && { servername: serverName }),
  };
}

/** Returns the client's chain and key as PEM, or undefined if it has none. Throws PemError. */
export function clientCertificate(
  tls: ClientTls,
): { readonly leaf: X509Certificate; readonly cert: string; readonly key: string } | undefined {
  if (tls.cert === undefined) return undefined;
  const keyFile = tls.key ?? tls.cert;
  const [chain, key] = [certificatesIn(tls.cert), keyIn(keyFile, () => passphraseOf(tls))];
  const leaf = chain.find((one) => one.checkPrivateKey(key));
  if (leaf === undefined)
    throw new PemError(
      `${keyFile} is not the private key of the certificate ${chain.map(nameOf)[0]} in ${tls.cert}`,
      "Use the key with which this certificate was requested, or the certificate that belongs to this key.",
    );
  const cert = [leaf, ...chain.filter((one) => one !== leaf)].join("");
  return { leaf, cert, key: String(key.export({ type: "pkcs8", format: "pem" })) };
}

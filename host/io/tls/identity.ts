/**
 * What a node of a site shows to the others: a key of its own, and a certificate that the node has signed
 * itself. No authority vouches for it; the others know it by its fingerprint.
 */
import { createHash, X509Certificate } from "node:crypto";
import { FOR_EVER_MS, issueCertificate } from "./issue.ts";

export interface Identity {
  /** PEM, both. */
  readonly cert: string;
  readonly key: string;
  readonly fingerprint: string;
}

const FROM_MS = Date.UTC(2020, 0, 1);

export function createIdentity(name: string, untilMs = FOR_EVER_MS): Identity {
  return identityOf(issueCertificate({ name, fromMs: FROM_MS, untilMs }));
}

/** Throws what node:crypto says of a text that is no certificate. */
export function identityOf({ cert, key }: Pick<Identity, "cert" | "key">): Identity {
  return { cert, key, fingerprint: fingerprintOf(new X509Certificate(cert).raw) };
}

/** SHA-256 of a certificate's DER, base64url. */
export function fingerprintOf(certificate: Uint8Array): string {
  return createHash("sha256").update(certificate).digest("base64url");
}

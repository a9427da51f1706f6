/**
 * What a box of a site shows to the others: a key of its own, and a certificate that the box has signed
 * itself. No authority vouches for it; the others know it by its fingerprint.
 */
import { createHash, generateKeyPairSync, randomBytes, sign, X509Certificate } from "node:crypto";

export interface Identity {
  /** PEM, both. */
  readonly cert: string;
  readonly key: string;
  readonly fingerprint: string;
}

/** Tags of ASN.1 (X.690). */
const INTEGER = 0x02;
const BIT_STRING = 0x03;
const UTF8_STRING = 0x0c;
const GENERALIZED_TIME = 0x18;
const SEQUENCE = 0x30;
const SET = 0x31;
const VERSION = 0xa0;

const ECDSA_WITH_SHA256 = Buffer.from("06082a8648ce3d040302", "hex");
const COMMON_NAME = Buffer.from("0603550403", "hex");
/** RFC 5280, 4.1.2.5: a certificate that has no end. It ends when the others forget it. */
const FOR_EVER_MS = Date.UTC(9999, 11, 31, 23, 59, 59);
const FROM_MS = Date.UTC(2020, 0, 1);

export function createIdentity(name: string, untilMs = FOR_EVER_MS): Identity {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const algorithm = der(SEQUENCE, ECDSA_WITH_SHA256);
  const subject = der(
    SEQUENCE,
    der(SET, der(SEQUENCE, COMMON_NAME, der(UTF8_STRING, Buffer.from(name, "utf8")))),
  );
  const times = [FROM_MS, untilMs].map((ms) => new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, ""));
  const validity = der(SEQUENCE, ...times.map((time) => der(GENERALIZED_TIME, Buffer.from(time))));
  // The first byte keeps it positive, and the same length for all.
  const serial = der(INTEGER, Buffer.from([1]), randomBytes(15));
  const signed = der(
    SEQUENCE,
    der(VERSION, der(INTEGER, Buffer.from([2]))),
    ...[serial, algorithm, subject, validity, subject],
    publicKey.export({ type: "spki", format: "der" }),
  );
  const signature = der(BIT_STRING, Buffer.from([0]), sign("sha256", signed, privateKey));
  const certificate = new X509Certificate(der(SEQUENCE, signed, algorithm, signature));
  return {
    cert: certificate.toString(),
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    fingerprint: fingerprintOf(certificate.raw),
  };
}

/** Throws what node:crypto says of a text that is no certificate. */
export function identityOf({ cert, key }: Pick<Identity, "cert" | "key">): Identity {
  return { cert, key, fingerprint: fingerprintOf(new X509Certificate(cert).raw) };
}

/** SHA-256 of a certificate's DER, base64url. */
export function fingerprintOf(certificate: Uint8Array): string {
  return createHash("sha256").update(certificate).digest("base64url");
}

function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(parts);
  const { length } = body;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), body]);
}

/**
 * Issues X.509 certificates (RFC 5280), which Node can read but not make. @peculiar/asn1-x509 encodes them, and
 * node:crypto signs them with a P-256 key. The library is loaded with the first certificate.
 */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  hash,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from "node:crypto";
import { createRequire } from "node:module";
import { isIPv4 } from "node:net";
import type * as Schema from "@peculiar/asn1-schema";
import type * as X509 from "@peculiar/asn1-x509";

/** Both are PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  readonly name: string;
  readonly fromMs: number;
  readonly untilMs: number;
  /** The private key to certify, as PEM. The default is a new P-256 key. */
  readonly key?: string | undefined;
  readonly isAuthority?: boolean;
  /** A server's certificate names its hosts, and is signed by an authority. Any other signs itself. */
  readonly server?: { readonly hosts: readonly string[]; readonly authority: Issued };
}

/** This date means that a certificate never expires (RFC 5280, 4.1.2.5). */
export const FOR_EVER_MS = Date.UTC(9999, 11, 31, 23, 59, 59);

const ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";
const COMMON_NAME = "2.5.4.3";

const loadX509 = (): typeof X509 => createRequire(import.meta.url)("@peculiar/asn1-x509");
const loadSchema = (): typeof Schema => createRequire(import.meta.url)("@peculiar/asn1-schema");

export type KeyKind = "ecdsa" | "rsa";

/** Returns a private key as PEM. Tasmota accepts RSA keys of at most 2,048 bits. */
export function generateKey(kind: KeyKind): string {
  const { privateKey } =
    kind === "rsa"
      ? generateKeyPairSync("rsa", { modulusLength: 2048 })
      : generateKeyPairSync("ec", { namedCurve: "P-256" });
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

export function issueCertificate(request: CertificateRequest): Issued {
  const { name, fromMs, untilMs, server } = request;
  const x509 = loadX509();
  const { AsnConvert } = loadSchema();
  const privateKey = createPrivateKey(request.key ?? generateKey("ecdsa"));
  const value = new x509.AttributeValue({ utf8String: name });
  const commonName = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
  const subject = new x509.Name([new x509.RelativeDistinguishedName([commonName])]);
  const authority =
    server && AsnConvert.parse(new X509Certificate(server.authority.cert).raw, x509.Certificate);
  const signatureAlgorithm = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const extensions = extensionsOf(request, privateKey);
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the serial number positive.
    serialNumber: Uint8Array.of(1, ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer: authority?.tbsCertificate.subject ?? subject,
    validity: new x509.Validity({ notBefore: wholeSecond(fromMs), notAfter: wholeSecond(untilMs) }),
    subject,
    subjectPublicKeyInfo: AsnConvert.parse(publicKeyOf(privateKey), x509.SubjectPublicKeyInfo),
    ...(extensions.length > 0 && { extensions: new x509.Extensions(extensions) }),
  });
  const signed = new Uint8Array(AsnConvert.serialize(tbsCertificate));
  const signatureValue = new Uint8Array(sign("sha256", signed, server?.authority.key ?? privateKey)).buffer;
  const certificate = new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue });
  return {
    cert: new X509Certificate(new Uint8Array(AsnConvert.serialize(certificate))).toString(),
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

function extensionsOf({ isAuthority, server }: CertificateRequest, key: KeyObject): X509.Extension[] {
  const x509 = loadX509();
  const { AsnConvert, OctetString } = loadSchema();
  const extension = (extnID: string, value: object, { critical = false } = {}): X509.Extension =>
    new x509.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
  const usage = (flags: X509.KeyUsageFlags): X509.Extension =>
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(flags), { critical: true });
  if (isAuthority)
    return [
      extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true, pathLenConstraint: 0 }), {
        critical: true,
      }),
      usage(x509.KeyUsageFlags.keyCertSign),
      extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(keyIdOf(key))),
    ];
  if (server === undefined) return [];
  const keyIdentifier = new x509.KeyIdentifier(keyIdOf(server.authority.key));
  // Mbed TLS 2 compares only DNS names, so an address is listed as both.
  const names = [
    ...server.hosts.map((dNSName) => new x509.GeneralName({ dNSName })),
    ...server.hosts.filter((host) => isIPv4(host)).map((iPAddress) => new x509.GeneralName({ iPAddress })),
  ];
  return [
    usage(x509.KeyUsageFlags.digitalSignature),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth])),
    extension(x509.id_ce_authorityKeyIdentifier, new x509.AuthorityKeyIdentifier({ keyIdentifier })),
    extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names)),
  ];
}

function publicKeyOf(privateKey: KeyObject | string): Buffer {
  return createPublicKey(privateKey).export({ type: "spki", format: "der" });
}

/** Stored authorities have this identifier, and the certificates that they sign must repeat it. */
function keyIdOf(privateKey: KeyObject | string): Uint8Array {
  return new Uint8Array(hash("sha256", publicKeyOf(privateKey), "buffer").subarray(0, 20));
}

/** RFC 5280 forbids fractions of a second. */
function wholeSecond(ms: number): Date {
  return new Date(Math.floor(ms / 1000) * 1000);
}

/** Writes X.509 certificates (RFC 5280), which Node can read but not make. The signing key is P-256. */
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
import { isIPv4 } from "node:net";
import { nameOf } from "./certificate.ts";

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

/** The tags of ASN.1 (X.690), and those that X.509 adds. */
const [INTEGER, BIT_STRING, OCTET_STRING, OBJECT_ID, UTF8_STRING] = [0x02, 0x03, 0x04, 0x06, 0x0c];
const [UTC_TIME, GENERALIZED_TIME, SEQUENCE, SET] = [0x17, 0x18, 0x30, 0x31];
const [VERSION, EXTENSIONS, KEY_ID, DNS_NAME, IP_ADDRESS] = [0xa0, 0xa3, 0x80, 0x82, 0x87];
const TRUE = Buffer.of(0x01, 1, 0xff);
const OBJECTS = {
  ecdsaWithSha256: "2a8648ce3d040302",
  commonName: "550403",
  subjectKeyId: "551d0e",
  keyUsage: "551d0f",
  subjectAltName: "551d11",
  basicConstraints: "551d13",
  authorityKeyId: "551d23",
  extendedKeyUsage: "551d25",
  serverAuthentication: "2b06010505070301",
};
/** Each has the number of unused bits, and then the bits. */
const [SIGNS_CERTIFICATES, SIGNS_HANDSHAKES] = [Buffer.of(2, 0x04), Buffer.of(7, 0x80)];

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
  const privateKey = createPrivateKey(request.key ?? generateKey("ecdsa"));
  const publicKey = createPublicKey(privateKey);
  const algorithm = der(SEQUENCE, objectId("ecdsaWithSha256"));
  const extensions = extensionsOf(request, publicKey);
  const signed = der(
    SEQUENCE,
    der(VERSION, der(INTEGER, Buffer.of(2))),
    // The first byte keeps the serial number positive.
    der(INTEGER, Buffer.of(1), randomBytes(15)),
    algorithm,
    distinguishedName(server === undefined ? name : nameOf(new X509Certificate(server.authority.cert))),
    der(SEQUENCE, time(fromMs), time(untilMs)),
    distinguishedName(name),
    publicKey.export({ type: "spki", format: "der" }),
    ...(extensions.length === 0 ? [] : [der(EXTENSIONS, der(SEQUENCE, ...extensions))]),
  );
  const signature = der(
    BIT_STRING,
    Buffer.of(0),
    sign("sha256", signed, server?.authority.key ?? privateKey),
  );
  return {
    cert: new X509Certificate(der(SEQUENCE, signed, algorithm, signature)).toString(),
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

function extensionsOf({ isAuthority, server }: CertificateRequest, publicKey: KeyObject): Buffer[] {
  const extension = (id: keyof typeof OBJECTS, value: Buffer, { isCritical = false } = {}): Buffer =>
    der(SEQUENCE, objectId(id), ...(isCritical ? [TRUE] : []), der(OCTET_STRING, value));
  const keyIdOf = (key: KeyObject): Buffer =>
    hash("sha256", key.export({ type: "spki", format: "der" }), "buffer").subarray(0, 20);
  if (isAuthority)
    return [
      extension("basicConstraints", der(SEQUENCE, TRUE, der(INTEGER, Buffer.of(0))), { isCritical: true }),
      extension("keyUsage", der(BIT_STRING, SIGNS_CERTIFICATES), { isCritical: true }),
      extension("subjectKeyId", der(OCTET_STRING, keyIdOf(publicKey))),
    ];
  if (server === undefined) return [];
  // Mbed TLS 2 compares only DNS names, so an address is listed as both.
  const names = server.hosts.map((host) => der(DNS_NAME, Buffer.from(host)));
  const addresses = server.hosts
    .filter((host) => isIPv4(host))
    .map((host) => der(IP_ADDRESS, Buffer.from(host.split(".").map(Number))));
  return [
    extension("keyUsage", der(BIT_STRING, SIGNS_HANDSHAKES), { isCritical: true }),
    extension("extendedKeyUsage", der(SEQUENCE, objectId("serverAuthentication"))),
    extension("authorityKeyId", der(SEQUENCE, der(KEY_ID, keyIdOf(createPublicKey(server.authority.key))))),
    extension("subjectAltName", der(SEQUENCE, ...names, ...addresses)),
  ];
}

function objectId(name: keyof typeof OBJECTS): Buffer {
  return der(OBJECT_ID, Buffer.from(OBJECTS[name], "hex"));
}

function distinguishedName(name: string): Buffer {
  return der(SEQUENCE, der(SET, der(SEQUENCE, objectId("commonName"), der(UTF8_STRING, Buffer.from(name)))));
}

/** Years before 2050 must have two digits. */
function time(ms: number): Buffer {
  const text = new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, "");
  return text < "2050" ? der(UTC_TIME, Buffer.from(text.slice(2))) : der(GENERALIZED_TIME, Buffer.from(text));
}

function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(parts);
  const { length } = body;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), body]);
}

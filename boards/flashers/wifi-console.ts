/**
 * The lines that `tardi wifi` sends to the console of an ESP32 whose firmware contains a component.
 * firmware/component/ports/wifi-console.h describes them.
 */
import { X509Certificate } from "node:crypto";
import { crc32 } from "node:zlib";
import { TardigradeError } from "../../protocols/error.ts";
import { isSite } from "../../protocols/topic.ts";
import { checkNetworkPassword, checkWifiPlace, type WifiPlace } from "./wifi-settings.ts";

export interface BrokerPlace extends WifiPlace {
  readonly site: string;
  /** The PEM text of the authority that has signed the broker's certificate. Empty for a public one. */
  readonly authority: string;
}

export const STATUS_LINE = "tardi-wifi status";
export const FORGET_LINE = "tardi-wifi forget";

const AUTHORITY_BYTES_MAX = 2048;
const SECRET_BYTES_MAX = 128;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Throws ARGUMENT. */
export function checkBrokerPlace(place: BrokerPlace): void {
  checkWifiPlace(place);
  if (!isSite(place.site)) refuse("A site's name has up to 31 characters from a-z, 0-9 and -.");
}

/** Returns the certificates of a PEM file, and so never a private key that is in it too. Throws ARGUMENT. */
export function authorityOf(text: string, file: string): string {
  const certificates = (text.replaceAll("\r", "").match(CERTIFICATE) ?? []).map((pem) => {
    try {
      return new X509Certificate(pem).toString();
    } catch {
      return refuse(`A certificate in ${file} is damaged.`);
    }
  });
  if (certificates.length === 0) refuse(`${file} has no certificate. Name a file in the PEM format.`);
  const authority = certificates.join("");
  if (authority.length > AUTHORITY_BYTES_MAX)
    refuse(
      `A board keeps ${AUTHORITY_BYTES_MAX} bytes of certificates, and ${file} has ${authority.length}. Give it only the root certificate.`,
    );
  return authority;
}

/** Throws ARGUMENT, with no secret in its message. */
export function settingsLine(place: BrokerPlace, password: string, secret: string): string {
  checkBrokerPlace(place);
  checkNetworkPassword(password);
  if (Buffer.byteLength(secret) > SECRET_BYTES_MAX || /\p{Cc}/u.test(secret))
    refuse(`A device's password has up to ${SECRET_BYTES_MAX} bytes, and no control characters.`);
  const { network, tls, host, port, site, device, authority } = place;
  const fields = [
    network,
    password,
    `${tls ? "mqtts" : "mqtt"}://${host}:${port}`,
    site,
    device,
    secret,
    authority,
  ];
  const bytes = Buffer.from(fields.map((field) => `${field}\0`).join(""));
  const crc = Buffer.alloc(4);
  crc.writeUInt32LE(crc32(bytes));
  return `tardi-wifi set ${crc.toString("hex")}${bytes.toString("hex")}`;
}

/** Returns the board's answers in what it has printed. */
export function answersIn(text: string): readonly string[] {
  return [...text.matchAll(/tardi-wifi: ([a-z0-9 ]+)\r?\n/g)].map(([, words = ""]) => words);
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}

/**
 * The lines that `tardi wifi` sends to the console of an ESP32 or Pico W whose firmware contains a component.
 * firmware/ports/vendor/wifi-console.h describes them.
 */

import { X509Certificate } from "node:crypto";
import { crc32 } from "node:zlib";
import { TardigradeError } from "../../protocols/error.ts";
import { isSite } from "../../protocols/topic.ts";
import { WILLS, type Will } from "../simulators/virtual/mqtt-client.ts";
import {
  checkDeviceName,
  checkGatewayAddress,
  checkNetworkName,
  checkNetworkPassword,
  type WifiPlace,
} from "./wifi-settings.ts";

export interface BrokerPlace extends Omit<WifiPlace, "host" | "port" | "network"> {
  /** Without it, the board keeps the network that Improv has given it. */
  readonly network?: string | undefined;
  /** Two capital letters. */
  readonly country?: string | undefined;
  readonly brokers: readonly Pick<WifiPlace, "host" | "port">[];
  readonly will?: Will | undefined;
  readonly willTopic?: string | undefined;
  readonly site: string;
  /** The PEM text of the authority that has signed the broker's certificate. Empty for a public one. */
  readonly authority: string;
}

export type AppAnswer =
  | {
      readonly kind: "runs";
      readonly name: string;
      /** It includes the hardware revision. */
      readonly version: string;
      readonly hasCrashed: boolean;
      readonly lowestHeapBytes?: number;
    }
  | { readonly kind: "problem"; readonly text: string };

export const STATUS_LINE = "tardi-wifi status";
export const APP_LINE = "tardi-wifi app";
export const FORGET_LINE = "tardi-wifi forget";

const AUTHORITY_BYTES_MAX = 2048;
/** So many of the longest host names fit into the table of firmware/mqtt/brokers.ts. */
const BROKERS_MAX = 5;
const SETTINGS_BYTES_MAX = 2560;
const SECRET_BYTES_MAX = 128;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Throws ARGUMENT. */
export function checkBrokerPlace(place: BrokerPlace): void {
  const { brokers, country, device, network, willTopic } = place;
  checkDeviceName(device);
  if (network !== undefined) checkNetworkName(network);
  checkBrokers(brokers);
  if (country !== undefined && !isCountry(country))
    refuse(
      `"${country.slice(0, 40)}" is not a country's code. Give its two letters of ISO 3166, such as DE, GB or US.`,
    );
  if (willTopic !== undefined && !/^[^+#\p{Cc}]{1,128}$/u.test(willTopic))
    refuse("The topic of a last will has 1 to 128 characters, and neither + nor #.");
  if (!isSite(place.site)) refuse("A site's name has up to 31 characters from a-z, 0-9 and -.");
}

/** Throws ARGUMENT. */
export function checkBrokers(brokers: BrokerPlace["brokers"]): void {
  for (const broker of brokers) checkGatewayAddress(broker);
  if (brokers.length > BROKERS_MAX)
    refuse(`Name at most ${BROKERS_MAX} nodes. The board learns the others from those.`);
}

/** Throws ARGUMENT. */
export function checkDevicePassword(secret: string): void {
  if (Buffer.byteLength(secret) > SECRET_BYTES_MAX || /\p{Cc}/u.test(secret))
    refuse(`A device's password has up to ${SECRET_BYTES_MAX} bytes, and no control characters.`);
}

/** Throws ARGUMENT. */
export function checkSettingsBytes(bytes: Uint8Array): void {
  if (bytes.length > SETTINGS_BYTES_MAX)
    refuse(
      `A board keeps ${SETTINGS_BYTES_MAX} bytes of settings, and these have ${bytes.length}. Name fewer nodes or certificates.`,
    );
}

export function brokerUrls(brokers: BrokerPlace["brokers"], tls: boolean): string {
  return brokers.map(({ host, port }) => `${tls ? "mqtts" : "mqtt"}://${host}:${port}`).join();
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
  checkDevicePassword(secret);
  const {
    network = "",
    tls,
    brokers,
    site,
    device,
    authority,
    country,
    will = "retained",
    willTopic = "",
  } = place;
  const fields = [
    network,
    password,
    brokerUrls(brokers, tls),
    site,
    device,
    secret,
    authority,
    `${WILLS.indexOf(will)}${willTopic}`,
    ...(country ? [country] : []),
  ];
  const bytes = Buffer.from(fields.map((field) => `${field}\0`).join(""));
  checkSettingsBytes(bytes);
  const crc = Buffer.alloc(4);
  crc.writeUInt32LE(crc32(bytes));
  return `tardi-wifi set ${crc.toString("hex")}${bytes.toString("hex")}`;
}

/** Returns the board's answers in what it has printed. */
export function answersIn(text: string): readonly string[] {
  return [...text.matchAll(/tardi-wifi: ([a-z0-9 ]+)\r?\n/g)].map(([, words = ""]) => words);
}

/** Returns the answer to APP_LINE in what the board has printed. A board that is still starting has none yet. */
export function appAnswerIn(printed: string): AppAnswer | undefined {
  const [, text] = /tardi-app: problem ([ -~]{1,200})\r?\n/.exec(printed) ?? [];
  if (text !== undefined) return { kind: "problem", text };
  const [, state, name = "", version = "", heap] =
    /tardi-app: (runs|crashed) ([!-~]{1,24}) ([!-~]{1,24}) (\d{1,10})\r?\n/.exec(printed) ?? [];
  if (state === undefined) return undefined;
  const app = { kind: "runs", name, version, hasCrashed: state === "crashed" } as const;
  return heap === "0" ? app : { ...app, lowestHeapBytes: Number(heap) };
}

/** Intl also knows old and informal codes, such as UK, which no radio takes. */
function isCountry(code: string): boolean {
  if (!/^[A-Z]{2}$/.test(code) || new Intl.Locale(`und-${code}`).region !== code) return false;
  return new Intl.DisplayNames("en", { type: "region", fallback: "none" }).of(code) !== undefined;
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}

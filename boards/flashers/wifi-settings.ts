/**
 * What a board needs for Wi-Fi, as firmware/ports/bare/rp2/wifi.c reads it from a sector of its own. No image
 * has it, so images hold no secret and may be shared. Texts are quoted for ESP-AT, and filled up with zeros:
 *
 *   0      4        8                      216             296              368            440
 *   WFI1 │ CRC-32 │ "network","password" │ "host",port   │ "key","device" │ device key\n │
 *                                                          for TLS          or for plain TCP
 */
import { crc32 } from "node:zlib";
import { TardigradeError } from "../../protocols/error.ts";
import { isDeviceId } from "../../protocols/topic.ts";

/** What is no secret. */
export interface WifiPlace {
  readonly network: string;
  readonly host: string;
  readonly port: number;
  readonly device: string;
  readonly tls: boolean;
}

export interface WifiSettings extends WifiPlace {
  /** Empty for an open network. */
  readonly password: string;
  /** At most 32 characters, as the module takes it. */
  readonly key: string;
}

const AT = { crc: 4, network: 8, gateway: 216, key: 296, login: 368, end: 440 } as const;
const NETWORK_BYTES_MAX = 32;
const HOST = /^[a-z0-9][a-z0-9.-]{0,63}$/i;
const PASSWORD = /^(|[ -~]{8,63}|[0-9a-f]{64})$/i;

/** Throws ARGUMENT. */
export function checkWifiPlace({ network, host, port, device }: WifiPlace): void {
  checkDeviceName(device);
  checkNetworkName(network);
  checkGatewayAddress({ host, port });
}

/** Throws ARGUMENT. */
export function checkDeviceName(device: string): void {
  if (!isDeviceId(device))
    refuse(`"${device.slice(0, 40)}" is not a valid device id: use up to 31 characters from a-z, 0-9 and -.`);
}

/** Throws ARGUMENT. */
export function checkNetworkName(network: string): void {
  if (network === "" || Buffer.byteLength(network) > NETWORK_BYTES_MAX || /\p{Cc}/u.test(network))
    refuse(`A Wi-Fi network's name must have 1 to ${NETWORK_BYTES_MAX} bytes, and no control characters.`);
}

/** Throws ARGUMENT. */
export function checkGatewayAddress({ host, port }: Pick<WifiPlace, "host" | "port">): void {
  if (!HOST.test(host) || !Number.isInteger(port) || port < 1 || port > 65_535)
    refuse("Write the gateway as HOST or HOST:PORT, with an IPv4 address or a name of up to 64 characters.");
  if (/^(localhost|127\.[\d.]+|0\.0\.0\.0)$/i.test(host))
    refuse(`On a board, ${host} means the board itself. Give the gateway's address in your network.`);
}

/** Throws ARGUMENT. */
export function checkNetworkPassword(password: string): void {
  if (!PASSWORD.test(password))
    refuse("A Wi-Fi password has 8 to 63 ASCII characters, or 64 hex digits; an open network has none.");
}

/** Throws ARGUMENT, with no secret in its message. */
export function encodeWifiSettings(settings: WifiSettings): Uint8Array<ArrayBuffer> {
  const { network, password, host, port, device, key, tls } = settings;
  checkWifiPlace(settings);
  checkNetworkPassword(password);
  const bytes = Buffer.alloc(AT.end);
  bytes.write("WFI1");
  bytes.write(`${quoted(network)},${quoted(password)}`, AT.network);
  bytes.write(`${quoted(host)},${port}`, AT.gateway);
  if (tls) bytes.write(`${quoted(key)},${quoted(device)}`, AT.key);
  else bytes.write(`${device} ${key}\n`, AT.login);
  bytes.writeUInt32LE(crc32(bytes.subarray(AT.network)), AT.crc);
  return bytes;
}

function quoted(text: string): string {
  return `"${text.replace(/[",\\]/g, "\\$&")}"`;
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}

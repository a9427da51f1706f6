/**
 * Where boards with Wi-Fi call the gateway. A connection that has proved whose it is becomes that device's
 * serial line.
 *
 * The proof is TLS 1.2 with a pre-shared key (RFC 4279, 5489), which needs neither certificates in the module
 * nor the time of day. Without TLS the board's first line is "DEVICE KEY", for all on the network to read.
 */
import { constants, createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { listenError, streamOf } from "../network.ts";
import type { ByteStream, Clock, Dispose } from "../seams.ts";

const CIPHERS = "ECDHE-PSK-AES128-CBC-SHA256:PSK-AES128-GCM-SHA256:PSK-AES128-CBC-SHA256";
/** The longest that ESP-AT takes: 192 bits. */
const KEY_CHARS = 32;
const LOGIN_BYTES_MAX = 72;
const LOGIN_MS = 15_000;
/** Beyond so many connections that have proved nothing, the oldest ends. */
export const UNPROVEN_MAX = 128;
const RECHECK_MS = 1000;

export interface WifiListenerOptions {
  readonly host: string;
  readonly port: number;
  readonly tls: boolean;
  readonly clock: Clock;
  /** Undefined for a device that may not come. Once it changes, the device's connection ends. */
  readonly keyOf: (device: string) => string | undefined;
  /** `device` is whatever the other side has claimed. */
  readonly onRefused: (device: string) => void;
}

interface Claim {
  readonly device: string;
  readonly key: string | undefined;
}

/** From the hash of a device's password, which is all that a gateway keeps of it. */
export function wifiKey(passwordHash: string): string {
  return createHmac("sha256", passwordHash).update("tardigrade wifi").digest("base64url").slice(0, KEY_CHARS);
}

export class WifiListener {
  readonly #options: WifiListenerOptions;
  readonly #server: Server;
  /** By peer, oldest first. */
  readonly #unproven = new Map<string, { readonly socket: Socket; readonly sinceMs: number }>();
  readonly #proven = new Map<string, Claim & { readonly socket: Socket; isTaken: boolean }>();
  readonly #waiting = new Map<string, (stream: ByteStream) => void>();
  #stopRechecks: Dispose = () => {};

  constructor(options: WifiListenerOptions) {
    this.#options = options;
    this.#server = options.tls ? this.#tlsServer() : createServer((socket) => this.#readLogin(socket));
    this.#server.prependListener("connection", (socket: Socket) => this.#watch(socket));
  }

  /** Rejects with PORT_IN_USE or CONNECTION_FAILED. */
  async listen(): Promise<void> {
    const { host, port } = this.#options;
    await once(this.#server.listen(port, host), "listening").catch((cause: Error) => {
      throw listenError({ host, port }, cause);
    });
    // An accept that fails, for want of files, is the board's to repeat.
    this.#server.on("error", () => {});
    this.#recheck();
  }

  /** The device's next connection, however long that takes. */
  accept(device: string): Promise<ByteStream> {
    return new Promise((resolve) => {
      this.#waiting.set(device, resolve);
      this.#handOver(device);
    });
  }

  close(): Promise<void> {
    this.#stopRechecks();
    for (const { socket } of [...this.#unproven.values(), ...this.#proven.values()]) socket.destroy();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  #tlsServer(): Server {
    const { keyOf, onRefused } = this.#options;
    const claims = new WeakMap<Socket, Claim>();
    return createTlsServer({
      ciphers: CIPHERS,
      minVersion: "TLSv1.2",
      maxVersion: "TLSv1.2",
      // A session that is resumed names no device.
      secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
      pskCallback: (socket, device) => {
        const key = keyOf(device);
        claims.set(socket, { device, key });
        // An unknown device fails as a wrong key does, which tells nobody what devices there are.
        return key === undefined ? randomBytes(KEY_CHARS) : Buffer.from(key);
      },
    })
      .on("secureConnection", (socket) => {
        const claim = claims.get(socket);
        if (claim === undefined) socket.destroy();
        else this.#admit(socket, claim);
      })
      .on("tlsClientError", (_error, socket) => {
        const claim = claims.get(socket);
        if (claim !== undefined) onRefused(claim.device);
        socket.destroy();
      });
  }

  /** Frames that come with the line are dropped: the gateway begins by asking for a hello. */
  #readLogin(socket: Socket): void {
    let text = "";
    const read = (bytes: Buffer): void => {
      text += bytes.toString("latin1", 0, LOGIN_BYTES_MAX);
      if (!text.includes("\n") && text.length < LOGIN_BYTES_MAX) return;
      socket.off("data", read);
      const [, device = "", said = ""] = /^(\S+) ([\w-]+)\n/.exec(text) ?? [];
      const key = this.#options.keyOf(device);
      if (key?.length === said.length && timingSafeEqual(Buffer.from(key), Buffer.from(said)))
        return this.#admit(socket, { device, key });
      this.#options.onRefused(device);
      socket.destroy();
    };
    socket.on("data", read);
  }

  #watch(socket: Socket): void {
    const peer = peerOf(socket);
    socket.on("error", () => {});
    socket.once("close", () => this.#unproven.get(peer)?.socket === socket && this.#unproven.delete(peer));
    this.#unproven.set(peer, { socket, sinceMs: this.#options.clock.monotonicMs() });
    for (const [oldest, entry] of this.#unproven) {
      if (this.#unproven.size <= UNPROVEN_MAX) break;
      this.#unproven.delete(oldest);
      entry.socket.destroy();
    }
  }

  /** A board that calls again has given up its last connection, of which no word may have come. */
  #admit(socket: Socket, claim: Claim): void {
    this.#unproven.delete(peerOf(socket));
    socket.on("error", () => {}).resume();
    this.#proven.get(claim.device)?.socket.destroy();
    this.#proven.set(claim.device, { ...claim, socket, isTaken: false });
    this.#handOver(claim.device);
  }

  #handOver(device: string): void {
    const connection = this.#proven.get(device);
    const take = this.#waiting.get(device);
    if (take === undefined || connection === undefined || connection.isTaken || connection.socket.destroyed)
      return;
    connection.isTaken = true;
    this.#waiting.delete(device);
    take(streamOf(connection.socket));
  }

  #recheck(): void {
    const { clock, keyOf } = this.#options;
    for (const { device, key, socket } of this.#proven.values()) if (keyOf(device) !== key) socket.destroy();
    for (const { socket, sinceMs } of this.#unproven.values())
      if (clock.monotonicMs() - sinceMs >= LOGIN_MS) socket.destroy();
    this.#stopRechecks = clock.alarm(RECHECK_MS, () => this.#recheck(), { background: true });
  }
}

/** What a TLS socket has in common with the one below it. */
function peerOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`;
}

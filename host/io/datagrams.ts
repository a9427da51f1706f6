/**
 * Datagrams over UDP, sealed with a group's key: 16 random bytes, the packet under AES-256-GCM, its tag. Each
 * packet has a key of its own, made of the random bytes: hundreds of members would use up the nonces of one
 * key within a week. A packet that is recorded and sent again is a duplicate, which the seam allows.
 */

import { createCipheriv, createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { isIPv6 } from "node:net";
import { ignoring, NETWORK_FAILURES } from "../../protocols/dropped-errors.ts";
import { listenError } from "./network.ts";
import type { Datagrams } from "./seams.ts";

const SALT_BYTES = 16;
const TAG_BYTES = 16;
const NONCE = new Uint8Array(12);
/** Beyond it packets are lost: names that take long to look up must not fill the memory. */
const SENDING_MAX = 1024;

export interface DatagramOptions {
  readonly key: Uint8Array;
  /** Port 0 takes a free one. */
  readonly host: string;
  readonly port: number;
  /** HOST:PORT under which others reach it, where that is another. */
  readonly advertise?: string | undefined;
  /** A packet came that the key does not open. */
  readonly onForeign?: (from: string) => void;
}

/** Rejects with PORT_IN_USE, CONNECTION_FAILED. */
export async function openDatagrams(options: DatagramOptions): Promise<Datagrams> {
  const { key, host, port, advertise, onForeign } = options;
  const socket = createSocket(isIPv6(host) ? "udp6" : "udp4");
  await once(socket.bind(port, host), "listening").catch((cause: Error) => {
    socket.close();
    throw listenError({ host, port }, cause);
  });
  const listeners = new Set<(packet: Uint8Array) => void>();
  const sending = new Set<Promise<unknown>>();
  socket.on("error", () => undefined);
  socket.on("message", (sealed, from) => {
    const packet = unseal(key, sealed);
    if (packet === undefined) onForeign?.(from.address);
    else for (const listener of listeners) listener(packet);
  });
  return {
    address: advertise ?? `${isIPv6(host) ? `[${host}]` : host}:${socket.address().port}`,
    send: (to, packet) => {
      const [, toHost, toPort] = /^\[?(.+?)\]?:([0-9]+)$/.exec(to) ?? [];
      if (toHost === undefined || sending.size >= SENDING_MAX) return;
      const sent: Promise<unknown> = new Promise((done) =>
        socket.send(seal(key, packet), Number(toPort), toHost, done),
      )
        .catch(ignoring(NETWORK_FAILURES))
        .then(() => sending.delete(sent));
      sending.add(sent);
    },
    onPacket: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    close: async () => {
      await Promise.all(sending);
      await new Promise<void>((done) => socket.close(done));
    },
  };
}

function keyOf(key: Uint8Array, salt: Uint8Array): Buffer {
  return createHmac("sha256", key).update(salt).digest();
}

function seal(key: Uint8Array, packet: Uint8Array): Buffer {
  const salt = randomBytes(SALT_BYTES);
  const cipher = createCipheriv("aes-256-gcm", keyOf(key, salt), NONCE);
  return Buffer.concat([salt, cipher.update(packet), cipher.final(), cipher.getAuthTag()]);
}

function unseal(key: Uint8Array, sealed: Buffer): Uint8Array | undefined {
  if (sealed.length <= SALT_BYTES + TAG_BYTES) return undefined;
  const decipher = createDecipheriv("aes-256-gcm", keyOf(key, sealed.subarray(0, SALT_BYTES)), NONCE);
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  try {
    return Buffer.concat([decipher.update(sealed.subarray(SALT_BYTES, -TAG_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
}

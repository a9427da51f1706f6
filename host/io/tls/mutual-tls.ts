/**
 * TLS in which both sides show a certificate that they have signed themselves. The caller decides by its
 * fingerprint whether it trusts the other side. A simulation replaces this, and keeps member-port.ts.
 */
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { connectionError, listenError, probedStreamOf } from "../network.ts";
import type { ByteStream } from "../seams.ts";
import { fingerprintOf, type Identity } from "./identity.ts";

const HANDSHAKE_MS = 10_000;
const CONNECTIONS_MAX = 512;

export interface TlsConnection {
  readonly stream: ByteStream;
  /** The other side's fingerprint. It is empty if that side has shown no certificate. */
  readonly fingerprint: string;
  /** The protocol that the handshake has agreed on (ALPN), or empty. */
  readonly protocol: string;
  readonly localHost: string;
  readonly remoteHost: string;
  /** Ends the connection at once, without sending what is queued. */
  destroy(): void;
}

export interface TlsListener {
  readonly port: number;
  /** Resolves when the last connection has ended. */
  close(): Promise<void>;
}

export interface MutualTls {
  /** Rejects with CONNECTION_FAILED. */
  connect(
    address: { readonly host: string; readonly port: number },
    identity: Identity,
    protocol: string,
  ): Promise<TlsConnection>;
  /** Without a host, it listens on all addresses. Port 0 takes a free one. Rejects with PORT_IN_USE. */
  listen(
    options: {
      readonly host?: string | undefined;
      readonly port: number;
      readonly identity: Identity;
      readonly protocols: readonly string[];
    },
    onConnection: (connection: TlsConnection) => void,
  ): Promise<TlsListener>;
}

/** No authority signs these certificates. */
const COMMON = { minVersion: "TLSv1.3", rejectUnauthorized: false } as const;

export const SYSTEM_TLS: MutualTls = {
  connect: (address, { cert, key }, protocol) =>
    new Promise((resolve, reject) => {
      const { host, port } = address;
      const socket = connect({
        ...COMMON,
        host,
        port,
        cert,
        key,
        ALPNProtocols: [protocol],
        timeout: HANDSHAKE_MS,
      });
      const fail = (cause: Error): void => {
        socket.destroy();
        reject(connectionError(address, cause));
      };
      const timeOut = (): void => fail(new Error("no answer in time"));
      socket.once("error", fail).once("timeout", timeOut);
      socket.once("secureConnect", () => {
        socket.off("error", fail).off("timeout", timeOut).setTimeout(0);
        resolve(connectionOf(socket));
      });
    }),
  listen: async ({ host, port, identity: { cert, key }, protocols }, onConnection) => {
    const server = createServer(
      {
        ...COMMON,
        cert,
        key,
        requestCert: true,
        ALPNProtocols: [...protocols],
        handshakeTimeout: HANDSHAKE_MS,
      },
      (socket) => onConnection(connectionOf(socket)),
    );
    server.maxConnections = CONNECTIONS_MAX;
    server.on("tlsClientError", (_, socket) => socket.destroy());
    await new Promise<void>((resolve, reject) => {
      server.once("error", (cause) => reject(listenError({ host: host ?? "*", port }, cause)));
      server.listen({ host, port }, resolve);
    });
    return {
      port: (server.address() as AddressInfo).port,
      close: () => new Promise((resolve) => server.close(() => resolve())),
    };
  },
};

function connectionOf(socket: TLSSocket): TlsConnection {
  const { raw } = socket.getPeerCertificate() as { readonly raw?: Buffer };
  return {
    stream: probedStreamOf(socket),
    fingerprint: raw === undefined ? "" : fingerprintOf(raw),
    protocol: socket.alpnProtocol || "",
    localHost: unmapped(socket.localAddress ?? "::1"),
    remoteHost: unmapped(socket.remoteAddress ?? ""),
    destroy: () => socket.destroy(),
  };
}

/** A socket that listens on both families reports an IPv4 address inside an IPv6 address. */
function unmapped(address: string): string {
  return address.replace(/^::ffff:/, "");
}

/**
 * The one port on which the boxes of a site reach each other: mutual TLS, each side known by its
 * fingerprint. The protocol is agreed on in the handshake (ALPN), so that nodes, clients of the store and
 * copies of logs need no ports of their own.
 *
 * ```
 *   nodes ──┐                                       ┌──► nodes
 *   store ──┼──► TLS, fingerprint known on both ────┼──► store
 *   copies ─┘    sides                              └──► copies
 *   join ──────► TLS, the server's known ───────────────► whoever takes in new boxes
 * ```
 */
import type { AddressInfo } from "node:net";
import { connect, createServer, type Server, type TLSSocket } from "node:tls";
import { TardigradeError } from "../../../protocols/error.ts";
import { connectionError, listenError, probedStreamOf } from "../network.ts";
import type { ByteStream, Logger, Network } from "../seams.ts";
import { fingerprintOf, type Identity } from "./identity.ts";

/** Of the site's own boxes. */
export const MEMBER_PROTOCOLS = [
  "tardigrade-nodes",
  "tardigrade-store",
  "tardigrade-copies",
  "tardigrade-status",
  "tardigrade-brokers",
] as const;
export type MemberProtocol = (typeof MEMBER_PROTOCOLS)[number];
/** Of a box that is none yet. */
export const JOIN_PROTOCOL = "tardigrade-join";
/** For a node that asks whether it has been removed. */
export const REMOVAL_PROTOCOL = "tardigrade-removal";
type GuestProtocol = typeof JOIN_PROTOCOL | typeof REMOVAL_PROTOCOL;
/** For anybody: a line that says who the box is. */
export const CARD_PROTOCOL = "tardigrade-card";

const LOOPBACK = /^127\.|^::1$/;
const HANDSHAKE_MS = 10_000;
const CONNECTIONS_MAX = 512;
/** Strangers are told of once each, and of so many. */
const STRANGERS_MAX = 100;

export interface Known {
  readonly identity: Identity;
  readonly isMember: (fingerprint: string) => boolean;
  /** Told of each connection that was dialled. */
  readonly onConnected?: (socket: TLSSocket) => void;
}

export interface Guest {
  readonly fingerprint: string;
  /** Address that it came from. */
  readonly host: string;
}

type Address = { readonly host: string; readonly port: number };

/** With a fingerprint, no other member will do. */
type Connect = (address: Address, fingerprint?: string) => Promise<ByteStream>;

/** Reaches members, and listens nowhere: for commands. */
export function memberNetwork(known: Known, protocol: MemberProtocol): Network {
  return {
    isProven: true,
    connect: (address) => dial(address, { ...known, protocol }),
    listen: () => Promise.reject(new Error("A command-line client cannot accept connections.")),
  };
}

/**
 * Resolves when both sides have seen each other's certificate. Rejects with CONNECTION_FAILED, or
 * NODE_FOREIGN where another box answers.
 */
export function dial(
  address: Address,
  { identity, isMember, protocol, onConnected }: Known & { readonly protocol: string },
): Promise<ByteStream> {
  return new Promise((resolve, reject) => {
    const socket = connect({
      ...{ host: address.host, port: address.port, cert: identity.cert, key: identity.key },
      ...{ minVersion: "TLSv1.3", ALPNProtocols: [protocol], timeout: HANDSHAKE_MS },
      // No authority signs these certificates: the fingerprint counts.
      rejectUnauthorized: false,
    });
    const refuse = (error: Error): void => {
      socket.destroy();
      reject(error);
    };
    const failed = (cause: Error): void => refuse(connectionError(address, cause));
    socket.once("error", failed);
    socket.once("timeout", () => failed(new Error("no answer in time")));
    socket.once("secureConnect", () => {
      if (!isMember(shownBy(socket))) {
        refuse(
          new TardigradeError(
            "NODE_FOREIGN",
            `The server at ${address.host}:${address.port} is not the expected node.`,
            { context: { component: "member-port", ...address } },
          ),
        );
        return;
      }
      socket.off("error", failed);
      socket.setTimeout(0);
      onConnected?.(socket);
      resolve(probedStreamOf(socket));
    });
  });
}

export class MemberPort {
  readonly #known: Known;
  readonly #logger: Logger | undefined;
  readonly #server: Server;
  readonly #sockets = new Map<TLSSocket, string>();
  readonly #dialled = new Map<TLSSocket, string>();
  readonly #listeners = new Map<unknown, (stream: ByteStream) => void>();
  readonly #strangers = new Set<string>();
  /** This machine's address, as the other boxes saw it last; undefined until it has reached one. */
  localHost: string | undefined;
  /** By fingerprint, the address from which each member called last. */
  readonly callers = new Map<string, string>();
  /** Turns the address that is asked for into the one that is dialled. */
  locate = (address: Address, connect: Connect): Promise<ByteStream> => connect(address);
  card = (): string => "{}";
  /** Whether the key is that of a removed node which may still hand over its log. */
  isLeaving = (_fingerprint: string): boolean => false;
  readonly #guestListeners = new Map<unknown, (stream: ByteStream, guest: Guest) => void>();

  private constructor(known: Known, logger: Logger | undefined) {
    const { cert, key } = known.identity;
    this.#known = known;
    this.#logger = logger;
    this.#server = createServer(
      {
        ...{ cert, key, requestCert: true, rejectUnauthorized: false, minVersion: "TLSv1.3" },
        ...{
          ALPNProtocols: [...MEMBER_PROTOCOLS, JOIN_PROTOCOL, REMOVAL_PROTOCOL, CARD_PROTOCOL],
          handshakeTimeout: HANDSHAKE_MS,
        },
      },
      (socket) => this.#take(socket),
    );
    this.#server.maxConnections = CONNECTIONS_MAX;
    // Whoever does not get through the handshake is nobody.
    this.#server.on("tlsClientError", (_, socket) => socket.destroy());
  }

  /** On all addresses of the machine; port 0 takes a free one. Rejects with PORT_IN_USE. */
  static async open(
    options: Known & { readonly port: number; readonly logger?: Logger },
  ): Promise<MemberPort> {
    const port = new MemberPort(options, options.logger);
    await new Promise<void>((resolve, reject) => {
      port.#server.once("error", (cause) => reject(listenError({ host: "*", port: options.port }, cause)));
      port.#server.listen(options.port, resolve);
    });
    return port;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Whoever listens there listens on this port, whatever address it names. */
  network(protocol: MemberProtocol | typeof REMOVAL_PROTOCOL): Network {
    const { identity } = this.#known;
    const connectTo: Connect = (address, fingerprint) =>
      dial(address, {
        ...{ identity, protocol },
        isMember: (shown) => this.#admits(shown, protocol) && shown === (fingerprint ?? shown),
        onConnected: (socket) => this.#reached(socket),
      });
    return {
      isProven: true,
      connect: (address) => this.locate(address, connectTo),
      listen: async (_, onConnection) => {
        this.#listeners.set(protocol, onConnection);
        return { port: this.port, close: async () => void this.#listeners.delete(protocol) };
      },
    };
  }

  /** Listens to nodes that need not be members; they have proven no more than that they have a key. */
  onGuest(protocol: GuestProtocol, listener: (stream: ByteStream, guest: Guest) => void): void {
    this.#guestListeners.set(protocol, listener);
  }

  /** Ends the connections of boxes that are members no longer. */
  review(): void {
    for (const [socket, fingerprint] of this.#sockets)
      if (!this.#admits(fingerprint, socket.alpnProtocol)) socket.destroy();
  }

  /** Ends connections with other machines; TCP takes minutes to notice that an address is gone. */
  endWhere(
    isStale: (ends: {
      readonly fingerprint: string;
      readonly local: string;
      readonly remote: string;
    }) => boolean,
  ): void {
    for (const [socket, fingerprint] of [...this.#sockets, ...this.#dialled]) {
      const [local, remote] = [plain(socket.localAddress ?? ""), plain(socket.remoteAddress ?? "")];
      if (!LOOPBACK.test(local) && isStale({ fingerprint, local, remote })) socket.destroy();
    }
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      for (const socket of this.#sockets.keys()) socket.destroy();
    });
  }

  #admits(fingerprint: string, protocol: unknown): boolean {
    return (
      this.#known.isMember(fingerprint) || (protocol === "tardigrade-copies" && this.isLeaving(fingerprint))
    );
  }

  #reached(socket: TLSSocket): void {
    const host = plain(socket.localAddress ?? "::1");
    // To itself.
    if (LOOPBACK.test(host)) return;
    this.localHost = host;
    this.#dialled.set(socket, shownBy(socket));
    socket.once("close", () => this.#dialled.delete(socket));
  }

  #take(socket: TLSSocket): void {
    const fingerprint = shownBy(socket);
    const host = plain(socket.remoteAddress ?? "");
    socket.on("error", () => undefined);
    if (socket.alpnProtocol === CARD_PROTOCOL) {
      socket.end(`${this.card()}\n`, () => socket.destroy());
      return;
    }
    if (socket.alpnProtocol === JOIN_PROTOCOL || socket.alpnProtocol === REMOVAL_PROTOCOL) {
      const onGuest = this.#guestListeners.get(socket.alpnProtocol);
      if (onGuest === undefined || fingerprint === "") socket.destroy();
      else onGuest(probedStreamOf(socket), { fingerprint, host });
      return;
    }
    const listener = this.#listeners.get(socket.alpnProtocol);
    const isAdmitted = this.#admits(fingerprint, socket.alpnProtocol);
    if (!isAdmitted) this.#refuse(fingerprint, host);
    if (listener === undefined || !isAdmitted) {
      socket.destroy();
      return;
    }
    this.callers.set(fingerprint, host);
    this.#sockets.set(socket, fingerprint);
    socket.once("close", () => this.#sockets.delete(socket));
    listener(probedStreamOf(socket));
  }

  #refuse(fingerprint: string, host: string): void {
    if (this.#strangers.has(fingerprint) || this.#strangers.size === STRANGERS_MAX) return;
    this.#strangers.add(fingerprint);
    this.#logger?.warn("refused a connection from a node that is not a member of the site", {
      fingerprint,
      host,
    });
  }
}

/** An address of IPv4 may come as one of IPv6. */
function plain(address: string): string {
  return address.replace(/^::ffff:/, "");
}

/** Empty when it showed none. */
function shownBy(socket: TLSSocket): string {
  const { raw } = socket.getPeerCertificate() as { readonly raw?: Buffer };
  return raw === undefined ? "" : fingerprintOf(raw);
}

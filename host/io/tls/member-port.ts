/**
 * The one port on which the nodes of a site reach each other: mutual TLS, each side known by its
 * fingerprint. The protocol is agreed on in the handshake (ALPN), so that nodes, clients of the store and
 * copies of logs need no ports of their own.
 *
 * ```
 *   nodes ──┐                                       ┌──► nodes
 *   store ──┼──► TLS, fingerprint known on both ────┼──► store
 *   copies ─┘    sides                              └──► copies
 *   join ──────► TLS, the server's known ───────────────► whoever takes in new nodes
 * ```
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { ByteStream, Logger, Network } from "../seams.ts";
import type { Identity } from "./identity.ts";
import { type MutualTls, SYSTEM_TLS, type TlsConnection, type TlsListener } from "./mutual-tls.ts";

/** Of the site's own nodes. */
export const MEMBER_PROTOCOLS = [
  "tardigrade-nodes",
  "tardigrade-store",
  "tardigrade-copies",
  "tardigrade-status",
  "tardigrade-brokers",
  "tardigrade-authority",
] as const;
export type MemberProtocol = (typeof MEMBER_PROTOCOLS)[number];
/** Of a node that is none yet. */
export const JOIN_PROTOCOL = "tardigrade-join";
/** For a node that asks whether it has been removed. */
export const REMOVAL_PROTOCOL = "tardigrade-removal";
type GuestProtocol = typeof JOIN_PROTOCOL | typeof REMOVAL_PROTOCOL;
/** For anybody: a line that says who the node is. */
export const CARD_PROTOCOL = "tardigrade-card";

const LOOPBACK = /^127\.|^::1$/;
/** Strangers are told of once each, and of so many. */
const STRANGERS_MAX = 100;

export interface Known {
  readonly identity: Identity;
  readonly isMember: (fingerprint: string) => boolean;
  /** The default is the real network. */
  readonly tls?: MutualTls | undefined;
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
 * NODE_FOREIGN where another node answers.
 */
export async function dial(
  address: Address,
  known: Known & { readonly protocol: string },
): Promise<ByteStream> {
  return (await connectToMember(address, known)).stream;
}

async function connectToMember(
  address: Address,
  { identity, isMember, protocol, tls = SYSTEM_TLS }: Known & { readonly protocol: string },
): Promise<TlsConnection> {
  const connection = await tls.connect(address, identity, protocol);
  if (isMember(connection.fingerprint)) return connection;
  connection.destroy();
  throw new TardigradeError(
    "NODE_FOREIGN",
    `The server at ${address.host}:${address.port} is not the expected node.`,
    { context: { component: "member-port", ...address } },
  );
}

export class MemberPort {
  readonly #known: Known;
  readonly #logger: Logger | undefined;
  #listener: TlsListener | undefined;
  readonly #accepted = new Set<TlsConnection>();
  readonly #dialled = new Set<TlsConnection>();
  readonly #listeners = new Map<unknown, (stream: ByteStream) => void>();
  readonly #strangers = new Set<string>();
  /** This machine's address, as the other nodes saw it last; undefined until it has reached one. */
  localHost: string | undefined;
  /** By fingerprint, the address from which each member called last. */
  readonly callers = new Map<string, string>();
  /** Turns the address that is asked for into the one that is dialled. */
  locate = (address: Address, connect: Connect): Promise<ByteStream> => connect(address);
  card = (): string => "{}";
  /** Whether the key is that of a removed node which may still hand over its log. */
  isLeaving = (_fingerprint: string): boolean => false;
  /** Whether the key is that of a node which may have the private key of the certificate authority. */
  mayHaveAuthority = (_fingerprint: string): boolean => false;
  readonly #guestListeners = new Map<unknown, (stream: ByteStream, guest: Guest) => void>();

  private constructor(known: Known, logger: Logger | undefined) {
    this.#known = known;
    this.#logger = logger;
  }

  /** Without a host, it listens on all addresses. Port 0 takes a free one. Rejects with PORT_IN_USE. */
  static async open(
    options: Known & { readonly host?: string | undefined; readonly port: number; readonly logger?: Logger },
  ): Promise<MemberPort> {
    const port = new MemberPort(options, options.logger);
    const { host, identity, tls = SYSTEM_TLS } = options;
    const protocols = [...MEMBER_PROTOCOLS, JOIN_PROTOCOL, REMOVAL_PROTOCOL, CARD_PROTOCOL];
    port.#listener = await tls.listen({ host, port: options.port, identity, protocols }, (one) =>
      port.#take(one),
    );
    return port;
  }

  get port(): number {
    return this.#listener?.port ?? 0;
  }

  /** Whoever listens there listens on this port, whatever address it names. */
  network(protocol: MemberProtocol | typeof REMOVAL_PROTOCOL): Network {
    const connectTo: Connect = async (address, fingerprint) => {
      const connection = await connectToMember(address, {
        ...this.#known,
        protocol,
        isMember: (shown) => this.#admits(shown, protocol) && shown === (fingerprint ?? shown),
      });
      this.#reached(connection);
      return connection.stream;
    };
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

  /** Ends the connections of nodes that are members no longer. */
  review(): void {
    for (const { fingerprint, protocol, destroy } of this.#accepted)
      if (!this.#admits(fingerprint, protocol)) destroy();
  }

  /** Ends connections with other machines; TCP takes minutes to notice that an address is gone. */
  endWhere(
    isStale: (ends: {
      readonly fingerprint: string;
      readonly local: string;
      readonly remote: string;
    }) => boolean,
  ): void {
    for (const connection of [...this.#accepted, ...this.#dialled]) {
      const { fingerprint, localHost: local, remoteHost: remote } = connection;
      if (!LOOPBACK.test(local) && isStale({ fingerprint, local, remote })) connection.destroy();
    }
  }

  async close(): Promise<void> {
    const closed = this.#listener?.close();
    for (const connection of this.#accepted) connection.destroy();
    await closed;
  }

  #admits(fingerprint: string, protocol: unknown): boolean {
    if (protocol === "tardigrade-authority") return this.mayHaveAuthority(fingerprint);
    return (
      this.#known.isMember(fingerprint) || (protocol === "tardigrade-copies" && this.isLeaving(fingerprint))
    );
  }

  #reached(connection: TlsConnection): void {
    // A connection of this node to itself says nothing about its address.
    if (LOOPBACK.test(connection.localHost)) return;
    this.localHost = connection.localHost;
    this.#dialled.add(connection);
    connection.stream.onClose(() => this.#dialled.delete(connection));
  }

  #take(connection: TlsConnection): void {
    const { stream, fingerprint, protocol, remoteHost: host } = connection;
    if (protocol === CARD_PROTOCOL) {
      stream.write(Buffer.from(`${this.card()}\n`));
      stream.close();
      return;
    }
    if (protocol === JOIN_PROTOCOL || protocol === REMOVAL_PROTOCOL) {
      const onGuest = this.#guestListeners.get(protocol);
      if (onGuest === undefined || fingerprint === "") connection.destroy();
      else onGuest(stream, { fingerprint, host });
      return;
    }
    const listener = this.#listeners.get(protocol);
    const isAdmitted = this.#admits(fingerprint, protocol);
    if (!isAdmitted) this.#refuse(fingerprint, host);
    if (listener === undefined || !isAdmitted) {
      connection.destroy();
      return;
    }
    this.callers.set(fingerprint, host);
    this.#accepted.add(connection);
    stream.onClose(() => this.#accepted.delete(connection));
    listener(stream);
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

/** The local network of a simulated site. All connections of its nodes and devices go through it. */
import { EventEmitter } from "node:events";
import { connectionError, listenError } from "../../../io/network.ts";
import type { ByteStream, Clock } from "../../../io/seams.ts";
import type { MutualTls, TlsConnection } from "../../../io/tls/mutual-tls.ts";
import type { SkewedClock } from "../../machine/skewed-clock.ts";
import { TcpConnection } from "../../machine/tcp.ts";

const LOOPBACK = "127.0.0.1";
/** The waits before each attempt to connect. The kernel repeats its SYN, until the program gives up. */
const CONNECT_MS = [1, 1000, 2000, 4000, 3000];

interface Listener {
  readonly owner: Sockets;
  readonly fingerprint: string;
  readonly accept: (connection: TlsConnection) => void;
}

export class Lan {
  readonly clock: Clock;
  /** The key is HOST:PORT. */
  readonly listeners = new Map<string, Listener>();
  /** Sees each new connection, with the protocol that its TLS handshake names. */
  onConnection: (connection: TcpConnection, protocol: string) => void = () => undefined;
  readonly #cuts = new Set<(from: string, to: string) => boolean>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Loses the packets whose sender and receiver match. Returns what heals the cut. */
  cut(matches: (from: string, to: string) => boolean): () => void {
    this.#cuts.add(matches);
    return () => void this.#cuts.delete(matches);
  }

  /** Returns whether at least one of the two directions is cut. */
  isCut(one: string, other: string): boolean {
    return this.loses(one, other) || this.loses(other, one);
  }

  loses(from: string, to: string): boolean {
    for (const matches of this.#cuts) if (from !== to && matches(from, to)) return true;
    return false;
  }
}

/** The sockets of one process. Nothing is encrypted, but each side learns the other's fingerprint. */
export class Sockets {
  readonly #lan: Lan;
  readonly #host: string;
  readonly #clock: SkewedClock;
  readonly #open = new Set<ByteStream>();
  #isEnded = false;

  readonly tls: MutualTls = {
    connect: (address, { fingerprint }, protocol) => this.connect(address, fingerprint, protocol),
    listen: ({ port, identity }, accept) => this.listen(port, accept, identity.fingerprint),
  };

  constructor(lan: Lan, host: string, clock: SkewedClock) {
    this.#lan = lan;
    this.#host = host;
    this.#clock = clock;
  }

  async listen(port: number, accept: Listener["accept"], fingerprint = ""): ReturnType<MutualTls["listen"]> {
    const { listeners } = this.#lan;
    const key = `${this.#host}:${port}`;
    if (listeners.has(key) || this.#isEnded)
      throw listenError({ host: this.#host, port }, Object.assign(new Error(key), { code: "EADDRINUSE" }));
    listeners.set(key, { owner: this, fingerprint, accept });
    return { port, close: async () => void (this.#isEnded || listeners.delete(key)) };
  }

  async connect(
    address: { host: string; port: number },
    fingerprint = "",
    protocol = "",
  ): Promise<TlsConnection & { isPeerAlive(): boolean }> {
    const host = address.host === LOOPBACK ? this.#host : address.host;
    const from = address.host === LOOPBACK ? LOOPBACK : this.#host;
    const isCut = (): boolean => this.#lan.isCut(this.#host, host);
    for (const waitMs of CONNECT_MS) {
      await new Promise<void>((resolve) => this.#clock.alarm(waitMs, resolve));
      if (!isCut()) break;
    }
    const listener = this.#lan.listeners.get(`${host}:${address.port}`);
    if (listener === undefined || isCut()) throw connectionError(address, new Error("no answer"));
    const { owner } = listener;
    const connection = new TcpConnection(
      this.#lan.clock,
      { near: this.#clock, far: owner.#clock },
      (sender) => (sender === "near" ? this.#lan.loses(this.#host, host) : this.#lan.loses(host, this.#host)),
    );
    const { near, far } = connection;
    this.#lan.onConnection(connection, protocol);
    const accepted = {
      ...owner.#socketOf(far),
      fingerprint,
      protocol,
      localHost: address.host,
      remoteHost: from,
    };
    owner.#clock.run(() => listener.accept(accepted));
    return {
      ...this.#socketOf(near),
      isPeerAlive: () => !owner.#isEnded && owner.#open.has(far),
      fingerprint: listener.fingerprint,
      protocol,
      localHost: from,
      remoteHost: address.host,
    };
  }

  stopListening(): void {
    for (const [key, { owner }] of this.#lan.listeners) if (owner === this) this.#lan.listeners.delete(key);
  }

  /** The kernel closes the connections of a process that has ended, unless the power is gone. */
  end({ hasPower }: { readonly hasPower: boolean }): void {
    this.#isEnded = true;
    this.stopListening();
    if (hasPower) for (const end of this.#open) end.close();
  }

  /** Like a real socket, it takes several listeners, and also reports its own close. */
  #socketOf(end: ByteStream): Pick<TlsConnection, "stream" | "destroy"> {
    const events = new EventEmitter();
    const on = (event: string) => (listener: Parameters<EventEmitter["on"]>[1]) => {
      events.on(event, listener);
      return () => void events.off(event, listener);
    };
    const close = (): void => {
      if (this.#isEnded || !this.#open.delete(end)) return;
      end.close();
      this.#clock.alarm(0, () => events.emit("close"));
    };
    this.#open.add(end);
    end.onData((bytes) => events.emit("data", bytes));
    end.onClose(close);
    const write = (bytes: Uint8Array): boolean => !this.#isEnded && end.write(bytes);
    return {
      stream: { write, close, onData: on("data"), onDrain: on("drain"), onClose: on("close") },
      destroy: close,
    };
  }
}

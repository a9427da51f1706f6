/**
 * The gateway's own MQTT broker, behind the Broker seam: a server whose sockets become connections
 * (connection.ts), which become clients (client.ts), whose messages a router passes on (router.ts). With a
 * folder, retained messages and sessions outlive the process (journal.ts).
 */

import type { ErrorCode } from "../../protocols/table.ts";
import { untilBeatMs } from "../io/beat.ts";
import { systemClock } from "../io/clock.ts";
import { heartbeatClock } from "../io/heartbeat-clock.ts";
import { REASON } from "../io/mqtt/reason-codes.ts";
import { systemRandom } from "../io/random.ts";
import type {
  Broker,
  BrokerLogin,
  BrokerRules,
  ByteStream,
  Clock,
  Delivery,
  Dispose,
  Logger,
  Meter,
  Random,
  Refusal,
} from "../io/seams.ts";
import type { ServerTls } from "../io/tls/server-options.ts";
import { type ClientSocket, StreamSocket } from "./client-socket.ts";
import { Connection, type ConnectionHost } from "./connection.ts";
import type { PayloadOf } from "./lazy-retained.ts";
import { type FailedConnection, type ListenerOptions, openListener } from "./listener.ts";
import { ChunkPool } from "./outbox.ts";
import { Posts } from "./posts.ts";
import { type BrokerStorage, openJournal } from "./restore.ts";
import { Router } from "./router.ts";
import { SystemTopics } from "./system-topics.ts";

export interface EmbeddedBrokerOptions<P> {
  readonly host?: string;
  /** 0 takes a free one. Without a port, clients come through accept() alone. */
  readonly port: number | undefined;
  readonly rules: BrokerRules<P>;
  /** Identifies the client, or returns the code that refuses it. */
  readonly authenticate: (login: BrokerLogin) => P | ErrorCode | Promise<P | ErrorCode>;
  /** TLS 1.2 or later; with `ca`, clients may show certificates. */
  readonly tls?: ServerTls;
  /** Further ports. All ports share the broker's limits. */
  readonly listeners?: readonly ListenerOptions[];
  readonly onFailedConnection?: (failed: FailedConnection) => void;
  readonly limits?: Partial<EmbeddedBrokerLimits>;
  /** Storage of retained messages and sessions; without it they end with the process. */
  readonly storage?: BrokerStorage;
  /** Hears what clients publish for others than the gateway alone. */
  readonly onRouted?: (delivery: Delivery, principal: P) => void;
  /** Clients may connect, and are served once begin() is called, when subscriptions are there. */
  readonly isHeld?: boolean;
  /** What `$SYS/broker/version` says. */
  readonly version?: string;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly meter: Meter;
  readonly logger: Logger;
}

export interface EmbeddedBrokerLimits {
  readonly clientsMax: number;
  /** Persistent sessions whose clients are away; beyond it the one that waits longest is forgotten. */
  readonly sessionsMax: number;
  readonly packetBytesMax: number;
  /** The messages that one client gets before it must acknowledge one. The default is 1,000. */
  readonly inFlightMax?: number;
  /** Waiting for one client; further messages are dropped for it and counted. */
  readonly clientQueueBytesMax: number;
  /**
   * Kept for one persistent session while its client is away; further ones are dropped for it and counted.
   */
  readonly sessionMessagesMax: number;
  /** Bytes of all messages kept for clients, one that many wait for counted once. */
  readonly keptBytesMax: number;
  readonly retainedMessagesMax: number;
  readonly retainedBytesMax: number;
  /** Bytes of packets that have not arrived whole. */
  readonly partialBytesMax: number;
  /** A client that does not read for so long is disconnected. */
  readonly drainTimeoutMs: number;
}

/** The origin of what the gateway publishes for a board. No client has an empty id. */
const RELAYED = {
  who: { id: "", principal: undefined, sender: "", address: "" },
  decision: "route",
  session: undefined,
} as const;

const MB = 2 ** 20;

export const DEFAULT_LIMITS: EmbeddedBrokerLimits = {
  clientsMax: 5000,
  sessionsMax: 5000,
  packetBytesMax: MB,
  clientQueueBytesMax: 16 * MB,
  sessionMessagesMax: 1000,
  keptBytesMax: 128 * MB,
  retainedMessagesMax: 50_000,
  retainedBytesMax: 64 * MB,
  partialBytesMax: 64 * MB,
  drainTimeoutMs: 30_000,
};

/** Between two looks at who is silent and whose session is over. */
const LOOK_MS = 500;

/** What links to other brokers need of this one. */
export interface LinkableBroker {
  readonly router: Router;
  /** The client has connected to another: its connection and session here end, and its will is void. */
  evict(clientId: string): void;
}

export interface EmbeddedBroker<P = unknown> extends Broker, LinkableBroker {
  readonly port: number;
  readonly posts: Posts;
  /** Something of what was stored could not be read. */
  readonly isDamaged: boolean;
  /** It is not held any more, and not closed yet. */
  readonly isServing: boolean;
  /** Serves those who have connected meanwhile to one that is held. */
  begin(): void;
  /** Serves a client that has connected in another way than through the port, as simulated ones do. */
  accept(stream: ByteStream): void;
  clientCount(): number;
  /** Ends connections and sessions for whom `isOver` is true; returns how many connections. */
  endWhere(isOver: (principal: P) => boolean): number;
}

/** Rejects with PORT_IN_USE, or with what keeps the storage shut. */
export async function openEmbeddedBroker<P>(options: EmbeddedBrokerOptions<P>): Promise<EmbeddedBroker<P>> {
  const { clock = systemClock(), random = systemRandom(), logger, storage } = options;
  const { host = "127.0.0.1" } = options;
  const server = new BrokerServer<P>(options, { clock, random });
  const { router } = server;
  if (storage !== undefined) {
    const onDurable = (): void => server.go();
    server.isDamaged = await openJournal(router, storage, { clock, random, logger, onDurable });
  }
  if (options.port === undefined) return server;
  try {
    await server.listen([{ host, port: options.port, tls: options.tls }, ...(options.listeners ?? [])]);
  } catch (error) {
    await server.close();
    throw error;
  }
  return server;
}

class BrokerServer<P> implements EmbeddedBroker<P>, ConnectionHost {
  readonly router: Router;
  readonly rules: BrokerRules<unknown>;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly limits: EmbeddedBrokerLimits;
  readonly chunks = new ChunkPool();
  readonly posts: Posts = new Posts(this);
  port = 0;
  isDamaged = false;
  readonly #options: EmbeddedBrokerOptions<P>;
  readonly #random: Random;
  readonly #listeners: { close(): Promise<void> }[] = [];
  readonly #system: SystemTopics;
  readonly #refusedListeners = new Set<(refusal: Refusal) => void>();
  readonly #connections = new Set<Connection>();
  readonly #byClient = new Map<string, Connection>();
  /** Undefined as soon as it serves. */
  #waiting: { readonly socket: ClientSocket; readonly port: number | undefined }[] | undefined;
  /** Have written in this turn. */
  readonly #dirty: Connection[] = [];
  #heldBytes = 0;
  #isClosed = false;
  #stopLooking: Dispose = ignore;

  constructor(
    options: EmbeddedBrokerOptions<P>,
    { clock, random }: { readonly clock: Clock; readonly random: Random },
  ) {
    const { meter, logger, version } = options;
    this.#options = options;
    this.#random = random;
    this.clock = clock;
    this.meter = meter;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.rules = options.rules as BrokerRules<unknown>;
    const onRouted = options.onRouted as ((delivery: Delivery, principal: unknown) => void) | undefined;
    this.router = new Router({ rules: this.rules, clock, meter, logger, limits: this.limits, onRouted });
    this.#system = new SystemTopics(this.router, { clock, version, clientCount: () => this.clientCount() });
    this.#waiting = options.isHeld ? [] : undefined;
  }

  async listen(all: readonly ListenerOptions[]): Promise<void> {
    for (const options of all) {
      const listener = await openListener(
        options,
        (socket, port) => this.#take(socket, port),
        (failed) => {
          this.meter.count("tardigrade_broker_client_errors_total");
          if (failed !== undefined) this.failed(failed);
        },
      );
      this.#listeners.push(listener);
      this.port ||= listener.port;
      this.#options.logger.info("embedded broker is listening", { host: options.host, port: listener.port });
    }
    this.#look();
  }

  accept(stream: ByteStream): void {
    if (this.#stopLooking === ignore) this.#look();
    this.#take(new StreamSocket(stream));
  }

  begin(): void {
    this.router.relay?.begin();
    const held = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const { socket, port } of held) if (!socket.destroyed) this.#serve(socket, port);
  }

  get isServing(): boolean {
    return this.#waiting === undefined && !this.#isClosed;
  }

  get journal(): Broker["journal"] {
    return this.#options.storage?.readCarried && this.router.store.journal;
  }

  clientCount(): number {
    return this.#byClient.size;
  }

  disconnectSubscribers(isMeant: (filter: string) => boolean): void {
    for (const { clientId, link, subscriptions } of [...this.router.sessions.all()])
      if (link !== undefined && [...subscriptions.keys()].some(isMeant))
        this.#byClient.get(clientId)?.close(REASON.busy, "left");
  }

  endWhere(isOver: (principal: P) => boolean): number {
    const over = [...this.#byClient.values()].filter(
      ({ who }) => who !== undefined && isOver(who.principal as P),
    );
    for (const connection of over) connection.close(REASON.notAuthorized);
    const { sessions } = this.router;
    for (const session of [...sessions.away()])
      if (session.identity !== undefined && isOver(session.identity.principal as P)) sessions.end(session);
    return over.length;
  }

  evict(clientId: string): void {
    const { sessions, wills } = this.router;
    this.#byClient.get(clientId)?.close(REASON.takenOver, "left");
    wills.returned(clientId);
    const session = sessions.get(clientId);
    if (session === undefined) return;
    if (session.openCount > 0)
      this.meter.count("tardigrade_broker_dropped_total", undefined, session.openCount);
    sessions.end(session);
  }

  publish(
    ...[topic, payload, { qos = 0, retain = false, isRelayed = false, to } = {}]: Parameters<
      Broker["publish"]
    >
  ): void {
    const packet = {
      topic,
      payload: toBuffer(payload),
      qos,
      retain,
      expiryS: undefined,
      properties: undefined,
      to,
    };
    const { router } = this;
    // The router accepts one message at a time, and this call may come from inside that.
    if (isRelayed) queueMicrotask(() => router.accept(packet, RELAYED));
    else if (router.relay === undefined) router.route(packet, undefined, true);
    else router.relay.publish(packet, undefined);
  }

  retainLazily(topic: string, payloadOf: PayloadOf): boolean {
    return this.router.retainLazily(topic, payloadOf);
  }

  async subscribe(filter: string, handler: (delivery: Delivery) => void): Promise<Dispose> {
    return this.router.handle(filter, handler);
  }

  onState(listener: (up: boolean) => void): Dispose {
    listener(true);
    return ignore;
  }

  onUnheard(listener: (delivery: Delivery) => void): void {
    this.router.onUnheard = listener;
  }

  onRefused(listener: (refusal: Refusal) => void): Dispose {
    this.#refusedListeners.add(listener);
    return () => this.#refusedListeners.delete(listener);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopLooking();
    const closed = Promise.all(this.#listeners.map((listener) => listener.close()));
    for (const { socket } of this.#waiting ?? []) socket.destroy();
    for (const connection of [...this.#connections]) connection.close(REASON.shuttingDown, "stopped");
    this.router.wills.close();
    this.router.relay?.close();
    await Promise.all([closed, this.router.store.close()]);
  }

  /** Something came to the disk. */
  go(): void {
    for (const connection of this.#connections) connection.go();
    this.posts.synced();
    this.router.relay?.durable();
  }

  authenticate(login: BrokerLogin): unknown {
    return this.#options.authenticate(login);
  }

  newClientId(): string {
    return `auto-${Buffer.from(this.#random.bytes(12)).toString("hex")}`;
  }

  hasRoom(): boolean {
    return this.#byClient.size < this.limits.clientsMax;
  }

  connected(connection: Connection): void {
    const id = connection.clientId;
    this.#byClient.get(id)?.close(REASON.takenOver);
    this.#byClient.set(id, connection);
    this.router.relay?.connected(id);
    this.meter.gauge("tardigrade_broker_clients", this.#byClient.size);
  }

  closed(connection: Connection): void {
    this.#connections.delete(connection);
    const id = connection.clientId;
    if (this.#byClient.get(id) === connection) this.#byClient.delete(id);
    this.meter.gauge("tardigrade_broker_clients", this.#byClient.size);
  }

  failed(failed: FailedConnection): void {
    this.#options.onFailedConnection?.(failed);
  }

  refused(refusal: Refusal): void {
    for (const listener of this.#refusedListeners) listener(refusal);
  }

  /** All that a turn of the event loop writes leaves at its end. */
  written(connection: Connection): void {
    if (this.#dirty.length === 0)
      queueMicrotask(() => {
        for (const one of this.#dirty.splice(0)) one.flush();
      });
    this.#dirty.push(connection);
  }

  held(changeBytes: number): boolean {
    this.#heldBytes += changeBytes;
    return changeBytes <= 0 || this.#heldBytes <= this.limits.partialBytesMax;
  }

  #take(socket: ClientSocket, port?: number): void {
    // A socket that never says who it is takes room as well.
    const count = this.#waiting?.length ?? this.#connections.size;
    if (count >= 2 * this.limits.clientsMax) return void socket.destroy();
    if (this.#waiting === undefined) return this.#serve(socket, port);
    socket.on("error", ignore);
    this.#waiting.push({ socket, port });
  }

  #serve(socket: ClientSocket, port: number | undefined): void {
    this.#connections.add(new Connection(socket, this, port));
  }

  #look(): void {
    const nowMs = this.clock.monotonicMs();
    const heartbeats = heartbeatClock(this.clock);
    const beatMs = heartbeats.monotonicMs();
    for (const connection of this.#connections) connection.look(beatMs);
    this.router.sessions.expire(nowMs);
    this.#system.look(nowMs);
    this.#stopLooking = heartbeats.alarm(untilBeatMs(heartbeats, LOOK_MS), () => this.#look(), {
      background: true,
    });
  }
}

function toBuffer(payload: Uint8Array | string): Buffer {
  return typeof payload === "string"
    ? Buffer.from(payload)
    : Buffer.from(payload.buffer, payload.byteOffset, payload.length);
}

function ignore(): void {}

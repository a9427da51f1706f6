/**
 * The forwarder's connection to the other broker. mqtt.js connects, greets and pings; the flows of QoS 2 are
 * ours (qos2-sender.ts), since they must outlive the process and keep within what the broker says of itself,
 * which mqtt.js 5.16 does not look at. Their packets are written beside its own, and their answers are read
 * beside it (acknowledgements.ts).
 *
 * The broker keeps its half of the flows under a client id. So what was sent under one id is brought to its
 * end under it before another is used: an id that was configured anew, or the one that all gateways had when
 * they had none of their own.
 */
import { connect, type IClientOptions, type Packet } from "mqtt";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Backoff } from "../../core/policy/backoff.ts";
import { systemClock } from "../clock.ts";
import type { Clock, Dispose, ExactlyOnceLink, Logger, PacketStore } from "../seams.ts";
import { type Ack, AckReader } from "./acknowledgements.ts";
import { sendAtOnce } from "./no-delay.ts";
import { OutgoingFlows, type Peer } from "./qos2-sender.ts";
import { REASON, reasonText } from "./reason-codes.ts";
import { VersionChoice } from "./version.ts";

/** Client id of a gateway that has none of its own; a unique end follows it. */
export const DEFAULT_CLIENT_ID = "tardigrade-forwarder";
const NEVER_EXPIRES = 0xffff_ffff;
const RECEIVE_MAX = 65_535;
/** MQTT 3.1.1 states no limit; this is below common defaults (mosquitto 20, HiveMQ 10). */
const RECEIVE_MAX_UNTOLD = 10;
const CONNECT_MS = 10_000;
/**
 * Lost connections within a minute that mean more than a bad line; fewer, where the broker says that it was
 * taken over.
 */
const LOSSES_MAX = 10;
const TAKEOVERS_MAX = 2;
const STEADY_MS = 60_000;

export interface ForwardLinkOptions {
  readonly url: string;
  /** The receiving broker keeps its side of the flows under it. Without it the store's own is taken. */
  readonly clientId?: string;
  /** What a store of before was sent under that does not know. */
  readonly formerClientId?: string;
  readonly username?: string;
  readonly password?: string;
  /** Waits between connections; a second each without. */
  readonly backoff?: Backoff;
  readonly tls?: Pick<IClientOptions, "ca" | "cert" | "key" | "rejectUnauthorized">;
  readonly clock?: Clock;
  /** Uniform in [0, 1): from where packet ids are taken. */
  readonly unit?: () => number;
  readonly logger: Logger;
}

export function forwardLink(options: ForwardLinkOptions): (store: PacketStore) => ExactlyOnceLink {
  return (store) => new ForwardLink(options, store);
}

class ForwardLink implements ExactlyOnceLink {
  readonly #options: ForwardLinkOptions;
  readonly #store: PacketStore;
  readonly #flows: OutgoingFlows;
  readonly #clock: Clock;
  readonly #version = new VersionChoice();
  readonly #stateListeners = new Set<(up: boolean) => void>();
  readonly #unsteadyListeners = new Set<(message: string | undefined) => void>();
  #connection: Connection | undefined;
  #again: Dispose | undefined;
  #failures = 1;
  /** The next connection begins with a new session; nothing of ours is in the old one. */
  #isClean = false;
  /**
   * What the flows were sent under is of no more use: the broker does not take it, or nothing gets through.
   */
  #isOldOver = false;
  /**
   * Nor the store's own: its rules may name the id that all gateways had. Asked anew after each connection.
   */
  #keepsFormer = false;
  #up = false;
  #closed = false;
  /** Some brokers end the connection of who subscribes to what it may not. */
  #maySubscribe = true;
  /** We ended the connection, to begin the next at once. */
  #isRestart = false;
  #reason: string | undefined;
  #losses: number[] = [];
  #steady: Dispose | undefined;

  constructor(options: ForwardLinkOptions, store: PacketStore) {
    this.#options = options;
    this.#store = store;
    this.#clock = options.clock ?? systemClock();
    this.#flows = new OutgoingFlows({
      store,
      clock: this.#clock,
      unit: options.unit ?? Math.random,
      onEmpty: () => this.#drained(),
      onStuck: () => {
        if (this.#isDraining) this.#isOldOver = true;
        else this.#isClean = true;
        this.#restart();
      },
    });
    this.#connect();
  }

  publish(topic: string, payload: Uint8Array, offset: number, traceparent?: string): void {
    if (!this.#up) throw new TardigradeError("LINK_DOWN", "The forwarder's link is down.");
    this.#flows.publish(topic, payload, offset, traceparent);
  }

  onState(listener: (up: boolean) => void): Dispose {
    this.#stateListeners.add(listener);
    listener(this.#up);
    return () => this.#stateListeners.delete(listener);
  }

  onUnsteady(listener: (message: string | undefined) => void): Dispose {
    this.#unsteadyListeners.add(listener);
    return () => this.#unsteadyListeners.delete(listener);
  }

  reason(): string | undefined {
    return this.#flows.reason ?? this.#reason;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#stateListeners.clear();
    this.#unsteadyListeners.clear();
    this.#again?.();
    this.#steady?.();
    this.#flows.close();
    await this.#connection?.end();
  }

  get #wanted(): string {
    const { clientId, formerClientId = DEFAULT_CLIENT_ID } = this.#options;
    return clientId ?? (this.#keepsFormer ? formerClientId : `${DEFAULT_CLIENT_ID}-${this.#store.unique}`);
  }

  /** What the open flows were sent under. */
  get #held(): string {
    const { clientId, formerClientId = DEFAULT_CLIENT_ID } = this.#options;
    return this.#store.session ?? clientId ?? formerClientId;
  }

  /** Old flows are brought to their end before the id is another. */
  get #isDraining(): boolean {
    return this.#held !== this.#wanted && this.#flows.size > 0 && !this.#isOldOver;
  }

  #connect(): void {
    this.#again = undefined;
    if (this.#isDraining || this.#store.session === this.#wanted) {
      this.#open();
      return;
    }
    // On disk first: what is sent under it must be found under it.
    this.#store.setSession(this.#wanted, (error) => {
      if (error === undefined && !this.#closed) this.#open();
    });
  }

  #open(): void {
    const clientId = this.#held;
    const { url, username, password, tls } = this.#options;
    this.#connection = new Connection(url, {
      clientId,
      clean: this.#isClean,
      protocolVersion: this.#version.next,
      ...(this.#version.next === 5 ? { properties: { sessionExpiryInterval: NEVER_EXPIRES } } : {}),
      ...(username === undefined ? {} : { username }),
      ...(password === undefined ? {} : { password }),
      ...tls,
    });
    this.#connection.onAnswer = (answer) => this.#flows.answer(answer);
    this.#connection.onUp = (connection, peer) => this.#opened(connection, peer);
    this.#connection.onEnd = (ending) => this.#ended(ending);
  }

  #opened(connection: Connection, peer: Peer | undefined): void {
    if (!this.#version.accepted()) {
      this.#restart();
      return;
    }
    if (peer === undefined) {
      this.#reason = "it supports only QoS 0, which does not guarantee delivery";
      connection.end();
      return;
    }
    const { logger } = this.#options;
    if (peer.qos === 1)
      logger.warn("the upstream broker supports at most QoS 1, so messages may arrive twice");
    if (!peer.hasSession) {
      logger.debug("the upstream broker had no session for this forwarder");
      if (this.#maySubscribe) connection.subscribe(`${DEFAULT_CLIENT_ID}/${this.#store.unique}`);
    }
    this.#failures = 1;
    this.#isClean = false;
    this.#reason = undefined;
    this.#flows.up(peer, (bytes) => connection.write(bytes));
    this.#steady = this.#clock.alarm(STEADY_MS, () => this.#reportUnsteady(undefined), { background: true });
    if (!this.#isDraining) this.#setUp(true);
  }

  #ended(ending: Ending): void {
    const { wasUp, reason, error, isReached } = ending;
    if (ending.isSubscribing) this.#maySubscribe = false;
    this.#steady?.();
    this.#flows.down(reason);
    this.#setUp(false);
    if (this.#closed) return;
    this.#connection = undefined;
    if (error !== undefined) this.#options.logger.debug("forwarder connection", { error });
    if (this.#isRestart) {
      this.#isRestart = false;
      this.#connect();
      return;
    }
    if (this.#isDraining && this.#flows.isHopeless) this.#isOldOver = true;
    if (wasUp && this.#reason === undefined) {
      // All gateways had it: whoever ended the connection may have it too.
      this.#keepsFormer = false;
      this.#lost(reason);
    } else if (!wasUp) {
      this.#reason = error ?? "the connection closes before the broker accepts it";
      if (ending.refused !== undefined) this.#refused(ending.refused);
      else if (isReached) this.#version.silent();
    }
    const waitMs = this.#options.backoff?.(this.#failures) ?? 1000;
    this.#failures += 1;
    this.#again = this.#clock.alarm(waitMs, () => this.#connect(), { background: true });
  }

  #refused(code: number): void {
    this.#version.refused(code);
    // Identifier rejected, bad credentials, not authorized: 2, 4 and 5 in MQTT 3.1.1.
    if (![2, 4, 5, REASON.idInvalid, REASON.notAuthorized, REASON.banned].includes(code)) return;
    if (this.#isDraining) this.#isOldOver = true;
    else this.#keepsFormer = !this.#keepsFormer;
  }

  /** What was sent under the old id is complete. */
  #drained(): void {
    if (!this.#up && this.#held !== this.#wanted) this.#restart();
  }

  #restart(): void {
    if (this.#connection === undefined) return;
    this.#isRestart = true;
    this.#connection.end();
  }

  #lost(reason: number | undefined): void {
    if (this.#flows.endedIt) return;
    const now = this.#clock.monotonicMs();
    this.#losses = [...this.#losses.filter((atMs) => now - atMs < STEADY_MS), now];
    const most = reason === REASON.takenOver ? TAKEOVERS_MAX : LOSSES_MAX;
    if (this.#losses.length < most) return;
    const said = reason === undefined ? "" : ` (${reasonText(reason)})`;
    this.#reportUnsteady(
      `The connection was closed ${this.#losses.length} times within a minute${said}. Usually another ` +
        `client has the same client id, "${this.#held}": a gateway with the same forward.clientId, or a ` +
        "copy of this data folder. Give each its own id, or remove forward.clientId.",
    );
  }

  #reportUnsteady(message: string | undefined): void {
    for (const listener of this.#unsteadyListeners) listener(message);
  }

  #setUp(up: boolean): void {
    if (up === this.#up) return;
    this.#up = up;
    for (const listener of this.#stateListeners) listener(up);
  }
}

interface Ending {
  /** A subscription was not answered. */
  readonly isSubscribing: boolean;
  readonly wasUp: boolean;
  /** There was a server at the address. */
  readonly isReached: boolean;
  /** Reason code of a CONNACK that refuses. */
  readonly refused: number | undefined;
  /** Reason code of a DISCONNECT. */
  readonly reason: number | undefined;
  readonly error: string | undefined;
}

const UNREACHED = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH/;

/** mqtt.js needs one for its subscription; ours are below it (qos2-sender.ts). */
const SUBSCRIBE_ID: NonNullable<IClientOptions["messageIdProvider"]> = {
  allocate: () => 65_535,
  getLastAllocated: () => 65_535,
  register: () => true,
  deallocate: () => {},
  clear: () => {},
};

/** One connection, from its greeting to its end. */
class Connection {
  readonly #client: ReturnType<typeof connect>;
  readonly #version: number;
  #pending: Uint8Array[] = [];
  #wasUp = false;
  #ended = false;
  #isSubscribing = false;
  #refused: number | undefined;
  #reason: number | undefined;
  #error: Error | undefined;
  onUp: (connection: Connection, peer: Peer | undefined) => void = () => {};
  onAnswer: (answer: Ack) => void = () => {};
  onEnd: (ending: Ending) => void = () => {};

  constructor(url: string, options: IClientOptions) {
    this.#version = options.protocolVersion ?? 4;
    this.#client = connect(url, {
      reconnectPeriod: 0,
      connectTimeout: CONNECT_MS,
      queueQoSZero: false,
      // Its table of all 65,536 numbers as buffers would stay in memory.
      writeCache: false,
      messageIdProvider: SUBSCRIBE_ID,
      ...options,
    });
    sendAtOnce(this.#client);
    this.#client.on("connect", (connack) => {
      this.#wasUp = true;
      this.onUp(this, this.#peerOf(connack));
    });
    this.#client.on("disconnect", ({ reasonCode }) => {
      this.#reason = reasonCode;
    });
    const reader = new AckReader((answer) => this.onAnswer(answer));
    this.#client.stream.prependListener("data", (bytes: Uint8Array) => reader.read(bytes));
    this.#client.on("error", (error) => {
      this.#error = error;
      const { code } = error as { readonly code?: unknown };
      if (!this.#wasUp && typeof code === "number") this.#refused = code;
    });
    this.#client.on("close", () => this.#closed());
  }

  /** What is written in one turn goes out in one piece. */
  write(bytes: Uint8Array): void {
    if (this.#pending.length === 0) queueMicrotask(() => this.#flush());
    this.#pending.push(bytes);
  }

  /**
   * Subscribes to a topic of nobody: aedes 2 says that it has a session only of clients that subscribed,
   * though it keeps the others' flows too; and whether the flows are still known decides what is sent again.
   */
  subscribe(topic: string): void {
    this.#isSubscribing = true;
    this.#client.subscribe(topic, { qos: 0 }, () => {
      this.#isSubscribing = false;
    });
  }

  async end(): Promise<void> {
    // By force: waiting for what is in flight would wait for a broker that may be gone. The store has it.
    await this.#client.endAsync(true);
  }

  #flush(): void {
    const bytes = Buffer.concat(this.#pending);
    this.#pending = [];
    if (!this.#ended && this.#client.stream.writable) this.#client.stream.write(bytes);
  }

  /** Undefined where the broker takes neither QoS 1 nor 2. */
  #peerOf({ sessionPresent, properties }: Extract<Packet, { cmd: "connack" }>): Peer | undefined {
    const hasSession = sessionPresent;
    if (this.#version !== 5) {
      const untold = { receiveMax: RECEIVE_MAX_UNTOLD, packetBytesMax: Number.POSITIVE_INFINITY };
      return { version: 4, qos: 2, hasSession, ...untold };
    }
    const { maximumQoS = 2, receiveMaximum = RECEIVE_MAX, maximumPacketSize } = properties ?? {};
    if (maximumQoS === 0) return undefined;
    return {
      version: 5,
      qos: maximumQoS === 1 ? 1 : 2,
      hasSession,
      receiveMax: receiveMaximum,
      packetBytesMax: maximumPacketSize ?? Number.POSITIVE_INFINITY,
    };
  }

  #closed(): void {
    if (this.#ended) return;
    this.#ended = true;
    const error = this.#error?.message;
    this.onEnd({
      wasUp: this.#wasUp,
      isSubscribing: this.#isSubscribing,
      isReached: !UNREACHED.test(`${(this.#error as { code?: unknown } | undefined)?.code} ${error}`),
      refused: this.#refused,
      reason: this.#reason,
      error,
    });
    this.#client.end(true);
  }
}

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

import { TardigradeError } from "../../../protocols/error.ts";
import type { Backoff } from "../../core/policy/backoff.ts";
import { systemClock } from "../clock.ts";
import type {
  Clock,
  Dispose,
  ExactlyOnceLink,
  LinkTerms,
  LiveTraffic,
  Logger,
  PacketStore,
} from "../seams.ts";
import { BrokerMemory } from "./broker-memory.ts";
import { DOWN_BYTES_MAX } from "./connect.ts";
import { loginProblem } from "./connect-errors.ts";
import type { BrokerLogin } from "./login.ts";
import { Negotiation } from "./negotiation.ts";
import { type CountPoints, PointQuota } from "./point-quota.ts";
import type { MqttVersion } from "./publish-packets.ts";
import type { Peer } from "./qos2-packet.ts";
import { OutgoingFlows } from "./qos2-sender.ts";
import { Connection, type Ending, type Probe } from "./raw-connection.ts";
import { REASON, reasonText } from "./reason-codes.ts";
import { type LinkLimits, SendLine } from "./send-line.ts";
import { VersionChoice } from "./version.ts";

/** Client id of a gateway that has none of its own; a unique end follows it. */
export const DEFAULT_CLIENT_ID = "tardigrade-forwarder";
const NEVER_EXPIRES = 0xffff_ffff;
/**
 * Lost connections within a minute that mean more than a bad line; fewer, where the broker says that it was
 * taken over.
 */
const LOSSES_MAX = 10;
const TAKEOVERS_MAX = 2;
const STEADY_MS = 60_000;

export interface ForwardLinkOptions extends BrokerLogin {
  /** The receiving broker keeps its side of the flows under it. Without it the store's own is taken. */
  readonly clientId?: string;
  /** What a store of before was sent under that does not know. */
  readonly formerClientId?: string;
  /** Returns the password for a new connection, where passwords expire. */
  readonly freshPassword?: (() => string) | undefined;
  /** Without them, the link finds out what the broker supports. */
  readonly version?: MqttVersion | undefined;
  readonly qos?: 1 | 2 | undefined;
  readonly probe?: Probe;
  readonly limits?: LinkLimits;
  /** Set if the broker limits data points. */
  readonly countPoints?: CountPoints;
  /** At QoS 1, a message is complete only when the broker has outlived its acknowledgement by this time. */
  readonly holdMs?: number | undefined;
  /** Waits between connections; a second each without. */
  readonly backoff?: Backoff;
  readonly clock?: Clock;
  /** Uniform in [0, 1): from where packet ids are taken. */
  readonly unit?: () => number;
  readonly logger: Logger;
}

export function forwardLink(
  options: ForwardLinkOptions,
): (store: PacketStore, live?: LiveTraffic) => ExactlyOnceLink {
  return (store, live) => new ForwardLink(options, store, live);
}

class ForwardLink implements ExactlyOnceLink {
  readonly #options: ForwardLinkOptions;
  readonly #store: PacketStore;
  readonly #flows: OutgoingFlows;
  readonly #clock: Clock;
  readonly #version: VersionChoice;
  readonly #live: LiveTraffic | undefined;
  readonly #line: SendLine;
  readonly #negotiation: Negotiation;
  /** It is absent where a held message is sent again anyway. */
  readonly #memory: BrokerMemory | undefined;
  #peer: Peer | undefined;
  #loggedQos: number | undefined;
  readonly #stateListeners = new Set<(up: boolean) => void>();
  readonly #unsteadyListeners = new Set<(message: string | undefined) => void>();
  readonly #forgottenListeners = new Set<(lastMs: number | undefined) => void>();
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
  /** We ended the connection, to begin the next at once. */
  #isRestart = false;
  #reason: string | undefined;
  /** The broker has left a publish unanswered, and has answered no stored message since. */
  #isUnanswered = false;
  /** The last answer on this connection was "quota exceeded", which explains why the broker closes it. */
  #isOverQuota = false;
  #losses: number[] = [];
  #steady: Dispose | undefined;

  constructor(options: ForwardLinkOptions, store: PacketStore, live: LiveTraffic | undefined) {
    const { logger, limits = {}, qos, probe, holdMs, countPoints } = options;
    this.#options = options;
    this.#live = live;
    this.#version = new VersionChoice(options.version);
    this.#store = store;
    this.#clock = options.clock ?? systemClock();
    const unusedTopic = `${DEFAULT_CLIENT_ID}/${store.unique}`;
    if ((live?.hold ?? holdMs) === undefined)
      this.#memory = new BrokerMemory({
        clock: this.#clock,
        unusedTopic,
        isContinued: store.session !== undefined && store.hasSent === true,
        onForgotten: (lastMs) => {
          for (const listener of this.#forgottenListeners) listener(lastMs);
        },
      });
    this.#negotiation = new Negotiation({
      clock: this.#clock,
      qos,
      probe,
      live,
      unusedTopic,
      onWithoutQos2: () => this.#flows.acquit(),
    });
    const quota = countPoints && new PointQuota(countPoints, this.#clock, limits.pointsPerSecond);
    this.#line = new SendLine({
      quota,
      clock: this.#clock,
      logger,
      limits,
      allocate: () => this.#flows.allocate(),
      onRoom: () => this.wake(),
      onUnanswered: () => {
        this.#isUnanswered = true;
        this.#restart();
      },
    });
    this.#flows = new OutgoingFlows({
      line: this.#line,
      quota,
      hold:
        live?.hold ??
        (holdMs === undefined ? undefined : (_payload, done) => this.#hold(holdMs, () => done("accepted"))),
      store,
      clock: this.#clock,
      unit: options.unit ?? Math.random,
      onEmpty: () => this.#drained(),
      onStuck: () => {
        if (this.#isDraining) this.#isOldOver = true;
        else this.#isClean = true;
        this.#memory?.reset();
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

  onForgotten(listener: (lastMs: number | undefined) => void): Dispose {
    this.#forgottenListeners.add(listener);
    return () => this.#forgottenListeners.delete(listener);
  }

  reason(): string | undefined {
    const unconfirmed = this.#live?.hold && "no fleet server confirms them";
    return (
      this.#reason ??
      (this.#isUnanswered ? "it does not acknowledge publishes" : (this.#flows.reason ?? unconfirmed))
    );
  }

  terms(): LinkTerms | undefined {
    return this.#peer && { ...this.#peer, isLiveFirst: this.#line.isLiveFirst };
  }

  wake(): void {
    this.#flows.pump();
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#stateListeners.clear();
    this.#unsteadyListeners.clear();
    this.#forgottenListeners.clear();
    this.#memory?.disconnected();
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

  /** Only an answer after the wait proves that the broker lives: one without power closes no connection. */
  #hold(holdMs: number, complete: () => void): void {
    const connection = this.#connection;
    this.#clock.alarm(holdMs, () => connection?.ping(complete), { background: true });
  }

  #connect(): void {
    this.#again = undefined;
    if (this.#isDraining || this.#store.session === this.#wanted) {
      this.#open();
      return;
    }
    this.#memory?.reset();
    // On disk first: what is sent under it must be found under it.
    this.#store.setSession(this.#wanted, (error) => {
      if (error === undefined && !this.#closed) this.#open();
    });
  }

  #open(): void {
    const clientId = this.#held;
    const { freshPassword } = this.#options;
    const login = { ...this.#options, ...(freshPassword && { password: freshPassword() }) };
    this.#connection = new Connection(login, {
      clientId,
      clean: this.#isClean,
      protocolVersion: this.#version.next,
      ...(this.#version.next === 5
        ? { properties: { sessionExpiryInterval: NEVER_EXPIRES, maximumPacketSize: DOWN_BYTES_MAX } }
        : {}),
    });
    this.#isOverQuota = false;
    this.#connection.onAnswer = (answer) => {
      this.#isOverQuota = answer.reason === REASON.quotaExceeded;
      this.#negotiation.answered(answer);
      if (this.#line.answer(answer)) return;
      this.#isUnanswered = false;
      if (answer.cmd === "pubcomp") this.#memory?.delivered();
      this.#flows.answer(answer);
    };
    this.#connection.onMessage = (topic, payload) => this.#live?.received(topic, payload);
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
    if (peer.qos === 1 && this.#options.qos === 2) {
      this.#reason = "it does not support QoS 2, which forward.qos demands";
      connection.end();
      return;
    }
    this.#failures = 1;
    this.#isClean = false;
    this.#reason = undefined;
    const { inFlight = peer.receiveMax, packetBytes = peer.packetBytesMax } = this.#options.limits ?? {};
    const receiveMax = Math.min(inFlight, peer.receiveMax);
    const packetBytesMax = Math.min(packetBytes, peer.packetBytesMax);
    void this.#negotiation.settle(connection, peer).then((qos) => {
      if (connection.isOpen && !this.#closed)
        this.#begin(connection, { ...peer, qos, receiveMax, packetBytesMax });
    });
  }

  #begin(connection: Connection, peer: Peer): void {
    const { logger, qos } = this.#options;
    if (peer.qos === 1 && qos !== 1 && this.#loggedQos !== 1)
      logger.warn(
        "the upstream broker supports at most QoS 1, so messages may arrive twice; deduplicate them by their id",
      );
    if (!peer.hasSession) logger.debug("the upstream broker had no session for this forwarder");
    this.#loggedQos = peer.qos;
    this.#peer = peer;
    this.#memory?.connected(connection, peer);
    this.#line.up(peer, connection, this.#isDraining ? undefined : this.#live);
    this.#flows.up(peer, (bytes) => connection.write(bytes));
    this.#steady = this.#clock.alarm(STEADY_MS, () => this.#reportUnsteady(undefined), { background: true });
    if (!this.#isDraining) this.#setUp(true);
  }

  #ended(ending: Ending): void {
    const { wasUp, reason, error, isReached } = ending;
    if (this.#peer !== undefined && this.#flows.size > 0) this.#negotiation.ended();
    this.#peer = undefined;
    this.#steady?.();
    this.#memory?.disconnected();
    this.#flows.down(reason);
    const isLiveToBlame = this.#line.down(reason);
    this.#setUp(false);
    if (this.#closed) return;
    this.#connection = undefined;
    if (error !== undefined) this.#options.logger.debug("forwarder connection", { error: error.message });
    if (this.#isRestart) {
      this.#isRestart = false;
      this.#connect();
      return;
    }
    if (this.#isDraining && this.#flows.isHopeless) this.#isOldOver = true;
    if (wasUp && this.#reason === undefined) {
      // All gateways had it: whoever ended the connection may have it too.
      this.#keepsFormer = false;
      if (!isLiveToBlame) this.#lost(reason);
    } else if (!wasUp) {
      const { detail, advice } = loginProblem(error ?? new Error("connection closed"), this.#options);
      this.#reason = `${detail.replace(/^\S+: /, "").replace(/^\S+:\/\/\S+/, "it")}. ${advice.replace(/\.$/, "")}`;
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
    if (this.#isOverQuota)
      return this.#reportUnsteady(
        "The upstream broker keeps closing the connection because a quota is exceeded. Set its limits in forward.limits.",
      );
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

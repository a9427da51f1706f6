/**
 * An external broker through mqtt.js, behind the Broker seam. The session is persistent (clean: false, a
 * stable client id), so QoS 1 messages wait in the broker until the gateway has stored them
 * (incoming-messages.ts). Boards do not rely on that, and keep their messages until our own acknowledgement.
 *
 * While the connection is down publishes are dropped and counted, not queued: everything the gateway
 * publishes is state that it publishes anew when the connection is back, or a message that the protocol
 * repeats.
 */
import type { MqttClient } from "mqtt";
import type { Backoff } from "../../core/policy/backoff.ts";
import { systemClock } from "../clock.ts";
import type { Broker, Delivery, Dispose, Logger, Meter } from "../seams.ts";
import { connectBroker } from "./connect.ts";
import { type LoginProblem, loginProblem } from "./connect-errors.ts";
import { IncomingMessages, type OwnTopics } from "./incoming-messages.ts";
import type { BrokerLogin } from "./login.ts";
import { sendAtOnce, sendTogether } from "./no-delay.ts";
import { reconnectWithBackoff } from "./reconnect.ts";
import { SubscriptionTable } from "./subscription-table.ts";

export interface ExternalBrokerOptions extends BrokerLogin {
  readonly clientId: string;
  /** Published by the broker, retained, when this process is gone. */
  readonly will?: { readonly topic: string; readonly payload: string };
  readonly topics: OwnTopics;
  /** Connects only when begin() is called, so that nothing arrives before there is a subscription for it. */
  readonly isHeld?: boolean;
  /** Waits between connections; a second each without. */
  readonly backoff?: Backoff;
  /** QoS 1 publishes without an answer; beyond it they are dropped and counted. */
  readonly inFlightMax?: number;
  readonly meter: Meter;
  readonly logger: Logger;
}

const IN_FLIGHT_MAX = 2000;
/** An error makes mqtt.js leave out its own acknowledgement, and go on with the next packet. */
const ACKNOWLEDGED_LATER = new Error("The gateway acknowledges this message itself.");
const PUBACK = 0x40;
/** Bytes waiting for the socket; beyond it QoS 0 publishes are dropped and counted. */
const SOCKET_BYTES_MAX = 4 * 1024 * 1024;

export interface ExternalBrokerLink extends Broker {
  /** Connects one that is held. */
  begin(): void;
}

/** Returns at once; onState() tells of the connection, which is tried again until close(). */
export function openExternalBroker(options: ExternalBrokerOptions): ExternalBrokerLink {
  return new ExternalBroker(options);
}

class ExternalBroker implements ExternalBrokerLink {
  readonly acknowledgements: IncomingMessages;
  readonly #options: ExternalBrokerOptions;
  readonly #client: MqttClient;
  readonly #subscriptions = new SubscriptionTable(() =>
    this.#options.meter.count("tardigrade_broker_dropped_total"),
  );
  readonly #stateListeners = new Set<(up: boolean) => void>();
  /** The filters that the broker should have for this client. */
  readonly #filters = new Map<string, { readonly qos: 0 | 1 }>();
  #hasConnected = false;
  #up = false;
  #inFlight = 0;
  #reportedProblem = "";

  constructor(options: ExternalBrokerOptions) {
    this.#options = options;
    this.#client = connectBroker(options, {
      clientId: options.clientId,
      clean: false,
      manualConnect: options.isHeld ?? false,
      protocolVersion: 4,
      // Its table of all 65,536 numbers as buffers would stay in memory.
      writeCache: false,
      reconnectPeriod: 1000,
      reconnectOnConnackError: true,
      connectTimeout: 10_000,
      keepalive: 30,
      queueQoSZero: false,
      // Each packet would be put into words that nobody reads.
      log: () => undefined,
      // mqtt.js would subscribe again only to a new session, and never send a filter twice.
      resubscribe: false,
      ...(options.will === undefined
        ? {}
        : { will: { ...options.will, payload: Buffer.from(options.will.payload), qos: 1, retain: true } }),
    });
    sendAtOnce(this.#client);
    sendTogether(this.#client);
    if (options.backoff !== undefined) reconnectWithBackoff(this.#client, options.backoff);
    this.acknowledgements = this.#takeMessages();
    this.#client.on("connect", () => {
      this.#reportedProblem = "";
      // A kept session needs this too. An attempt that has timed out, or was cut before it subscribed, leaves a
      // session without filters, in which the gateway would be deaf for ever.
      if (this.#hasConnected && this.#filters.size > 0)
        this.#client.subscribe(Object.fromEntries(this.#filters));
      this.#hasConnected = true;
      this.#setUp(true);
      const own = {
        [`${options.topics.unstored}/+`]: { qos: 0 },
        [options.topics.marker]: { qos: 1 },
      } as const;
      this.#client.subscribe(own);
      this.acknowledgements.subscribed();
    });
    this.#client.on("close", () => this.#setUp(false));
    // The connection is tried again in any case; each reason is told once until there is one.
    this.#client.on("error", (error) => this.#reportProblem(loginProblem(error, options)));
  }

  begin(): void {
    if (this.#options.isHeld) this.#client.connect();
  }

  #takeMessages(): IncomingMessages {
    const client = this.#client;
    const incoming = new IncomingMessages({
      clock: systemClock(),
      topics: this.#options.topics,
      deliver: (delivery) => this.#subscriptions.deliver(delivery),
      acknowledge: (id) => {
        if (client.stream.writable) client.stream.write(Buffer.of(PUBACK, 2, id >> 8, id & 0xff));
      },
      publish: (topic, payload, onAcknowledged) =>
        client.publish(topic, payload, { qos: 1 }, (error) => error || onAcknowledged()),
      retain: (topic, payload) => client.publish(topic, payload, { retain: true }),
    });
    // The backlog can arrive before the event "connect", which waits for the repetition of our own publishes.
    client.on("packetreceive", (packet) => {
      if (packet.cmd === "connack" && !packet.returnCode) incoming.opened(packet.sessionPresent);
    });
    client.on("close", () => incoming.lost());
    client.on("message", (topic, payload, { retain, qos, messageId, dup }) =>
      incoming.take({ topic, payload, retain, id: qos === 1 ? messageId : undefined, isDuplicate: dup }),
    );
    client.handleMessage = ({ qos }, done) => done(qos === 1 ? ACKNOWLEDGED_LATER : undefined);
    return incoming;
  }

  publish(
    topic: string,
    payload: Uint8Array | string,
    options: { readonly retain?: boolean; readonly qos?: 0 | 1 } = {},
  ): void {
    const qos = options.qos ?? 0;
    const queued = this.#client.stream?.writableLength ?? 0;
    const full =
      qos === 1 ? this.#inFlight >= (this.#options.inFlightMax ?? IN_FLIGHT_MAX) : queued > SOCKET_BYTES_MAX;
    if (!this.#up || full) {
      this.#options.meter.count("tardigrade_broker_dropped_total");
      return;
    }
    const bytes =
      typeof payload === "string" ? payload : Buffer.from(payload.buffer, payload.byteOffset, payload.length);
    if (qos === 0) {
      this.#client.publish(topic, bytes, { qos, retain: options.retain ?? false });
      return;
    }
    this.#inFlight += 1;
    this.#client.publish(topic, bytes, { qos, retain: options.retain ?? false }, () => {
      this.#inFlight -= 1;
    });
  }

  async subscribe(
    filter: string,
    handler: (delivery: Delivery) => void,
    { isRepeated = false, isTemporary = false }: Parameters<Broker["subscribe"]>[2] = {},
  ): Promise<Dispose> {
    const subscription = { filter, isTemporary, handler };
    const sharing = () => this.#subscriptions.sharing(filter);
    // A second subscription replaces the first at the broker, so it must not lower a lasting one's QoS.
    const qos = isRepeated || (isTemporary && sharing().every((other) => other.isTemporary)) ? 0 : 1;
    this.#subscriptions.add(subscription);
    // A temporary subscription is always sent, because it wants the retained messages.
    if (isTemporary || (this.#filters.get(filter)?.qos ?? -1) < qos) {
      this.#filters.set(filter, { qos });
      // The answer comes when the broker is reached, which may be much later than the gateway's start.
      this.#client.subscribe(filter, { qos }, (error) => {
        if (error)
          this.#options.logger.warn("the broker refused a subscription", { filter, error: error.message });
      });
    }
    return () => {
      const wasOpen = this.#subscriptions.delete(subscription);
      if (!wasOpen || !isTemporary || sharing().length > 0) return;
      this.#filters.delete(filter);
      this.#client.unsubscribe(filter, () => {});
    };
  }

  onState(listener: (up: boolean) => void): Dispose {
    this.#stateListeners.add(listener);
    listener(this.#up);
    return () => this.#stateListeners.delete(listener);
  }

  async close(): Promise<void> {
    this.acknowledgements.close();
    this.#stateListeners.clear();
    this.#subscriptions.clear();
    await this.#client.endAsync(!this.#up);
  }

  #reportProblem({ detail, advice }: LoginProblem): void {
    if (detail === this.#reportedProblem) return;
    this.#reportedProblem = detail;
    this.#options.logger.warn("no connection to the broker", { problem: detail, advice });
  }

  #setUp(up: boolean): void {
    if (up === this.#up) return;
    this.#up = up;
    for (const listener of this.#stateListeners) listener(up);
  }
}

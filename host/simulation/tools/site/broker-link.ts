/**
 * A node's connection to the simulated external broker. It stands in for io/mqtt/external-broker.ts, whose
 * mqtt.js cannot run in virtual time, and it passes its messages through the same classes. The session is
 * persistent. Nothing is queued while the connection is down, but what was sent at
 * QoS 1 and not acknowledged is sent again.
 */
import type { ExternalBrokerLink, ExternalBrokerOptions } from "../../../io/mqtt/external-broker.ts";
import { IncomingMessages } from "../../../io/mqtt/incoming-messages.ts";
import { SubscriptionTable } from "../../../io/mqtt/subscription-table.ts";
import type { Broker, Clock, Dispose } from "../../../io/seams.ts";
import { MqttWire, type WireMessage } from "./mqtt-wire.ts";
import type { Sockets } from "./network.ts";
import { BROKER_ADDRESS, MQTT_PORT } from "./settings.ts";

const KEEP_ALIVE_S = 30;

export class BrokerLink implements ExternalBrokerLink {
  readonly acknowledgements: IncomingMessages;
  readonly #options: ExternalBrokerOptions;
  readonly #sockets: Sockets;
  readonly #clock: Clock;
  readonly #subscriptions: SubscriptionTable;
  readonly #filters = new Map<string, 0 | 1>();
  readonly #unacknowledged = new Set<WireMessage>();
  readonly #stateListeners = new Set<(isUp: boolean) => void>();
  /** It is set while the node believes that it is connected. */
  #wire: MqttWire | undefined;
  #isPeerAlive = (): boolean => false;
  #failures = 0;
  #isClosed = false;

  constructor(options: ExternalBrokerOptions, sockets: Sockets, clock: Clock) {
    this.#options = options;
    this.#sockets = sockets;
    this.#clock = clock;
    this.#subscriptions = new SubscriptionTable(() => this.#countDropped(), clock);
    this.acknowledgements = new IncomingMessages({
      clock,
      topics: options.topics,
      deliver: (delivery) => this.#subscriptions.deliver(delivery),
      acknowledge: (id) => this.#wire?.acknowledge(id),
      publish: (topic, payload, onAcknowledged) =>
        this.#wire?.publish({ topic, payload: Buffer.from(payload), qos: 1, retain: false }, onAcknowledged),
      retain: (topic, payload) => this.publish(topic, payload, { retain: true }),
    });
  }

  /** The broker's end of the connection is open too. */
  get isAlive(): boolean {
    return this.#wire !== undefined && this.#isPeerAlive();
  }

  begin(): void {
    if (this.#isClosed) return;
    const { clientId, will } = this.#options;
    this.#sockets.connect({ host: BROKER_ADDRESS, port: MQTT_PORT }).then(
      ({ stream, isPeerAlive }) => {
        if (this.#isClosed) return stream.close();
        this.#isPeerAlive = isPeerAlive;
        const wire: MqttWire = new MqttWire(stream, this.#clock, {
          clientId,
          will,
          keepAliveSeconds: KEEP_ALIVE_S,
          isPersistent: true,
          onConnect: (hasSession) => this.#connected(wire, hasSession),
          acknowledgesLater: true,
          onMessage: (message) => this.acknowledgements.take(message),
          onClose: () => this.#lost(),
        });
      },
      () => this.#lost(),
    );
  }

  publish(...[topic, payload, { qos = 0, retain = false } = {}]: Parameters<Broker["publish"]>): void {
    if (this.#wire === undefined) return this.#countDropped();
    const message = { topic, payload: Buffer.from(payload), qos, retain };
    if (qos === 1) this.#unacknowledged.add(message);
    this.#wire.publish(message, () => this.#unacknowledged.delete(message));
  }

  async subscribe(
    ...[filter, handler, { isRepeated = false, isTemporary = false } = {}]: Parameters<Broker["subscribe"]>
  ): Promise<Dispose> {
    const subscription = { filter, isTemporary, handler };
    const sharing = () => this.#subscriptions.sharing(filter);
    const qos = isRepeated || (isTemporary && sharing().every((other) => other.isTemporary)) ? 0 : 1;
    this.#subscriptions.add(subscription);
    if (isTemporary || (this.#filters.get(filter) ?? -1) < qos) {
      this.#filters.set(filter, qos);
      this.#wire?.subscribe([filter], qos);
    }
    return () => {
      if (!this.#subscriptions.delete(subscription) || !isTemporary || sharing().length > 0) return;
      this.#filters.delete(filter);
      this.#wire?.unsubscribe(filter);
    };
  }

  onState(listener: (isUp: boolean) => void): Dispose {
    this.#stateListeners.add(listener);
    listener(this.#wire !== undefined);
    return () => this.#stateListeners.delete(listener);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.acknowledgements.close();
    this.#stateListeners.clear();
    this.#subscriptions.clear();
    this.#wire?.disconnect();
    this.#wire = undefined;
  }

  #connected(wire: MqttWire, hasSession: boolean): void {
    if (this.#isClosed) return wire.disconnect();
    const { marker, unstored } = this.#options.topics;
    this.#wire = wire;
    this.acknowledgements.opened(hasSession);
    this.#failures = 0;
    for (const message of this.#unacknowledged)
      wire.publish(message, () => this.#unacknowledged.delete(message));
    for (const [filter, qos] of this.#filters) wire.subscribe([filter], qos);
    for (const listener of this.#stateListeners) listener(true);
    wire.subscribe([`${unstored}/+`], 0);
    wire.subscribe([marker], 1);
    this.acknowledgements.subscribed();
  }

  #lost(): void {
    const wasUp = this.#wire !== undefined;
    this.#wire = undefined;
    this.acknowledgements.lost();
    this.#failures += 1;
    if (wasUp) for (const listener of this.#stateListeners) listener(false);
    this.#clock.alarm(this.#options.backoff?.(this.#failures) ?? 1000, () => this.begin());
  }

  #countDropped(): void {
    this.#options.meter.count("tardigrade_broker_dropped_total");
  }
}

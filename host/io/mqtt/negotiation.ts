/**
 * What the forwarder settles on a new connection before it sends anything: the QoS, and its subscription.
 * Many brokers refuse either by closing the connection, so each is tried while nothing else is out.
 */
import type { Clock, LiveTraffic } from "../seams.ts";
import type { Ack } from "./acknowledgements.ts";
import type { Peer } from "./qos2-packet.ts";
import { type Connection, type Probe, problemOf } from "./raw-connection.ts";

/** One closed connection may be the line's fault. */
const ENDS_SUSPECT = 2;
const SUBSCRIBE_AGAIN_MS = 60_000;

export interface NegotiationOptions {
  readonly clock: Clock;
  /** Without it, the QoS is the highest that the broker supports. */
  readonly qos: 1 | 2 | undefined;
  readonly probe: Probe | undefined;
  readonly live: LiveTraffic | undefined;
  /** A topic on which nobody publishes. */
  readonly unusedTopic: string;
  readonly onWithoutQos2: () => void;
}

export class Negotiation {
  readonly #options: NegotiationOptions;
  #qos: 1 | 2 | undefined;
  /** The connections that ended before any QoS 2 publish was answered, and how many lead to a trial. */
  #ends = 0;
  #endsMax = ENDS_SUSPECT;
  #subscriptionEnds = 0;

  constructor(options: NegotiationOptions) {
    this.#options = options;
    this.#qos = options.qos;
  }

  /** Resolves with the QoS to use. The connection may have closed by then. */
  async settle(connection: Connection, peer: Peer): Promise<1 | 2> {
    if (peer.version === 4 && this.#qos === undefined && this.#ends >= this.#endsMax)
      await this.#tryQos2(connection);
    const qos = peer.qos === 1 ? 1 : (this.#qos ?? 2);
    const { live, unusedTopic } = this.#options;
    const maySubscribe = connection.isOpen && this.#subscriptionEnds < ENDS_SUSPECT;
    if (live !== undefined && live.filters.length > 0) {
      if (maySubscribe) await this.#subscribe(connection, live);
      else this.#subscribeLater(connection, live);
    } else if (maySubscribe && qos === 2 && !peer.hasSession) {
      // aedes 2 reports a session only for clients that have subscribed, though it keeps the others' flows
      // too. Whether the flows are still known decides what is sent again.
      if ((await connection.subscribe([unusedTopic], 0)) !== "accepted") this.#subscriptionEnds += 1;
    }
    return qos;
  }

  answered({ cmd }: Ack): void {
    if (cmd === "pubrec") this.#qos ??= 2;
  }

  /** A connection has ended while stored messages were waiting. */
  ended(): void {
    this.#ends += 1;
  }

  /** MQTT 3.1.1 cannot state a broker's highest QoS. So the same message is tried with both. */
  async #tryQos2(connection: Connection): Promise<void> {
    const { probe, onWithoutQos2 } = this.#options;
    this.#endsMax = 2 * this.#ends + 1;
    if (probe === undefined || (await connection.probe(probe, 1)) !== "accepted") return;
    this.#qos = (await connection.probe(probe, 2)) === "accepted" ? 2 : 1;
    if (this.#qos === 1) onWithoutQos2();
  }

  async #subscribe(connection: Connection, live: LiveTraffic): Promise<void> {
    const outcome = await connection.subscribe(live.filters, 1);
    this.#subscriptionEnds = outcome === "closed" ? this.#subscriptionEnds + 1 : 0;
    if (outcome === "closed" && this.#subscriptionEnds < ENDS_SUSPECT) return;
    live.subscribed(problemOf(outcome));
    if (outcome !== "accepted") this.#subscribeLater(connection, live);
  }

  #subscribeLater(connection: Connection, live: LiveTraffic): void {
    const again = (): void => void (connection.isOpen && this.#subscribe(connection, live));
    this.#options.clock.alarm(SUBSCRIBE_AGAIN_MS, again, { background: true });
  }
}

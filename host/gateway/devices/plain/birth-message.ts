/**
 * Publishes Home Assistant's birth message, which is `online` on its status topic. Devices answer it with their
 * discovery messages, and Zigbee2MQTT with its cache. But other programs hear it too, and may repeat all their
 * states or take Home Assistant for running. So it goes out at most once for each gap.
 *
 * A gap is the gateway's start or the broker's return. A bridge that connects later has missed the message, so
 * that is a gap as well.
 */
import type { Broker, Clock, Dispose } from "../../../io/seams.ts";

/** After a gap, the other clients get this long to connect. */
const RECONNECT_MS = 5000;
/** Zigbee2MQTT says `online` again 30 s after a birth message. That is its answer, and no new connection. */
const ANSWER = { fromMs: 28_000, toMs: 45_000 };

export class BirthMessage {
  readonly #broker: Broker;
  readonly #clock: Clock;
  /** These status topics get the message after each gap, without a further request. */
  readonly #always: readonly string[];
  /** The topics that have had it since the last gap. */
  readonly #sent = new Set<string>();
  /** The topics that were asked for while the broker was away. */
  readonly #wanted = new Set<string>();
  #sentMs = Number.NEGATIVE_INFINITY;
  #isUp = true;
  #stopWaiting: Dispose | undefined;
  #stopListening: Dispose | undefined;

  constructor(host: { readonly broker: Broker; readonly clock: Clock }, always: readonly string[]) {
    this.#broker = host.broker;
    this.#clock = host.clock;
    this.#always = always;
  }

  open(): void {
    this.#changed(true);
    this.#stopListening = this.#broker.onState((isUp) => this.#changed(isUp));
  }

  close(): void {
    this.#stopListening?.();
    this.#changed(false);
  }

  request(topic: string): void {
    if (!this.#isUp) return void this.#wanted.add(topic);
    this.#wanted.delete(topic);
    if (this.#sent.has(topic)) return;
    this.#sent.add(topic);
    this.#sentMs = this.#clock.monotonicMs();
    this.#broker.publish(topic, "online", { isRelayed: true });
  }

  /** A bridge that listens for the message has said that it is online. */
  bridgeIsOnline(): void {
    const agoMs = this.#clock.monotonicMs() - this.#sentMs;
    if (agoMs < ANSWER.fromMs || agoMs > ANSWER.toMs) this.#sent.clear();
  }

  #changed(isUp: boolean): void {
    this.#isUp = isUp;
    this.#stopWaiting?.();
    if (!isUp) return this.#sent.clear();
    const send = (): void => {
      for (const topic of [...this.#wanted, ...this.#always]) this.request(topic);
    };
    this.#stopWaiting = this.#clock.alarm(RECONNECT_MS, send, { background: true });
  }
}

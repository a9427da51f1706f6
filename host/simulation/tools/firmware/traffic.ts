/**
 * Counts the bytes of MQTT that the client in firmware/mqtt would exchange, in both directions. It leaves out
 * a log-in, TCP and TLS. A test compares the count with the bytes of that client.
 */
import { MAJOR, Reader } from "../../../../protocols/cbor.ts";
import { KINDS } from "../../../../protocols/messages.generated.ts";
import { brokersTopic, deviceTopic } from "../../../../protocols/topic.ts";
import { DEVICE, SITE } from "./target.ts";

const ID_BYTES = 2;
/** PUBACK and CONNACK have this size. */
const ACK_BYTES = 4;
const SUBACK_BYTES = 5;
/** PINGREQ, PINGRESP and DISCONNECT have this size. */
const EMPTY_BYTES = 2;
/** CONNECT begins with the protocol's name, its version, flags and the keep-alive. */
const CONNECT_HEAD_BYTES = 10;
const KEEP_ALIVE_MS = 30_000;
const KIND_NAMES = new Map<number, string>(Object.entries(KINDS).map(([name, kind]) => [kind, name]));

const field = (text: string): number => 2 + text.length;
const packet = (body: number): number => (body < 128 ? 2 : 3) + body;
const acknowledged = (topic: string, payload: number): number =>
  packet(field(topic) + ID_BYTES + payload) + ACK_BYTES;
const subscription = (topic: string): number => packet(ID_BYTES + field(topic) + 1) + SUBACK_BYTES;

const [UP, DOWN] = [deviceTopic(SITE, DEVICE, "up"), deviceTopic(SITE, DEVICE, "down")];
const AVAILABILITY = deviceTopic(SITE, DEVICE, "availability");
const CONNECTING_BYTES =
  packet(CONNECT_HEAD_BYTES + field(DEVICE) + field(AVAILABILITY) + field("offline")) +
  ACK_BYTES +
  subscription(DOWN) +
  subscription(brokersTopic(SITE)) +
  acknowledged(AVAILABILITY, "online".length);
const DISCONNECTING_BYTES = acknowledged(AVAILABILITY, "offline".length) + EMPTY_BYTES;

export class Traffic {
  readonly totals = new Map<string, { count: number; bytes: number }>();
  readonly #clock: { monotonicMs(): number };
  /** When the client last sent something. It is undefined without a connection. */
  #sentMs: number | undefined;

  constructor(clock: { monotonicMs(): number }, isConnected: boolean) {
    this.#clock = clock;
    if (isConnected) this.#sentMs = clock.monotonicMs();
  }

  connected(): void {
    this.#add("connecting", CONNECTING_BYTES);
    this.#sentMs = this.#clock.monotonicMs();
  }

  closed(): void {
    this.#add("disconnecting", DISCONNECTING_BYTES);
    this.lost();
  }

  lost(): void {
    this.#addPings();
    this.#sentMs = undefined;
  }

  sent(message: Uint8Array): void {
    this.#addPings();
    this.#add(`sent ${kindOf(message)}`, acknowledged(UP, message.length));
  }

  received(message: Uint8Array): void {
    this.#add(`received ${kindOf(message)}`, packet(field(DOWN) + message.length));
  }

  #addPings(): void {
    const nowMs = this.#clock.monotonicMs();
    const count = Math.floor((nowMs - (this.#sentMs ?? nowMs)) / KEEP_ALIVE_MS);
    if (count > 0) this.#add("pings", 2 * EMPTY_BYTES * count, count);
    this.#sentMs = nowMs;
  }

  #add(cause: string, bytes: number, count = 1): void {
    const total = this.totals.getOrInsertComputed(cause, () => ({ count: 0, bytes: 0 }));
    total.count += count;
    total.bytes += bytes;
  }
}

/** A message is a map whose first value is its kind. Decoding all of it would slow a simulated year down. */
function kindOf(bytes: Uint8Array): string {
  const reader = new Reader(bytes);
  reader.count(MAJOR.map, Number.POSITIVE_INFINITY);
  reader.key(-1);
  return KIND_NAMES.get(reader.uint(0xff)) ?? "other";
}

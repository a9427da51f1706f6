/**
 * The MQTT 3.1.1 client of a simulated device. It speaks to the nodes' real brokers in bytes, notices a dead
 * connection by its keep-alive, and then tries the next of the nodes that it can reach.
 */
import type { ByteStream, Clock } from "../../io/seams.ts";
import type { SeededRandom } from "../random.ts";
import type { LinkedBrokers } from "./linked-brokers.ts";

const KEEP_ALIVE_S = 5;
const RECONNECT_MS = 500;
const TYPE = { connect: 1, connack: 2, publish: 3, puback: 4, subscribe: 8, suback: 9, ping: 12 } as const;

export interface MqttDeviceOptions {
  readonly id: string;
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly brokers: LinkedBrokers;
  /** The nodes that the device can reach. */
  readonly nodes: readonly number[];
  /** The device subscribes to this topic before it counts as connected. */
  readonly topic?: string;
  /** It retains "online" here, and leaves "offline" as its will. */
  readonly availability?: string;
  readonly onUp: () => void;
  readonly onDown: () => void;
  readonly onMessage?: (payload: Uint8Array) => void;
}

export class MqttDevice {
  /** How often a fault of the device itself has ended its connection. */
  disconnects = 0;
  /** How many messages it has published. */
  publishes = 0;
  readonly #options: MqttDeviceOptions;
  readonly #awaited = new Map<number, () => void>();
  #stream: ByteStream | undefined;
  #unread: number[] = [];
  #isUp = false;
  #isWanted = false;
  #isDialing = false;
  #heardMs = 0;
  #lastId = 0;
  #turn: number;

  constructor(options: MqttDeviceOptions) {
    this.#options = options;
    this.#turn = options.random.below(options.nodes.length);
  }

  /** The nodes that the device can reach; none while it is switched off. */
  get nodes(): readonly number[] {
    return this.#isWanted ? this.#options.nodes : [];
  }

  /** The node that it is connected to, and a number that differs from connection to connection. */
  get connection(): { readonly node: number; readonly number: number } | undefined {
    return this.#isUp ? { node: this.#node, number: this.#turn } : undefined;
  }

  get #node(): number {
    const { nodes } = this.#options;
    return nodes[this.#turn % nodes.length] as number;
  }

  /** Connects soon, and again whenever the connection ends. */
  connect(): void {
    const { clock, random } = this.#options;
    this.#isWanted = true;
    if (this.#stream !== undefined || this.#isDialing) return;
    this.#isDialing = true;
    clock.alarm(RECONNECT_MS * (0.2 + random.unit()), () => {
      this.#isDialing = false;
      if (this.#isWanted) this.#dial();
    });
  }

  disconnect(): void {
    this.#isWanted = false;
    this.disconnects += 1;
    this.#drop();
  }

  /** Publishes at QoS 1. Returns false without a connection. */
  publish(topic: string, payload: Uint8Array, onAcknowledged?: () => void): boolean {
    if (!this.#isUp) return false;
    this.publishes += 1;
    this.#publish(topic, [...payload], { retain: false });
    if (onAcknowledged !== undefined) this.#awaited.set(this.#lastId, onAcknowledged);
    return true;
  }

  #publish(topic: string, payload: readonly number[], { retain }: { readonly retain: boolean }): void {
    this.#send(TYPE.publish, retain ? 3 : 2, [...field(topic), ...this.#nextId(), ...payload]);
  }

  #dial(): void {
    const { id, clock, brokers, availability } = this.#options;
    this.#turn += 1;
    const stream = brokers.dial(this.#node);
    if (stream === undefined) return this.connect();
    this.#stream = stream;
    this.#heardMs = clock.monotonicMs();
    stream.onData((bytes) => this.#receive(stream, bytes));
    stream.onClose(() => this.#drop());
    const will = availability === undefined ? [] : [...field(availability), ...field("offline")];
    const flags = availability === undefined ? 0x02 : 0x2e;
    this.#send(TYPE.connect, 0, [...field("MQTT"), 4, flags, 0, KEEP_ALIVE_S, ...field(id), ...will]);
    this.#keepAlive(stream);
  }

  #keepAlive(stream: ByteStream): void {
    const { clock } = this.#options;
    clock.alarm(KEEP_ALIVE_S * 500, () => {
      if (stream !== this.#stream) return;
      if (clock.monotonicMs() - this.#heardMs > KEEP_ALIVE_S * 1000) return this.#drop();
      if (this.#isUp) this.#send(TYPE.ping, 0, []);
      this.#keepAlive(stream);
    });
  }

  #drop(): void {
    this.#stream?.close();
    this.#stream = undefined;
    this.#unread = [];
    this.#awaited.clear();
    if (this.#isUp) {
      this.#isUp = false;
      this.#options.onDown();
    }
    if (this.#isWanted) this.connect();
  }

  #receive(stream: ByteStream, bytes: Uint8Array): void {
    this.#heardMs = this.#options.clock.monotonicMs();
    for (const byte of bytes) this.#unread.push(byte);
    while (stream === this.#stream && this.#unread.length >= 2) {
      // No packet for a device needs more than two bytes of length.
      const [first = 0, low = 0, high = 0] = this.#unread;
      const [head, length] = low < 0x80 ? [2, low] : [3, (low & 0x7f) + high * 0x80];
      if (this.#unread.length < head + length) return;
      this.#take(first >> 4, this.#unread.splice(0, head + length).slice(head));
    }
  }

  #take(type: number, body: readonly number[]): void {
    const { topic, availability, onUp, onMessage } = this.#options;
    const leading = (body[0] ?? 0) * 256 + (body[1] ?? 0);
    if (type === TYPE.publish) return onMessage?.(Uint8Array.from(body.slice(2 + leading)));
    if (type === TYPE.puback) {
      this.#awaited.get(leading)?.();
      this.#awaited.delete(leading);
      return;
    }
    if (type === TYPE.connack && availability !== undefined)
      this.#publish(availability, field("online").slice(2), { retain: true });
    if (type === TYPE.connack && topic !== undefined)
      return this.#send(TYPE.subscribe, 2, [...this.#nextId(), ...field(topic), 0]);
    if (type !== TYPE.connack && type !== TYPE.suback) return;
    this.#isUp = true;
    onUp();
  }

  #nextId(): readonly number[] {
    this.#lastId = (this.#lastId % 0xffff) + 1;
    return [this.#lastId >> 8, this.#lastId & 0xff];
  }

  #send(type: number, flags: number, body: readonly number[]): void {
    const { length } = body;
    const head = length < 0x80 ? [length] : [(length & 0x7f) | 0x80, length >> 7];
    this.#stream?.write(Uint8Array.from([(type << 4) | flags, ...head, ...body]));
  }
}

function field(text: string): number[] {
  const bytes = new TextEncoder().encode(text);
  return [bytes.length >> 8, bytes.length & 0xff, ...bytes];
}

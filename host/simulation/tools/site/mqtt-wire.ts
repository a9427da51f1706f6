/** One connection of a small MQTT 3.1.1 client in virtual time. It notices a dead broker by its keep-alive. */
import type { IncomingPacket } from "../../../io/mqtt/incoming-messages.ts";
import type { ByteStream, Clock } from "../../../io/seams.ts";
import { LOGIN } from "./settings.ts";

const TYPE = {
  connect: 1,
  connack: 2,
  publish: 3,
  puback: 4,
  subscribe: 8,
  suback: 9,
  unsubscribe: 10,
  ping: 12,
  disconnect: 14,
} as const;
const FLAGS = { login: 0xc0, clean: 0x02, retainedWill: 0x2c };

export interface WireMessage {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly qos: 0 | 1;
  readonly retain: boolean;
}

export interface WireOptions {
  readonly clientId: string;
  readonly keepAliveSeconds: number;
  /** The broker keeps its subscriptions and its messages of QoS 1 while it is away. */
  readonly isPersistent?: boolean;
  readonly will: { readonly topic: string; readonly payload: string } | undefined;
  readonly onConnect: (hasSession: boolean) => void;
  /** The caller acknowledges each message of QoS 1 itself. */
  readonly acknowledgesLater?: boolean;
  readonly onMessage: (message: WireMessage & IncomingPacket & { readonly payload: Buffer }) => void;
  readonly onClose: () => void;
}

export class MqttWire {
  readonly #stream: ByteStream;
  readonly #options: WireOptions;
  /** What waits for the broker's answer, by the packet's id. */
  readonly #awaited = new Map<number, () => void>();
  #state: "connecting" | "connected" | "closed" = "connecting";
  #lastId = 0;

  constructor(stream: ByteStream, clock: Clock, options: WireOptions) {
    const { clientId, keepAliveSeconds, isPersistent, will } = options;
    this.#stream = stream;
    this.#options = options;
    let heardMs = clock.monotonicMs();
    let unread: Buffer = Buffer.alloc(0);
    const keepAlive = (): void => {
      if (this.#state === "closed") return;
      if (clock.monotonicMs() - heardMs > keepAliveSeconds * 1000) return stream.close();
      if (this.#state === "connected") this.#write(TYPE.ping, 0, []);
      clock.alarm(keepAliveSeconds * 500, keepAlive);
    };
    stream.onData((bytes) => {
      heardMs = clock.monotonicMs();
      unread = Buffer.concat([unread, bytes]);
      for (let one = firstPacket(unread); one && this.#state !== "closed"; one = firstPacket(unread)) {
        unread = one.rest;
        this.#take(one.first, one.body);
      }
    });
    stream.onClose(() => {
      this.#state = "closed";
      options.onClose();
    });
    const flags = FLAGS.login | (isPersistent ? 0 : FLAGS.clean) | (will ? FLAGS.retainedWill : 0);
    const texts = [clientId, ...(will ? [will.topic, will.payload] : []), LOGIN.username, LOGIN.password];
    this.#write(TYPE.connect, 0, [
      field("MQTT"),
      Uint8Array.of(4, flags, 0, keepAliveSeconds),
      ...texts.map(field),
    ]);
    keepAlive();
  }

  publish({ topic, payload, qos, retain }: WireMessage, onAcknowledged?: () => void): void {
    const head = qos === 0 ? [field(topic)] : [field(topic), this.#nextId(onAcknowledged)];
    this.#write(TYPE.publish, 2 * qos + Number(retain), [...head, payload]);
  }

  acknowledge(id: number): void {
    this.#write(TYPE.puback, 0, [Uint8Array.of(id >> 8, id)]);
  }

  subscribe(filters: readonly string[], qos: 0 | 1, onAcknowledged?: () => void): void {
    const requests = filters.flatMap((filter) => [field(filter), Uint8Array.of(qos)]);
    this.#write(TYPE.subscribe, 2, [this.#nextId(onAcknowledged), ...requests]);
  }

  unsubscribe(filter: string): void {
    this.#write(TYPE.unsubscribe, 2, [this.#nextId(), field(filter)]);
  }

  /** Closes the connection without a DISCONNECT, so that the broker publishes the last will. */
  hangUp(): void {
    this.#stream.close();
  }

  disconnect(): void {
    this.#write(TYPE.disconnect, 0, []);
    this.#stream.close();
  }

  #take(first: number, body: Buffer): void {
    const type = first >> 4;
    const leading = body.length < 2 ? 0 : body.readUInt16BE();
    if (type === TYPE.publish) {
      const qos = (first & 6) === 0 ? 0 : 1;
      const idAt = 2 + leading;
      const topic = body.toString("utf8", 2, idAt);
      const id = qos === 0 ? undefined : body.readUInt16BE(idAt);
      this.#options.onMessage({
        topic,
        payload: body.subarray(idAt + 2 * qos),
        qos,
        retain: first % 2 === 1,
        id,
        isDuplicate: (first & 8) !== 0,
      });
      if (id !== undefined && !this.#options.acknowledgesLater) this.acknowledge(id);
    } else if (type === TYPE.puback || type === TYPE.suback) {
      this.#awaited.get(leading)?.();
      this.#awaited.delete(leading);
    } else if (type === TYPE.connack && body[1] !== 0) this.#stream.close();
    else if (type === TYPE.connack) {
      this.#state = "connected";
      this.#options.onConnect(body[0] === 1);
    }
  }

  #nextId(onAcknowledged?: () => void): Uint8Array {
    this.#lastId = (this.#lastId % 0xffff) + 1;
    if (onAcknowledged) this.#awaited.set(this.#lastId, onAcknowledged);
    return Uint8Array.of(this.#lastId >> 8, this.#lastId);
  }

  #write(type: number, flags: number, parts: readonly Uint8Array[]): void {
    const head = [(type << 4) | flags];
    let left = parts.reduce((sum, { length }) => sum + length, 0);
    for (; left > 0x7f; left >>= 7) head.push((left & 0x7f) | 0x80);
    this.#stream.write(Buffer.concat([Uint8Array.of(...head, left), ...parts]));
  }
}

/** Returns undefined while the packet is incomplete. */
function firstPacket(bytes: Buffer): { first: number; body: Buffer; rest: Buffer } | undefined {
  let length = 0;
  for (let at = 1; at < bytes.length; at += 1) {
    length += (bytes.readUInt8(at) & 0x7f) << (7 * (at - 1));
    if (bytes.readUInt8(at) > 0x7f) continue;
    const end = at + 1 + length;
    if (end > bytes.length) break;
    return { first: bytes.readUInt8(), body: bytes.subarray(at + 1, end), rest: bytes.subarray(end) };
  }
  return undefined;
}

function field(text: string): Uint8Array {
  const bytes = Buffer.from(text);
  return Buffer.concat([Uint8Array.of(bytes.length >> 8, bytes.length), bytes]);
}

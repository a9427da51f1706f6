/**
 * A third-party device with a small MQTT 3.1.1 client. It speaks to the nodes' real brokers in bytes, notices
 * a dead connection by its keep-alive, and then tries the next of its nodes.
 */
import { checkOptions } from "../../../../../protocols/options.ts";
import type { ByteStream } from "../../../../io/seams.ts";
import type { MqttModel, SiteMqttDevice } from "../device-types.ts";
import { LOGIN } from "../settings.ts";
import type { Surroundings } from "../surroundings.ts";
import { DEVICE_OPTIONS, Device, type Radio } from "./device.ts";

const KEEP_ALIVE_S = 5;
const RECONNECT_MS = 500;
const TYPE = { connect: 1, connack: 2, publish: 3, puback: 4, subscribe: 8, suback: 9, ping: 12 } as const;
const FLAGS = { cleanLogin: 0xc2, retainedWill: 0x2c };

export interface MqttDeviceOptions extends MqttModel {
  readonly onDisconnect?: () => void;
}

export class MqttDevice extends Device implements SiteMqttDevice {
  /** How often it has tried to connect. */
  attempts = 0;
  readonly #model: MqttDeviceOptions;
  readonly #awaited = new Map<number, () => void>();
  #stream: ByteStream | undefined;
  #lastId = 0;

  constructor(site: Surroundings, id: string, model: MqttDeviceOptions) {
    checkOptions("simulation", model, {
      ...DEVICE_OPTIONS,
      availability: "object",
      subscribe: "string",
      onConnect: "function",
      onDisconnect: "function",
      onMessage: "function",
    });
    super(site, id, model);
    this.#model = model;
  }

  publish(topic: string, payload: string | Uint8Array | object, { retain = false } = {}): boolean {
    const bytes =
      payload instanceof Uint8Array
        ? payload
        : Buffer.from(typeof payload === "string" ? payload : JSON.stringify(payload));
    return this.send(topic, bytes, { retain }) && this.isConnected;
  }

  /** Returns whether the device believes that it is connected. */
  send(
    topic: string,
    payload: Uint8Array,
    options: { readonly retain?: boolean; readonly qos?: 0 | 1; readonly onAcknowledged?: () => void } = {},
  ): boolean {
    if (!this.isLinked) return false;
    const { retain = false, qos = 1 } = options;
    const head = qos === 0 ? [field(topic)] : [field(topic), this.#nextId()];
    this.#write(TYPE.publish, 2 * qos + Number(retain), [...head, payload]);
    if (options.onAcknowledged) this.#awaited.set(this.#lastId, options.onAcknowledged);
    return true;
  }

  /** Closes its connection without a DISCONNECT, so that the broker publishes its last will. */
  protected hangUp(): void {
    this.#stream?.close();
  }

  protected powerOn(radio: Radio): void {
    radio.clock.alarm(RECONNECT_MS * (0.2 + this.random.unit()), () => {
      const node = this.nodes[this.attempts % this.nodes.length];
      this.attempts += 1;
      radio.dial(node?.address ?? "").then(
        (stream) => this.#greet(stream, radio),
        () => this.powerOn(radio),
      );
    });
  }

  protected override powerOff(): void {
    this.#stream = undefined;
    this.isLinked = false;
    this.#awaited.clear();
    this.#model.onDisconnect?.();
  }

  #greet(stream: ByteStream, radio: Radio): void {
    const { clock } = radio;
    let heardMs = clock.monotonicMs();
    let unread: Buffer = Buffer.alloc(0);
    const keepAlive = (): void => {
      if (stream !== this.#stream) return;
      if (clock.monotonicMs() - heardMs > KEEP_ALIVE_S * 1000) return stream.close();
      if (this.isLinked) this.#write(TYPE.ping, 0, []);
      clock.alarm(KEEP_ALIVE_S * 500, keepAlive);
    };
    this.#stream = stream;
    stream.onData((bytes) => {
      heardMs = clock.monotonicMs();
      unread = Buffer.concat([unread, bytes]);
      for (
        let packet = firstPacket(unread);
        packet && stream === this.#stream;
        packet = firstPacket(unread)
      ) {
        unread = packet.rest;
        this.#take(packet.type, packet.body);
      }
    });
    stream.onClose(() => {
      this.powerOff();
      this.powerOn(radio);
    });
    const { availability: will } = this.#model;
    const header = Uint8Array.of(4, FLAGS.cleanLogin | (will ? FLAGS.retainedWill : 0), 0, KEEP_ALIVE_S);
    const texts = [this.id, ...(will ? [will.topic, will.offline] : []), LOGIN.username, LOGIN.password];
    this.#write(TYPE.connect, 0, [field("MQTT"), header, ...texts.map(field)]);
    keepAlive();
  }

  #take(type: number, body: Buffer): void {
    const { subscribe, availability, onConnect, onMessage } = this.#model;
    const leading = body.length < 2 ? 0 : body.readUInt16BE();
    if (type === TYPE.publish) onMessage?.(body.toString("utf8", 2, 2 + leading), body.subarray(2 + leading));
    else if (type === TYPE.puback) {
      this.#awaited.get(leading)?.();
      this.#awaited.delete(leading);
    } else if (type === TYPE.connack && body[1] !== 0) this.#stream?.close();
    else if (type === TYPE.connack && subscribe !== undefined)
      this.#write(TYPE.subscribe, 2, [this.#nextId(), field(subscribe), Uint8Array.of(0)]);
    else if (type === TYPE.connack || type === TYPE.suback) {
      this.isLinked = true;
      if (availability) this.publish(availability.topic, availability.online, { retain: true });
      onConnect?.();
    }
  }

  #nextId(): Uint8Array {
    this.#lastId = (this.#lastId % 0xffff) + 1;
    return Uint8Array.of(this.#lastId >> 8, this.#lastId);
  }

  #write(type: number, flags: number, parts: readonly Uint8Array[]): void {
    const head = [(type << 4) | flags];
    let left = parts.reduce((sum, { length }) => sum + length, 0);
    for (; left > 0x7f; left >>= 7) head.push((left & 0x7f) | 0x80);
    this.#stream?.write(Buffer.concat([Uint8Array.of(...head, left), ...parts]));
  }
}

/** Returns undefined while the packet is incomplete. */
function firstPacket(bytes: Buffer): { type: number; body: Buffer; rest: Buffer } | undefined {
  let length = 0;
  for (let at = 1; at < bytes.length; at += 1) {
    length += (bytes.readUInt8(at) & 0x7f) << (7 * (at - 1));
    if (bytes.readUInt8(at) > 0x7f) continue;
    const end = at + 1 + length;
    if (end > bytes.length) break;
    return { type: bytes.readUInt8() >> 4, body: bytes.subarray(at + 1, end), rest: bytes.subarray(end) };
  }
  return undefined;
}

function field(text: string): Uint8Array {
  const bytes = Buffer.from(text);
  return Buffer.concat([Uint8Array.of(bytes.length >> 8, bytes.length), bytes]);
}

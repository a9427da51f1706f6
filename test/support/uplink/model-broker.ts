/**
 * An upstream broker on 127.0.0.1 that follows the rules of a service's documentation, and routes nothing.
 */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";
import mqttPacket, { type IConnectPacket, type IPublishPacket, type Packet } from "mqtt-packet";

export interface ModelRules {
  readonly tls?: TlsOptions;
  readonly onlyVersion4?: boolean;
  readonly admits?: (connect: IConnectPacket, socket: Socket) => boolean;
  /** The connection is closed at a publish that this refuses, and at any with QoS 2 or the retain flag. */
  readonly allows?: (publish: IPublishPacket) => boolean;
  /** Such a publish gets "quota exceeded", and its connection is closed. */
  readonly exceedsQuota?: (topic: string, text: string) => boolean;
  readonly allowsFilter?: (filter: string) => boolean;
  /** Publishes beyond these limits, in any second, are discarded without an answer. */
  readonly publishesPerSecond?: number;
  readonly bytesPerSecond?: number;
  /** Takes the accepted publishes, which are otherwise kept in `received`. */
  readonly onPublish?: (topic: string, text: string) => void;
}

export class ModelBroker {
  readonly received: { readonly topic: string; readonly text: string }[] = [];
  readonly filters: string[] = [];
  discarded = 0;
  /** How often a rule closed the connection. */
  violations = 0;
  port = 0;
  #isUp = true;
  readonly #rules: ModelRules;
  readonly #server;
  readonly #clients = new Map<Socket, (packet: Packet) => void>();
  #lastSecond: { readonly atMs: number; readonly bytes: number }[] = [];

  private constructor(rules: ModelRules) {
    const serve = (socket: Socket): void => this.#serve(socket);
    this.#rules = rules;
    this.#server = rules.tls === undefined ? createServer(serve) : createTlsServer(rules.tls, serve);
  }

  static async open(rules: ModelRules = {}): Promise<ModelBroker> {
    const broker = new ModelBroker(rules);
    await once(broker.#server.listen(0, "127.0.0.1"), "listening");
    broker.port = (broker.#server.address() as AddressInfo).port;
    return broker;
  }

  get url(): string {
    return `${this.#rules.tls ? "mqtts" : "mqtt"}://127.0.0.1:${this.port}`;
  }

  /** Returns the messages in Tardigrade's own format, taken out of their batches. */
  messages(type?: string) {
    const all = this.received.map(({ text }) => JSON.parse(text)).flatMap((one) => one.messages ?? one);
    return all.filter((one) => type === undefined || one.type === type);
  }

  setUp(isUp: boolean): void {
    this.#isUp = isUp;
    if (!isUp) for (const socket of this.#clients.keys()) socket.destroy();
  }

  send(topic: string, body: unknown): void {
    const payload = JSON.stringify(body);
    for (const send of this.#clients.values())
      send({ cmd: "publish", topic, payload, qos: 0, dup: false, retain: false });
  }

  [Symbol.dispose](): void {
    this.setUp(false);
    this.#server.close();
  }

  #serve(socket: Socket): void {
    const { onlyVersion4, admits, allows, allowsFilter } = this.#rules;
    const options = { protocolVersion: 4 };
    const send = (packet: Packet): void => void socket.write(mqttPacket.generate(packet, options));
    const refuse = (returnCode: number, reasonCode: number): void => {
      send({ cmd: "connack", returnCode, reasonCode, sessionPresent: false });
      socket.end();
    };
    const violated = (): void => {
      this.violations += 1;
      socket.end();
    };
    const parser = mqttPacket.parser().on("packet", (packet) => {
      const { messageId = 0 } = packet;
      if (!socket.writable) return;
      if (packet.cmd === "pingreq") send({ cmd: "pingresp" });
      else if (packet.cmd === "connect") {
        if (onlyVersion4 && packet.protocolVersion !== 4) return refuse(1, 1);
        options.protocolVersion = packet.protocolVersion ?? 4;
        if (!this.#isUp) return refuse(3, 0x88);
        if (admits?.(packet, socket) === false) return refuse(5, 0x87);
        send({
          cmd: "connack",
          returnCode: 0,
          reasonCode: 0,
          sessionPresent: false,
          properties: { maximumQoS: 1 },
        });
        this.#clients.set(socket, send);
      } else if (packet.cmd === "subscribe") {
        const filters = packet.subscriptions.map(({ topic }) => topic);
        if (filters.some((filter) => allowsFilter?.(filter) === false)) return violated();
        this.filters.push(...filters);
        send({ cmd: "suback", messageId, granted: filters.map(() => 1) });
      } else if (packet.cmd === "publish") {
        if (packet.qos === 2 || packet.retain || allows?.(packet) === false) return violated();
        if (this.#rules.exceedsQuota?.(packet.topic, String(packet.payload))) {
          send({ cmd: "puback", messageId, reasonCode: 0x97 });
          return violated();
        }
        if (this.#take(packet)) send({ cmd: "puback", messageId, reasonCode: 0 });
      }
    });
    socket
      .setNoDelay(true)
      .on("data", (bytes: Buffer) => parser.parse(bytes))
      .on("error", () => undefined)
      .on("close", () => this.#clients.delete(socket));
  }

  #take({ topic, payload }: IPublishPacket): boolean {
    const {
      publishesPerSecond = Number.POSITIVE_INFINITY,
      bytesPerSecond = Number.POSITIVE_INFINITY,
      onPublish,
    } = this.#rules;
    const nowMs = performance.now();
    const second = [
      ...this.#lastSecond.filter(({ atMs }) => nowMs - atMs < 1000),
      { atMs: nowMs, bytes: payload.length },
    ];
    if (
      second.length > publishesPerSecond ||
      second.reduce((sum, { bytes }) => sum + bytes, 0) > bytesPerSecond
    ) {
      this.discarded += 1;
      return false;
    }
    this.#lastSecond = second;
    if (onPublish === undefined) this.received.push({ topic, text: String(payload) });
    else onPublish(topic, String(payload));
    return true;
  }
}

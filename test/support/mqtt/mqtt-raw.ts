/** An MQTT client whose every packet a test chooses and sees, and a broker for it. */
import { connect, type Socket } from "node:net";
import mqttPacket, {
  type IConnectPacket,
  type IPublishPacket,
  type ISubscription,
  type Packet,
} from "mqtt-packet";
import {
  type EmbeddedBroker,
  type EmbeddedBrokerOptions,
  openEmbeddedBroker,
} from "../../../host/broker/embedded-broker.ts";
import { quietLogger, RecordingMeter } from "../quiet.ts";
import { until } from "../until.ts";

type Command = Packet["cmd"];
type Some = Packet & Record<string, unknown>;

interface SubscribeOptions {
  readonly qos?: number;
  readonly nl?: boolean;
  readonly rap?: boolean;
  readonly rh?: number;
  readonly subscriptionIdentifier?: number;
}

export class RawClient {
  /** What came and was not asked for yet. */
  readonly packets: Some[] = [];
  isClosed = false;
  readonly #socket: Socket;
  readonly #version: number;
  #lastId = 1000;

  private constructor(socket: Socket, version: number) {
    this.#socket = socket;
    this.#version = version;
    const parser = mqttPacket.parser({ protocolVersion: version });
    parser.on("packet", (packet: Packet) => this.packets.push(packet as Some));
    socket.on("data", (bytes: Buffer) => parser.parse(bytes));
    socket.on("close", () => {
      this.isClosed = true;
    });
    socket.on("error", () => undefined);
  }

  /** Sends nothing yet. */
  static async reach(port: number, version = 4): Promise<RawClient> {
    const socket = connect({ port, host: "127.0.0.1", noDelay: true });
    await new Promise<void>((resolve, reject) => {
      socket.once("connect", resolve);
      socket.once("error", reject);
    });
    return new RawClient(socket, version);
  }

  /** Sends CONNECT; its answer is the first packet. */
  static async join(
    port: number,
    options: Partial<IConnectPacket> & { readonly clientId: string },
  ): Promise<RawClient> {
    const { protocolVersion = 4 } = options;
    const client = await RawClient.reach(port, protocolVersion);
    client.send({
      cmd: "connect",
      protocolId: "MQTT",
      protocolVersion,
      clean: true,
      keepalive: 0,
      ...options,
    });
    return client;
  }

  send(packet: Packet): void {
    this.write(mqttPacket.generate(packet, { protocolVersion: this.#version }));
  }

  write(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  publish(topic: string, payload: string | Buffer, options: Partial<IPublishPacket> = {}): void {
    const { qos = 0 } = options;
    this.#lastId += 1;
    const messageId = qos > 0 ? { messageId: this.#lastId } : {};
    this.send({ cmd: "publish", topic, payload, qos, dup: false, retain: false, ...messageId, ...options });
  }

  /** Resolves with the granted codes. */
  async subscribe(topic: string, options: SubscribeOptions = {}): Promise<number[]> {
    const { subscriptionIdentifier, ...more } = options;
    const some = subscriptionIdentifier === undefined ? {} : { properties: { subscriptionIdentifier } };
    this.#lastId += 1;
    const subscriptions = [{ topic, qos: 0, ...more } as ISubscription];
    this.send({ cmd: "subscribe", messageId: this.#lastId, subscriptions, ...some });
    return (await this.next("suback")).granted as number[];
  }

  /** What comes stays with the system, as with a program that hangs. */
  stopReading(): void {
    this.#socket.pause();
  }

  /** Takes the first packet of that kind. */
  async next(cmd: Command): Promise<Some> {
    const find = (): number => this.packets.findIndex((packet) => packet.cmd === cmd);
    await until(`a ${cmd} comes`, () => find() >= 0 || this.isClosed);
    const [packet] = find() < 0 ? [] : this.packets.splice(find(), 1);
    if (packet === undefined) throw new Error(`The connection ended before a ${cmd} came.`);
    return packet;
  }

  /** The broker has taken all that was sent, and all that it sent meanwhile is here. */
  async settled(): Promise<void> {
    this.send({ cmd: "pingreq" });
    await this.next("pingresp");
  }

  /** Payloads of the messages that have come. */
  async heard(): Promise<string[]> {
    await this.settled();
    return this.packets.filter(({ cmd }) => cmd === "publish").map(({ payload }) => `${payload}`);
  }

  async closed(): Promise<void> {
    await until("the broker ends the connection", () => this.isClosed);
  }

  /** As a cable does it that is pulled out. */
  async cut(): Promise<void> {
    this.#socket.resetAndDestroy();
    await this.closed();
  }

  async leave(): Promise<void> {
    this.send({ cmd: "disconnect" });
    await this.closed();
  }
}

/** Everybody is who he says he is, and may do everything but what `forbidden` is in. */
export function openTestBroker(
  options: Partial<EmbeddedBrokerOptions<string>> = {},
): Promise<EmbeddedBroker<string>> {
  const isForbidden = (topic: string): boolean => topic.startsWith("forbidden");
  return openEmbeddedBroker<string>({
    port: 0,
    rules: {
      publish: (_client, topic) => (isForbidden(topic) ? "FORBIDDEN" : "route"),
      subscribe: (_client, filter) => (isForbidden(filter) ? "FORBIDDEN" : undefined),
      receive: ({ principal }, topic, to = principal) => !isForbidden(topic) && to === principal,
      name: (who) => who,
    },
    authenticate: ({ username, clientId }) => username ?? clientId,
    meter: new RecordingMeter(),
    logger: quietLogger,
    ...options,
  });
}

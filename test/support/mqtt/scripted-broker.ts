/** The firmware's MQTT client in simulated time, opposite brokers whose every byte the test decides. */
import mqttPacket, { type Packet } from "mqtt-packet";
import { MqttClient, type MqttClientOptions } from "../../../boards/simulators/virtual/mqtt-client.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import type { ErrorCode } from "../../../protocols/table.ts";

export class ScriptedConnection {
  /** What the client has sent, as mqtt-packet reads it. */
  readonly packets: Packet[] = [];
  /** How many more bytes the stream takes, and how many at a time. */
  room = Number.POSITIVE_INFINITY;
  writeBytesMax = Number.POSITIVE_INFINITY;
  isClosed = false;
  readonly address: string;
  readonly openedMs: number;
  readonly wake: () => void;
  readonly #parser = mqttPacket.parser();
  #unread: Uint8Array = new Uint8Array(0);
  #cause: ErrorCode | undefined;

  constructor(address: string, openedMs: number, wake: () => void) {
    this.address = address;
    this.openedMs = openedMs;
    this.wake = wake;
    this.#parser.on("packet", (packet) => this.packets.push(packet));
    this.#parser.on("error", (error) => {
      throw error;
    });
  }

  of<Kind extends Packet["cmd"]>(kind: Kind): Extract<Packet, { cmd: Kind }>[] {
    return this.packets.filter((packet): packet is Extract<Packet, { cmd: Kind }> => packet.cmd === kind);
  }

  /** Accepts the connection and the subscription for the gateway's messages. */
  accept(): this {
    this.wake();
    this.send({ cmd: "connack", returnCode: 0, sessionPresent: false });
    for (const { messageId } of this.of("publish")) this.send({ cmd: "puback", messageId: messageId ?? 0 });
    for (const { messageId } of this.of("subscribe"))
      this.send({ cmd: "suback", messageId: messageId ?? 0, granted: [0] });
    return this;
  }

  send(packet: Packet): void {
    this.sendBytes(mqttPacket.generate(packet));
  }

  publish(topic: string, payload: string | Buffer): void {
    this.send({ cmd: "publish", topic, payload, qos: 0, dup: false, retain: false });
  }

  sendBytes(bytes: Uint8Array): void {
    this.#unread = Buffer.concat([this.#unread, bytes]);
    this.wake();
  }

  end(cause: ErrorCode): void {
    this.#cause = cause;
    this.wake();
  }

  read(into: Uint8Array): number | ErrorCode {
    const piece = this.#unread.subarray(0, into.length);
    into.set(piece);
    this.#unread = this.#unread.subarray(piece.length);
    return piece.length || (this.#cause ?? 0);
  }

  write(bytes: Uint8Array): number | ErrorCode {
    if (this.#cause !== undefined) return this.#cause;
    const count = Math.min(bytes.length, this.room, this.writeBytesMax);
    this.room -= count;
    if (count > 0) this.#parser.parse(Buffer.from(bytes.subarray(0, count)));
    return count;
  }

  close(): void {
    if (this.isClosed) throw new Error("The client closed a stream twice.");
    this.isClosed = true;
  }
}

export interface ScriptedClient {
  readonly client: MqttClient;
  readonly clock: SimulatedClock;
  readonly connections: ScriptedConnection[];
  readonly statuses: (ErrorCode | "connected")[];
  readonly warnings: ErrorCode[];
  /** Each as its topic, or "down" for the gateway's, and its payload in hexadecimal. */
  readonly received: (readonly [string, string])[];
  /** Lets time pass until the client opens another connection. */
  next(): ScriptedConnection;
}

export function scriptedClient(options: Partial<MqttClientOptions> = {}, seed = 1): ScriptedClient {
  const clock = new SimulatedClock();
  const random = seededRandom(seed);
  const seen: Omit<ScriptedClient, "client" | "clock" | "next"> = {
    connections: [],
    statuses: [],
    warnings: [],
    received: [],
  };
  const { connections, statuses, warnings, received } = seen;
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
  const client = new MqttClient({
    brokers: "mqtt://a",
    site: "home",
    device: "pot",
    clock,
    random: () => random.u32(),
    openStream: ({ host, port, isTls }, wake) => {
      if (connections.some(({ isClosed }) => !isClosed)) throw new Error("The client left a stream open.");
      const address = `${isTls ? "tls " : ""}${host} ${port}`;
      const connection = new ScriptedConnection(address, clock.monotonicMs(), wake);
      connections.push(connection);
      return connection;
    },
    onStatus: (cause) => statuses.push(cause ?? "connected"),
    onWarning: (code) => warnings.push(code),
    onMessage: (bytes) => received.push(["down", hex(bytes)]),
    onTopic: (topic, payload) => received.push([Buffer.from(topic).toString(), hex(payload)]),
    onRoom: () => {},
    ...options,
  });
  const next = (): ScriptedConnection => {
    const count = connections.length;
    while (connections.length === count) {
      if (clock.nextAlarmMs === undefined) throw new Error("The client has stopped trying.");
      clock.advanceSync(clock.nextAlarmMs - clock.monotonicMs());
    }
    return connections[count] as ScriptedConnection;
  };
  return { ...seen, client, clock, next };
}

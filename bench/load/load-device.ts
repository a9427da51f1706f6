/**
 * One client of the load generator: a raw MQTT 3.1.1 connection that publishes bytes made beforehand and
 * keeps a window of them in flight. Nothing is encoded while the clock runs; what is due goes out in one
 * write.
 *
 * "durable" counts a message when the gateway's durable acknowledgement covers it, as a device does. "puback"
 * counts it when the broker's PUBACK came, which says no more than that the broker has it in memory.
 */
import { connect, type Socket } from "node:net";
import mqttPacket, { type Packet } from "mqtt-packet";
import { systemClock } from "../../host/io/clock.ts";
import type { Dispose } from "../../host/io/seams.ts";
import { decodeMessage, encodeMessage } from "../../protocols/message.ts";
import type { Message } from "../../protocols/messages.generated.ts";
import { deviceTopic } from "../../protocols/topic.ts";
import { helloOf, type LoadContent, PacketTape } from "./load-messages.ts";

export type Counting = "durable" | "puback";

export interface LoadDeviceOptions extends LoadContent {
  readonly port: number;
  readonly site: string;
  readonly id: string;
  readonly window: number;
  readonly counting: Counting;
  readonly onDone: () => void;
  readonly onFailed: (error: Error) => void;
}

const MESSAGE_IDS = 65_535;
const HELLO_ID = MESSAGE_IDS;
/** In a site of several gateways nobody may serve the device yet. */
const HELLO_MS = 500;

export class LoadDevice {
  readonly #options: LoadDeviceOptions;
  readonly #socket: Socket;
  readonly #parser = mqttPacket.parser({ protocolVersion: 4 });
  readonly #up: string;
  readonly #tape: PacketTape;
  #stopHello: Dispose = () => undefined;
  #sent = 0;
  #counted = 0;
  #running = false;
  #ready: () => void = () => {};
  resent = 0;
  pubacks = 0;

  constructor(options: LoadDeviceOptions) {
    this.#options = options;
    this.#up = deviceTopic(options.site, options.id, "up");
    this.#tape = new PacketTape(options, (payload, index) =>
      this.#publish(payload, (index % (MESSAGE_IDS - 1)) + 1),
    );
    this.#socket = connect({ port: options.port, host: "127.0.0.1", noDelay: true });
    this.#socket.on("error", options.onFailed);
    this.#parser.on("packet", (packet) => this.#packet(packet));
    this.#parser.on("error", options.onFailed);
  }

  get checksum(): number {
    return this.#tape.checksum;
  }

  /** Resolves when the session is open: by welcome, or by the PUBACK of the same hello. */
  open(): Promise<void> {
    const { id, site } = this.#options;
    const opened = new Promise<void>((resolve) => {
      this.#ready = () => {
        this.#stopHello();
        resolve();
      };
    });
    this.#socket.on("data", (bytes: Buffer) => {
      this.#parser.parse(bytes);
      if (this.#running) this.#pump();
    });
    this.#send({
      cmd: "connect",
      protocolId: "MQTT",
      protocolVersion: 4,
      clientId: id,
      clean: true,
      keepalive: 0,
    });
    this.#send({
      cmd: "subscribe",
      messageId: HELLO_ID,
      subscriptions: [{ topic: deviceTopic(site, id, "down"), qos: 0 }],
    } as unknown as Packet);
    this.#hello();
    return opened;
  }

  #hello(): void {
    this.#socket.write(this.#publish(encodeMessage(helloOf(this.#options.boot)), HELLO_ID));
    this.#stopHello = systemClock().alarm(HELLO_MS, () => this.#hello());
  }

  start(): void {
    this.#running = true;
    this.#pump();
  }

  close(): void {
    this.#stopHello();
    this.#socket.destroy();
  }

  #pump(): void {
    const { messages, window } = this.#options;
    const until = Math.min(messages, this.#counted + window);
    if (until <= this.#sent) return;
    this.#socket.write(this.#tape.slice(this.#sent, until));
    this.#sent = until;
  }

  #packet(packet: Packet): void {
    const { counting } = this.#options;
    if (packet.cmd === "puback") {
      if (packet.messageId === HELLO_ID && !this.#running) {
        if (counting === "puback") this.#ready();
        return;
      }
      this.pubacks += 1;
      if (counting === "puback") this.#count(this.#counted + 1);
    } else if (packet.cmd === "publish" && counting === "durable") {
      const decoded = decodeMessage(packet.payload as Buffer);
      if (decoded.ok) this.#message(decoded.message);
    }
  }

  #message(message: Message): void {
    const { boot, onFailed, id } = this.#options;
    if (message.kind === "welcome") {
      if (message.code !== 0) onFailed(new Error(`${id} was refused with code ${message.code}.`));
      if (message.window < this.#options.window) {
        onFailed(new Error(`The gateway gives a window of ${message.window}, not ${this.#options.window}.`));
      }
      this.#ready();
    }
    if (message.kind !== "durableAck" || message.boot !== boot) return;
    this.#count(message.seq);
    if (message.resend !== true) return;
    this.resent += this.#sent - this.#counted;
    this.#sent = this.#counted;
  }

  #count(counted: number): void {
    if (counted <= this.#counted) return;
    this.#counted = counted;
    if (counted === this.#options.messages) this.#options.onDone();
  }

  #publish(payload: Uint8Array, messageId: number): Buffer {
    return mqttPacket.generate({
      cmd: "publish",
      topic: this.#up,
      payload: Buffer.from(payload),
      qos: 1,
      messageId,
      dup: false,
      retain: false,
    });
  }

  #send(packet: Packet): void {
    this.#socket.write(mqttPacket.generate(packet));
  }
}

/**
 * A virtual board, the shipped firmware and an app, on a simulated site: its link to the gateway's broker
 * or serial port, and its resets.
 */
import { type BoardImage, VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { deviceTopic } from "../../../protocols/topic.ts";
import type { SimulatedClient } from "../broker.ts";
import type { SimulatedLine } from "../serial.ts";
import type { BoardLedger } from "./board-ledger.ts";
import { MqttDevice, type MqttDeviceOptions } from "./mqtt-device.ts";
import type { SimulatedGateway } from "./simulated-gateway.ts";
import type { SiteBoard, SiteBoardOptions } from "./site-board.ts";

/** MQTT's own reconnecting, with some spread. */
const RECONNECT_MS = 500;

export interface SimulatedBoardOptions extends SiteBoardOptions {
  readonly system: WebAssembly.Module;
  readonly image: BoardImage;
  readonly line: SimulatedLine | undefined;
  readonly gateway: SimulatedGateway;
  /** Where the nodes have brokers of their own, these and the nodes that the board can reach. */
  readonly route?: Pick<MqttDeviceOptions, "brokers" | "nodes"> | undefined;
}

export class SimulatedBoard implements SiteBoard {
  readonly id: string;
  readonly ledger: BoardLedger;
  readonly line: SimulatedLine | undefined;
  readonly mqtt: MqttDevice | undefined;
  readonly #options: SimulatedBoardOptions;
  readonly #board: VirtualBoard;
  #client: SimulatedClient | undefined;
  #isCutOff = false;
  readonly #written: number[] = [];

  constructor(options: SimulatedBoardOptions) {
    const { id, system, image, clock, random, ledger, line } = options;
    this.ledger = ledger;
    this.line = line;
    this.id = id;
    this.#options = options;
    const sensor = random.fork("sensor");
    this.#board = new VirtualBoard({
      ...{ id, system, image, clock, random: () => random.u32() },
      ...(options.circuit && { circuit: options.circuit() }),
      analog: () => sensor.unit(),
      link: { kind: line === undefined ? "message" : "stream", send: (bytes) => this.#send(bytes) },
    });
    line?.onData((bytes) => {
      if (this.#board.isPowered) ledger.stream("received", bytes);
      this.#board.receive(bytes);
    });
    const { route, gateway } = options;
    if (route !== undefined && line === undefined)
      this.mqtt = new MqttDevice({
        ...route,
        id,
        clock,
        random,
        topic: deviceTopic(gateway.site, id, "down"),
        availability: deviceTopic(gateway.site, id, "availability"),
        onUp: () => this.#board.setLink(true),
        onDown: () => this.#board.setLink(false),
        onMessage: (payload) => {
          if (this.#board.isPowered) ledger.received(payload);
          this.#board.receive(payload);
        },
      });
    // A UART is always up: nothing tells it whether anybody listens.
    if (line !== undefined) this.#board.setLink(true);
  }

  start(): void {
    this.#board.powerOn();
    this.connect();
  }

  #send(bytes: Uint8Array): boolean {
    if (this.line !== undefined) {
      // The firmware writes a frame in many small pieces, each of which would cost the world two alarms.
      if (this.#written.length === 0) queueMicrotask(() => this.#flush());
      this.#written.push(...bytes);
      this.ledger.stream("sent", bytes);
      return true;
    }
    const topic = deviceTopic(this.#options.gateway.site, this.id, "up");
    if (this.#client === undefined && this.mqtt?.publish(topic, bytes) !== true) return false;
    this.ledger.sent(bytes);
    this.#client?.publish(topic, bytes, { qos: 1 });
    return true;
  }

  /** What the line has no room for is lost, and sent again by the link. */
  #flush(): void {
    this.line?.send(Uint8Array.from(this.#written.splice(0)));
  }

  /** Now, when there is somebody to connect to, or as soon as there is. */
  connect(): void {
    const { clock, random } = this.#options;
    if (this.#client !== undefined || this.#isCutOff || this.line !== undefined) return;
    if (this.mqtt !== undefined) return this.mqtt.connect();
    clock.alarm(RECONNECT_MS * (0.2 + random.unit()), () => {
      const { broker, site } = this.#options.gateway;
      if (this.#client !== undefined || this.#isCutOff || broker === undefined) return;
      const client = broker.connect({ clientId: this.id });
      this.#client = client;
      void client.subscribe(deviceTopic(site, this.id, "down"), ({ payload }) => {
        if (client !== this.#client) return;
        this.ledger.received(payload);
        this.#board.receive(payload);
      });
      this.#board.setLink(true);
    });
  }

  /** Its connection is gone. */
  disconnect(): void {
    this.mqtt?.disconnect();
    const client = this.#client;
    this.#client = undefined;
    if (client === undefined) return;
    void client.close();
    this.#board.setLink(false);
  }

  cutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff;
    if (isCutOff) this.line?.unplug();
    else this.line?.plug();
    if (isCutOff) this.disconnect();
    else this.connect();
  }

  reset(): void {
    this.#keepNumbers();
    this.disconnect();
    this.ledger.restarted();
    this.#board.reset("watchdog");
    this.connect();
  }

  powerCut(offMs: number): void {
    this.#keepNumbers();
    this.disconnect();
    this.ledger.restarted();
    this.#board.powerCut();
    this.#options.clock.alarm(offMs, () => {
      this.#board.powerOn();
      this.connect();
    });
  }

  stopApp(): void {
    if (this.#board.isPowered) this.#board.pauseApp();
    this.#keepNumbers();
  }

  get isDrained(): boolean {
    const { messagesHeld, sessionOpen, hasBacklog } = this.#board.figures();
    return this.#board.isPowered && sessionOpen && messagesHeld === 0 && !hasBacklog;
  }
  get failure(): string | undefined {
    return this.#board.figures().traps > 0 ? "its app trapped" : undefined;
  }

  #keepNumbers(): void {
    const { boot, nextSequence } = this.#board.figures();
    this.ledger.numbered({ boot, seq: nextSequence - 1 });
  }
}

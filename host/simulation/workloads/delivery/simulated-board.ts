/**
 * A virtual board, the shipped firmware and an app, on a simulated site: its link to the gateway's broker
 * or serial port, and its resets.
 */
import { type BoardImage, VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import { deviceTopic } from "../../../../protocols/topic.ts";
import type { SimulatedClient } from "../../machine/broker.ts";
import type { SimulatedLine } from "../../machine/serial.ts";
import type { DeviceOptions } from "../../tools/site/device-types.ts";
import type { Surroundings } from "../../tools/site/surroundings.ts";
import type { BoardLedger } from "./board-ledger.ts";
import { DeviceClient } from "./device-client.ts";
import type { LossyPath } from "./lossy-path.ts";
import type { SiteBoard, SiteBoardOptions } from "./site-board.ts";

/** A board takes about this long to connect to an external broker. */
const RECONNECT_MS = 500;

export interface SimulatedBoardOptions extends SiteBoardOptions {
  readonly system: WebAssembly.Module;
  readonly image: BoardImage;
  readonly line: SimulatedLine | undefined;
  readonly site: Surroundings;
  readonly route: DeviceOptions;
  /** The way to a node's own broker. An external broker loses messages by itself. */
  readonly path: LossyPath;
}

export class SimulatedBoard implements SiteBoard {
  readonly id: string;
  readonly ledger: BoardLedger;
  readonly line: SimulatedLine | undefined;
  readonly mqtt: DeviceClient | undefined;
  readonly #options: SimulatedBoardOptions;
  readonly #board: VirtualBoard;
  #client: SimulatedClient | undefined;
  #isCutOff = false;
  readonly #written: number[] = [];

  constructor(options: SimulatedBoardOptions) {
    const { id, system, image, clock, random, ledger, line, site, route } = options;
    this.ledger = ledger;
    this.line = line;
    this.id = id;
    this.#options = options;
    const sensor = random.fork("sensor");
    this.#board = new VirtualBoard({
      id,
      system,
      image,
      clock,
      random: random.u32,
      ...(options.circuit && { circuit: options.circuit() }),
      analog: () => sensor.unit(),
      link: { kind: line === undefined ? "message" : "stream", send: (bytes) => this.#send(bytes) },
    });
    line?.onData((bytes) => {
      if (this.#board.isPowered) ledger.stream("received", bytes);
      this.#board.receive(bytes);
    });
    if (line === undefined && site.externalBroker === undefined)
      this.mqtt = new DeviceClient(site, id, {
        ...route,
        subscribe: deviceTopic(site.name, id, "down"),
        availability: {
          topic: deviceTopic(site.name, id, "availability"),
          online: "online",
          offline: "offline",
        },
        onConnect: () => this.#board.setLink(true),
        onDisconnect: () => this.#board.setLink(false),
        onMessage: (_topic, payload) => this.#carry(payload, (copy) => this.#receive(copy)),
      });
    // A UART is always up: nothing tells it whether anybody listens.
    if (line !== undefined) this.#board.setLink(true);
  }

  start(): void {
    this.#board.powerOn();
    this.#connect();
  }

  #send(bytes: Uint8Array): boolean {
    if (this.line !== undefined) {
      // The firmware writes a frame in many small pieces, each of which would cost the world two alarms.
      if (this.#written.length === 0) queueMicrotask(() => this.#flush());
      this.#written.push(...bytes);
      this.ledger.stream("sent", bytes);
      return true;
    }
    const topic = deviceTopic(this.#options.site.name, this.id, "up");
    if (this.#client === undefined && this.mqtt?.connectedTo === undefined) return false;
    this.ledger.sent(bytes);
    if (this.#client !== undefined) this.#client.publish(topic, bytes, { qos: 1 });
    else this.#carry(bytes, (copy) => this.mqtt?.send(topic, copy));
    return true;
  }

  /** A message that is under way is lost with its connection. */
  #carry(bytes: Uint8Array, deliver: (copy: Uint8Array) => void): void {
    const copy = new Uint8Array(bytes);
    const attempts = this.mqtt?.attempts;
    this.#options.path.carry(() => {
      if (this.mqtt?.connectedTo !== undefined && this.mqtt.attempts === attempts) deliver(copy);
    });
  }

  #receive(payload: Uint8Array): void {
    if (this.#board.isPowered) this.ledger.received(payload);
    this.#board.receive(payload);
  }

  /** What the line has no room for is lost, and sent again by the link. */
  #flush(): void {
    this.line?.send(Uint8Array.from(this.#written.splice(0)));
  }

  #connect(): void {
    const { clock, random } = this.#options;
    if (this.#client !== undefined || this.#isCutOff || this.line !== undefined) return;
    if (this.mqtt !== undefined) return this.mqtt.connect();
    clock.alarm(RECONNECT_MS * (0.2 + random.unit()), () => {
      const { externalBroker: broker, name: site } = this.#options.site;
      if (this.#client !== undefined || this.#isCutOff || broker === undefined) return;
      const client = broker.connect({ clientId: this.id });
      this.#client = client;
      void client.subscribe(deviceTopic(site, this.id, "down"), ({ payload }) => {
        if (client === this.#client) this.#receive(payload);
      });
      this.#board.setLink(true);
    });
  }

  #disconnect(): void {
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
    if (isCutOff) this.#disconnect();
    else this.#connect();
  }

  reset(): void {
    this.#keepNumbers();
    this.#disconnect();
    this.ledger.restarted();
    this.#board.reset("watchdog");
    this.#connect();
  }

  powerCut(offMs: number): void {
    this.#keepNumbers();
    this.#disconnect();
    this.ledger.restarted();
    this.#board.powerCut();
    this.#options.clock.alarm(offMs, () => {
      this.#board.powerOn();
      this.#connect();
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

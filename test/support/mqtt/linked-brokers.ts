/** Three linked brokers in one process, on a clock that the test moves and cables that it cuts. */
import { EventEmitter } from "node:events";
import type { IConnectPacket } from "mqtt-packet";
import type { EmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { Mesh } from "../../../host/broker/mesh/mesh.ts";
import { TICK_MS } from "../../../host/broker/mesh/wire.ts";
import type { ByteStream, Dispose } from "../../../host/io/seams.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { settle } from "../manual-clock.ts";
import { quietLogger, RecordingMeter } from "../quiet.ts";
import { openTestBroker, RawClient } from "./mqtt-raw.ts";

export const BOXES = ["a", "b", "c"] as const;
export type BoxName = (typeof BOXES)[number];

interface Box {
  readonly broker: EmbeddedBroker<string>;
  readonly mesh: Mesh;
  readonly disk: SimulatedDisk;
  readonly meter: RecordingMeter;
}

export class LinkedBrokers {
  readonly clock = new SimulatedClock();
  readonly boxes = {} as Record<BoxName, Box>;
  /** Directions, such as "ab", in which bytes vanish without a word. */
  readonly cuts = new Set<string>();
  /** What went in each direction. */
  readonly traffic: Record<string, string> = {};
  readonly #random = seededRandom(1);

  static async open(): Promise<LinkedBrokers> {
    const site = new LinkedBrokers();
    for (const box of BOXES) await site.#start(box, new SimulatedDisk({ random: site.#random }));
    await site.pass(2 * TICK_MS);
    return site;
  }

  async join(box: BoxName, clientId: string, options: Partial<IConnectPacket> = {}): Promise<RawClient> {
    const client = await RawClient.join(this.boxes[box].broker.port, { clientId, ...options });
    await client.next("connack");
    return client;
  }

  async subscriber(box: BoxName, filter: string): Promise<RawClient> {
    const client = await this.join(box, `app-${this.#random.u32()}`);
    await client.subscribe(filter, { qos: 1 });
    return client;
  }

  /** What a new subscriber gets at each box. */
  retained(filter: string): Promise<string[][]> {
    return Promise.all(BOXES.map(async (box) => (await (await this.subscriber(box, filter)).heard()).sort()));
  }

  isolate(box: BoxName): void {
    for (const other of BOXES) this.cuts.add(box + other).add(other + box);
  }

  /** Waits until broken connections are noticed and made anew. */
  async heal(): Promise<void> {
    this.cuts.clear();
    await this.pass(6000);
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += TICK_MS) {
      await this.clock.advance(TICK_MS);
      await settle();
    }
  }

  async powerCut(box: BoxName): Promise<void> {
    const { disk, broker } = this.boxes[box];
    disk.powerCut();
    await broker.close().catch(() => undefined);
    await this.#start(box, disk);
  }

  async close(): Promise<void> {
    for (const box of BOXES) await this.boxes[box].broker.close().catch(() => undefined);
  }

  async #start(box: BoxName, disk: SimulatedDisk): Promise<void> {
    const { clock } = this;
    const meter = new RecordingMeter();
    const storage = { disk, folder: "broker", segmentBytes: 512 * 1024, onFatal: () => undefined };
    const broker = await openTestBroker({ clock, meter, storage });
    const mesh = new Mesh(broker, {
      ...{ box, clock, meter, logger: quietLogger, random: this.#random },
      others: () => BOXES.filter((other) => other !== box),
      connect: async (to) => {
        if (this.cuts.has(box + to) || this.cuts.has(to + box)) throw new Error("cut");
        const [near, far] = [new EventEmitter(), new EventEmitter()];
        this.boxes[to as BoxName].mesh.accept(this.#end(to + box, far, near));
        return this.#end(box + to, near, far);
      },
      url: () => `mqtt://127.0.0.1:${broker.port}`,
      urlsTopic: "tardi/home/bridge/brokers",
      isUrgent: (topic) => topic.endsWith("/urgent"),
    });
    this.boxes[box] = { broker, mesh, disk, meter };
    broker.begin();
  }

  #end(direction: string, own: EventEmitter, other: EventEmitter): ByteStream {
    let isBroken = false;
    const send = (event: string, bytes?: Uint8Array): boolean => {
      isBroken ||= this.cuts.has(direction);
      if (isBroken) return true;
      this.traffic[direction] += Buffer.from(bytes ?? []).toString("latin1");
      queueMicrotask(() => other.emit(event, bytes));
      return true;
    };
    const on = <T>(event: string, listener: (value: T) => void): Dispose => {
      own.on(event, listener);
      return () => own.off(event, listener);
    };
    return {
      write: (bytes) => send("data", bytes),
      close: () => send("close"),
      onData: (listener) => on("data", listener),
      onDrain: (listener) => on("drain", listener),
      onClose: (listener) => on("close", listener),
    };
  }
}

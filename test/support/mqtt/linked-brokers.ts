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

export const NODES = ["a", "b", "c"] as const;
export type NodeName = (typeof NODES)[number];

interface Node {
  readonly broker: EmbeddedBroker<string>;
  readonly mesh: Mesh;
  readonly disk: SimulatedDisk;
  readonly meter: RecordingMeter;
}

export class LinkedBrokers {
  readonly clock = new SimulatedClock();
  readonly boxes = {} as Record<NodeName, Node>;
  /** Directions, such as "ab", in which bytes vanish without a word. */
  readonly cuts = new Set<string>();
  /** What went in each direction. */
  readonly traffic: Record<string, string> = {};
  readonly #random = seededRandom(1);

  static async open(): Promise<LinkedBrokers> {
    const site = new LinkedBrokers();
    for (const node of NODES) await site.#start(node, new SimulatedDisk({ random: site.#random }));
    await site.pass(2 * TICK_MS);
    return site;
  }

  async join(node: NodeName, clientId: string, options: Partial<IConnectPacket> = {}): Promise<RawClient> {
    const client = await RawClient.join(this.boxes[node].broker.port, { clientId, ...options });
    await client.next("connack");
    return client;
  }

  async subscriber(node: NodeName, filter: string): Promise<RawClient> {
    const client = await this.join(node, `app-${this.#random.u32()}`);
    await client.subscribe(filter, { qos: 1 });
    return client;
  }

  /** What a new subscriber gets at each node. */
  retained(filter: string): Promise<string[][]> {
    return Promise.all(
      NODES.map(async (node) => (await (await this.subscriber(node, filter)).heard()).sort()),
    );
  }

  isolate(node: NodeName): void {
    for (const other of NODES) this.cuts.add(node + other).add(other + node);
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

  async powerCut(node: NodeName): Promise<void> {
    const { disk, broker } = this.boxes[node];
    disk.powerCut();
    await broker.close().catch(() => undefined);
    await this.#start(node, disk);
  }

  async close(): Promise<void> {
    for (const node of NODES) await this.boxes[node].broker.close().catch(() => undefined);
  }

  async #start(node: NodeName, disk: SimulatedDisk): Promise<void> {
    const { clock } = this;
    const meter = new RecordingMeter();
    const storage = { disk, folder: "broker", segmentBytes: 512 * 1024, onFatal: () => undefined };
    const broker = await openTestBroker({ clock, meter, storage });
    const mesh = new Mesh(broker, {
      ...{ node, clock, meter, logger: quietLogger, random: this.#random },
      others: () => NODES.filter((other) => other !== node),
      connect: async (to) => {
        if (this.cuts.has(node + to) || this.cuts.has(to + node)) throw new Error("cut");
        const [near, far] = [new EventEmitter(), new EventEmitter()];
        this.boxes[to as NodeName].mesh.accept(this.#end(to + node, far, near));
        return this.#end(node + to, near, far);
      },
      url: () => `mqtt://127.0.0.1:${broker.port}`,
      urlsTopic: "tardi/home/bridge/brokers",
      isUrgent: (topic) => topic.endsWith("/urgent"),
    });
    this.boxes[node] = { broker, mesh, disk, meter };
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

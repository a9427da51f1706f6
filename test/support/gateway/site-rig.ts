/** Gateways of one site that copy each other's logs, each on a disk of its own, in virtual time. */

import type { PeerTransport } from "../../../host/cluster/transport/peer-transport.ts";
import { loadBuiltIns } from "../../../host/gateway/assembly/feature-list.ts";
import { type Gateway, openGateway } from "../../../host/gateway/assembly/gateway.ts";
import type { GatewayLimits, GatewayOptions } from "../../../host/gateway/assembly/options.ts";
import type { CopiesOptions } from "../../../host/gateway/data/copies/copies.ts";
import type { Broker } from "../../../host/io/seams.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { PeerNetwork } from "../../../host/simulation/machine/peer-network.ts";
import { SiteReceiver } from "../../../host/simulation/workloads/delivery/site-receiver.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import type { StateStore } from "../../../host/store/state-store.ts";
import { quietLogger, RecordingMeter } from "../quiet.ts";
import { GatewayWorld, SITE } from "./gateway-world.ts";
import { Office } from "./office.ts";
import { ShareTable } from "./share-table.ts";

await loadBuiltIns();

export interface Node {
  readonly name: string;
  readonly number: number;
  disk: SimulatedDisk;
  state: StateStore;
  gateway: Gateway | undefined;
  life: number;
}

export class SiteRig {
  readonly world: GatewayWorld;
  readonly table = new ShareTable();
  readonly network: PeerNetwork;
  /** Who forwards for the site, and to whom. */
  office = new Office();
  readonly receiver: SiteReceiver;
  /** False: nothing that is sent there arrives. */
  isReceiverUp = true;
  readonly boxes: readonly Node[];
  /** For the gateways that are opened from now on. */
  copies: Pick<CopiesOptions, "catchUpBytesPerSecond"> = {};
  segmentBytes = 64 * 1024;
  /** Further options of the gateways that are opened from now on. */
  more: (name: string) => Partial<GatewayOptions> = () => ({});
  onPublish: (node: Node, topic: string, payload: Uint8Array | string) => void = () => undefined;
  /** What ended gateways that were not killed. */
  readonly fatal: Error[] = [];

  readonly #limits: Partial<GatewayLimits>;

  constructor(seed: number, names: readonly string[], limits: Partial<GatewayLimits> = {}) {
    this.#limits = limits;
    this.world = new GatewayWorld(seed, { isPure: true });
    const { clock, random } = this.world;
    this.network = new PeerNetwork({ clock, random: random.fork("network") });
    this.receiver = new SiteReceiver(clock, random.fork("receiver"));
    this.boxes = names.map((name, index) => ({
      ...{ name, number: index + 1, disk: this.#newDisk(name), state: memoryState() },
      ...{ gateway: undefined, life: 0 },
    }));
  }

  #newDisk(name: string): SimulatedDisk {
    const { clock, random } = this.world;
    return new SimulatedDisk({ random: random.fork(`disk of ${name}`), clock, syncMs: 1 });
  }

  node(name: string): Node {
    const node = this.boxes.find((one) => one.name === name);
    if (node === undefined) throw new RangeError(name);
    return node;
  }

  /** `isAlone`: as a gateway without a site, that forwards for itself. */
  async open(name: string, { isAlone = false } = {}): Promise<Gateway> {
    const node = this.node(name);
    node.life += 1;
    const { clock, random } = this.world;
    const { life } = node;
    const peers = this.network.transport(node.number, (call) => call());
    // What a dead process would still say is not heard.
    const send = (to: number, message: Uint8Array): boolean => node.life === life && peers.send(to, message);
    const transport = { ...peers, send };
    const broker = withPublish(this.world.broker, (topic, payload, options) => {
      // A killed gateway's timers still run, so it would acknowledge messages once it found itself alone.
      if (node.life !== life) return;
      this.onPublish(node, topic, payload);
      this.world.broker.publish(topic, payload, options);
    });
    const gateway = await this.world.settle(
      openGateway({
        ...{
          site: SITE,
          disk: node.disk.mount(),
          clock,
          random: random.fork(`${name} ${node.life}`),
          broker,
        },
        ...{ state: node.state, meter: new RecordingMeter(), logger: quietLogger },
        ...{
          limits: this.#limits,
          log: { segmentBytes: this.segmentBytes },
          share: this.table.shareOf(name),
        },
        onFatal: (error) => {
          if (node.life === life) this.fatal.push(error);
        },
        ...(isAlone ? { forwarder: this.#forwarder(node, life) } : this.#sitePart(name, life, transport)),
        ...this.more(name),
      }),
    );
    node.gateway = gateway;
    return gateway;
  }

  #forwarder(node: Node, life: number): NonNullable<GatewayOptions["forwarder"]> {
    return {
      target: "receiver",
      link: (store) => this.receiver.link(store, () => node.life === life && this.isReceiverUp),
    };
  }

  #sitePart(
    name: string,
    life: number,
    transport: PeerTransport,
  ): Pick<GatewayOptions, "forwarder" | "copies"> {
    const node = this.node(name);
    return {
      forwarder: {
        ...this.#forwarder(node, life),
        // Of a dead process nobody hears.
        elect: (signal) =>
          node.life === life ? this.office.elect(name, signal) : new Promise(() => undefined),
        reach: async () => {
          if (!this.office.isAble(name)) throw new Error("There is no majority.");
        },
      },
      copies: {
        ...{ gateway: name, transport, ...this.copies },
        slot: () => node.number,
        peers: () => this.boxes.map(({ number }) => number).filter((number) => number !== node.number),
      },
    };
  }

  /** Its power goes; with `isDiskLost` its disk, too. */
  async kill(name: string, { isDiskLost = false } = {}): Promise<void> {
    const node = this.node(name);
    node.life += 1;
    this.table.forget(name);
    this.office.end(name, { isDead: true });
    await this.network.transport(node.number, () => undefined).close();
    node.disk.powerCut();
    if (isDiskLost) node.disk = this.#newDisk(`${name} ${node.life}`);
    node.state = memoryState();
    node.gateway = undefined;
  }

  /** It ends in order, and keeps its state. */
  async stop(name: string): Promise<void> {
    const node = this.node(name);
    if (node.gateway !== undefined) await this.world.settle(node.gateway.close());
    const { state } = node;
    await this.kill(name);
    node.state = state;
  }

  async close(): Promise<void> {
    for (const { gateway } of this.boxes) if (gateway !== undefined) await this.world.settle(gateway.close());
  }

  /** Values of a device's metric, as a gateway has them. */
  values(name: string, device: string, metric = "temperature"): readonly (readonly [number, number])[] {
    const { gateway } = this.node(name);
    const query = { device, metric, fromMs: 0, toMs: 8e15, limit: 10_000, resolution: "raw" } as const;
    const points = gateway?.device(device) === undefined ? [] : gateway.history(query);
    return points.map(({ timeMs, value }) => [timeMs, value] as const);
  }
}

function withPublish(broker: Broker, publish: Broker["publish"]): Broker {
  return new Proxy(broker, {
    get: (target, key) => {
      const value = key === "publish" ? publish : Reflect.get(target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

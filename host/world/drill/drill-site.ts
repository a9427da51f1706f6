/**
 * The site of the drill, in virtual time: three gateways that copy their logs and forward, five boards at
 * their broker, a radio sensor behind a plugin, and one that sleeps. All of the gateway is the real code;
 * what stands behind its seams is simulated.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Core } from "../../core/core.ts";
import { every } from "../../gateway/every.ts";
import type { AlertSettings } from "../../gateway/features/alerts/settings.ts";
import { type Gateway, type GatewayOptions, openGateway } from "../../gateway/gateway.ts";
import { PlainSource } from "../../gateway/links/plain/plain-source.ts";
import { pluginDecoder } from "../../gateway/links/plain/plugin-decoder.ts";
import type { ProxySource } from "../../gateway/links/proxy-port.ts";
import type { MachineResources } from "../../gateway/machine.ts";
import type { Clock, PluginCall } from "../../io/seams.ts";
import { memoryState } from "../../store/memory-state.ts";
import { SimulatedBroker, type SimulatedClient } from "../broker.ts";
import { SimulatedClock } from "../clock.ts";
import { SimulatedDisk } from "../disk.ts";
import { PeerNetwork } from "../peer-network.ts";
import { type SeededRandom, seededRandom } from "../random.ts";
import { Office } from "../site/office.ts";
import { ShareTable } from "../site/share-table.ts";
import { SiteReceiver } from "../site/site-receiver.ts";
import { SkewedClock } from "../skewed-clock.ts";
import { DRILL_SITE, DrillBoard, type DrillBoardParts } from "./drill-board.ts";
import { SimulatedSiteStore } from "./site-store.ts";

export const BOXES = ["attic", "barn", "cellar"] as const;
export const BOARDS = ["freezer", "fridge", "shelf-1", "shelf-2", "shelf-3"] as const;
export type BoxName = (typeof BOXES)[number];
const SERVED = [...BOARDS, "radio-gate", "radio-field", "bridge"];
const LEASE_MS = 10_000;
const nothing = (): void => undefined;
const LOGGER = { debug: nothing, info: nothing, warn: nothing, error: nothing };
const METER = { count: nothing, gauge: nothing, duration: nothing };
/** A Raspberry Pi at ease. */
const AT_EASE: MachineResources = {
  ...{ diskFreeBytes: 20e9, diskBytes: 32e9, memoryFreeBytes: 6e8, memoryBytes: 1e9, residentBytes: 1e8 },
  ...{ processShare: 0.03, eventLoopDelayMs: 2, openFiles: 40, openFilesMax: 1024 },
};

export interface DrillSiteOptions extends Pick<DrillBoardParts, "system" | "image"> {
  readonly seed: number;
  readonly core: Core;
  /** For one life of a box, whose clock ends with it. */
  readonly settings: (box: BoxName, clock: Clock) => Partial<AlertSettings>;
  readonly onOpen?: (box: BoxName, gateway: Gateway, clock: Clock) => void;
  /** Resolves when the node learns that it has been removed. */
  readonly removed?: (box: BoxName) => Promise<void> | undefined;
  /** A further source of third-party devices, for one life of a box. */
  readonly source?: (box: BoxName) => ProxySource;
  /** The ids of that source's devices. */
  readonly sourceDevices?: readonly string[];
  /** Of every box. */
  readonly rollouts?: Pick<GatewayOptions, "transactions" | "releases">;
}

export interface Box {
  readonly disk: SimulatedDisk;
  clock: SkewedClock;
  machine: MachineResources;
  reachesStore: boolean;
  gateway?: Gateway | undefined;
  client?: SimulatedClient;
}

export class DrillSite {
  readonly clock = new SimulatedClock({ isPure: true });
  readonly random: SeededRandom;
  readonly store: SimulatedSiteStore;
  readonly boxes: Readonly<Record<BoxName, Box>>;
  readonly boards: Readonly<Record<(typeof BOARDS)[number], DrillBoard>>;
  /** Paused, the broker that the site forwards to takes nothing. */
  readonly uplink = new SkewedClock(this.clock);
  readonly #options: DrillSiteOptions;
  readonly #broker = new SimulatedBroker();
  readonly #network: PeerNetwork;
  readonly #receiver: SiteReceiver;
  readonly #table = new ShareTable();
  readonly #offices = { alerts: new Office(), forwarder: new Office() };
  pluginLoops = false;

  constructor(options: DrillSiteOptions) {
    const [clock, random, broker] = [this.clock, seededRandom(options.seed), this.#broker];
    this.#options = options;
    this.random = random;
    this.store = new SimulatedSiteStore(clock, random.fork("store"));
    this.#network = new PeerNetwork({ clock, random: random.fork("network") });
    this.#receiver = new SiteReceiver(this.uplink, random.fork("receiver"));
    this.boxes = byName(BOXES, (name) => ({
      ...{ disk: new SimulatedDisk({ clock, random: random.fork(name) }), clock: new SkewedClock(clock) },
      ...{ machine: {}, reachesStore: true },
    }));
    this.boards = byName(
      BOARDS,
      (id) => new DrillBoard(id, { ...options, clock, broker, random: random.fork(id) }),
    );
    for (const office of Object.values(this.#offices))
      office.isAble = (name) => this.boxes[name as BoxName].reachesStore;
    every(30_000, clock, () => broker.publish("radio/gate", ""));
    every(3_600_000, clock, () => broker.publish("radio/field", ""));
    for (const name of BOXES) void this.start(name);
  }

  /** The gateways that run. */
  get gateways(): readonly Gateway[] {
    return BOXES.flatMap((name) => this.boxes[name].gateway ?? []);
  }

  async start(name: BoxName): Promise<void> {
    const box = this.boxes[name];
    box.clock = new SkewedClock(this.clock);
    box.client = this.#broker.connect({ clientId: "gateway" });
    const { clock, client: broker } = box;
    const { source } = this.#options;
    const runner = { call: (call: PluginCall) => this.#decode(call), close: async () => undefined };
    const plugin = {
      runner,
      family: "radio",
      filters: ["radio/+"],
      publish: [],
      core: this.#options.core,
      clock,
      meter: METER,
    };
    box.gateway = await openGateway({
      ...{ site: DRILL_SITE, clock, broker, logger: LOGGER, meter: METER, ...this.#sharedParts(name) },
      ...{ disk: box.disk.mount(), state: memoryState(), log: { segmentBytes: 256 * 1024 } },
      random: this.random.fork(`${name} at ${this.clock.monotonicMs()}`),
      machine: () => ({ ...AT_EASE, ...box.machine }),
      ...this.#options.rollouts,
      sources: [new PlainSource([pluginDecoder(plugin)]), ...(source ? [source(name)] : [])],
    });
    this.#options.onOpen?.(name, box.gateway, clock);
    await this.#deal();
  }

  kill(name: BoxName): void {
    const box = this.boxes[name];
    box.gateway = undefined;
    box.clock.end();
    box.clock = new SkewedClock(this.clock);
    box.disk.powerCut();
    void box.client?.close();
    void this.#network.transport(BOXES.indexOf(name) + 1, nothing).close();
    this.#table.forget(name);
    for (const office of Object.values(this.#offices)) office.end(name, { isDead: true });
    this.clock.alarm(LEASE_MS, () => void this.#deal());
  }

  setStore(name: BoxName, isReached: boolean): void {
    this.boxes[name].reachesStore = isReached;
    for (const office of Object.values(this.#offices)) isReached ? office.look() : office.end(name);
  }

  /** Partitions a node from the other nodes and from the store, or heals every partition. */
  setPartitioned(name: BoxName, isPartitioned: boolean): void {
    const number = BOXES.indexOf(name) + 1;
    this.#network.heal();
    for (const other of isPartitioned ? [1, 2, 3] : []) {
      this.#network.cut(number, other);
      this.#network.cut(other, number);
    }
    this.setStore(name, !isPartitioned);
  }

  setBroker(isUp: boolean): void {
    for (const name of BOXES) this.boxes[name].client?.setUp(isUp);
    for (const id of BOARDS) this.boards[id].setNetwork(isUp);
  }

  #sharedParts(name: BoxName): Pick<GatewayOptions, "share" | "copies" | "forwarder" | "alerts"> {
    const [box, number] = [this.boxes[name], BOXES.indexOf(name) + 1];
    const { clock } = box;
    const isAlive = (): boolean => box.clock === clock;
    const elect = (office: Office) => (signal: AbortSignal) =>
      isAlive() ? office.elect(name, signal) : new Promise<never>(nothing);
    const settings = this.#options.settings(name, clock);
    const peers = [1, 2, 3].filter((other) => other !== number);
    return {
      share: this.#table.shareOf(name),
      copies: {
        gateway: name,
        transport: this.#network.transport(number, (call) => clock.run(call)),
        peers: () => peers,
      },
      forwarder: {
        ...{ target: "mqtt://cloud", elect: elect(this.#offices.forwarder), reach: async () => undefined },
        link: (store) => this.#receiver.link(store, isAlive),
      },
      alerts: {
        settings: () => settings,
        site: {
          ...{
            gateway: name,
            elect: elect(this.#offices.alerts),
            store: this.store.client(clock, () => isAlive() && box.reachesStore),
          },
          removed: this.#options.removed?.(name),
          boxes: async () =>
            BOXES.map((one) =>
              this.#network.isCut(number, BOXES.indexOf(one) + 1) && one !== name
                ? { name: one, answers: false }
                : { name: one },
            ),
        },
      },
    };
  }

  /** Each device to its box, or to the next that runs. */
  async #deal(): Promise<void> {
    const runs = (name: BoxName): boolean => this.boxes[name].gateway !== undefined;
    const shares = Map.groupBy([...SERVED, ...(this.#options.sourceDevices ?? [])], (_, index) =>
      [...BOXES, ...BOXES].slice(index % BOXES.length).find(runs),
    );
    for (const [name, devices] of shares) if (name !== undefined) await this.#table.give(devices, name);
  }

  /** What the plugin's thread answers. */
  async #decode(call: PluginCall): Promise<unknown> {
    if (this.pluginLoops) throw new TardigradeError("PLUGIN_TIMEOUT", "it took more than 50 ms");
    if (call.kind !== "decode") return undefined;
    const readings = [{ metric: "humidity", unit: "%", value: 60 + Math.round(5 * this.random.unit()) }];
    return { device: call.topic.slice("radio/".length), readings, states: [] };
  }
}

function byName<Name extends string, T>(names: readonly Name[], make: (name: Name) => T): Record<Name, T> {
  return Object.fromEntries(names.map((name) => [name, make(name)])) as Record<Name, T>;
}

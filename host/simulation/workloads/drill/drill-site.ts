/**
 * The site of the drill has three nodes that forward, five boards, and two radio sensors behind a plugin.
 * They all use an external broker, because one of the faults is that this broker is gone.
 */
import { join } from "node:path";
import { packageRoot } from "../../../../boards/package-files.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { openCore } from "../../../core/core.ts";
import { readCoreBytes } from "../../../core/core-bytes.ts";
import type { Gateway, GatewayOptions } from "../../../gateway/assembly/options.ts";
import { PlainSource } from "../../../gateway/devices/plain/plain-source.ts";
import { pluginDecoder } from "../../../gateway/devices/plain/plugin-decoder.ts";
import type { PluginCall } from "../../../io/seams.ts";
import type { MachineResources } from "../../../model/service/machine.ts";
import { SimulatedBroker } from "../../machine/broker.ts";
import { loadApp } from "../../tools/site/devices/board.ts";
import type { NodeOptions, SimulatedNode } from "../../tools/site/node.ts";
import { SimulatedSite } from "../../tools/site/site.ts";
import type { World } from "../../tools/site/world.ts";
import { DrillBoard } from "./drill-board.ts";

export const NODES = ["attic", "barn", "cellar"] as const;
export const BOARDS = ["freezer", "fridge", "shelf-1", "shelf-2", "shelf-3"] as const;
/** The resources of an idle Raspberry Pi. */
export const IDLE: MachineResources = {
  diskFreeBytes: 20e9,
  diskBytes: 32e9,
  memoryFreeBytes: 6e8,
  memoryBytes: 1e9,
  residentBytes: 1e8,
  processShare: 0.03,
  eventLoopDelayMs: 2,
  openFiles: 40,
  openFilesMax: 1024,
};
const SETTINGS = {
  site: "drill",
  "forward.url": "mqtt://cloud",
  "alerts.receivers": [{ name: "pager", type: "webhook", url: "https://pager.invalid" }],
};

export class DrillSite extends SimulatedSite {
  declare readonly externalBroker: SimulatedBroker;
  /** It is filled by open(). */
  readonly boards = {} as Record<(typeof BOARDS)[number], DrillBoard>;
  pluginLoops = false;

  constructor(world: World, { set, adjust = (options) => options, ...more }: NodeOptions) {
    super(world, {
      ...more,
      nodes: NODES,
      externalBroker: new SimulatedBroker(),
      set: { ...SETTINGS, ...set },
      adjust: (options, node) => adjust(this.#withPlugin(options), node),
    });
    for (const node of this.nodes) node.resources = IDLE;
  }

  override async open(): Promise<this> {
    const { world, externalBroker } = this;
    const app = await world.clock.outside(() => loadApp(join(packageRoot(), "firmware/apps/drill/app.ts")));
    await super.open();
    for (const id of BOARDS) this.boards[id] = new DrillBoard(this, id, app);
    world.every("30s", () => externalBroker.publish("radio/gate", ""));
    world.every("1h", () => externalBroker.publish("radio/field", ""));
    return this;
  }

  /** The gateways of the nodes that run. */
  get gateways(): readonly Gateway[] {
    return this.nodes.flatMap(({ running }) => running?.gateway ?? []);
  }

  nodeNamed(name: (typeof NODES)[number]): SimulatedNode {
    return this.nodes[NODES.indexOf(name)] as SimulatedNode;
  }

  setBroker(isUp: boolean): void {
    for (const { process } of this.nodes) process.client?.setUp(isUp);
    for (const id of BOARDS) this.boards[id].setNetwork(isUp);
  }

  #withPlugin(options: GatewayOptions): GatewayOptions {
    const { clock, meter, sources = [] } = options;
    const runner = { call: (call: PluginCall) => this.#decode(call), close: async () => undefined };
    const plugin = { family: "radio", filters: ["radio/+"], publish: [] };
    const decoder = pluginDecoder({ ...plugin, runner, clock, meter, core: openCore(readCoreBytes()) });
    return { ...options, sources: [...sources, new PlainSource([decoder])] };
  }

  /** Takes the place of the plugin's thread, whose time limit would count real time. */
  async #decode(call: PluginCall): Promise<unknown> {
    if (this.pluginLoops) throw new TardigradeError("PLUGIN_TIMEOUT", "it took more than 50 ms");
    if (call.kind !== "decode") return undefined;
    const readings = [{ metric: "humidity", unit: "%", value: 60 + Math.round(5 * this.random.unit()) }];
    return { device: call.topic.slice("radio/".length), readings, states: [] };
  }
}

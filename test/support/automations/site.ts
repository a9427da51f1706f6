/** A simulated site with automations, a phone for its alerts, and models of boards on the nodes' brokers. */
import { onTestFinished } from "vitest";
import type { AuditEntry } from "../../../host/access/audit.ts";
import type { Store } from "../../../host/cluster/records/store.ts";
import type { Overrides } from "../../../host/config/overrides.ts";
import type { GatewayOptions } from "../../../host/gateway/assembly/options.ts";
import { entriesOf } from "../../../host/gateway/data/state/device-row.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { DeviceModel, type DeviceModelOptions } from "../gateway/device-model.ts";

const SETTINGS = {
  site: "lab",
  timeZone: "Europe/Berlin",
  "plain.families": ["tasmota", "zigbee2mqtt"],
  "alerts.receivers": [{ name: "phone", type: "mqtt" }],
};

type BoardOptions = Partial<DeviceModelOptions> & { readonly hasWill?: boolean };

/** Changes some of a board's states, and sends all of them. */
export function report(board: DeviceModel, states: DeviceModel["reported"] = {}): void {
  const entries = Object.entries(Object.assign(board.reported, states)).map(([key, value]) => ({
    key,
    value,
  }));
  board.raw({ kind: "shadow", role: 1, version: board.desired?.version ?? 0, entries, ...board.stamped() });
}

export class AutomatedSite extends SimulatedSite {
  /** A node reads these settings when it starts. */
  readonly file: Record<string, unknown>;
  readonly audit: Omit<AuditEntry, "timeMs">[] = [];
  /** These nodes believe that they are the coordinator, whatever their leases say. */
  readonly deluded = new Set<SimulatedNode>();
  /** Each node's client of the site's store. The automations use this very object. */
  readonly stores = new Map<SimulatedNode, Store>();
  onStore: (store: Store, node: SimulatedNode) => void = () => undefined;
  /** A gateway has given a message to its broker. */
  onPublished: (topic: string) => void = () => undefined;

  constructor(settings: Overrides, nodes = 1, world: World = worldOfTest()) {
    const set = { ...SETTINGS, ...settings };
    super(world, { nodes, set, adjust: (options, node) => this.#adjust(options, node) });
    this.file = set;
    for (const { storage } of this.nodes) storage.disk.syncMs = 2;
  }

  /** Also waits until the automations are armed. */
  override async open(): Promise<this> {
    await super.open();
    await this.pass(21);
    return this;
  }

  pass(seconds: number): Promise<void> {
    return this.world.pass(seconds * 1000);
  }

  /** Returns the result after a second, in which its effects spread. */
  async settle<T>(work: Promise<T>): Promise<T> {
    return (await Promise.all([this.world.clock.finish(work), this.pass(1)]))[0];
  }

  openAlerts(): string[] {
    return this.gateway
      .alerts()
      .flatMap(({ code, summary, clearedMs }) => (clearedMs ? [] : `${code} ${summary}`));
  }

  phoneLines(): string[] {
    return this.notifications.map(({ status, alert }) => `${status} ${alert.summary}`);
  }

  /** Adds a board that takes on each desired state. It sends and receives nothing after disconnect(). */
  board(id: string, { hasWill, ...options }: BoardOptions = {}, onDesired?: () => void): DeviceModel {
    const model: DeviceModel = new DeviceModel({
      id,
      send: (payload) => model.linkUp && client.publish(`tardi/lab/${id}/up`, payload),
      nowMs: () => this.world.clock.monotonicMs(),
      session: () => this.random.u32(),
      ...options,
    });
    const client = this.addMqttDevice(id, {
      subscribe: `tardi/lab/${id}/down`,
      ...(hasWill && {
        availability: { topic: `tardi/lab/${id}/availability`, online: "online", offline: "offline" },
      }),
      onConnect: () => model.linkUp && model.hello(),
      onMessage: (_topic, payload) => {
        if (!model.linkUp) return;
        const before = model.desired;
        model.receive(payload);
        const message = model.received.at(-1);
        if (message?.kind === "welcome") report(model);
        if (message?.kind !== "shadow") return;
        const isNew = (model.desired?.version ?? 0) > (before?.version ?? 0);
        if (!isNew) model.desired = before;
        report(model, isNew ? entriesOf(message.entries) : {});
        onDesired?.();
      },
    });
    this.world.every(3000, () => model.linkUp && (model.open ? model.resend() : model.hello()));
    model.connect();
    return model;
  }

  /** By default, it hits the coordinator. */
  cutPower(seconds: number, at: SimulatedNode = this.node): void {
    this.inject("power cut", { at, for: seconds * 1000 });
  }

  stepClocks(ms: number): void {
    this.inject("wrong clock", { by: ms });
  }

  #adjust(options: GatewayOptions, node: SimulatedNode): GatewayOptions {
    const { share, transactions, broker } = options;
    const { process } = node;
    const publish = broker.publish.bind(broker);
    broker.publish = (topic, ...rest) => {
      publish(topic, ...rest);
      if (process.isAlive) this.onPublished(topic);
    };
    if (transactions !== undefined) {
      this.stores.set(node, transactions);
      this.onStore(transactions, node);
    }
    return {
      ...options,
      audit: { add: (entry) => this.audit.push(entry) },
      ...(share && {
        share: (host) => {
          const real = share(host);
          return { ...real, serves: (id) => real.serves(id) || (id === "bridge" && this.deluded.has(node)) };
        },
      }),
    };
  }
}

export function worldOfTest(at = "2026-01-05T00:00Z"): World {
  const world = new World({ seed: 1, at });
  onTestFinished(() => world.close());
  return world;
}

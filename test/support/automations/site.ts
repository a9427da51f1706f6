/**
 * One or three real gateways with automations, in virtual time. The store and the leases are models, because
 * Raft has simulations of its own.
 */
import type { Store } from "../../../host/cluster/records/store.ts";
import type { AuditEntry } from "../../../host/gateway/access/audit.ts";
import { every } from "../../../host/gateway/every.ts";
import type { Rule } from "../../../host/gateway/features/alerts/settings.ts";
import { openAutomations } from "../../../host/gateway/features/automations/automations.ts";
import type { AutomationSettings } from "../../../host/gateway/features/automations/types.ts";
import { type Gateway, type GatewayOptions, openGateway } from "../../../host/gateway/gateway.ts";
import {
  type InputOf,
  OPERATIONS,
  type OutputOf,
  type Verb,
} from "../../../host/gateway/operations/table.ts";
import { entriesOf } from "../../../host/gateway/state/device-row.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { SimulatedBroker, type SimulatedClient } from "../../../host/world/broker.ts";
import { SimulatedClock } from "../../../host/world/clock.ts";
import { SimulatedDisk } from "../../../host/world/disk.ts";
import { SimulatedSiteStore } from "../../../host/world/drill/site-store.ts";
import { PeerNetwork } from "../../../host/world/peer-network.ts";
import { type SeededRandom, seededRandom } from "../../../host/world/random.ts";
import { Office } from "../../../host/world/site/office.ts";
import { ShareTable } from "../../../host/world/site/share-table.ts";
import { SkewedClock } from "../../../host/world/skewed-clock.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { pager } from "../gateway/alert-rig.ts";
import { DeviceModel, type DeviceModelOptions } from "../gateway/device-model.ts";
import { quietLogger } from "../quiet.ts";

const LEASE_MS = 6000;
const nothing = (): void => undefined;

export interface Node {
  readonly name: string;
  readonly number: number;
  readonly disk: SimulatedDisk;
  clock: SkewedClock;
  clockOffMs: number;
  isCut: boolean;
  hasLease: boolean;
  /** The node wrongly believes that it is the coordinator. */
  isDeluded?: boolean;
  gateway?: Gateway | undefined;
  client?: SimulatedClient;
}

export type SiteSettings = AutomationSettings & { readonly rules?: readonly Rule[] };

/** Changes some of a board's states, and sends all of them. */
export function report(board: DeviceModel, states: DeviceModel["reported"] = {}): void {
  const entries = Object.entries(Object.assign(board.reported, states)).map(([key, value]) => ({
    key,
    value,
  }));
  board.raw({ kind: "shadow", role: 1, version: board.desired?.version ?? 0, entries, ...board.stamped() });
}

export class AutomatedSite {
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly broker = new SimulatedBroker();
  readonly nodes: readonly Node[];
  readonly phone = pager("phone");
  readonly audit: Omit<AuditEntry, "timeMs">[] = [];
  readonly stored = new Map<string, string>();
  settings: SiteSettings;
  more: () => Partial<GatewayOptions> = () => ({});
  /** The share of the store's answers that are lost after the request was carried out. */
  loss = 0;
  onStored: (node: Node) => void = nothing;
  readonly #ids = ["bridge", "computed"];
  readonly #table = new ShareTable();
  readonly #office = new Office();
  readonly #network: PeerNetwork;
  readonly #alerts: SimulatedSiteStore;
  #dealing: Promise<void> = Promise.resolve();

  constructor(settings: SiteSettings, { seed = 1, nodes = 1, wallMs = Date.UTC(2026, 0, 5) } = {}) {
    const [clock, random] = [new SimulatedClock({ isPure: true, wallMs }), seededRandom(seed)];
    this.settings = settings;
    this.clock = clock;
    this.random = random;
    this.#network = new PeerNetwork({ clock, random: random.fork("network") });
    this.#alerts = new SimulatedSiteStore(clock, random.fork("alerts"));
    this.nodes = ["a", "b", "c"].slice(0, nodes).map((name, at) => ({
      name,
      number: at + 1,
      disk: new SimulatedDisk({ clock, random: random.fork(name), syncMs: 2 }),
      clock: new SkewedClock(clock),
      clockOffMs: 0,
      isCut: false,
      hasLease: false,
    }));
    this.#office.isAble = (name) => this.nodes.some((one) => one.name === name && !one.isCut);
    this.#table.isLeased = (name) => this.nodes.some((one) => one.name === name && one.hasLease);
  }

  get gateway(): Gateway {
    return this.nodes.findLast(({ gateway }) => gateway)?.gateway as Gateway;
  }

  ownerOf(id = "bridge"): Node {
    return this.nodes.find(({ name }) => name === this.#table.ownerOf(id)) ?? (this.nodes[0] as Node);
  }

  pass(seconds: number): Promise<unknown> {
    return this.clock.advance(seconds * 1000);
  }

  async settle<T>(promise: Promise<T>): Promise<T> {
    promise.catch(nothing);
    await this.pass(1);
    return promise;
  }

  ask<V extends Verb>(verb: V, input: InputOf<V>): Promise<OutputOf<V>> {
    const operation = OPERATIONS.find(({ mqtt }) => mqtt.verb === verb) as (typeof OPERATIONS)[number];
    return this.settle(
      Promise.resolve(this.gateway.operations.run(operation, Object(input), { by: "ann" }) as OutputOf<V>),
    );
  }

  openAlerts(): string[] {
    return this.gateway
      .alerts()
      .flatMap(({ code, summary, clearedMs }) => (clearedMs ? [] : `${code} ${summary}`));
  }

  board(id: string, options: Partial<DeviceModelOptions> = {}, onReceived = nothing): DeviceModel {
    const client = this.broker.connect({ clientId: id });
    const model = new DeviceModel({
      id,
      send: (payload) => model.linkUp && client.publish(`tardi/lab/${id}/up`, payload),
      nowMs: () => this.clock.monotonicMs(),
      session: () => this.random.u32(),
      ...options,
    });
    void client.subscribe(`tardi/lab/${id}/down`, ({ payload }) => {
      const before = model.desired;
      if (model.linkUp) model.receive(payload);
      if (model.linkUp && model.received.at(-1)?.kind === "welcome") report(model);
      if (model.desired === before) return;
      const isNew = (model.desired?.version ?? 0) > (before?.version ?? 0);
      if (!isNew) model.desired = before;
      report(model, isNew ? entriesOf(model.desired?.entries ?? []) : {});
      onReceived();
    });
    every(3000, this.clock, () => model.linkUp && (model.open ? model.resend() : model.hello()));
    model.connect();
    this.#ids.push(id);
    return model;
  }

  async open(): Promise<void> {
    for (const node of this.nodes) void this.start(node);
    await this.pass(21);
  }

  async start(node: Node): Promise<void> {
    const clock = new SkewedClock(this.clock);
    clock.jumpWall(node.clockOffMs);
    node.clock = clock;
    node.client = this.broker.connect({ clientId: "gateway" });
    const isSite = this.nodes.length > 1;
    const alerts = { settings: () => ({ rules: this.settings.rules ?? [], receivers: [this.phone] }) };
    node.gateway = await openGateway({
      site: "lab",
      timeZone: "Europe/Berlin",
      clock,
      broker: node.client,
      logger: quietLogger,
      meter: { count: nothing, gauge: nothing, duration: nothing },
      disk: node.disk.mount(),
      state: memoryState(),
      log: { segmentBytes: 64 * 1024 },
      random: this.random.fork(`${node.name} ${this.clock.monotonicMs()}`),
      audit: { add: (entry) => this.audit.push(entry) },
      features: [
        openAutomations({ settings: () => this.settings, store: isSite ? this.#storeOf(node) : undefined }),
      ],
      ...(isSite ? this.#sharedParts(node, alerts) : { alerts }),
      ...this.more(),
    });
    this.#deal();
  }

  /** The node starts again by itself. */
  kill(node: Node, downSeconds: number): void {
    if (node.gateway === undefined) return;
    node.gateway = undefined;
    node.clock.end();
    node.clock = new SkewedClock(this.clock);
    node.disk.powerCut();
    void node.client?.close();
    void this.#network.transport(node.number, nothing).close();
    this.#table.forget(node.name);
    this.#office.end(node.name, { isDead: true });
    this.clock.alarm(LEASE_MS, () => this.#deal());
    this.clock.alarm(downSeconds * 1000, () => void this.start(node));
  }

  /** Cuts a node off from the other nodes and the store, and perhaps from the broker too. */
  partition(node: Node, seconds: number, fromBroker: boolean): void {
    if (this.nodes.some(({ isCut }) => isCut)) return;
    const { client } = node;
    node.isCut = true;
    if (fromBroker) client?.setUp(false);
    for (const { number } of this.nodes) {
      this.#network.cut(node.number, number);
      this.#network.cut(number, node.number);
    }
    this.#office.end(node.name);
    this.clock.alarm(LEASE_MS, () => this.#deal());
    this.clock.alarm(seconds * 1000, () => {
      node.isCut = false;
      if (fromBroker && node.gateway && node.client === client) client?.setUp(true);
      this.#network.heal();
      this.#office.look();
      this.#deal();
    });
  }

  stepClocks(ms: number, nodes = this.nodes): void {
    for (const node of nodes) {
      node.clockOffMs += ms;
      node.clock.jumpWall(ms);
    }
  }

  #deal(): void {
    if (this.nodes.length === 1) return;
    this.#dealing = this.#dealing.then(async () => {
      const able = this.nodes.filter(({ gateway, isCut }) => gateway && !isCut);
      for (const node of this.nodes) node.hasLease = able.length > 1 && able.includes(node);
      const shares = Map.groupBy(
        this.#ids,
        (_, at) => [...this.nodes, ...this.nodes].slice(at % 3).find(({ hasLease }) => hasLease)?.name ?? "",
      );
      for (const [name, ids] of shares) {
        if (ids.every((id) => this.#table.ownerOf(id) === name)) continue;
        // A node that dies during a handover never completes it.
        await Promise.race([
          this.#table.give(ids, name),
          new Promise<void>((resolve) => this.clock.alarm(LEASE_MS, resolve)),
        ]);
      }
    });
  }

  #reachesStore(node: Node, clock: SkewedClock): boolean {
    return (
      node.clock === clock &&
      !node.isCut &&
      this.nodes.some((one) => one !== node && one.gateway && !one.isCut)
    );
  }

  #sharedParts(node: Node, alerts: GatewayOptions["alerts"]): Partial<GatewayOptions> {
    const { name, number, clock } = node;
    const transport = this.#network.transport(number, (call) => clock.run(call));
    return {
      share: (host) => {
        const share = this.#table.shareOf(name)(host);
        return {
          ...share,
          serves: (id) =>
            node.clock === clock && (share.serves(id) || (id === "bridge" && node.isDeluded === true)),
        };
      },
      copies: {
        gateway: name,
        transport: {
          ...transport,
          send: (to, message) => node.clock === clock && transport.send(to, message),
        },
        slot: () => number,
        peers: () => [1, 2, 3].filter((other) => other !== number),
      },
      alerts: {
        ...alerts,
        site: {
          gateway: name,
          elect: (signal) => (node.clock === clock ? this.#office.elect(name, signal) : new Promise(nothing)),
          store: this.#alerts.client(clock, () => this.#reachesStore(node, clock)),
          boxes: async () => this.nodes.map((one) => ({ name: one.name })),
        },
      },
    };
  }

  #storeOf(node: Node): Store {
    const [{ clock }, { stored, random }] = [node, this];
    const ask = <T>(request: () => T): Promise<T> =>
      new Promise((resolve, reject) => {
        const fail = (): void =>
          void clock.alarm(2000, () => reject(new TardigradeError("TIMED_OUT", "No answer.")));
        if (!this.#reachesStore(node, clock)) return fail();
        this.clock.alarm(random.below(20), () => {
          const answer = request();
          if (random.chance(this.loss)) fail();
          else clock.alarm(random.below(20), () => resolve(answer));
        });
      });
    return {
      get: (key) => ask(() => stored.get(key)),
      range: ({ from, to }) =>
        ask(() =>
          [...stored].filter(([key]) => key >= from && key < to).sort(([a], [b]) => (a < b ? -1 : 1)),
        ),
      swap: (key, expected, value) =>
        ask(() => {
          if (stored.get(key) !== expected) return false;
          if (value === undefined) stored.delete(key);
          else stored.set(key, value);
          this.onStored(node);
          return true;
        }),
    };
  }
}

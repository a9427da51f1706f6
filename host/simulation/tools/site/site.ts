/** A simulated site: its nodes, its devices, and what an operator can do with them. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Config } from "../../../config/load.ts";
import type { InputOf, OutputOf, Verb } from "../../../gateway/assembly/operation-table.ts";
import { OPERATIONS } from "../../../gateway/assembly/operation-table.ts";
import type { Gateway } from "../../../gateway/assembly/options.ts";
import { checkedRequest } from "../../../gateway/services/bridge/requests.ts";
import type { Mail } from "../../../io/mail.ts";
import type { Dispose } from "../../../io/seams.ts";
import { headlineOf } from "../../../model/alerts/headline.ts";
import type { Notification } from "../../../model/alerts/settings.ts";
import type { SimulatedBroker } from "../../machine/broker.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { BrokerMachine } from "./broker-machine.ts";
import { configure } from "./configure.ts";
import type {
  BoardOptions,
  ModbusModel,
  RelayOptions,
  SiteGroup,
  TasmotaOptions,
  ZigbeeBridgeOptions,
} from "./device-types.ts";
import { Board, loadApp, type SeatedOptions } from "./devices/board.ts";
import type { Device } from "./devices/device.ts";
import { addGroup } from "./devices/group.ts";
import { ModbusUnit } from "./devices/modbus-unit.ts";
import { MqttDevice, type MqttDeviceOptions } from "./devices/mqtt-device.ts";
import { Shelly } from "./devices/shelly.ts";
import { Plug, Sensor } from "./devices/vendors.ts";
import { Bridge } from "./devices/zigbee-bridge.ts";
import { type FaultySite, inject, injectRandomly } from "./faults.ts";
import { SparseHeartbeats } from "./heartbeats.ts";
import { found, joinThrough, removeThrough } from "./membership.ts";
import { ModbusLines } from "./modbus-lines.ts";
import { Lan } from "./network.ts";
import { type NodeOptions, SimulatedNode } from "./node.ts";
import { openSimulatedConfig } from "./settings.ts";
import { Outage } from "./surroundings.ts";
import type {
  FaultName,
  FaultOptions,
  RandomFaultOptions,
  SentNotification,
  SentReport,
  Site,
  SiteNode,
} from "./types.ts";
import { Uplink } from "./uplink.ts";
import type { World } from "./world.ts";

/** Within this time after a change, keep-alives and leases have run out. Those of a site are shorter. */
const AWAKE_MS = { alone: 90_000, site: 20_000 };
const LOOK_MS = 2000;

export interface SimulatedSiteOptions extends NodeOptions {
  /** Their number, or their names. */
  readonly nodes?: number | readonly string[];
  /** All nodes use this model of an external broker. The workload connects its own devices to it. */
  readonly externalBroker?: SimulatedBroker;
}

export class SimulatedSite implements Site, FaultySite {
  readonly world: World;
  readonly name: string;
  /** The settings at the start. */
  readonly config: Config;
  readonly random: SeededRandom;
  readonly heartbeats: SparseHeartbeats | undefined;
  readonly lan: Lan;
  readonly uplink: Uplink;
  readonly modbus = new ModbusLines();
  readonly broker: BrokerMachine | undefined;
  readonly externalBroker: SimulatedBroker | undefined;
  readonly nodes: readonly SimulatedNode[];
  readonly devices: Device[] = [];
  readonly siteFaults = new Set<(device: Device) => void>();
  readonly notifications: SentNotification[] = [];
  readonly reports: SentReport[] = [];
  lastHeartbeatMs: number | undefined;
  readonly outages = { uplink: new Outage((isDown) => this.uplink.setUp(!isDown)), receivers: new Outage() };
  onNotification: Site["onNotification"] = () => undefined;
  onForwarded: Site["onForwarded"] = () => undefined;

  constructor(world: World, options: SimulatedSiteOptions) {
    const { nodes = 1, externalBroker } = options;
    const first = {
      ...options,
      data: "",
      hasSerialPorts: true,
      leftOut: world.leftOut,
    };
    this.world = world;
    this.config = openSimulatedConfig(first).load({}).config;
    this.name = this.config.site;
    this.random = world.random.fork(`site ${this.name}`);
    this.heartbeats = world.hasSparseHeartbeats ? new SparseHeartbeats(world.clock) : undefined;
    this.lan = new Lan(world.clock);
    this.uplink = new Uplink(this.name, (...message) => world.after(0, () => this.onForwarded(...message)));
    this.externalBroker = externalBroker;
    this.broker =
      this.config.mqtt.mode === "external" && !externalBroker ? new BrokerMachine(this) : undefined;
    const names =
      typeof nodes === "number" ? Array.from({ length: nodes }, (_, at) => `node-${at + 1}`) : nodes;
    this.nodes = names.map((name, at) => new SimulatedNode(this, options, { name, number: at + 1 }));
    world.useTimeZone(this.config.timeZone ?? "UTC");
    world.closers.push(() => this.nodes.map((node) => node.process.end({ hasPower: false })));
  }

  /** Starts the first node, lets the others join, and waits until they have divided the work. */
  async open(): Promise<this> {
    const [first, ...others] = this.nodes as [SimulatedNode, ...SimulatedNode[]];
    if (others.length > 0) await found(this, first);
    await first.started();
    if (others.length === 0) return this;
    if (this.heartbeats !== undefined)
      this.world.every(LOOK_MS, () => this.#needsHeartbeats() && this.heartbeats?.wake(2 * LOOK_MS));
    for (const node of others) {
      await joinThrough(this, node, first);
      await node.started();
    }
    await this.#formed();
    return this;
  }

  get hasUplink(): boolean {
    return this.config.forward !== undefined;
  }

  /** The node that an operator would use now. */
  get node(): SimulatedNode {
    const node = this.ownerOf("bridge") ?? this.nodes.find(({ isRunning }) => isRunning);
    if (node === undefined) throw new TardigradeError("LINK_DOWN", `No node of ${this.name} is running.`);
    return node;
  }

  get gateway(): Gateway {
    return this.node.gateway;
  }

  ownerOf(device: string): SimulatedNode | undefined {
    return this.nodes.find((node) => node.isRunning && node.host?.ownership.serves(device));
  }

  async addBoard<Wired>(
    id: string,
    app: string | URL,
    options: SeatedOptions<Wired> = {},
  ): Promise<Board<Wired>> {
    const loaded = await this.world.clock.outside(() => loadApp(app, options.revision));
    const port = this.config.serial.find(({ device }) => device === id)?.port;
    const line = port === undefined ? undefined : this.nodes[0]?.serial.line(port);
    return this.add(new Board(this, id, { ...loaded, line }, options));
  }

  addGroup<Wired>(
    tag: string,
    app: string | URL,
    options: BoardOptions<Wired> & { readonly size?: number } = {},
  ): Promise<SiteGroup<Wired>> {
    return addGroup(this, tag, app, options);
  }

  addMqttDevice(id: string, model: MqttDeviceOptions = {}): MqttDevice {
    return this.add(new MqttDevice(this, id, model));
  }

  addModbusDevice(id: string, model: ModbusModel): Device {
    const { serial = [], tcp = [] } = this.config.modbus ?? {};
    const ids = [...serial, ...tcp].flatMap(({ devices }) => devices.map(({ device }) => device));
    if (!ids.includes(id))
      throw new TardigradeError(
        "ARGUMENT",
        `The section modbus has no device "${id}". It has: ${ids.join(", ") || "none"}.`,
      );
    return this.add(new ModbusUnit(this, id, model));
  }

  addTasmotaPlug(name: string, options: TasmotaOptions = {}): Plug {
    this.#needFamily("tasmota");
    return this.add(new Plug(this, name, options));
  }

  addZigbeeSensor(name: string, values: () => object): Sensor {
    this.#needFamily("zigbee2mqtt");
    return this.add(new Sensor(this, name, values));
  }

  addZigbeeBridge(options: ZigbeeBridgeOptions = {}): Bridge {
    this.#needFamily("zigbee2mqtt");
    return this.add(new Bridge(this, options));
  }

  addShellyRelay(name: string, options: RelayOptions = {}): Shelly {
    this.#needFamily("shelly");
    return this.add(new Shelly(this, name, options));
  }

  /** The device gets its power as soon as time passes, so that its model can refer to it. */
  add<D extends Device>(device: D): D {
    if (this.devices.some(({ id }) => id === device.id))
      throw new TardigradeError("ARGUMENT", `The site ${this.name} already has a device "${device.id}".`);
    this.devices.push(device);
    for (const hit of this.siteFaults) hit(device);
    this.world.after(0, () => device.install());
    this.wake();
    return device;
  }

  request<V extends Verb>(verb: V, input: InputOf<V>, node?: SiteNode): Promise<OutputOf<V>>;
  request<Answer>(verb: string, input: object, node?: SiteNode): Promise<Answer>;
  async request(verb: string, input: object, node?: SiteNode): Promise<unknown> {
    const { operation, input: checked } = checkedRequest(OPERATIONS, verb, JSON.parse(JSON.stringify(input)));
    const { gateway, process, name } = this.nodes.find((one) => one === node) ?? this.node;
    if (operation.role !== "viewer")
      this.world.note(`An operator asks ${this.name}: ${verb} ${JSON.stringify(input).slice(0, 120)}`);
    const answer = gateway.operations.run(operation, checked, { by: "operator" });
    const lost = Promise.withResolvers<never>();
    const stop = this.world.watch(
      () => !process.isAlive,
      () => lost.reject(new TardigradeError("LINK_DOWN", `${name} stopped before it had answered ${verb}.`)),
    );
    return this.world.clock
      .finish(Promise.race([answer, lost.promise]), `the answer to ${verb}`)
      .finally(stop);
  }

  async configure(set: Readonly<Record<string, unknown>>): Promise<void> {
    await configure(this, this.node, set);
  }

  async replace(node: SimulatedNode): Promise<void> {
    const member = this.nodes.find((other) => other !== node && other.isRunning);
    if (member === undefined && this.nodes.length > 1)
      throw new TardigradeError("LINK_DOWN", `${node.name} can be replaced only while the other nodes run.`);
    this.world.note(`${this.name}/${node.name} is replaced.`);
    const release = node.down.begin();
    try {
      if (member !== undefined) await removeThrough(this, node, member);
      await node.wipe();
      if (member !== undefined) await joinThrough(this, node, member);
    } finally {
      release();
    }
    await node.started();
  }

  inject(fault: FaultName, options: FaultOptions = {}): Dispose {
    return inject(this, fault, options);
  }

  injectRandomly(options: RandomFaultOptions = {}): Dispose {
    return injectRandomly(this, options);
  }

  notify(receiver: string, notification: Notification): void {
    if (this.outages.receivers.isActive) throw new Error("The receiver cannot be reached.");
    const sent = { ...structuredClone(notification), receiver, timeMs: this.world.nowMs };
    const { code, summary, message } = sent.alert;
    const text = code === "CONDITION" ? headlineOf(sent.alert) : (summary ?? message);
    this.world.note(`${this.name} tells ${receiver}: ${sent.status} ${code}: ${text}`);
    this.notifications.push(sent);
    // The gateway would take an error of the listener for the receiver's.
    this.world.after(0, () => this.onNotification(sent));
  }

  mail(
    receiver: string,
    { subject, text, attachments = [] }: Pick<Mail, "subject" | "text" | "attachments">,
  ): void {
    if (this.outages.receivers.isActive) throw new Error("The receiver cannot be reached.");
    this.world.note(`${this.name} mails ${receiver}: ${subject}`);
    this.reports.push({ receiver, timeMs: this.world.nowMs, subject, text, attachments });
  }

  hasMajority(from: string): boolean {
    const isAble = ({ isRunning, fullDisk, address }: SimulatedNode): boolean =>
      isRunning && !fullDisk.isActive && (address === from || !this.lan.isCut(from, address));
    return this.nodes.filter(isAble).length > this.nodes.length / 2;
  }

  wake(): void {
    this.heartbeats?.wake(AWAKE_MS[this.nodes.length > 1 ? "site" : "alone"]);
  }

  #formed(): Promise<void> {
    const isReady = ({ host }: SimulatedNode): boolean => {
      const state = host?.ownership.state();
      return (
        state?.isSettled === true &&
        state.gateways.length === this.nodes.length &&
        host?.copies?.isInSync === true
      );
    };
    return this.world.clock.runUntil(() => this.nodes.every(isReady), {
      what: `the forming of ${this.name}`,
    });
  }

  /** Some work waits for the next heartbeat long after the fault that has caused it. */
  #needsHeartbeats(): boolean {
    const hasRoom = this.nodes.some((node) => node.isRunning && !node.fullDisk.isActive);
    const isWaiting = ({ host, isChanging, process, fullDisk }: SimulatedNode): boolean => {
      if (process.clock.isPaused) return false;
      if (host?.copies === undefined) return isChanging;
      const { copies, appender, log, storing, projection } = host;
      if (fullDisk.isActive) return hasRoom && log.state === "full" && !storing.isShedding;
      const isCopying = copies.isCatchingUp || projection.holes.progress !== undefined;
      return appender.isUncovered || (copies.hearsAll && isCopying);
    };
    return this.nodes.some(isWaiting) || this.devices.some(({ isReconnecting }) => isReconnecting);
  }

  #needFamily(family: "shelly" | "tasmota" | "zigbee2mqtt"): void {
    if (!this.config.plain.families.includes(family))
      throw new TardigradeError(
        "ARGUMENT",
        `The site would ignore this device. Add ${family} to plain.families.`,
      );
  }
}

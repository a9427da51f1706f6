/** Real gateways that start from an example's tardigrade.yaml, on simulated disks, clocks and networks. */

import { type Config, loadConfig } from "../../../host/config/load.ts";
import { openCore } from "../../../host/core/core.ts";
import { readCoreBytes } from "../../../host/core/core-bytes.ts";
import type { Notification } from "../../../host/gateway/features/alerts/settings.ts";
import { type Gateway, type GatewayOptions, openGateway } from "../../../host/gateway/gateway.ts";
import {
  type InputOf,
  OPERATIONS,
  type OutputOf,
  type Verb,
} from "../../../host/gateway/operations/table.ts";
import { gatewayOptions } from "../../../host/server/node/gateway-options.ts";
import { systemMachine } from "../../../host/server/node/machine.ts";
import { startFeatures } from "../../../host/server/setup/declared-features.ts";
import * as releases from "../../../host/server/tasks/release-tasks.ts";
import { SimulatedBroker, type SimulatedClient } from "../../../host/world/broker.ts";
import { SimulatedDisk } from "../../../host/world/disk.ts";
import { SimulatedState } from "../../../host/world/state.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { Uplink } from "../lives/uplink.ts";
import { SimulatedBus } from "../modbus/simulated-bus.ts";
import { quietLogger } from "../quiet.ts";
import { Consensus } from "./consensus.ts";
import type { Device } from "./device.ts";
import type { Audience } from "./ledger.ts";
import type { Life } from "./life.ts";
import { type Pace, PacedClock } from "./pace.ts";
import { HOUR, MINUTE } from "./time.ts";

const nothing = (): void => undefined;
export const METER = { count: nothing, gauge: nothing, duration: nothing };
/** Nothing is sent there, because the ledger takes the place of each receiver. */
export const HOOKS = Object.fromEntries(
  ["STAFF", "DUTY", "GARDENER", "CARETAKER"].map((name) => [`${name}_HOOK`, "https://pager.example"]),
);

export interface Process {
  readonly clock: PacedClock;
  readonly client: SimulatedClient;
  gateway?: Gateway;
}

export interface Node {
  readonly name: string;
  readonly number: number;
  slot: number;
  disk: SimulatedDisk;
  state: SimulatedState;
  clockOffMs: number;
  process?: Process | undefined;
}

export class Site {
  readonly life: Life;
  readonly name: string;
  readonly pace: Pace;
  readonly nodes: readonly Node[];
  readonly broker = new SimulatedBroker();
  readonly devices: Device[] = [];
  readonly uplink: Uplink;
  readonly bus: SimulatedBus;
  readonly consensus: Consensus | undefined;
  /** Everybody who must hear of an error. */
  readonly everybody: readonly Audience[];
  readonly setup: { readonly devices: Record<string, object>; readonly dashboard: InputOf<"dashboard/save"> };
  config: Config;
  hasPower = true;
  isReceiverDown = false;
  #disks = 0;

  constructor(life: Life, name: string, nodes = 1) {
    this.life = life;
    this.name = name;
    this.pace = life.paceOf(name);
    this.config = { ...loadConfig(life.read("tardigrade.yaml"), "tardigrade.yaml", HOOKS), site: name };
    this.setup = JSON.parse(life.read("site.json"));
    this.everybody = this.config.forward ? ["site", "office"] : ["site"];
    this.uplink = new Uplink(life.clock);
    this.bus = new SimulatedBus(life.clock);
    this.nodes = Array.from({ length: nodes }, (_, at) => ({
      name: `node-${at + 1}`,
      number: at + 1,
      clockOffMs: 0,
      ...this.newDisk(),
    }));
    if (nodes > 1) this.pace.freshMs = 1500;
    this.consensus = nodes > 1 ? new Consensus(life, this.nodes, Object.keys(this.setup.devices)) : undefined;
  }

  get isUp(): boolean {
    return this.nodes.some(({ process }) => process?.gateway);
  }

  /** The gateway that an operator would use now. */
  get gateway(): Gateway {
    const gateway = (this.consensus?.ownerOf("bridge") ?? this.nodes.find(({ process }) => process?.gateway))
      ?.process?.gateway;
    if (gateway === undefined) throw new Error(`No gateway of ${this.name} is running.`);
    return gateway;
  }

  newDisk(): Pick<Node, "disk" | "state" | "slot"> {
    const [{ clock }, random] = [this.life, this.life.random.fork(`${this.name} disk ${++this.#disks}`)];
    return {
      disk: new SimulatedDisk({ clock, random }),
      state: new SimulatedState({ clock, random }),
      slot: 1 + (this.#disks % 63),
    };
  }

  /** Makes a request of the public API. */
  async ask<V extends Verb>(verb: V, input: InputOf<V>, gateway = this.gateway): Promise<OutputOf<V>> {
    const operation = OPERATIONS.findLast(({ mqtt }) => mqtt.verb === verb) as (typeof OPERATIONS)[number];
    await new Promise<void>((resolve) => this.pace.afterStir(resolve));
    return (await gateway.operations.run(operation, Object(input), { by: "operator" })) as OutputOf<V>;
  }

  /** Switches everything on, and then does what the example's setup.mjs does. */
  async open(): Promise<void> {
    const release = this.pace.hold();
    const end = this.life.ledger.begin({ site: this.name, what: "has no tags yet", allows: ["RULE_IDLE"] });
    await this.setPower(true);
    // A sleeping sensor may take this long to appear.
    await this.life.pass(21 * MINUTE);
    for (const [device, notes] of Object.entries(this.setup.devices))
      await this.ask("device/note", { device, ...notes });
    await this.ask("dashboard/save", { ...this.setup.dashboard, version: 0 });
    end();
    await this.life.pass(HOUR / 2);
    release();
    void this.#keepSchedules();
  }

  /** A schedule sets its own timer only in the last tick before its time, so that tick must not be late. */
  async #keepSchedules(): Promise<void> {
    const times = (this.config.automations ?? []).flatMap(({ at = [] }) => at);
    while (times.length > 0) {
      await this.life.untilHour(
        times.map((time) => Date.parse(`1970-01-01T${time}Z`) / HOUR),
        1000,
      );
      this.pace.wake(2000);
      await this.life.pass(MINUTE);
    }
  }

  async setPower(hasPower: boolean): Promise<void> {
    this.hasPower = hasPower;
    for (const device of this.devices) device.update();
    await Promise.all(this.nodes.map((node) => (hasPower ? this.start(node) : this.kill(node))));
  }

  setClock(node: Node, offMs: number): void {
    node.process?.clock.jumpWall(offMs - node.clockOffMs);
    node.clockOffMs = offMs;
  }

  async start(node: Node): Promise<void> {
    const process: Process = {
      clock: new PacedClock(this.pace),
      client: this.broker.connect({ clientId: "gateway" }),
    };
    node.process = process;
    process.clock.jumpWall(node.clockOffMs);
    this.pace.wake(MINUTE);
    process.gateway = await openGateway(await this.life.outside(() => this.#optionsOf(node, process)));
    this.consensus?.changed();
    for (const device of this.devices) device.update();
  }

  /** Cuts a node's power. */
  kill(node: Node): void {
    const { process } = node;
    node.process = undefined;
    process?.clock.end();
    void process?.client.close();
    this.uplink.dropDead();
    node.disk.powerCut();
    node.state.crash(false);
    this.consensus?.died(node);
    for (const device of this.devices) device.update();
  }

  async #optionsOf(node: Node, process: Process): Promise<GatewayOptions> {
    const { life } = this;
    const { config } = this;
    const isAlive = (): boolean => node.process === process;
    const parts = {
      clock: process.clock,
      core: openCore(readCoreBytes()),
      logger: quietLogger,
      meter: METER,
      audit: Object({ add: nothing }),
      shared: undefined,
    };
    const { forwarder, ...options } = await gatewayOptions(config, {
      ...parts,
      machine: { ...systemMachine(), clock: process.clock },
    });
    const shared = this.consensus?.partsOf(node, process);
    const send = async (notification: Notification): Promise<void> => {
      if (this.isReceiverDown || !isAlive()) throw new Error("The receiver cannot be reached.");
      life.ledger.notified("site", notification);
      life.clock.alarm(1000, () => this.pace.stir());
    };
    const [disk, random] = [node.disk.mount(), life.random.fork(`${this.name} ${node.name} ${life.nowMs}`)];
    const absent = (): Promise<never> =>
      Promise.reject(new TardigradeError("NOT_FOUND", "This is not simulated."));
    const receivers = config.alerts.receivers.map((one) => ({ ...one, send }));
    return {
      ...parts,
      ...options,
      ...shared?.options,
      ...(forwarder && {
        forwarder: { ...forwarder, link: (store, live) => this.uplink.link(store, isAlive, live) },
      }),
      // Rare checkpoints save time, and leave more of the log to apply after a crash.
      limits: { ...options.limits, ...(!life.isExact && { checkpointMs: HOUR }) },
      disk,
      state: node.state.mount(),
      broker: process.client,
      random,
      alerts: {
        settings: () => ({ ...this.config.alerts, receivers }),
        ...(shared && { site: shared.site }),
      },
      ...(await startFeatures(() => this.config, {
        ...parts,
        disk,
        random,
        closers: [],
        store: shared?.options.transactions,
        node: shared && node.name,
        machine: {
          name: node.name,
          onLogLine: () => nothing,
          learning: () => ({ forecast: absent, oddOnes: absent }),
          exportOtlp: absent,
          loadPlugins: absent,
          connectModbus: async (modbus) => this.bus.source(modbus),
        },
      })),
      releases: {
        read: async (file) => releases.read(file),
        isStrict: async (file) => releases.isStrict(file),
        prepare: (file, board) => life.outside(async () => releases.prepare({ file, board })),
        changes: (files) => life.outside(() => releases.changes(files)),
        inspect: (file) => life.outside(() => releases.inspect(file)),
        trapText: (trap) => life.outside(() => releases.trapText(trap)),
      },
      onFatal: (error) => isAlive() && life.ledger.fail(`${this.name} ${node.name} stopped: ${error.stack}`),
    };
  }
}

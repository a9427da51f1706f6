/** The public interface of the simulator. The manual's page is docs/guides/simulate-a-site.md. */

import type { Gateway } from "../../../gateway/assembly/options.ts";
import type { Notification } from "../../../model/alerts/settings.ts";
import type { ReportPage, ReportQuery } from "../../../model/service/reports.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { Duration } from "../firmware/test-clock.ts";
import type { Parts } from "../firmware/wiring.ts";
import type {
  BoardOptions,
  ModbusModel,
  MqttModel,
  RelayOptions,
  SiteBoard,
  SiteDevice,
  SiteGroup,
  SiteMqttDevice,
  SiteRelay,
  TasmotaOptions,
  TasmotaPlug,
  ZigbeeBridge,
  ZigbeeBridgeOptions,
  ZigbeeSensor,
} from "./device-types.ts";

export interface SimulationOptions {
  /** The same seed repeats the same run. The default is TARDIGRADE_SEED, or 1. */
  readonly seed?: number | undefined;
  /** The time at the start, with its zone. The default is "2026-01-01T00:00Z". */
  readonly at?: string | Date | undefined;
  /**
   * With "sparse", the default, heartbeats and leases slow down while nothing fails, so that days pass in
   * seconds. Apps, rules and schedules keep their exact times. With "all", every heartbeat is sent.
   */
  readonly heartbeats?: "sparse" | "all" | undefined;
  /** Receives each line of the timeline. */
  readonly log?: ((line: string) => void) | undefined;
}

/**
 * Sites, their devices and your physical model in virtual time. Time passes only while a call is awaited.
 * That call rejects with the code SIMULATION_FAILED if a check fails, a model throws, or an app traps on a board without `allowTraps`.
 */
export interface Simulation extends AsyncDisposable {
  /** The true time in milliseconds since 1970. */
  readonly nowMs: number;
  /** Use it in place of Math.random(), so that the seed repeats the run. */
  readonly random: SeededRandom;
  /** The last 1,000 faults, requests, notifications, warnings and changes of relays. */
  readonly timeline: readonly string[];
  /** Starts a site from its tardigrade.yaml. It opens no real port, and sends nothing out. */
  addSite(file: string | URL, options?: SiteOptions): Promise<Site>;
  /**
   * Connects all sites that exist by now to a fleet server with this fleet.yaml. `database` is the URL of an
   * empty PostgreSQL database that you can throw away, because the simulation replaces its clock.
   */
  addFleetServer(file: string | URL, options: { readonly database: string }): Promise<FleetServer>;
  /** Lets time pass. Several stories may wait at once. */
  pass(time: Duration): Promise<void>;
  /** Lets time pass until the condition holds. It fails after `within`, which is an hour by default. */
  until(condition: () => boolean, within?: Duration): Promise<void>;
  /** Calls again and again, for example to step a physical model. Returns what stops it. */
  every(period: Duration, call: () => unknown): () => void;
  /** Calls once. Returns what cancels it. */
  after(delay: Duration, call: () => unknown): () => void;
  /**
   * Checks the condition after every event. The run fails when it has been false for longer than `grace`,
   * which is 0 by default. Returns what ends the check.
   */
  always(what: string, condition: () => boolean, options?: { readonly grace?: Duration }): () => void;
  /** Adds a line to the timeline. */
  note(text: string): void;
  /** Describes the run: its seed, its length, its faults, and what was simplified. */
  summary(): string;
  /** Ends the simulation, and deletes its temporary folder. Rejects if pass() or until() was not awaited. */
  close(): Promise<void>;
}

export interface SiteOptions {
  /** The number of nodes, from 1 (the default) to 9. Serial ports are at the first. */
  readonly nodes?: number;
  /** Replaces settings of the file, such as `{ site: "east", "store.retentionMb": 16 }`. */
  readonly set?: Readonly<Record<string, unknown>>;
}

export interface Site {
  readonly name: string;
  readonly nodes: readonly SiteNode[];
  /** The gateway of a running node, for reading devices, history and alerts. Throws if no node runs. */
  readonly gateway: Gateway;
  /** What the receivers in `alerts.receivers` have been sent, in order. */
  readonly notifications: readonly SentNotification[];
  /** The saved reports that have been mailed, in order. */
  readonly reports: readonly SentReport[];
  /** When the watchdog at `heartbeat.url` was last called. */
  readonly lastHeartbeatMs: number | undefined;
  onNotification: (notification: SentNotification) => void;
  /** Receives what the site sends to the broker in `forward`. */
  onForwarded: (topic: string, payload: Uint8Array) => void;
  /** Builds an app.ts or loads a released file, and starts it on a virtual board with the parts of its wiring.yaml. */
  addBoard<Wired = Parts>(
    id: string,
    app: string | URL,
    options?: BoardOptions<Wired>,
  ): Promise<SiteBoard<Wired>>;
  /**
   * Starts the boards TAG-1, TAG-2 and so on as one group. It sets their jumpers, joins their `rs485` parts to one line, and gives
   * them one signing key. `size` is needed only if the app has no `Group` yet.
   */
  addGroup<Wired = Parts>(
    tag: string,
    app: string | URL,
    options?: BoardOptions<Wired> & { readonly size?: number },
  ): Promise<SiteGroup<Wired>>;
  /** Adds your own model of a device that speaks MQTT. */
  addMqttDevice(id: string, model?: MqttModel): SiteMqttDevice;
  /** Answers for a device that the section `modbus` names. */
  addModbusDevice(id: string, model: ModbusModel): SiteDevice;
  /** Adds the device tasmota-NAME. */
  addTasmotaPlug(name: string, options?: TasmotaOptions): TasmotaPlug;
  /** Adds the device zigbee2mqtt-NAME, which reports these values twice an hour. */
  addZigbeeSensor(name: string, values: () => object): ZigbeeSensor;
  /** Adds Zigbee2MQTT itself, as the device zigbee2mqtt. Its sensors and plugs fail with it. */
  addZigbeeBridge(options?: ZigbeeBridgeOptions): ZigbeeBridge;
  /** Adds the device shellyplus1-NAME, whose relay is the state `switch-0`. */
  addShellyRelay(name: string, options?: RelayOptions): SiteRelay;
  /** Makes a request as an operator, such as "shadow/set". The verbs are those of the MQTT API. */
  request<Answer = unknown>(verb: string, input: object, node?: SiteNode): Promise<Answer>;
  /** Changes settings as `tardi config set` does, on all nodes. Rejects if they are rolled back. */
  configure(set: Readonly<Record<string, unknown>>): Promise<void>;
  /** Returns the node that commands a device now. */
  ownerOf(device: string): SiteNode | undefined;
  /** Begins a fault, and returns what ends it. Faults may overlap. */
  inject(fault: FaultName, options?: FaultOptions): () => void;
  /** Draws faults from the seed. Returns what stops that, and ends the faults that still last. */
  injectRandomly(options?: RandomFaultOptions): () => void;
}

export interface SentNotification extends Notification {
  readonly receiver: string;
  readonly timeMs: number;
}

export interface SentReport {
  readonly receiver: string;
  readonly timeMs: number;
  readonly subject: string;
  readonly text: string;
  readonly attachments: readonly { readonly filename: string; readonly content: Uint8Array }[];
}

export interface SiteNode {
  readonly name: string;
  readonly isRunning: boolean;
  /** Throws while the node is not running. */
  readonly gateway: Gateway;
  /** How far its clock is ahead of the true time. */
  readonly clockOffMs: number;
  /** Does what `tardi backup` does, and returns the archive's path. */
  backUp(): Promise<string>;
  /** Puts an empty disk in, does what `tardi restore` does, and starts the node. */
  restore(archive: string): Promise<void>;
  /** Removes the node from its site, and lets a new machine with an empty disk join under its name. */
  replace(): Promise<void>;
  measure(): Promise<NodeUsage>;
}

export interface NodeUsage {
  /** The size of each entry of the data folder, except for the state database. */
  readonly fileBytes: Readonly<Record<string, number>>;
  readonly stateKeys: number;
  readonly stateBytes: number;
  /** The timers that the node's process has set. */
  readonly timers: number;
}

export type FaultName =
  | "power cut"
  | "network outage"
  | "crash"
  | "shutdown"
  | "freeze"
  | "partition"
  | "full disk"
  | "wrong clock"
  | "broker shutdown"
  | "broker crash"
  | "uplink outage"
  | "receiver outage";

export interface FaultOptions {
  /** The node or the device that it hits, or its name. The default is the whole site. */
  readonly at?: SiteNode | SiteDevice | string | undefined;
  /** The fault ends by itself after this time. */
  readonly for?: Duration;
  /** How far a wrong clock is ahead, such as "1h", or behind, such as "-1h". */
  readonly by?: Duration;
}

export interface RandomFaultOptions {
  /** The average time between two faults. The default is "6h". */
  readonly every?: Duration;
  /** The longest time that one lasts. The default is "30m". */
  readonly upTo?: Duration;
  /** The default is every fault that this site can have. */
  readonly only?: readonly FaultName[];
}

export interface FleetServer {
  onNotification: (notification: Notification) => void;
  report(site: string, query: ReportQuery): Promise<ReportPage>;
  /** Runs SQL, for example on the documented tables. */
  query(sql: string): Promise<readonly Record<string, unknown>[]>;
  restart(): Promise<void>;
}

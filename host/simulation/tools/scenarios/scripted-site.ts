/** One simulated node, with devices that report what a scenario tells them and obey every action. */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Config } from "../../../config/load.ts";
import type { WatchParts } from "../../../gateway/alerts/watches/watch.ts";
import { DEFAULT_LIMITS, type Gateway, type GatewayOptions } from "../../../gateway/assembly/options.ts";
import type { Expression } from "../../../gateway/control/expressions/expression.ts";
import { Formula } from "../../../gateway/control/expressions/formula.ts";
import type { ProxyHost, ProxyPort } from "../../../gateway/devices/links/proxy-port.ts";
import { every } from "../../../io/every.ts";
import { isNotice, isOpen } from "../../../model/alerts/records.ts";
import type { AutomationService } from "../../../model/service/automations.ts";
import type { AlertView } from "../../../model/service/service.ts";
import type { DeviceRows } from "../../../server/settings/rule-warnings.ts";
import { RETENTION_MS } from "../../../store/history/history.ts";
import { SimulatedBroker } from "../../machine/broker.ts";
import { SimulatedSite } from "../site/site.ts";
import type { SimulationTime } from "../site/time.ts";
import { World } from "../site/world.ts";

export interface ScriptedDevice {
  readonly id: string;
  readonly tags: readonly string[];
  readonly place: string;
  readonly commands: readonly string[];
  /** It repeats its metrics this often. */
  readonly everyMs: number;
  readonly metrics: Map<string, number>;
  readonly units: ReadonlyMap<string, string>;
  /** A state that is null is not reported. */
  readonly states: Map<string, Value | null>;
  isOnline: boolean;
}

/** The gateway starts this long before the scenario, so that its devices and triggers are ready. */
const WARM_UP_MS = 40_000;
const nothing = (): void => undefined;

export class ScriptedSite {
  readonly clock: SimulationTime;
  /** What the gateway has sent, such as "plug set power=false". */
  readonly actions: string[] = [];
  readonly broker = new SimulatedBroker();
  readonly #takenNotices = new Set<string>();
  readonly #site: SimulatedSite;
  readonly #devices: readonly ScriptedDevice[];
  readonly #log: (line: string) => void;
  readonly #ports = new Map<ScriptedDevice, ProxyPort>();
  #onEnd: (error: Error) => void = nothing;

  constructor(
    {
      site,
      timeZone,
      location,
      meanings,
      alerts,
      computed,
      variables,
      automations,
      outputs,
      interlocks,
    }: Config,
    devices: readonly ScriptedDevice[],
    startMs: number,
    log: (line: string) => void,
  ) {
    const world = new World({ seed: 1, at: new Date(startMs - WARM_UP_MS) });
    this.clock = world.clock;
    this.#devices = devices;
    this.#log = log;
    // A client of the node's own broker would miss what the node publishes right after a power cut.
    const externalBroker = this.broker;
    void externalBroker.subscribe("#", ({ topic, payload }) => {
      if (!topic.startsWith("tardi/")) this.#acted(`publish ${topic} ${new TextDecoder().decode(payload)}`);
    });
    const named = new Set(
      automations?.flatMap(({ steps }) => steps.flatMap(({ receiver }) => receiver ?? [])),
    );
    // A scenario tests only these sections. Links, receivers and an uplink would raise alerts of their own.
    const set = {
      site,
      location,
      meanings,
      computed,
      variables,
      automations,
      outputs,
      interlocks,
      alerts: { ...alerts, receivers: [...named].map((name) => ({ name, type: "mqtt" })), thresholds: [] },
    };
    this.#site = new SimulatedSite(world, {
      externalBroker,
      set: { ...set, "store.state": "memory" },
      // Without a time zone, a scenario uses this computer's, while the simulator would use UTC.
      adjust: (options) => this.#attach({ ...options, timeZone }),
      onEnd: (_node, error) => this.#onEnd(error),
    });
  }

  get gateway(): Gateway {
    return this.#site.gateway;
  }

  get rows(): DeviceRows {
    return this.#site.node.host?.projection.rows ?? new Map();
  }

  async start(): Promise<void> {
    await this.#open();
    await this.clock.advance(1000);
    for (const { id, tags, place } of this.#devices)
      await this.clock.finish(this.gateway.note(id, { tags, place }));
    await this.clock.advance(WARM_UP_MS - this.clock.monotonicMs());
    for (const device of this.#devices) {
      this.report(device);
      every(device.everyMs, this.clock, () => this.report(device));
    }
  }

  async cutPower(forMs: number): Promise<void> {
    const restorePower = this.#site.inject("power cut");
    this.#ports.clear();
    await this.clock.advance(forMs);
    restorePower();
    await this.#open();
  }

  /** Sends all values of a device, and the event, as one message. */
  report(device: ScriptedDevice, event?: readonly [name: string, value: Value | undefined]): void {
    const port = this.#ports.get(device);
    if (port === undefined || !device.isOnline) return port?.offline();
    port.heard();
    port.message?.({ readings: device.metrics.size }, () => {
      for (const [name, value] of device.metrics) port.reading(name, value);
      port.report(reportOf(device));
      if (event !== undefined) port.event(...event);
    });
  }

  event(device: ScriptedDevice, name: string, value: Value | undefined): void {
    if (device.isOnline) this.#ports.get(device)?.event(name, value);
  }

  /** Returns the notices since the last call. */
  takeNotices(): readonly string[] {
    const notices = this.gateway.alerts().filter((one) => isNotice(one) && !this.hasTaken(one));
    for (const one of notices) this.#takenNotices.add(keyOf(one));
    return notices.sort((a, b) => (a.sinceMs ?? 0) - (b.sinceMs ?? 0)).map(noticeText);
  }

  /** Returns the notices that have a key, and have been neither replaced nor withdrawn. */
  standingNotices(): readonly string[] {
    return this.gateway
      .alerts()
      .filter((one) => one.notice?.key !== undefined && isOpen(one))
      .sort((a, b) => (a.sinceMs ?? 0) - (b.sinceMs ?? 0))
      .map(noticeText);
  }

  /** Returns the names of the automations that have a run, in the order of the settings. */
  async running(): Promise<readonly string[]> {
    const service = this.#site.node.host?.serviceOf("automations") as AutomationService | undefined;
    const all = service ? await this.clock.finish(service.list()) : [];
    return all.filter(({ running }) => running > 0).map(({ name }) => name);
  }

  hasTaken(notice: AlertView): boolean {
    return this.#takenNotices.has(keyOf(notice));
  }

  formulaOf(expression: Expression): Formula {
    const parts = this.#site.node.host?.serviceOf("alerts") as WatchParts;
    return new Formula(parts.sources, expression, { device: "" });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#site.world.close();
  }

  /** Starts the gateway, and gives it a millisecond for what is due. Rejects with the gateway's error. */
  async #open(): Promise<void> {
    await new Promise((resolve, reject) => {
      this.#onEnd = reject;
      this.#site.open().then(resolve, reject);
    });
    this.#onEnd = (error) => this.clock.fail(error);
    await this.clock.advance(1);
  }

  #attach(options: GatewayOptions): GatewayOptions {
    return {
      ...options,
      // The results of existing scenarios depend on these: readings are stored without a delay, for example.
      limits: DEFAULT_LIMITS,
      retentionMs: RETENTION_MS,
      logger: { debug: nothing, info: nothing, warn: this.#log, error: this.#log },
      sources: [{ open: (host) => this.#connect(host), close: nothing }],
    };
  }

  #connect(host: ProxyHost): void {
    for (const device of this.#devices) {
      const port = host.device(device.id, {
        onCommand: (name, args) => this.#obey(device, name, args),
      });
      const metrics = [...device.metrics.keys()].map((name) => ({
        name,
        unit: device.units.get(name) ?? "",
      }));
      port.describe({
        board: "scenario",
        app: "scenario",
        version: "",
        commands: ["set", ...device.commands],
        metrics,
      });
      port.hasLastWill();
      this.#ports.set(device, port);
      this.report(device);
    }
  }

  async #obey(
    device: ScriptedDevice,
    name: string,
    args: Readonly<Record<string, Value>>,
  ): Promise<undefined> {
    if (!device.isOnline) throw new TardigradeError("LINK_DOWN", `${device.id} is offline.`);
    const entries = Object.entries(args);
    if (
      name === "set" ? entries.some(([state]) => !device.states.has(state)) : !device.commands.includes(name)
    )
      throw new TardigradeError("ARGUMENT", "the scenario does not give the device that state or command.");
    this.#acted([device.id, name, ...entries.map((entry) => entry.join("="))].join(" "));
    for (const entry of name === "set" ? entries : []) device.states.set(...entry);
    this.#ports.get(device)?.report(reportOf(device));
  }

  #acted(action: string): void {
    this.actions.push(action.trim());
    this.#log(action);
  }
}

function noticeText({ summary = "", receiver, notice: { title, link, picture } = {} }: AlertView): string {
  const details = Object.entries({ title, link, picture, to: receiver }).filter(([, text]) => text);
  return [summary, ...details.map((entry) => `(${entry.join(" ")})`)].join(" ");
}

function keyOf({ id, raisedMs }: AlertView): string {
  return `${id} ${raisedMs}`;
}

function reportOf({ states }: ScriptedDevice): Record<string, Value> {
  return Object.fromEntries([...states].flatMap(([name, value]) => (value === null ? [] : [[name, value]])));
}

/**
 * A real gateway in virtual time, with devices that report what a scenario tells them and obey every action.
 */
import { TardigradeError } from "../../protocols/error.ts";
import type { Value } from "../../protocols/messages.generated.ts";
import type { Config } from "../config/load.ts";
import { every } from "../gateway/every.ts";
import type { WatchParts } from "../gateway/features/alerts/watches/watch.ts";
import { openAutomations } from "../gateway/features/automations/automations.ts";
import type { Expression } from "../gateway/features/expressions/expression.ts";
import { Formula } from "../gateway/features/expressions/formula.ts";
import type { GatewayHost } from "../gateway/features/feature.ts";
import { type Gateway, openGateway } from "../gateway/gateway.ts";
import type { ProxyHost, ProxyPort } from "../gateway/links/proxy-port.ts";
import { memoryState } from "../store/memory-state.ts";
import { SimulatedBroker } from "../world/broker.ts";
import { SimulatedClock } from "../world/clock.ts";
import { SimulatedDisk } from "../world/disk.ts";
import { seededRandom } from "../world/random.ts";
import { SkewedClock } from "../world/skewed-clock.ts";

export interface ScriptedDevice {
  readonly id: string;
  readonly tags: readonly string[];
  readonly place: string;
  readonly commands: readonly string[];
  /** It repeats its metrics this often. */
  readonly everyMs: number;
  readonly metrics: Map<string, number>;
  readonly states: Map<string, Value>;
  isOnline: boolean;
}

/** The gateway starts this long before the scenario, so that its devices and triggers are ready. */
const WARM_UP_MS = 40_000;
const nothing = (): void => undefined;

export class ScriptedSite {
  readonly clock: SimulatedClock;
  /** What the gateway has sent, such as "plug set power=false". */
  readonly actions: string[] = [];
  readonly #config: Config;
  readonly #devices: readonly ScriptedDevice[];
  readonly #log: (line: string) => void;
  readonly #random = seededRandom(1);
  readonly #disk: SimulatedDisk;
  readonly #ports = new Map<ScriptedDevice, ProxyPort>();
  #processClock!: SkewedClock;
  #host!: GatewayHost;
  gateway!: Gateway;

  constructor(
    config: Config,
    devices: readonly ScriptedDevice[],
    startMs: number,
    log: (line: string) => void,
  ) {
    this.clock = new SimulatedClock({ isPure: true, wallMs: startMs - WARM_UP_MS });
    this.#config = config;
    this.#devices = devices;
    this.#log = log;
    this.#disk = new SimulatedDisk({ clock: this.clock, random: this.#random.fork("disk") });
  }

  async start(): Promise<void> {
    await this.#open();
    await this.clock.advance(1000);
    for (const { id, tags, place } of this.#devices)
      await this.#settle(this.gateway.note(id, { tags, place }));
    await this.clock.advance(WARM_UP_MS - this.clock.monotonicMs());
    for (const device of this.#devices) {
      this.report(device);
      every(device.everyMs, this.clock, () => this.report(device));
    }
  }

  async cutPower(forMs: number): Promise<void> {
    this.#processClock.end();
    this.#disk.powerCut();
    this.#ports.clear();
    await this.clock.advance(forMs);
    await this.#open();
  }

  report(device: ScriptedDevice): void {
    const port = this.#ports.get(device);
    if (port === undefined || !device.isOnline) return port?.offline();
    port.heard();
    for (const [name, value] of device.metrics) port.reading(name, value);
    port.report(Object.fromEntries(device.states));
  }

  event(device: ScriptedDevice, name: string, value: Value | undefined): void {
    if (device.isOnline) this.#ports.get(device)?.event(name, value);
  }

  formulaOf(expression: Expression): Formula {
    return new Formula((this.#host.serviceOf("alerts") as WatchParts).sources, expression, { device: "" });
  }

  /** It has no receivers and no uplink, so nothing leaves the process. */
  async #open(): Promise<void> {
    const [config, broker] = [this.#config, new SimulatedBroker()];
    const automations = openAutomations({ settings: () => config, store: undefined });
    await broker.connect({ clientId: "scenario" }).subscribe("#", ({ topic, payload }) => {
      if (!topic.startsWith("tardi/")) this.#acted(`publish ${topic} ${new TextDecoder().decode(payload)}`);
    });
    this.#processClock = new SkewedClock(this.clock);
    const opening = openGateway({
      site: config.site,
      timeZone: config.timeZone,
      meanings: config.meanings,
      clock: this.#processClock,
      random: this.#random.fork(`start at ${this.clock.monotonicMs()}`),
      disk: this.#disk.mount(),
      log: { segmentBytes: 256 * 1024 },
      state: memoryState(),
      broker,
      meter: { count: nothing, gauge: nothing, duration: nothing },
      logger: { debug: nothing, info: nothing, warn: this.#log, error: this.#log },
      alerts: { settings: () => ({ ...config.alerts, receivers: [] }) },
      sources: [{ open: (host) => this.#connect(host), close: nothing }],
      features: [
        (host) => {
          this.#host = host;
          return automations(host);
        },
      ],
    });
    this.gateway = await this.#settle(opening);
  }

  #connect(host: ProxyHost): void {
    for (const device of this.#devices) {
      const port = host.device(device.id, {
        onDesired: nothing,
        onCommand: (name, args) => this.#obey(device, name, args),
      });
      const metrics = [...device.metrics.keys()].map((name) => ({ name, unit: "" }));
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
    const entries = Object.entries(args);
    if (
      name === "set" ? entries.some(([state]) => !device.states.has(state)) : !device.commands.includes(name)
    )
      throw new TardigradeError("ARGUMENT", "the scenario does not give the device that state or command.");
    this.#acted([device.id, name, ...entries.map((entry) => entry.join("="))].join(" "));
    for (const entry of name === "set" ? entries : []) device.states.set(...entry);
    this.#ports.get(device)?.report(Object.fromEntries(device.states));
  }

  #acted(action: string): void {
    this.actions.push(action.trim());
    this.#log(action);
  }

  async #settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    while (!isSettled) await this.clock.advance(1);
    return promise;
  }
}

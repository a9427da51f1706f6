/** A simulated site with judged outputs. It writes what can be seen from outside into the ledgers. */
import type { Device } from "../../../host/simulation/tools/site/devices/device.ts";
import type { MqttDevice } from "../../../host/simulation/tools/site/devices/mqtt-device.ts";
import type { Bridge } from "../../../host/simulation/tools/site/devices/zigbee-bridge.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import type { Hardware } from "./devices.ts";
import { addFloor, addThermometer, type Input, type Sensed } from "./inputs.ts";
import { type Deed, DeviceLedger, type Entry, type OutputLedger, SiteLedger, Spans } from "./ledger.ts";
import { type Plan, POLL_MS } from "./settings.ts";

/** The nodes divide the work again within this time. Triggers rest for less. */
const SETTLE_MS = 20_000;
const NAMING_CODES = /^(OUTPUT_|AUTOMATION_FAILED|DEVICE_SILENT|MODBUS_SILENT)/;
const BLIND_CODES = ["INPUT_UNCONFIRMED", "INPUT_IN_DOUBT", "DEVICE_SILENT", "VALUE_UNKNOWN"];
/** A floor's sensor reports this often if nothing changes. */
const FLOOR_MS = 900_000;

export type Output = Plan &
  OutputLedger & {
    readonly hardware: Hardware;
    readonly sensed: Sensed;
    readonly floor: Input | undefined;
    readonly thermometer: Input | undefined;
  };

export class Rig {
  readonly site: SimulatedSite;
  readonly ledger = new SiteLedger();
  readonly outputs: readonly Output[];
  readonly bridge: Bridge;
  readonly inputs: readonly Input[];
  /** One polite client publishes what starts the automations of all outputs. */
  readonly sensors: MqttDevice;
  /** An operator is changing or repairing the automations. */
  isInMaintenance = false;
  #working = "";
  #alertsText = "";
  #changedMs = 0;
  #deafMs = 0;
  #fullMs = 0;
  #repeatMs: number | undefined;

  constructor(site: SimulatedSite, bridge: Bridge, plans: readonly Plan[], devices: readonly Hardware[]) {
    this.site = site;
    this.bridge = bridge;
    this.outputs = plans.map((plan, at) => {
      const hardware = devices[at] as Hardware;
      const sensed = { temperature: 20, wet: false };
      return {
        ...plan,
        hardware,
        isBoard: hardware.isBoard === true,
        pollMs: plan.name === "coil" ? POLL_MS : 0,
        sensed,
        floor: addFloor(site, bridge, plan, sensed),
        thermometer: addThermometer(bridge, plan, sensed),
        device: new DeviceLedger(),
        entries: [],
        pin: [],
      };
    });
    // The site has started before its devices.
    for (const { device } of this.outputs) device.unreachable.set(true, 0);
    this.inputs = this.outputs.flatMap(({ floor, thermometer }) => [floor ?? [], thermometer ?? []].flat());
    for (const input of this.inputs) {
      this.ledger.inputs.set(input.unit.id, input);
      site.world.after("1m", () => this.#report(input));
      site.world.every(input.everyMs || FLOOR_MS, () => this.#report(input));
    }
    site.onNotification = ({ status, alert: { code, devices = [""], summary = "" } }) => {
      if (status === "firing") this.ledger.notices.push({ atMs: this.nowMs, code, devices, summary });
    };
    this.sensors = site.addMqttDevice("sensors", { hasBattery: true });
    site.world.always("the pins are recorded", () => this.#recordPins());
    site.world.every("1s", () => this.look());
  }

  get nowMs(): number {
    return this.site.world.clock.monotonicMs();
  }

  /** Waits without adding a condition that the simulator would check after every event. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.site.world.after(ms, resolve));
  }

  record<D extends Deed>(output: Output, deed: D): Entry<D> {
    const entry = { ...deed, atMs: this.nowMs };
    output.entries.push(entry);
    return entry;
  }

  changeRoom(output: Output, temperature: number): void {
    output.sensed.temperature = temperature;
    this.record(output, { kind: "temperature", value: temperature });
    if (output.thermometer) this.#report(output.thermometer);
    else this.#sense(output);
  }

  /** Wets a dry floor, or dries a wet one. */
  changeFloor(output: Output): void {
    const { sensed, floor } = output;
    if (floor === undefined) return;
    sensed.wet = !sensed.wet;
    floor.wet.set(sensed.wet, this.nowMs);
    this.record(output, { kind: "leak", value: sensed.wet });
    this.#report(floor);
  }

  /** Notes that the triggers rest, as they do after a step of the clock. */
  restTriggers(): void {
    this.#deafMs = this.nowMs;
    this.look();
  }

  look(): void {
    const { site, ledger, nowMs } = this;
    const running = site.nodes.filter(({ isRunning }) => isRunning);
    const working = running.filter(
      ({ address }) =>
        site.nodes.length === 1 ||
        running.some((other) => other.address !== address && !site.lan.isCut(address, other.address)),
    );
    const isServed = ({ address }: SimulatedNode): boolean => site.broker?.serves(address) !== false;
    // In a site, a node with a full disk or without its broker hands its devices over.
    const names = working
      .map((node) => `${node.name} ${site.nodes.length > 1 && (node.fullDisk.isActive || !isServed(node))}`)
      .join();
    if (names !== this.#working || working.length === 0) this.#changedMs = nowMs;
    this.#working = names;
    const isChanging = nowMs - this.#changedMs <= (site.nodes.length > 1 ? SETTLE_MS : 0);
    if (isChanging || this.isInMaintenance || !reaches(this.sensors, working)) this.#deafMs = nowMs;
    if (site.nodes.some(({ fullDisk }) => fullDisk.isActive)) this.#fullMs = nowMs;
    ledger.down.set(running.length === 0, nowMs);
    ledger.brokerless.set(!running.every(isServed), nowMs);
    ledger.changing.set(isChanging, nowMs);
    ledger.deaf.set(nowMs - this.#deafMs < SETTLE_MS, nowMs);
    ledger.troubled.set(nowMs - Math.max(this.#deafMs, this.#fullMs) < SETTLE_MS, nowMs);
    for (const { hardware, device } of this.outputs)
      device.unreachable.set(
        isChanging || hardware.isMuted === true || !reaches(hardware.unit, working),
        nowMs,
      );
    for (const { unit, unreachable, unheard } of this.inputs) {
      const isAway = isChanging || !reaches(unit, working);
      unreachable.set(isAway, nowMs);
      if (isAway || this.isInMaintenance) unheard.set(true, nowMs);
    }
    this.#repeatSensors();
    this.#recordAlerts(running);
  }

  #sense({ name, sensed: { temperature } }: Output): void {
    this.sensors.publish(`s/${name}`, { state: { temperature } });
  }

  #report(input: Input): void {
    this.look();
    input.report();
    if (!input.unreachable.find(this.nowMs - 2000, this.nowMs) && !this.isInMaintenance)
      input.unheard.set(false, this.nowMs);
  }

  /** The polite sensors repeat their values after each trouble, so that the judge knows which triggers are armed. */
  #repeatSensors(): void {
    const dueMs = Math.max(
      ...[this.#deafMs, this.#fullMs].map((ms) => ms + SETTLE_MS / 2).filter((ms) => ms <= this.nowMs),
    );
    if (dueMs <= (this.#repeatMs ?? 0)) return;
    this.#repeatMs = dueMs;
    for (const output of this.outputs) this.#sense(output);
  }

  #recordAlerts(nodes: readonly SimulatedNode[]): void {
    const { ledger, nowMs } = this;
    const open = nodes
      .flatMap(({ gateway }) => gateway.alerts())
      .filter(({ clearedMs }) => clearedMs === undefined);
    const alertsText = open.map(({ id, message }) => id + message).join();
    if (alertsText === this.#alertsText) return;
    this.#alertsText = alertsText;
    const keys = new Set(open.flatMap(({ code, devices = [""] }) => devices.map((id) => `${code} ${id}`)));
    for (const key of keys) if (!ledger.alerts.has(key)) ledger.alerts.set(key, new Spans());
    for (const [key, spans] of ledger.alerts) spans.set(keys.has(key), nowMs);
    const isBrokerNamed = keys.has("BROKER_UNREACHABLE ");
    for (const { unit, named } of this.inputs)
      named.set(isBrokerNamed || BLIND_CODES.some((code) => keys.has(`${code} ${unit.id}`)), nowMs);
    for (const { id, name, device, pollMs } of this.outputs) {
      const texts = open
        .filter(
          ({ code, devices }) =>
            NAMING_CODES.test(code) && devices?.includes(code === "AUTOMATION_FAILED" ? `s-${name}` : id),
        )
        .map(({ code, message }) => `${code} ${message}`);
      if (isBrokerNamed && pollMs === 0) texts.push("BROKER_UNREACHABLE");
      for (const text of texts) if (!device.alerts.has(text)) device.alerts.set(text, new Spans());
      for (const [text, spans] of device.alerts) spans.set(texts.includes(text), this.nowMs);
    }
  }

  #recordPins(): true {
    for (const output of this.outputs) {
      const { hardware, pin, device } = output;
      const value = hardware.unit.hasPower ? hardware.read() : undefined;
      const before = pin.at(-1)?.value;
      if (value === before) continue;
      if (before === undefined && hardware.isForgetful && pin.length > 0)
        this.record(output, { kind: "default", value: false });
      pin.push({ atMs: this.nowMs, value });
      device.unpowered.set(value === undefined, this.nowMs);
    }
    return true;
  }
}

function reaches(unit: Device, working: readonly SimulatedNode[]): boolean {
  return unit.isConnected && working.some((node) => unit.node === undefined || node === unit.node);
}

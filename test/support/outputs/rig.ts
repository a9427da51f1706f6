/** A simulated site with judged outputs. It writes what can be seen from outside into the ledgers. */
import type { Device } from "../../../host/simulation/tools/site/devices/device.ts";
import type { MqttDevice } from "../../../host/simulation/tools/site/devices/mqtt-device.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import type { Hardware } from "./devices.ts";
import { type Deed, DeviceLedger, type Entry, type OutputLedger, SiteLedger, Spans } from "./ledger.ts";
import { type Plan, POLL_MS } from "./settings.ts";

/** The nodes divide the work again within this time. Triggers rest for less. */
const SETTLE_MS = 20_000;
const NAMING_CODES = /^(OUTPUT_|AUTOMATION_FAILED|DEVICE_SILENT|MODBUS_SILENT)/;

export type Output = Plan &
  OutputLedger & { readonly hardware: Hardware; readonly sensed: { temperature: number; wet: boolean } };

export class Rig {
  readonly site: SimulatedSite;
  readonly ledger = new SiteLedger();
  readonly outputs: readonly Output[];
  /** One client publishes for the sensors of all outputs. */
  readonly sensors: MqttDevice;
  /** An operator is changing or repairing the automations. */
  isInMaintenance = false;
  #working = "";
  #changedMs = 0;
  #deafMs = 0;
  #fullMs = 0;
  #repeatMs: number | undefined;

  constructor(site: SimulatedSite, plans: readonly Plan[], devices: Record<Plan["name"], Hardware>) {
    this.site = site;
    this.outputs = plans.map((plan) => ({
      ...plan,
      hardware: devices[plan.name],
      isBoard: devices[plan.name].isBoard === true,
      pollMs: plan.name === "coil" ? POLL_MS : 0,
      sensed: { temperature: 20, wet: false },
      device: new DeviceLedger(),
      entries: [],
      pin: [],
    }));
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

  sense({ name, sensed }: Output): void {
    this.sensors.publish(`s/${name}`, { state: sensed });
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
    // In a site, a node with a full disk hands its devices over.
    const names = working
      .map(({ name, fullDisk }) => `${name} ${site.nodes.length > 1 && fullDisk.isActive}`)
      .join();
    if (names !== this.#working || working.length === 0) this.#changedMs = nowMs;
    this.#working = names;
    const isChanging = nowMs - this.#changedMs <= (site.nodes.length > 1 ? SETTLE_MS : 0);
    if (isChanging || this.isInMaintenance || !reaches(this.sensors, working)) this.#deafMs = nowMs;
    if (site.nodes.some(({ fullDisk }) => fullDisk.isActive)) this.#fullMs = nowMs;
    ledger.down.set(running.length === 0, nowMs);
    ledger.changing.set(isChanging, nowMs);
    ledger.deaf.set(nowMs - this.#deafMs < SETTLE_MS, nowMs);
    ledger.troubled.set(nowMs - Math.max(this.#deafMs, this.#fullMs) < SETTLE_MS, nowMs);
    for (const { hardware, device } of this.outputs)
      device.unreachable.set(
        isChanging || hardware.isMuted === true || !reaches(hardware.unit, working),
        nowMs,
      );
    this.#repeatSensors();
    this.#recordAlerts(running);
  }

  /** Real sensors report regularly. To save time, these repeat their values only after each trouble. */
  #repeatSensors(): void {
    const dueMs = Math.max(
      ...[this.#deafMs, this.#fullMs].map((ms) => ms + SETTLE_MS / 2).filter((ms) => ms <= this.nowMs),
    );
    if (dueMs <= (this.#repeatMs ?? 0)) return;
    this.#repeatMs = dueMs;
    for (const output of this.outputs) this.sense(output);
  }

  #recordAlerts(nodes: readonly SimulatedNode[]): void {
    const open = nodes
      .flatMap(({ gateway }) => gateway.alerts())
      .filter(({ code, clearedMs }) => clearedMs === undefined && NAMING_CODES.test(code));
    for (const { id, name, device } of this.outputs) {
      const texts = open
        .filter(({ code, devices }) => devices?.includes(code === "AUTOMATION_FAILED" ? `s-${name}` : id))
        .map(({ code, message }) => `${code} ${message}`);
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

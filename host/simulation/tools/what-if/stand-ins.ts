/**
 * Stand-ins play the devices that a real gateway knows and a simulation lacks. Each repeats its device's last
 * values at its device's pace, and obeys every command. It enters the gateway where the adapters of
 * third-party devices do, so no app and no vendor's message format is needed.
 *
 * What matters most is how a device's death shows. A device with a last will is reported by its broker, and
 * any other only by its silence. The real gateway has learnt which it is. Without that, the family decides.
 * A stand-in is more punctual than its device, so the simulated gateway must not learn from it when to miss it.
 * It gets the patience that the real gateway has stored.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { NO_RHYTHM_MS } from "../../../gateway/data/presence/presence-rhythm.ts";
import type { DeviceRow } from "../../../gateway/data/state/device-row.ts";
import type {
  ProxyDescription,
  ProxyHost,
  ProxyPort,
  ProxySource,
} from "../../../gateway/devices/links/proxy-port.ts";
import type { StoredDevice } from "../../../server/export/stored-devices.ts";
import { Device } from "../site/devices/device.ts";
import type { SimulatedNode } from "../site/node.ts";
import type { SimulatedSite } from "../site/site.ts";
import { Outage } from "../site/surroundings.ts";
import { cycleOf } from "./pace.ts";

const MINUTE_MS = 60_000;
const LOOK_MS = 10_000;
/** A faster device is missed no sooner, because the gateway waits for a minute in any case. */
const PAUSE_MS_MIN = 20_000;
/** A broker publishes a last will after one and a half keep-alive times. */
const WILL_MS = { board: 45_000, other: 90_000 };
/** These are the defaults of Zigbee2MQTT's availability, for devices on the mains and on batteries. */
const ZIGBEE_TIMEOUT_MS = { active: 10 * MINUTE_MS, passive: 1500 * MINUTE_MS };
/** A gateway trusts a last will only after it has heard the device for this long without one. */
const STAYS_MS = 5 * MINUTE_MS;
/** A board without readings still gives signs of life, from which its gateway learns that it never sleeps. */
const SIGN_OF_LIFE_MS = 5 * MINUTE_MS;
const FAMILIES_WITH_WILL = /^(tasmota|shelly|esphome|homie)/;
export const ZIGBEE = "zigbee2mqtt";

export class StandIns {
  readonly all = new Map<string, StandIn>();
  /** It stands for Zigbee2MQTT, which a data folder of 0.6.0 does not have as a device. */
  readonly zigbeeOutage = new Outage();
  readonly site: SimulatedSite;
  /** The stored devices have all the patience that their gateway has learnt. */
  hasPatience = true;
  readonly #hosts = new Map<SimulatedNode, ProxyHost>();

  constructor(site: SimulatedSite) {
    this.site = site;
  }

  add(stored: StoredDevice, isCabled: boolean): void {
    if (this.all.size === 0)
      this.site.world.every(LOOK_MS, () => {
        for (const one of this.all.values()) one.look();
      });
    this.all.set(stored.row.id, this.site.add(new StandIn(this, stored, isCabled)));
  }

  sourceAt(node: SimulatedNode): ProxySource {
    return {
      open: (host) => void this.#hosts.set(node, host),
      ask: (id) => this.all.get(id)?.answer(),
      close: () => void this.#hosts.delete(node),
    };
  }

  /** Returns the running node that hears a device. Cables lead to the first node. */
  hostOf(id: string, isCabled: boolean): ProxyHost | undefined {
    const { nodes, broker } = this.site;
    if (!isCabled && broker?.isRunning === false) return undefined;
    const node = isCabled ? nodes[0] : this.site.ownerOf(id);
    return node?.isRunning ? this.#hosts.get(node) : undefined;
  }
}

export class StandIn extends Device {
  readonly pausesMs: readonly number[];
  readonly isBoard: boolean;
  readonly isCabled: boolean;
  /** Its death is announced this long afterwards. It is undefined if only its silence shows that. */
  readonly willMs: number | undefined;
  /** Why the gateway has refused it. */
  problem: string | undefined;
  /** The metrics that the real gateway would miss. */
  readonly scheduled: readonly string[];
  /** Without a last will, the real gateway misses it after this silence. */
  readonly #quietMs: number | undefined;
  readonly #all: StandIns;
  readonly #row: DeviceRow;
  readonly #states: Record<string, Value>;
  readonly #nextPauseMs: () => number;
  #link: { readonly host: ProxyHost; readonly port: ProxyPort } | undefined;
  #dueMs = 0;
  #away: { readonly sinceMs: number; isAnnounced: boolean } | undefined;

  constructor(all: StandIns, stored: StoredDevice, isCabled: boolean) {
    const { row } = stored;
    super(all.site, row.id, { hasBattery: "battery" in row.values });
    this.#all = all;
    this.#row = row;
    this.#states = ownStatesOf(row);
    this.isBoard = row.model === undefined;
    this.isCabled = isCabled;
    const willMs = isCabled ? WILL_MS.board : willMsOf(stored, all.site);
    const isLearnt = all.hasPatience && !isCabled;
    this.willMs = willMs === undefined || !isLearnt || this.isBoard ? willMs : willMs + goneMsOf(stored);
    this.#quietMs = isLearnt && willMs === undefined ? (stored.patience?.quietMs ?? NO_RHYTHM_MS) : undefined;
    this.scheduled = stored.scheduled;
    this.pausesMs = stored.pausesMs.map((ms) => Math.max(Math.round(ms / LOOK_MS) * LOOK_MS, PAUSE_MS_MIN));
    this.#nextPauseMs = cycleOf(this.pausesMs);
  }

  override get isConnected(): boolean {
    return this.hasPower && !this.#isCutOff && this.#all.hostOf(this.id, this.isCabled) !== undefined;
  }

  override get isReconnecting(): boolean {
    return false;
  }

  get #isCutOff(): boolean {
    if (this.#row.app === ZIGBEE) return this.#all.zigbeeOutage.isActive;
    const { via } = this.#row.model ?? {};
    return via !== undefined && this.#all.site.devices.some(({ id, hasPower }) => id === via && !hasPower);
  }

  look(): void {
    const { nowMs } = this.site.world;
    const host = this.#all.hostOf(this.id, this.isCabled);
    if (host === undefined || this.problem !== undefined) return;
    if (!this.isConnected) return this.#stayAway(host);
    if (this.#away !== undefined) this.#portAt(host)?.bridged(true);
    else if (this.#link?.host === host && nowMs < this.#dueMs) return;
    this.#away = undefined;
    this.#dueMs =
      nowMs + (this.#nextPauseMs() || (this.isBoard ? SIGN_OF_LIFE_MS : Number.POSITIVE_INFINITY));
    this.#report(this.#portAt(host));
  }

  /** A device on a battery sleeps, and answers no question. */
  answer(): void {
    if (this.isConnected && !this.hasBattery) this.#link?.port.report(this.#states, this.#readOnly());
  }

  protected powerOn(): void {}

  #stayAway(host: ProxyHost): void {
    const { nowMs } = this.site.world;
    const afterMs = this.#isCutOff ? WILL_MS.other : (this.willMs ?? Number.POSITIVE_INFINITY);
    this.#away ??= { sinceMs: nowMs, isAnnounced: false };
    if (this.#away.isAnnounced || nowMs - this.#away.sinceMs < afterMs) return;
    this.#away.isAnnounced = true;
    if (this.#isCutOff) this.#portAt(host)?.bridged(false);
    else this.#portAt(host)?.offline();
  }

  #report(port: ProxyPort | undefined): void {
    const readings = ownMetricsOf(this.#row).flatMap(({ name }) => {
      const value = this.#row.values[name]?.value;
      return Number.isFinite(value) ? [[name, Number(value)] as const] : [];
    });
    port?.heard();
    port?.message?.({ readings: readings.length }, () => {
      for (const [name, value] of readings) port.reading(name, value);
      port.report(this.#states, this.#readOnly());
    });
  }

  #portAt(host: ProxyHost): ProxyPort | undefined {
    if (this.#link?.host === host) return this.#link.port;
    const { app } = this.#row;
    const silentSeconds = this.site.config.plain.rules.find(
      (rule) => rule.family === app && rule.silentSeconds,
    )?.silentSeconds;
    const silenceMs = silentSeconds && !this.isBoard ? 1000 * silentSeconds : this.#quietMs;
    const handlers = {
      onCommand: async (name: string, args: Readonly<Record<string, Value>>) => this.#obey(name, args),
      onReleased: () => {
        if (this.#link?.host === host) this.#link = undefined;
      },
    };
    try {
      const port = host.device(this.id, handlers, {
        isFree: !this.isBoard,
        isLocal: this.isCabled,
        ...(silenceMs && { silenceMs }),
      });
      port.describe(descriptionOf(this.#row));
      if (this.willMs !== undefined) port.hasLastWill();
      this.#link = { host, port };
    } catch (error) {
      if (!(error instanceof TardigradeError)) throw error;
      this.problem = error.message;
    }
    return this.#link?.port;
  }

  #obey(name: string, args: Readonly<Record<string, Value>>): undefined {
    if (!this.isConnected) throw new TardigradeError("LINK_DOWN", `${this.id} is offline.`);
    if (name === "set") Object.assign(this.#states, args);
    this.#link?.port.report(this.#states, this.#readOnly());
  }

  #readOnly(): readonly string[] {
    const { model, reported } = this.#row;
    return (model?.states ?? reported.states ?? []).flatMap(({ name, isReadOnly }) =>
      isReadOnly ? name : [],
    );
  }
}

/** Leaves out the computed values, which a row has among its own. */
export function ownMetricsOf({ model, boots, helloBoot }: DeviceRow): ProxyDescription["metrics"] {
  return model?.metrics ?? boots.find(({ boot }) => boot === helloBoot)?.metrics ?? [];
}

/** Leaves out the variables, which the gateway keeps among a device's states. */
export function ownStatesOf({ reported: { entries, variables = [] } }: DeviceRow): Record<string, Value> {
  return Object.fromEntries(
    Object.entries(entries).filter(([key]) => !variables.some(({ name }) => name === key)),
  );
}

function descriptionOf(row: DeviceRow): ProxyDescription {
  const { board, app, version, label, model, reported, commands } = row;
  return {
    ...(model ?? { metrics: ownMetricsOf(row), states: reported.states ?? [] }),
    board,
    app,
    version,
    label,
    commands: [...new Set(["set", ...commands])],
  };
}

function willMsOf({ row, patience, pausesMs }: StoredDevice, { config }: SimulatedSite): number | undefined {
  if (row.model === undefined) {
    const isAwake = patience?.stays === true || patience?.arrivalMs !== undefined || pausesMs.length === 0;
    return isAwake ? WILL_MS.board : undefined;
  }
  if (row.model.via !== undefined) return undefined;
  // The gateway waits for ever for a device whose last will it has seen.
  const hasWill = patience
    ? patience.quietMs === Number.MAX_SAFE_INTEGER
    : FAMILIES_WITH_WILL.test(row.app) ||
      config.plain.rules.some(({ family, presence }) => family === row.app && presence);
  if (!hasWill) return undefined;
  if (row.app !== ZIGBEE) return WILL_MS.other;
  return ZIGBEE_TIMEOUT_MS["battery" in row.values ? "passive" : "active"];
}

/** Returns how long the real gateway waits after a last will, because the device may only be asleep. */
function goneMsOf({ patience, pausesMs }: StoredDevice): number {
  const heardMs = pausesMs.reduce((sum, ms) => sum + ms, 0);
  return patience?.goneMs ?? (heardMs >= STAYS_MS ? 0 : NO_RHYTHM_MS);
}

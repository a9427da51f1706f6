/**
 * A gap is a time in which this node may have missed what a device has said. This is the one module that knows
 * what causes a gap: a start, a restore, a lost broker, an offline bridge or device, or a change of
 * owner. Applying settings causes none.
 *
 * After a gap, the device's states are unconfirmed, and a change of its outputs counts as unwitnessed. The node
 * asks each device that control reads or drives, as a Sparkplug host asks for a rebirth. Some cannot be asked,
 * such as a sensor that sleeps. A notice then names the interlocks that depend on them.
 */
import { isOfStoppedApp } from "../../../protocols/state-descriptions.ts";
import { NamedAlarms } from "../../io/named-alarms.ts";
import { type DeviceRow, entriesOf } from "../data/state/device-row.ts";
import { nameOf } from "../data/state/summary.ts";
import { isVariable } from "../data/state/variables.ts";
import type { Feature } from "../feature-api/feature.ts";
import type { AlertParts } from "./alert-parts.ts";
import type { Source } from "./expressions/source.ts";
import { VIRTUAL_APP } from "./expressions/sources.ts";
import type { Reconciler } from "./outputs/reconciler.ts";
import { Reserve } from "./reserve.ts";

/** A device may need a while to reconnect, so it is asked this long after the gap, until it answers. */
const ASKED_AFTER_MS = [3000, 12_000, 45_000, 300_000];
/** One device is asked in this time. A Zigbee network carries only a few messages a second. */
const PACE_MS = 250;
/** The notice waits for the answers, and for a bridge's cache. */
const NOTICE_MS = 55_000;
const NAMED_MAX = 10;
const PREFIX = "unconfirmed ";
/** The reports of these devices do not pass through the broker. */
const LOCAL_APPS: readonly string[] = ["modbus", "firmata", VIRTUAL_APP];

interface Gap {
  /** When it ended, by the monotonic clock. */
  readonly endedMs: number;
  asks: number;
}

export class Gaps {
  /** Returns the values that switch outputs directly, each with the interlock or the condition that reads it. */
  inputs: () => Iterable<readonly [by: string, source: Source]> = () => [];
  readonly reserve: Reserve;
  readonly #parts: AlertParts;
  readonly #reconciler: Reconciler;
  /** The last gap of all devices, and the later ones of single devices. */
  #allMs: number;
  readonly #gaps = new Map<string, Gap>();
  /** These have gone offline with confirmed states. Those hold, and the device's own alert says what is blind. */
  readonly #away = new Set<string>();
  /** The devices that the present round of questions has not reached yet. */
  #round: string[] = [];
  readonly #alarms: NamedAlarms;

  constructor(parts: AlertParts, reconciler: Reconciler) {
    const { host, sources, findings } = parts;
    this.reserve = new Reserve(sources, reconciler.book);
    this.reserve.inputs = () => Array.from(this.inputs(), ([, { device }]) => device);
    this.#parts = parts;
    this.#reconciler = reconciler;
    this.#allMs = host.clock.monotonicMs();
    this.#alarms = new NamedAlarms(host.clock);
    // Only the device's owner can tell, so the others ask the findings. An idle device is meant to be silent.
    const isMissed = (key: string): boolean =>
      findings.has(key) && !findings.conditions.get(key)?.isOutOfService;
    sources.present.isOverdue = (device) => findings.has(PREFIX + device) && isMissed(`silent ${device}`);
  }

  brokerReturned(): void {
    const { host } = this.#parts;
    for (const { id, app, board } of host.projection.rows.values())
      if (!host.isCabled(id) && !LOCAL_APPS.includes(app) && !LOCAL_APPS.includes(board)) this.lost(id);
    this.askAll();
  }

  /** Reports of the device may be missed from now on. */
  lost(device: string): void {
    this.#away.delete(device);
    this.#parts.sources.present.lostSight(device);
    this.#reconciler.devices.get(device)?.lostSight();
  }

  left(device: string): void {
    const wasConfirmed = this.#away.has(device) || this.#unconfirmedOf(device).length === 0;
    this.lost(device);
    if (wasConfirmed) this.#away.add(device);
  }

  /** Starts asking again, because this node can hear devices that it could not hear before. */
  askAll(): void {
    this.#reconciler.passAll();
    this.#allMs = this.#parts.host.clock.monotonicMs();
    this.#gaps.clear();
    this.#askLater(ASKED_AFTER_MS[0] as number);
  }

  /** Works like askAll(), for a device that has returned. */
  returned(device: string): void {
    this.#away.delete(device);
    if (this.#unconfirmedOf(device).length === 0) return;
    this.#gaps.set(device, { endedMs: this.#parts.host.clock.monotonicMs(), asks: 0 });
    this.#askLater(ASKED_AFTER_MS[0] as number);
  }

  tick(): void {
    this.#askLater(0);
    this.#raiseNotice();
    this.reserve.changed();
  }

  close(): Promise<void> {
    this.#alarms.close();
    return this.reserve.close();
  }

  /** Returns the states that control reads or drives, and that this node has not seen since the gap. */
  #unconfirmedOf(device: string): readonly string[] {
    const { host, sources } = this.#parts;
    const row = host.row(device);
    if (row === undefined || row.isRemoved || !host.ownership.serves(device)) return [];
    const read = (sources.devices.get(device) ?? []).flatMap(({ series, isState }) =>
      isState && series ? series.name : [],
    );
    const driven = this.#reconciler.devices.get(device)?.unwatched() ?? [];
    const unheard = read.filter(
      (name) => !sources.present.isGood(device, name) && !isVariable(row.reported, name),
    );
    return [...new Set([...unheard, ...driven])];
  }

  #askLater(inMs: number): void {
    this.#alarms.once("ask", inMs, () => {
      if (this.#askNext()) this.#askLater(PACE_MS);
    });
  }

  /** Returns whether it has asked a device. Those that switch outputs directly come first. */
  #askNext(): boolean {
    for (const [, { device }] of this.inputs()) if (this.#askIfDue(device)) return true;
    if (this.#round.length === 0)
      this.#round = [...this.#parts.sources.devices.keys(), ...this.#reconciler.devices.keys()];
    while (this.#round.length > 0) if (this.#askIfDue(this.#round.pop() as string)) return true;
    return false;
  }

  #askIfDue(device: string): boolean {
    const { host } = this.#parts;
    const gap = this.#gaps.get(device) ?? { endedMs: this.#allMs, asks: 0 };
    const sinceMs = host.clock.monotonicMs() - gap.endedMs;
    const dueAsks = ASKED_AFTER_MS.filter((ms) => ms <= sinceMs).length;
    if (dueAsks <= gap.asks || host.row(device)?.model === undefined) return false;
    const states = this.#unconfirmedOf(device);
    this.#gaps.set(device, { ...gap, asks: states.length === 0 ? ASKED_AFTER_MS.length : dueAsks });
    if (states.length > 0) host.ask(device, states);
    return states.length > 0;
  }

  #raiseNotice(): void {
    const { host, sources, findings, alerting } = this.#parts;
    if (!alerting.site.records.isLoaded) return;
    const unconfirmed = [...this.inputs()].filter(
      ([, { device, series, isState }]) =>
        isState &&
        series &&
        host.ownership.serves(device) &&
        !sources.present.isGood(device, series.name) &&
        !isVariable(series.row.reported, series.name) &&
        // A computed state is worked out again after a gap, and is reported only if it changes.
        series.row.app !== VIRTUAL_APP &&
        !series.row.isOutOfService &&
        !this.#away.has(device),
    );
    const byDevice = Map.groupBy(unconfirmed, ([, { device }]) => device);
    const entries = [...new Set(unconfirmed.map(([by]) => `the ${by}`))];
    const named = entries.slice(0, NAMED_MAX).join(", ") + (entries.length > NAMED_MAX ? " and others" : "");
    const isDue = (device: string): boolean =>
      host.clock.monotonicMs() - (this.#gaps.get(device)?.endedMs ?? this.#allMs) >= NOTICE_MS;
    for (const device of [...byDevice.keys()].filter(isDue))
      findings.ofSite(PREFIX + device, {
        code: "INPUT_UNCONFIRMED",
        group: "unconfirmed",
        device,
        summary: `${nameOf(host.row(device) as DeviceRow)} has not confirmed its state, so ${named} may be out of date`,
        ofMany: `have not confirmed their states, so ${named} may be out of date`,
      });
    for (const [id, { device = "" }] of findings.conditions.all())
      if (id.startsWith(PREFIX) && !byDevice.has(device) && host.ownership.serves(device)) findings.clear(id);
  }
}

/** Fills the table of present values, and follows the gaps in it. */
export const gaps: Feature = async (host) => {
  const parts = host.serviceOf("alerts") as AlertParts;
  const reconciler = host.serviceOf("outputs") as Reconciler;
  const { sources } = parts;
  const { present } = sources;
  const service = new Gaps(parts, reconciler);
  await service.reserve.restore();
  const arrived = (device: string): void => {
    if (!sources.devices.has(device)) return;
    sources.arrived(device);
    service.reserve.changed();
  };
  return {
    name: "gaps",
    service,
    shadow: (device, report) => {
      if (report.role !== 1 || host.isProxied(device)) return;
      present.heard(device, entriesOf(report.entries), true);
      present.setStopped(device, isOfStoppedApp(report));
      arrived(device);
      sources.watchers.look();
    },
    observed: (device, { states, isWhole, late, isOld }) => {
      if (late !== undefined) present.overtaken(device, late);
      present.heard(device, states, isWhole, isOld);
      arrived(device);
    },
    measured: (device, metric, value, timeMs) => {
      if (sources.devices.has(device)) present.measured(device, metric, value, timeMs);
      arrived(device);
    },
    readsAtOnce: (device) => sources.devices.has(device),
    heardWhole: () => sources.watchers.look(),
    presence: (device, state) => {
      if (state !== "online") return service.left(device);
      reconciler.find(device)?.returned();
      service.returned(device);
    },
    cutOff: (device) => service.lost(device),
    handedOver: (device) => {
      service.lost(device);
      reconciler.find(device)?.handedOver();
    },
    brokerUp: () => service.brokerReturned(),
    ownershipGained: () => service.askAll(),
    tick: () => service.tick(),
    close: () => service.close(),
  };
};

/**
 * A gap is a time in which this node may have missed what a device has said. This is the one module that knows
 * what causes a gap: a start, a restore, a lost broker, an offline bridge or device, or a change of
 * owner. Applying settings causes none.
 *
 * After a gap, the device's states are unconfirmed, and a change of its outputs counts as unwitnessed. The node
 * asks each device that control reads or drives, as a Sparkplug host asks for a rebirth. Some cannot be asked,
 * such as a sensor that sleeps. An alert then names the interlocks that depend on them (input-alerts.ts).
 */

import { TardigradeError } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { isOfStoppedApp } from "../../../protocols/state-descriptions.ts";
import { dueWhile } from "../../io/every.ts";
import { NamedAlarms } from "../../io/named-alarms.ts";
import { isOff, withDoubt } from "../../model/arbiter/arbiter.ts";
import type { InputService } from "../../model/service/outputs.ts";
import type { Observation } from "../data/adapter-writes.ts";
import { entriesOf } from "../data/state/device-row.ts";
import { isVariable } from "../data/state/variables.ts";
import type { Feature } from "../feature-api/feature.ts";
import { Absences } from "./absences.ts";
import type { AlertParts } from "./alert-parts.ts";
import { needsBroker, VIRTUAL_APP } from "./expressions/sources.ts";
import { type Input, InputAlerts, UNCONFIRMED } from "./input-alerts.ts";
import { isLock } from "./outputs/device-terms.ts";
import type { Reconciler } from "./outputs/reconciler.ts";
import { Reserve } from "./reserve.ts";

/** A device may need a while to reconnect, so it is asked this long after the gap, until it answers. */
const ASKED_AFTER_MS = [3000, 12_000, 45_000, 300_000];
/** One device is asked in this time. A Zigbee network carries only a few messages a second. */
const PACE_MS = 250;
/** A device whose output has changed in doubt has answered its first two questions by then. */
const UNANSWERED_MS = 15_000;

interface Gap {
  /** When it ended, by the monotonic clock. */
  readonly endedMs: number;
  asks: number;
}

export class Gaps {
  /** Returns the values that switch outputs directly, each with the interlock or the condition that reads it. */
  inputs: () => Iterable<Input> = () => [];
  /** Returns the values whose doubt keeps a trigger from firing. */
  blockedTriggers: () => Iterable<Input> = () => [];
  readonly reserve: Reserve;
  readonly absences: Absences;
  readonly #parts: AlertParts;
  readonly #reconciler: Reconciler;
  /** The last gap of all devices, and the later ones of single devices. */
  #allMs: number;
  readonly #gaps = new Map<string, Gap>();
  /** These have gone offline with confirmed states. Those hold until the device is reported as silent. */
  readonly #away = new Set<string>();
  /** The devices that the present round of questions has not reached yet. */
  #round: string[] = [];
  /** The bridges of the devices that this node had at the last gap, each with those devices. */
  #bridges: ReadonlyMap<string, readonly string[]> | undefined;
  readonly #alarms: NamedAlarms;
  readonly #alerts: InputAlerts;

  constructor(parts: AlertParts, reconciler: Reconciler) {
    const { host, sources } = parts;
    this.reserve = new Reserve(sources, reconciler.book);
    this.reserve.inputs = () => Array.from(this.inputs(), ({ source }) => source.device);
    this.#alerts = new InputAlerts(parts);
    this.#parts = parts;
    this.#reconciler = reconciler;
    this.#allMs = host.clock.monotonicMs();
    this.#alarms = new NamedAlarms(host.clock);
    this.absences = new Absences(parts);
    sources.present.isGone = (device) => this.absences.isGone(device) || this.#isCutOff(device);
    sources.switchesLoads = (device) =>
      sources.devices.has(device) && [...this.inputs()].some(({ source }) => source.device === device);
  }

  brokerReturned(): void {
    const { host } = this.#parts;
    for (const row of host.projection.rows.values()) if (needsBroker(host, row)) this.lost(row.id);
    this.askAll();
    this.#raiseAlerts();
  }

  /** No device is reported as silent while the broker is down, but a load on a cable must not run on its last value. */
  #isCutOff(device: string): boolean {
    const { host } = this.#parts;
    if (this.absences.brokerLostMs() === undefined) return false;
    const row = host.row(device);
    return row !== undefined && needsBroker(host, row);
  }

  /** Reports of the device may be missed from now on. */
  lost(device: string, hasLeft = false): void {
    if (this.#wasConfirmed(device)) this.#askNoMore(device, this.#parts.host.clock.monotonicMs());
    this.#away.delete(device);
    this.#parts.sources.present.lostSight(device);
    this.#reconciler.devices.get(device)?.lostSight(hasLeft);
  }

  left(device: string): void {
    this.absences.left(device);
    // A retained last will can come before the rules are loaded, and confirms nothing.
    const wasConfirmed = this.#parts.host.heard(device) !== undefined && this.#wasConfirmed(device);
    this.lost(device, true);
    if (wasConfirmed) this.#away.add(device);
    // Its last will does not put off the warning that it has not answered.
    else this.#askNoMore(device, this.#gaps.get(device)?.endedMs ?? this.#allMs);
  }

  #wasConfirmed(device: string): boolean {
    return this.#away.has(device) || this.#unconfirmedOf(device).length === 0;
  }

  #askNoMore(device: string, endedMs: number): void {
    this.#gaps.set(device, { endedMs, asks: ASKED_AFTER_MS.length });
  }

  /** Starts asking again, because this node can hear devices that it could not hear before. */
  askAll(): void {
    this.#reconciler.passAll();
    this.#allMs = this.#parts.host.clock.monotonicMs();
    this.#gaps.clear();
    this.#bridges = undefined;
    this.#askLater(ASKED_AFTER_MS[0] as number);
  }

  /** Works like askAll(), for a device that has returned. */
  returned(device: string): void {
    this.#away.delete(device);
    if (this.#unconfirmedOf(device).length === 0) return;
    this.#gaps.set(device, { endedMs: this.#parts.host.clock.monotonicMs(), asks: 0 });
    this.#askLater(ASKED_AFTER_MS[0] as number);
  }

  /** Takes what a third-party device has sent. Only its live states answer a write, or count as a press. */
  observed(device: string, observation: Observation): void {
    const { present, devices } = this.#parts.sources;
    const { late, doubtful, isOld } = observation;
    this.#noticeLostDecisions(device, { ...doubtful?.states, ...observation.states });
    if (late !== undefined) present.overtaken(device, late);
    if (doubtful !== undefined)
      present.doubted(device, doubtful, { areOld: isOld, isRead: devices.has(device) });
    const states = present.heard(device, observation.states, observation);
    const driven = this.#reconciler.driven(device);
    if (observation.followsGap) driven?.lostSight(true);
    driven?.takeObservation({ ...observation, states });
    const changed = Object.entries(doubtful?.states ?? {}).filter(
      ([state, value]) => driven && Object.hasOwn(driven.outputs, state) && value !== driven.reported(state),
    );
    for (const [state, value] of Object.entries((doubtful?.reason !== "reloaded" && doubtful?.states) || {}))
      if (driven && Object.hasOwn(driven.outputs, state))
        driven.deliveryOf(state).unseen.repeated(value, this.#parts.host.clock.monotonicMs());
    // A late message says nothing about the present, but the device can.
    const hasNoQuestionLeft = this.#gaps.get(device)?.asks === ASKED_AFTER_MS.length;
    if (doubtful?.reason === "late" && hasNoQuestionLeft && !this.#away.has(device)) this.returned(device);
    if (driven === undefined || changed.length === 0) return;
    for (const [state] of changed) driven.deliveryOf(state).lostSight(this.#parts.host.clock.monotonicMs());
    this.returned(device);
    this.#alarms.once(`unanswered ${device}`, UNANSWERED_MS, () =>
      this.#reconciler.driven(device)?.takeStoredReport(true),
    );
  }

  /** A backup may be older than an output's first decision, such as that of a run which has yet to lock a door. */
  #noticeLostDecisions(device: string, states: Readonly<Record<string, Value>>): void {
    const { host, sources } = this.#parts;
    const row = host.row(device);
    if (row === undefined || !sources.present.doubts.mayHaveAny(row) || !host.ownership.serves(device))
      return;
    for (const [state, value] of Object.entries(states)) {
      const doubt = sources.present.doubts.of(row, state);
      if (doubt?.reason !== "restored" || doubt.value === value) continue;
      if (host.meanings.ofState(row, state).isReadOnly || (isOff(value) && !isLock(host, device, state)))
        continue;
      const driven = this.#reconciler.open(device);
      if (driven.outputs[state] !== undefined) continue;
      driven.change(state, (output, nowMs) => withDoubt(output, "restored", nowMs));
      driven.passSoon();
    }
  }

  async confirm(device: string, given?: Readonly<Record<string, Value>>): Promise<readonly string[]> {
    const { host, sources } = this.#parts;
    const row = this.#reconciler.rowOf(device);
    host.ownership.mustServe(device);
    const { reported, values, doubts = {} } = sources.present.presentRow(row);
    for (const [name, value] of Object.entries(given ?? {})) {
      const present = Object.hasOwn(reported.entries, name) ? reported.entries[name] : values[name]?.value;
      if (present === value) continue;
      const problem =
        present === undefined ? `has no value ${name.slice(0, 40)}` : `now has ${name} at ${present}`;
      throw new TardigradeError(
        "REQUEST_INVALID",
        `${device} ${problem}. Check the device again before you confirm it.`,
      );
    }
    const open = new Set([...Object.keys(doubts), ...this.#unheardOf(device)]);
    const names = [...open].filter((name) => given === undefined || Object.hasOwn(given, name));
    sources.present.confirm(row, names);
    sources.arrived(device);
    if (given === undefined) this.#parts.findings.clear(UNCONFIRMED + device);
    const offset = sources.present.doubts.write(device);
    if (offset !== undefined) await host.appender.durable(offset).then(() => host.projection.idle());
    this.#raiseAlerts();
    return names;
  }

  get isBusy(): boolean {
    return this.#mayAsk() || this.absences.isBusy;
  }

  tick(): void {
    if (this.#mayAsk()) this.#askLater(0);
    this.absences.tick();
    this.#raiseAlerts();
    this.#parts.sources.present.doubts.writeAll();
    this.reserve.changed();
  }

  close(): Promise<void> {
    this.#alarms.close();
    return this.reserve.close();
  }

  /** Returns the states that control reads or drives, and that this node has not seen since the gap. */
  #unconfirmedOf(device: string): readonly string[] {
    const { host } = this.#parts;
    const row = host.row(device);
    if (row === undefined || row.isRemoved || !host.ownership.serves(device)) return [];
    const driven = this.#reconciler.devices.get(device)?.unwatched() ?? [];
    return [...new Set([...this.#unheardOf(device), ...driven])];
  }

  #unheardOf(device: string): readonly string[] {
    const { present, devices } = this.#parts.sources;
    return (devices.get(device) ?? []).flatMap(({ series, isState }) =>
      isState &&
      series &&
      !present.isGood(device, series.name) &&
      !isVariable(series.row.reported, series.name)
        ? series.name
        : [],
    );
  }

  /** Returns false if control reads and drives no device, and no bridge is left to ask. */
  #mayAsk(): boolean {
    if (this.#parts.sources.devices.size + this.#reconciler.devices.size > 0) return true;
    return this.#bridgesToAsk()
      .keys()
      .some((bridge) => (this.#gaps.get(bridge)?.asks ?? 0) < ASKED_AFTER_MS.length);
  }

  #askLater(inMs: number): void {
    this.#alarms.once("ask", inMs, () => {
      if (this.#askNext()) this.#askLater(PACE_MS);
    });
  }

  /** Returns whether it has asked a device. Those that switch outputs directly come first. */
  #askNext(): boolean {
    for (const { source } of this.inputs()) if (this.#askIfDue(source.device)) return true;
    for (const bridge of this.#bridgesToAsk().keys()) if (this.#askIfDue(bridge)) return true;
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
    const isHeard = (id: string): boolean => (host.heard(id)?.atMs ?? -1) >= gap.endedMs && !host.isGone(id);
    const behind = this.#bridgesToAsk().get(device);
    const isAsked = states.length > 0 || (behind !== undefined && ![device, ...behind].some(isHeard));
    this.#gaps.set(device, { ...gap, asks: isAsked ? dueAsks : ASKED_AFTER_MS.length });
    if (isAsked) host.ask(device, states);
    return isAsked;
  }

  /** A broker may still retain the "online" of a bridge that has not come back from a power cut. */
  #bridgesToAsk(): ReadonlyMap<string, readonly string[]> {
    const { projection, ownership } = this.#parts.host;
    if (this.#bridges !== undefined) return this.#bridges;
    const bridged = [...projection.rows.values()].filter(
      ({ id, model, isRemoved }) => model?.via !== undefined && !isRemoved && ownership.serves(id),
    );
    const byBridge = Map.groupBy(bridged, ({ model }) => model?.via as string);
    this.#bridges = new Map([...byBridge].map(([bridge, rows]) => [bridge, rows.map(({ id }) => id)]));
    return this.#bridges;
  }

  #raiseAlerts(): void {
    const { host, sources, alerting } = this.#parts;
    if (!alerting.site.records.isLoaded) return;
    const inputs = [...this.inputs()];
    this.#alerts.raiseUnconfirmed(inputs, (device) =>
      this.#away.has(device)
        ? undefined
        : host.clock.monotonicMs() - (this.#gaps.get(device)?.endedMs ?? this.#allMs),
    );
    this.#alerts.raiseDoubts([...inputs, ...this.blockedTriggers()]);
    // The mere return of a device, or of its bridge, says nothing about what it has missed.
    const { present } = sources;
    for (const { source } of inputs) {
      const { series, device, isState } = source;
      const isMissed = series && isState && host.ownership.serves(device) && this.absences.isGone(device);
      if (isMissed && !present.isGood(device, series.name) && !present.doubts.of(series.row, series.name))
        present.distrust(series.row, [series.name], "overdue");
    }
  }
}

/** Fills the table of present values, and follows the gaps in it. */
export const gaps: Feature<keyof InputService> = async (host) => {
  const parts = host.serviceOf("alerts") as AlertParts;
  const reconciler = host.serviceOf("outputs") as Reconciler;
  const { sources } = parts;
  const { present } = sources;
  const service = new Gaps(parts, reconciler);
  const { reserve } = service;
  const arrived = (device: string): void => {
    if (reserve.isInUse) host.unstored(device);
    if (!sources.devices.has(device)) return;
    sources.arrived(device);
    reserve.changed();
  };
  reconciler.isInDoubt = (row, state) => present.doubts.of(row, state) !== undefined;
  await reconciler.noticeRestore((row) => {
    if (row.app === VIRTUAL_APP || row.isRemoved) return;
    present.distrust(row, Object.keys({ ...row.values, ...row.reported.entries }), "restored");
    service.absences.restored(row);
  });
  await reserve.restore();
  present.doubts.onChange = (device) => sources.arrived(device);
  const hasDoubts = (device: string): boolean => {
    const row = host.row(device);
    return row !== undefined && present.doubts.mayHaveAny(row);
  };
  let wasFull = false;
  return {
    name: "gaps",
    service,
    shadow: (device, report) => {
      if (report.role !== 1 || host.isProxied(device)) return;
      present.heard(device, entriesOf(report.entries), { isWhole: true });
      present.setStopped(device, isOfStoppedApp(report));
      arrived(device);
      sources.watchers.look();
    },
    observed: (device, observation) => {
      const { doubtful } = observation;
      // Alert rules judge late readings by their times, so only control needs to know about those.
      const isUnread = doubtful?.readings && doubtful.reason !== "reloaded" && !sources.devices.has(device);
      if (isUnread) return;
      service.observed(device, observation);
      arrived(device);
    },
    measured: (device, metric, value, timeMs) => {
      wasFull ||= reserve.isInUse;
      const isKept = wasFull || sources.devices.has(device);
      if (isKept || hasDoubts(device)) present.measured(device, metric, value, timeMs, isKept);
      arrived(device);
    },
    readsAtOnce: (device) => sources.devices.has(device) || reserve.isInUse || hasDoubts(device),
    heardWhole: () => sources.watchers.look(),
    presentRow: (row) => (reserve.isInUse ? present.presentRow(row) : row),
    presence: (device, state) => {
      if (state !== "online") return service.left(device);
      reconciler.find(device)?.returned();
      service.absences.returned(device);
      service.returned(device);
    },
    cutOff: (device) => {
      service.absences.left(device);
      service.lost(device);
    },
    handedOver: (device) => {
      service.lost(device);
      reconciler.find(device)?.handedOver();
    },
    brokerUp: () => service.brokerReturned(),
    ownershipGained: () => service.askAll(),
    dueMs: () => dueWhile(service.isBusy),
    tick: () => {
      if (wasFull && !reserve.isInUse) {
        wasFull = false;
        for (const id of host.projection.rows.keys()) if (!sources.devices.has(id)) present.dropReadings(id);
      }
      service.tick();
    },
    answers: { confirmValues: (device, values) => service.confirm(device, values) },
    close: () => service.close(),
  };
};

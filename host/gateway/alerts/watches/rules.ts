/**
 * Runs the rule engine (../rules) on the devices that this node serves. It decides only when a series is
 * replayed and judged. What the verdict is depends on the rule and the stored samples alone. While the disk is full,
 * the samples come from the table of present values as they arrive.
 */

import { dueWhile } from "../../../io/every.ts";
import type { Dispose } from "../../../io/seams.ts";
import { reportError } from "../../../model/ports.ts";
import type { Sample, Subject } from "../../../model/sample.ts";
import { CATCH_UP_MS, reportLagOf } from "../../control/expressions/report-lag.ts";
import { readingOf, sampleOf } from "../../control/expressions/stored-samples.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { LATE_PERIOD_MS } from "../../data/state/late-data.ts";
import type { TakeStep } from "../../data/time/gateway-time.ts";
import { SUBJECTS } from "../rules/checks.ts";
import { Plans } from "../rules/plans.ts";
import { RuleAges } from "../rules/rule-ages.ts";
import { conditionIdOf, Verdicts } from "../rules/verdicts.ts";
import { type SeriesParts, type Unjudged, WatchedSeries } from "../rules/watched-series.ts";
import { MINUTE_MS, type Scope, scopeOfSite, type Watch, type WatchParts } from "./watch.ts";

/** After a start, devices get this long to deliver what they have kept, before their last values count. */
export const ARRIVAL_MS = 30_000;
/** After a step of the clock, verdicts wait this long for the stored times to follow. */
const PAUSE_MS = 15_000;
/** Replays pause after this many samples, so that devices are served. Each series counts as some more. */
export const SLICE = { samples: 40_000, perSeries: 200 };
/** A device that has restarted may need this long to report a state again. Then the state is gone. */
const MISSING_MS = 86_400_000;
const OWN_GROUPS = /^(battery$|rule |state |event )/;

/** Its series by name, with null for one that has no check. The times are monotonic. */
interface Device extends Partial<Record<Subject, Map<string, WatchedSeries | null>>> {
  readonly row: DeviceRow;
  waitUntilMs: number;
  /** When the first late sample since the last verdict came. */
  lateSinceMs: number | undefined;
  backlogUntilMs: number;
}

export function rulesWatch(parts: WatchParts): Watch {
  return new RulesWatch(parts, scopeOfSite(parts));
}

export class RulesWatch implements Watch {
  readonly #parts: WatchParts;
  readonly #scope: Scope;
  readonly #seriesParts: SeriesParts;
  readonly #ages: RuleAges;
  readonly #devices = new Map<string, Device>();
  /** The series that are not calm. A look visits no others. */
  readonly #active = new Set<WatchedSeries>();
  readonly #due = new Set<WatchedSeries>();
  /** The series that may raise an alert at once, without waiting for a look. */
  readonly #urgent = new Set<WatchedSeries>();
  #plans: Plans;
  #settingsJson = "";
  readonly #takeStep: TakeStep;
  #pausedUntilMs = 0;
  /** The last time in which this node had no lease, so that perhaps no node judged anything. */
  #leaseless: Required<Unjudged> | undefined;
  #missingSinceMs = new Map<string, number>();
  #stopSlice: Dispose | undefined;

  constructor(parts: WatchParts, scope: Scope) {
    const { host, settings, sources } = parts;
    this.#parts = parts;
    this.#scope = scope;
    this.#ages = new RuleAges(scope.manager.records, host.clock);
    this.#seriesParts = {
      host,
      doubts: sources.present.doubts,
      verdicts: new Verdicts(scope.findings, scope.manager, host, scope.mayRaise),
      inForceMs: ({ version }) => this.#ages.sinceMs(version),
    };
    this.#plans = new Plans(settings(), host.meanings);
    this.#takeStep = host.time.follow();
    this.#followSettings();
    if (!host.ownership.isShared) this.ownershipGained();
  }

  ownershipGained(): void {
    for (const row of this.#parts.host.projection.rows.values()) this.#deviceOf(row);
    this.#judgeDue();
  }

  applied(applied: readonly Applied[]): void {
    const { clock } = this.#parts.host;
    const oldMs = clock.wallMs() - MINUTE_MS;
    for (const one of applied) {
      const device = this.#deviceOf(one.row);
      if (device === undefined) continue;
      if (one.type === "readings")
        for (const { metric, timeMs, value } of one.readings) {
          const series = this.#seriesOf(device, "metric", metric);
          if (series === null) continue;
          // A board sends a current reading first, and then fills the gap before it from its flash.
          const followsGap = !series.isCalm && (series.last?.timeMs ?? timeMs) < oldMs;
          this.#pace(device, timeMs < oldMs || followsGap, one.isBacklog);
          this.#add(series, readingOf(series, timeMs, value), one.offset);
        }
      else if (one.type === "reported") this.#takeStates(device, one);
      else if (one.type === "lateState") {
        const series = this.#seriesOf(device, "state", one.state);
        if (series === null) continue;
        this.#pace(device, true, true);
        this.#add(series, sampleOf(one.timeMs, one.value), one.offset);
      } else if (one.type === "history") {
        const series = this.#seriesOf(device, "metric", one.metric);
        series?.invalidate([]);
        if (series !== null) this.#active.add(series);
      } else if (one.type === "event") {
        const series = this.#seriesOf(device, "event", this.#plans.eventNameOf(one.name));
        if (series === null) continue;
        this.#pace(device, one.timeMs < oldMs, one.isBacklog);
        this.#add(
          series,
          sampleOf(one.timeMs, one.value) ?? { timeMs: one.timeMs, value: "NaN" },
          one.offset,
        );
        if (one.timeMs >= oldMs) this.#urgent.add(series);
      } else if (one.type === "doubts") {
        for (const series of allSeriesOf(device)) if (!series.isCalm) this.#due.add(series);
      } else if (one.type === "hello" || one.type === "model" || one.type === "edited") this.#plan(device);
    }
    this.#judgeDue();
  }

  /** The owner of a device judges its data, whichever node has stored it. */
  copied(applied: readonly Applied[]): void {
    this.applied(applied);
  }

  /** A full disk must not hide a leak or a thawing freezer. */
  unstored(id: string): void {
    const row = this.#parts.host.row(id);
    const device = row && this.#deviceOf(row);
    if (device === undefined) return;
    for (const series of allSeriesOf(device)) this.#takePresent(device, series);
    this.#judgeDue();
  }

  look(served: readonly DeviceRow[], due: readonly DeviceRow[]): void {
    const { host, alerting } = this.#parts;
    const { manager } = this.#scope;
    this.#followLease();
    this.#followSettings();
    for (const row of this.#devices.size < served.length ? served : due)
      if (!this.#devices.has(row.id)) this.#deviceOf(row);
    if (this.#devices.size > served.length) for (const { row } of this.#devices.values()) this.#deviceOf(row);
    if (!manager.records.isLoaded) return;
    this.#ages.save(manager === alerting.own || alerting.leads);
    const nowMs = host.clock.monotonicMs();
    this.#followClock();
    // The message that has filled the disk was not known to be unstored when it arrived.
    if (host.monitor.isRaised("disk-full"))
      for (const device of this.#devices.values())
        for (const series of allSeriesOf(device)) this.#takePresent(device, series);
    const judged = new Set<Device>();
    for (const series of nowMs < this.#pausedUntilMs ? [] : this.#active) {
      const device = this.#devices.get(series.row.id);
      if (device === undefined) continue;
      if (series.subject === "state" && series.last?.isUnstored) this.#takePresent(device, series);
      if (nowMs < device.waitUntilMs && nowMs - (device.lateSinceMs ?? nowMs) < CATCH_UP_MS.most) continue;
      this.#due.add(series);
      if (device.lateSinceMs !== undefined) judged.add(device);
    }
    for (const device of judged) device.lateSinceMs = undefined;
    this.#judgeDue();
    this.#clearOrphans();
  }

  dueMs(): number {
    return dueWhile(this.#active.size > 0);
  }

  close(): void {
    this.#stopSlice?.();
  }

  /** Returns undefined for a device that this node does not serve, and forgets it. */
  #deviceOf(row: DeviceRow): Device | undefined {
    const { clock } = this.#parts.host;
    const [known, isServed] = [this.#devices.get(row.id), !row.isRemoved && this.#scope.judges(row.id)];
    if (isServed && known?.row === row) return known;
    for (const series of known ? allSeriesOf(known) : []) this.#forget(series);
    this.#devices.delete(row.id);
    if (!isServed) return undefined;
    const device = {
      row,
      waitUntilMs: clock.monotonicMs() + ARRIVAL_MS,
      lateSinceMs: undefined,
      backlogUntilMs: 0,
    };
    this.#devices.set(row.id, device);
    this.#plan(device);
    return device;
  }

  #forget(series: WatchedSeries): void {
    for (const set of [this.#active, this.#due, this.#urgent]) set.delete(series);
  }

  #plan(device: Device): void {
    for (const subject of SUBJECTS) {
      const names = [...(device[subject]?.keys() ?? []), ...this.#plans.namesOf(device.row, subject)];
      for (const name of new Set(names)) this.#planSeries(device, subject, name);
    }
  }

  #seriesOf(device: Device, subject: Subject, name: string): WatchedSeries | null {
    const known = device[subject]?.get(name);
    // The events that rules name are all planned, and a board may send any number of other names.
    return known === undefined && subject !== "event"
      ? this.#planSeries(device, subject, name)
      : (known ?? null);
  }

  #planSeries(device: Device, subject: Subject, name: string): WatchedSeries | null {
    const { row } = device;
    const [known, plan] = [device[subject]?.get(name), this.#plans.of(row, subject, name)];
    if (known && known.plan.key === plan?.key) return known;
    const series = plan
      ? (known ?? new WatchedSeries({ row, subject, name }, plan, this.#seriesParts))
      : null;
    device[subject] ??= new Map();
    device[subject].set(name, series);
    if (series && plan) {
      series.plan = plan;
      this.#invalidate(series);
    } else if (known) this.#forget(known);
    return series;
  }

  /** Whoever judged the device before may have died just after its last data was stored. */
  #invalidate(series: WatchedSeries, isMoved = false): void {
    const { lastSeenMs, late = [] } = series.row;
    const fromMs = lastSeenMs - LATE_PERIOD_MS;
    const earlier = late.concat(this.#leaseless ?? []).filter(({ storedMs }) => storedMs >= fromMs);
    series.invalidate([{ fromMs }, ...earlier], isMoved);
    this.#active.add(series);
    if (series.plan.checks.some(({ isImmediate }) => isImmediate)) this.#urgent.add(series);
  }

  #takeStates(device: Device, report: Extract<Applied, { type: "reported" }>): void {
    const { entries, reportedMs, offset } = report;
    for (const [name, value] of Object.entries(entries)) {
      const series = this.#seriesOf(device, "state", name);
      if (series === null || (series.last?.value === value && !series.needsReplay)) continue;
      // After a restart, an adapter reports the stored states again, which lack what the full disk has refused.
      if (series.last?.isUnstored && value === report.former[name]) continue;
      this.#pace(device, false);
      series.lag = reportLagOf(report, this.#parts.host.clock.wallMs());
      this.#add(series, sampleOf(reportedMs, value), offset);
      this.#urgent.add(series);
    }
  }

  #takePresent(device: Device, series: WatchedSeries): void {
    if (series.subject === "event") return;
    const sample = this.#parts.sources.present.newestOf(series);
    if (sample === undefined) return;
    // A replay would lose the sample, so it comes first.
    if (series.needsReplay && this.#scope.manager.records.isLoaded) series.replay(true);
    const { last } = series;
    const isNews =
      series.subject === "state" ? sample.value !== last?.value : sample.timeMs > (last?.timeMs ?? 0) + 1;
    if (!isNews) return;
    const timeMs = Math.max(sample.timeMs, last?.timeMs ?? 0);
    this.#pace(device, false);
    series.addUnstored({ ...sample, timeMs });
    if (!series.isCalm) this.#active.add(series);
    this.#urgent.add(series);
  }

  #add(series: WatchedSeries, sample: Sample | undefined, offset: number): void {
    if (sample !== undefined) series.add(sample, offset);
    if (!series.isCalm) this.#active.add(series);
  }

  #pace(device: Device, isLate: boolean, isBacklog = false): void {
    if (isLate || isBacklog) {
      const nowMs = this.#parts.host.clock.monotonicMs();
      if (nowMs >= device.waitUntilMs + CATCH_UP_MS.most) device.lateSinceMs = nowMs;
      device.lateSinceMs ??= nowMs;
      device.waitUntilMs = nowMs + CATCH_UP_MS.quiet;
      if (isBacklog) device.backlogUntilMs = device.waitUntilMs;
    } else if (device.lateSinceMs === undefined) device.waitUntilMs = 0;
  }

  #judgeDue(): void {
    const { host } = this.#parts;
    const { findings, manager } = this.#scope;
    // A condition that the site's store may hold already must not be written again.
    if (this.#due.size + this.#urgent.size === 0 || this.#stopSlice || !manager.records.isLoaded) return;
    this.#followClock();
    const [wallMs, nowMs] = [host.clock.wallMs(), host.clock.monotonicMs()];
    let [budget, troubled] = [SLICE.samples, undefined as ReturnType<typeof findings.devices> | undefined];
    for (const queue of [this.#urgent, this.#due])
      for (const series of queue) {
        if (budget <= 0) {
          this.#stopSlice = host.clock.alarm(0, () => this.#nextSlice(), { background: true });
          return;
        }
        queue.delete(series);
        const device = this.#deviceOf(series.row);
        if (device === undefined || isMissing(series)) continue;
        try {
          if (series.needsReplay) {
            troubled ??= findings.devices();
            budget -= SLICE.perSeries + series.replay(troubled.has(series.row.id));
          }
          series.judge(
            wallMs,
            queue === this.#urgent ? "new" : nowMs < device.backlogUntilMs ? "open" : "all",
          );
        } catch (error) {
          // One damaged series must not keep the others from being judged.
          reportError(host.monitor, "alerts", error);
        }
        if (series.isCalm) this.#active.delete(series);
      }
  }

  #nextSlice(): void {
    this.#stopSlice = undefined;
    this.#judgeDue();
  }

  #followSettings(): void {
    const settings = this.#parts.settings();
    const waits = settings.receivers.map(({ afterMinutes }) => afterMinutes);
    const json = JSON.stringify([settings.rules, settings.batteryLowPercent, waits]);
    if (json === this.#settingsJson) return;
    this.#settingsJson = json;
    this.#plans = new Plans(settings, this.#parts.host.meanings);
    this.#ages.setRules(settings.rules);
    for (const device of this.#devices.values()) this.#plan(device);
  }

  #followClock(): void {
    const { hasJumped, hasMoved } = this.#takeStep();
    if (hasJumped) this.#pausedUntilMs = this.#parts.host.clock.monotonicMs() + PAUSE_MS;
    if (!hasMoved) return;
    for (const device of this.#devices.values())
      for (const series of allSeriesOf(device)) this.#invalidate(series, true);
  }

  #followLease(): void {
    const { ownership, clock } = this.#parts.host;
    const [share, storedMs, before] = [ownership.state(), clock.wallMs(), this.#leaseless];
    if (share === undefined || share.gateways.includes(share.gateway)) return;
    const continues = before !== undefined && storedMs - before.storedMs < LATE_PERIOD_MS;
    this.#leaseless = { fromMs: continues ? before.fromMs : storedMs - MINUTE_MS, storedMs };
  }

  /** Ends the conditions whose rule or whose state no longer exists. */
  #clearOrphans(): void {
    const { findings } = this.#scope;
    const [before, nowMs] = [this.#missingSinceMs, this.#parts.host.clock.monotonicMs()];
    this.#missingSinceMs = new Map();
    for (const [id, { group, device: deviceId = "" }] of findings.conditions.all()) {
      const device = OWN_GROUPS.test(group) ? this.#devices.get(deviceId) : undefined;
      if (device === undefined) continue;
      const isOfState = group.startsWith("state ");
      const name = id.slice(`${group} ${deviceId} `.length);
      const isChecked = (isOfState ? [this.#seriesOf(device, "state", name)] : allSeriesOf(device)).some(
        (series) =>
          series?.plan.checks.some((check) => check.group === group && conditionIdOf(series, check) === id),
      );
      const isUnknown = isOfState && !Object.hasOwn(device.row.reported.entries, name);
      const sinceMs = before.get(id) ?? nowMs;
      if (isUnknown && (isChecked || group.startsWith("state of ")) && nowMs - sinceMs < MISSING_MS)
        this.#missingSinceMs.set(id, sinceMs);
      else if (isUnknown || !isChecked) findings.clear(id);
    }
  }
}

function allSeriesOf(device: Device): WatchedSeries[] {
  return SUBJECTS.flatMap((subject) => [...(device[subject]?.values() ?? [])]).filter((one) => one !== null);
}

function isMissing({ row, subject, name }: WatchedSeries): boolean {
  return subject === "state" && !Object.hasOwn(row.reported.entries, name);
}

/** Computes the values of the devices that this node serves. It decides only when each one is updated. */

import { NamedAlarms } from "../../../../io/named-alarms.ts";
import { hasSelector } from "../../../../model/alerts/match.ts";
import { codeOf, reportError } from "../../../../model/ports.ts";
import {
  type AutomationSettings,
  type Computed,
  DEFAULTS,
  INSTANCES_MAX,
} from "../../../../model/service/automations.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import type { AlertParts } from "../../alert-parts.ts";
import { compile } from "../../expressions/expression.ts";
import { declaredMetricsOf } from "../../expressions/source.ts";
import { VIRTUAL_APP } from "../../expressions/sources.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { BlindSpots, missingValueOf, type Watched } from "../blind-spots.ts";
import { ComputedMetric, type MetricParts } from "./computed-metric.ts";
import { outputOf, ownersOf, typeOf, virtualDeviceOf } from "./entry.ts";
import { NullResults } from "./null-results.ts";
import { ReadingWriter } from "./reading-writer.ts";
import { formulaOf } from "./results.ts";
import { ComputedState, VirtualDevice } from "./virtual-device.ts";

/** One computed value of one device. */
type Instance = ComputedMetric | ComputedState;

/** Devices are served after this many updates. */
const SLICE = 200;
/** This many values compute their past at once, which limits the memory. The others wait. */
const RECOMPUTING_MAX = 16;
/** Devices are served after this many steps through the past, or after this time. */
const PAST_SLICE = { steps: 64, ms: 4 };
const SOON_MS = 1000;

export class ComputedValues {
  readonly #parts: AlertParts;
  readonly #metricParts: MetricParts;
  readonly #blindSpots: BlindSpots;
  readonly #nullResults: NullResults;
  readonly #virtual = new Map<string, VirtualDevice>();
  readonly #due = new Set<Instance>();
  readonly #waiting = new Set<Instance>();
  readonly #recomputing = new Set<ComputedMetric>();
  readonly #alarms: NamedAlarms;
  /** What keeps an entry from working, by its name. */
  readonly #problems = new Map<string, string>();
  #entries: readonly Computed[] = [];
  /** By device and name of the value. */
  #instances = new Map<string, Instance>();
  #edition = 0;

  constructor(parts: AlertParts) {
    const { host, sources } = parts;
    this.#parts = parts;
    this.#alarms = new NamedAlarms(host.clock);
    this.#metricParts = { host, writer: new ReadingWriter(host), entries: () => this.#entries };
    this.#blindSpots = new BlindSpots(parts, "computed value");
    this.#nullResults = new NullResults(sources);
  }

  /** Finds the values that this node computes. */
  plan({ computed = [], variables = [] }: AutomationSettings): void {
    const { host, sources } = this.#parts;
    const before = this.#instances;
    this.#entries = computed;
    this.#instances = new Map();
    this.#problems.clear();
    this.#nullResults.plan(this.#entries);
    this.#planVirtualDevices(!variables.every(hasSelector));
    const taken = new Set<string>();
    for (const entry of this.#entries)
      for (const row of sources.rowsOf(ownersOf(entry))) {
        const key = `${row.id} ${keyOfName(outputOf(entry))}`;
        if (taken.has(key) || (!ownersOf(entry).device && row.app === VIRTUAL_APP)) continue;
        const problem = problemOf(entry, row, taken.add(key).size);
        if (problem !== undefined) this.#problems.set(entry.name, problem);
        else if (host.ownership.serves(row.id)) this.#keep(key, entry, row.id, before.get(key));
      }
    for (const [key, instance] of before) if (this.#instances.get(key) !== instance) this.#drop(instance);
  }

  /** Updates the values whose inputs have changed. */
  update(): void {
    const mayUpdate = this.#due.size > 0 && !this.#alarms.has("due") && this.#prepare();
    let budget = SLICE;
    for (const instance of mayUpdate ? this.#due : []) {
      this.#due.delete(instance);
      if (!this.#updateOne(instance) || --budget === 0) break;
    }
    if (this.#nextToRecompute()) this.#alarms.once("recomputing", 0, () => this.#recompute());
    if (mayUpdate && this.#due.size > 0) this.#alarms.once("due", 0, () => this.update());
    if (this.#waiting.size > 0) this.#alarms.once("waiting", SOON_MS, () => this.#wake());
  }

  get hasEntries(): boolean {
    return this.#entries.length > 0;
  }

  tick(): void {
    const { sources } = this.#parts;
    for (const instance of this.#instances.values()) this.#due.add(instance);
    this.update();
    const problemIn = (entry: Computed): string | undefined =>
      this.#problems.get(entry.name) ??
      missingValueOf(sources, entry, [compile(entry.formula, typeOf(entry))]);
    this.#blindSpots.look(this.#entries, problemIn, () => Array.from(this.#instances.values(), watchedOf));
  }

  close(): void {
    this.#alarms.close();
    this.#nullResults.plan([]);
    for (const instance of this.#instances.values()) this.#drop(instance);
  }

  /** Returns whether results can be stored now. */
  #prepare(): boolean {
    const { appender, time } = this.#parts.host;
    const { sources } = this.#parts;
    // The inputs must have their final times.
    if (!appender.accepts || !time.isSettled()) return false;
    sources.followClock();
    if (this.#edition !== sources.time.edition) for (const one of this.#instances.values()) one.reset();
    this.#edition = sources.time.edition;
    return true;
  }

  #nextToRecompute(): ComputedMetric | undefined {
    let count = 0;
    for (const metric of this.#recomputing) {
      if (metric.canRecompute || !metric.isRecomputing) return metric;
      if (++count === RECOMPUTING_MAX) break;
    }
    return undefined;
  }

  #recompute(): void {
    const { clock, ownership } = this.#parts.host;
    const endMs = clock.monotonicMs() + PAST_SLICE.ms;
    if (!this.#prepare()) return;
    for (let steps = 0; steps < PAST_SLICE.steps && clock.monotonicMs() < endMs; steps += 1) {
      const metric = this.#nextToRecompute();
      if (metric === undefined) break;
      if (!ownership.serves(metric.device)) metric.reset();
      try {
        metric.recompute();
        if (!metric.isRecomputing) this.#due.add(metric);
      } catch (error) {
        this.#failed(metric, error);
      }
      if (!metric.isRecomputing) this.#recomputing.delete(metric);
    }
    this.update();
  }

  /** The next tick tries again. */
  #failed(instance: Instance, error: unknown): void {
    instance.reset();
    if (codeOf(error) !== "QUEUE_FULL") reportError(this.#parts.host.monitor, "computed", error);
  }

  /** Returns false if the value has used up the slice. */
  #updateOne(instance: Instance): boolean {
    if (!this.#parts.host.ownership.serves(instance.device)) {
      instance.reset();
      return true;
    }
    try {
      const progress = instance.update(this.#parts.sources.time.nowMs());
      if (instance instanceof ComputedMetric && instance.isRecomputing) this.#recomputing.add(instance);
      if (progress !== "done") (progress === "more" ? this.#due : this.#waiting).add(instance);
      return progress !== "more";
    } catch (error) {
      this.#failed(instance, error);
      return false;
    }
  }

  #wake(): void {
    for (const instance of this.#waiting) this.#due.add(instance);
    this.#waiting.clear();
    this.update();
  }

  #keep(key: string, entry: Computed, device: string, known: Instance | undefined): void {
    if (known && (known.entry === entry || JSON.stringify(known.entry) === JSON.stringify(entry)))
      return void this.#instances.set(key, known);
    const { host, sources } = this.#parts;
    const row = host.row(device);
    const virtual = this.#virtual.get(device);
    if (row === undefined || (entry.state && !virtual)) return;
    const onChange = (): void => {
      if (!this.#waiting.has(instance)) this.#due.add(instance);
    };
    const formula = formulaOf(sources, entry, { device, onChange, onlyNews: entry.state !== undefined });
    const instance =
      entry.state && virtual
        ? new ComputedState(entry, formula, device, virtual)
        : new ComputedMetric(entry, formula, row, this.#metricParts);
    this.#instances.set(key, instance);
    this.#due.add(instance);
  }

  #drop(instance: Instance): void {
    instance.formula.close();
    this.#due.delete(instance);
    this.#waiting.delete(instance);
    if (instance instanceof ComputedMetric) this.#recomputing.delete(instance);
  }

  #planVirtualDevices(hasSiteVariables: boolean): void {
    const { host } = this.#parts;
    const wanted = Map.groupBy(this.#entries, virtualDeviceOf);
    // The default virtual device has the site's variables, so it must exist.
    if (hasSiteVariables && !wanted.has(DEFAULTS.virtualDevice)) wanted.set(DEFAULTS.virtualDevice, []);
    for (const [id, entries] of wanted) {
      if (id === undefined || !host.ownership.serves(id)) continue;
      if ((host.row(id)?.app || VIRTUAL_APP) !== VIRTUAL_APP) continue;
      try {
        const device = this.#virtual.get(id) ?? new VirtualDevice(host, id, () => this.#released(id));
        this.#virtual.set(id, device);
        device.describe(entries, host.row(id)?.isRemoved === true);
      } catch (error) {
        for (const { name } of entries) this.#problems.set(name, (error as Error).message);
        reportError(host.monitor, "computed", error);
      }
    }
    const { appender, ownership, projection } = host;
    for (const { id, app, isRemoved } of projection.rows.values())
      if (app === VIRTUAL_APP && !isRemoved && !wanted.has(id) && ownership.serves(id) && appender.accepts)
        appender.append({ type: "edit", edit: { isRemoved: true } }, { device: id });
  }

  #released(id: string): void {
    this.#virtual.delete(id);
    for (const [key, instance] of this.#instances)
      if (instance.device === id && this.#instances.delete(key)) this.#drop(instance);
  }
}

/** Returns why the device cannot have the value, which would be the site's `count`th. */
function problemOf(entry: Computed, row: DeviceRow, count: number): string | undefined {
  if (count > INSTANCES_MAX) return `A site can have at most ${INSTANCES_MAX} computed values.`;
  if (!hasSelector(entry))
    return row.app === VIRTUAL_APP ? undefined : `${row.id} is a real device; choose another virtualDevice.`;
  const name = keyOfName(outputOf(entry));
  const own = [...declaredMetricsOf(row), ...Object.keys(row.reported.entries)].map(keyOfName);
  if (!own.includes(name)) return undefined;
  return `${row.id} reports ${name} itself; give the computed value another name.`;
}

function watchedOf({ device, entry, formula }: Instance): Watched {
  return { name: entry.name, gives: keyOfName(outputOf(entry)), owner: device, device, formula };
}

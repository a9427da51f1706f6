/** Computes the values of the devices that this node serves. It decides only when each one is updated. */

import type { Dispose } from "../../../../io/seams.ts";
import { codeOf, reportError } from "../../../../model/ports.ts";
import { type Computed, DEFAULTS, INSTANCES_MAX } from "../../../../model/service/automations.ts";
import type { AlertParts } from "../../alert-parts.ts";
import { compile } from "../../expressions/expression.ts";
import { declaredMetricsOf } from "../../expressions/source.ts";
import { VIRTUAL_APP } from "../../expressions/sources.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { BlindSpots, missingValueOf } from "../blind-spots.ts";
import { ComputedMetric } from "./computed-metric.ts";
import { outputOf, typeOf, virtualDeviceOf } from "./entry.ts";
import { NullResults } from "./null-results.ts";
import { ReadingWriter } from "./reading-writer.ts";
import { formulaOf } from "./results.ts";
import { ComputedState, VirtualDevice } from "./virtual-device.ts";

interface Instance {
  readonly device: string;
  readonly value: ComputedMetric | ComputedState;
}

/** Devices are served after this many updates. */
const SLICE = 200;
/** This many values compute their past at once, which limits the memory. The others wait. */
const RECOMPUTING_MAX = 16;
/** Devices are served after this many steps through the past, or after this time. */
const PAST_SLICE = { steps: 64, ms: 4 };
const SOON_MS = 1000;

export class ComputedValues {
  /** The default virtual device has the site's variables, so it must exist. */
  hasSiteVariables = false;
  readonly #parts: AlertParts;
  readonly #writer: ReadingWriter;
  readonly #blindSpots: BlindSpots;
  readonly #nullResults: NullResults;
  readonly #virtual = new Map<string, VirtualDevice>();
  readonly #due = new Set<Instance>();
  readonly #waiting = new Set<Instance>();
  readonly #recomputing = new Map<Instance, ComputedMetric>();
  /** What keeps an entry from working, by its name. */
  readonly #problems = new Map<string, string>();
  #entries: readonly Computed[] = [];
  /** By device and name of the value. */
  #instances = new Map<string, Instance>();
  #generation = -1;
  #edition = 0;
  #stopSlice: Dispose | undefined;
  #stopRecomputing: Dispose | undefined;
  #stopWaiting: Dispose | undefined;

  constructor(parts: AlertParts) {
    this.#parts = parts;
    this.#writer = new ReadingWriter(parts.host);
    this.#blindSpots = new BlindSpots(parts, "computed value");
    this.#nullResults = new NullResults(parts.sources);
  }

  /** To be called when the settings or the ownership have changed. */
  plan(entries = this.#entries): void {
    const [{ host, sources }, before] = [this.#parts, this.#instances];
    this.#entries = entries;
    this.#generation = sources.generation;
    this.#instances = new Map();
    this.#problems.clear();
    this.#nullResults.plan(entries);
    this.#planVirtualDevices();
    const taken = new Set<string>();
    for (const entry of entries) {
      const [virtual, name] = [virtualDeviceOf(entry), keyOfName(outputOf(entry))];
      for (const row of sources.rowsOf(virtual ? { device: virtual } : entry)) {
        const key = `${row.id} ${name}`;
        if (taken.has(key) || (!virtual && !entry.device && row.app === VIRTUAL_APP)) continue;
        if (taken.add(key).size > INSTANCES_MAX)
          this.#problems.set(entry.name, `A site can have at most ${INSTANCES_MAX} computed values.`);
        else if (virtual && row.app !== VIRTUAL_APP)
          this.#problems.set(entry.name, `${row.id} is a real device; choose another virtualDevice.`);
        else if (
          !virtual &&
          [...declaredMetricsOf(row), ...Object.keys(row.reported.entries)].map(keyOfName).includes(name)
        )
          this.#problems.set(
            entry.name,
            `${row.id} reports ${name} itself; give the computed value another name.`,
          );
        else if (host.ownership.serves(row.id)) this.#keep(key, entry, row.id, before.get(key));
      }
    }
    for (const [key, instance] of before) if (this.#instances.get(key) !== instance) this.#drop(instance);
  }

  /** Updates the values whose inputs have changed. */
  update(): void {
    this.#recomputeSoon();
    if (this.#due.size === 0 || this.#stopSlice !== undefined || !this.#prepare()) return;
    const { clock } = this.#parts.host;
    let budget = SLICE;
    for (const instance of this.#due) {
      this.#due.delete(instance);
      if (!this.#updateOne(instance) || --budget === 0) break;
    }
    this.#recomputeSoon();
    if (this.#due.size > 0) this.#stopSlice = clock.alarm(0, () => this.#continue(), { background: true });
    if (this.#waiting.size > 0)
      this.#stopWaiting ??= clock.alarm(SOON_MS, () => this.#wake(), { background: true });
  }

  tick(): void {
    const { sources } = this.#parts;
    if ((this.#entries.length > 0 || this.hasSiteVariables) && this.#generation !== sources.generation)
      this.plan();
    for (const instance of this.#instances.values()) this.#due.add(instance);
    this.update();
    this.#blindSpots.look(
      () =>
        this.#entries.map((entry) => [
          entry.name,
          this.#problems.get(entry.name) ??
            missingValueOf(sources, entry, [compile(entry.formula, typeOf(entry))]),
        ]),
      () =>
        Array.from(this.#instances.values(), ({ device, value: { entry, formula } }) => ({
          name: entry.name,
          gives: keyOfName(outputOf(entry)),
          owner: device,
          device,
          formula,
        })),
    );
  }

  close(): void {
    this.#stopSlice?.();
    this.#stopWaiting?.();
    this.#stopRecomputing?.();
    this.#nullResults.plan([]);
    for (const instance of this.#instances.values()) this.#drop(instance);
  }

  /** Returns whether results can be stored now. */
  #prepare(): boolean {
    const { appender, time } = this.#parts.host;
    const { sources } = this.#parts;
    // Older nodes cannot read the records, and the inputs must have their final times.
    if (!appender.accepts || !appender.format.isCompact() || !time.isSettled()) return false;
    sources.followClock();
    if (this.#edition !== sources.time.edition)
      for (const { value } of this.#instances.values()) value.reset();
    this.#edition = sources.time.edition;
    return true;
  }

  #nextToRecompute(): readonly [Instance, ComputedMetric] | undefined {
    let count = 0;
    for (const [instance, value] of this.#recomputing) {
      if (value.canRecompute || !value.isRecomputing) return [instance, value];
      if (++count === RECOMPUTING_MAX) break;
    }
    return undefined;
  }

  #recomputeSoon(): void {
    if (this.#recomputing.size > 0 && this.#nextToRecompute() !== undefined)
      this.#stopRecomputing ??= this.#parts.host.clock.alarm(0, () => this.#recompute(), {
        background: true,
      });
  }

  #recompute(): void {
    const { clock, ownership } = this.#parts.host;
    const endMs = clock.monotonicMs() + PAST_SLICE.ms;
    this.#stopRecomputing = undefined;
    if (!this.#prepare()) return;
    for (let steps = 0; steps < PAST_SLICE.steps && clock.monotonicMs() < endMs; steps += 1) {
      const next = this.#nextToRecompute();
      if (next === undefined) break;
      const [instance, value] = next;
      if (!ownership.serves(instance.device)) value.reset();
      try {
        value.recompute();
        if (!value.isRecomputing) this.#due.add(instance);
      } catch (error) {
        this.#failed(instance, error);
      }
      if (!value.isRecomputing) this.#recomputing.delete(instance);
    }
    this.update();
  }

  /** The next tick tries again. */
  #failed({ value }: Instance, error: unknown): void {
    value.reset();
    if (codeOf(error) !== "QUEUE_FULL") reportError(this.#parts.host.monitor, "computed", error);
  }

  /** Returns false if the value has used up the slice. */
  #updateOne(instance: Instance): boolean {
    const { device, value } = instance;
    if (!this.#parts.host.ownership.serves(device)) {
      value.reset();
      return true;
    }
    try {
      const progress = value.update(this.#parts.sources.time.nowMs());
      if (value instanceof ComputedMetric && value.isRecomputing) this.#recomputing.set(instance, value);
      if (progress !== "done") (progress === "more" ? this.#due : this.#waiting).add(instance);
      return progress !== "more";
    } catch (error) {
      this.#failed(instance, error);
      return false;
    }
  }

  #continue(): void {
    this.#stopSlice = undefined;
    this.update();
  }

  #wake(): void {
    this.#stopWaiting = undefined;
    for (const instance of this.#waiting) this.#due.add(instance);
    this.#waiting.clear();
    this.update();
  }

  #keep(key: string, entry: Computed, device: string, known: Instance | undefined): void {
    if (known && (known.value.entry === entry || JSON.stringify(known.value.entry) === JSON.stringify(entry)))
      return void this.#instances.set(key, known);
    const { host, sources } = this.#parts;
    const [row, virtual] = [host.row(device), this.#virtual.get(device)];
    if (row === undefined || (entry.state && !virtual)) return;
    const onChange = (): void => {
      if (!this.#waiting.has(instance)) this.#due.add(instance);
    };
    const formula = formulaOf(sources, entry, { device, onChange, onlyNews: entry.state !== undefined });
    const value =
      entry.state && virtual
        ? new ComputedState(entry, formula, virtual)
        : new ComputedMetric(entry, formula, row, {
            host,
            writer: this.#writer,
            entries: () => this.#entries,
          });
    const instance = { device, value };
    this.#instances.set(key, instance);
    this.#due.add(instance);
  }

  #drop(instance: Instance): void {
    instance.value.formula.close();
    this.#due.delete(instance);
    this.#waiting.delete(instance);
    this.#recomputing.delete(instance);
  }

  #planVirtualDevices(): void {
    const { host } = this.#parts;
    const wanted = Map.groupBy(this.#entries, virtualDeviceOf);
    if (this.hasSiteVariables && !wanted.has(DEFAULTS.virtualDevice)) wanted.set(DEFAULTS.virtualDevice, []);
    for (const [id, entries] of wanted) {
      if (
        id === undefined ||
        !host.ownership.serves(id) ||
        (host.row(id)?.app || VIRTUAL_APP) !== VIRTUAL_APP
      )
        continue;
      try {
        const device = this.#virtual.get(id) ?? new VirtualDevice(host, id, () => this.#released(id));
        this.#virtual.set(id, device);
        device.describe(entries, host.row(id)?.isRemoved === true);
      } catch (error) {
        for (const { name } of entries) this.#problems.set(name, (error as Error).message);
        reportError(host.monitor, "computed", error);
      }
    }
    for (const { id, app, isRemoved = false } of host.projection.rows.values())
      if (
        app === VIRTUAL_APP &&
        !isRemoved &&
        !wanted.has(id) &&
        host.ownership.serves(id) &&
        host.appender.accepts
      )
        host.appender.append({ type: "edit", edit: { isRemoved: true } }, { device: id });
  }

  #released(id: string): void {
    this.#virtual.delete(id);
    for (const [key, instance] of this.#instances)
      if (instance.device === id && this.#instances.delete(key)) this.#drop(instance);
  }
}

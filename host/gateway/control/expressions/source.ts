/**
 * One metric or state that expressions read. It is a cache of the stored samples, which new samples extend.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { finish, type Steps } from "../../../core/steps.ts";
import type { Absence } from "../../../model/absence.ts";
import type { Sample } from "../../../model/sample.ts";
import { ucumOf } from "../../../model/units.ts";
import type { Worded } from "../../../model/value-words.ts";
import { isIn } from "../../../store/history/replaced.ts";
import { AHEAD_MS_MAX, type DeviceRow } from "../../data/state/device-row.ts";
import { importedSpan } from "../../data/state/edited-series.ts";
import { declaredStatesOf, type Meanings } from "../../data/state/meanings.ts";
import { presentMetrics } from "../../data/state/unit-changes.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { isHiddenByAbsence, lapsedFromMs, lifetimeOf, metricUnitOf } from "./known-values.ts";
import { hoursIn, TIME_OF_DAY } from "./quantities.ts";
import type { ReportLag } from "./report-lag.ts";
import type { SeriesName } from "./series-name.ts";
import { readExactSamples, readStoredSamples, upToNow } from "./stored-samples.ts";
import { type Input, keyOfName } from "./translation.ts";

export interface SourceReader {
  /** The samples from that time on have changed. */
  changed(fromMs: number): void;
  /** The present value may have changed. With `skippedMs`, the table has left out a late sample of that time. */
  arrived?(skippedMs?: number): void;
  /** A user has changed the history from that time on, which must trigger nothing. */
  edited?(fromMs: number): void;
  /** The value has appeared, has gone or has another unit. */
  reshaped?(): void;
}

/** A series has a period if this many samples are evenly spaced. */
const PERIOD_SAMPLES = 4;
const KEPT_MS = 120_000;
const NEVER = Number.POSITIVE_INFINITY;

/** A key with this before it finds a state first. No name's key has a capital letter. */
const STATE_FIRST = "STATE ";

/** Returns the key with which findSeries() finds an input's value. */
export function searchKeyOf({ key, prefersState }: Pick<Input, "key" | "prefersState">): string {
  return prefersState ? STATE_FIRST + key : key;
}

/** Finds a device's value by its key, even if it is only declared. A metric usually comes before a state. */
export function findSeries(row: DeviceRow | undefined, searchKey: string): SeriesName | undefined {
  if (row === undefined || row.isRemoved) return undefined;
  const key = searchKey.replace(STATE_FIRST, "");
  const find = (subject: "metric" | "state", names: readonly string[] = []): SeriesName | undefined => {
    const name = names.find((one) => keyOfName(one) === key);
    return name === undefined ? undefined : { row, subject, name };
  };
  const reported = () => find("state", Object.keys(row.reported.entries));
  const declared = () =>
    find(
      "state",
      declaredStatesOf(row)?.map(({ name }) => name),
    );
  return (
    (key === searchKey ? undefined : (reported() ?? declared())) ??
    find("metric", Object.keys(row.values)) ??
    reported() ??
    find("metric", declaredMetricsOf(row)) ??
    declared()
  );
}

/** Returns the code of a value's unit, or an empty string. A state such as "06:30" is a time of day. */
export function unitOf(meanings: Meanings, { row, subject, name }: SeriesName): string {
  if (subject === "metric") return ucumOf(metricUnitOf(row, name));
  const value = row.reported.entries[name];
  if (typeof value === "string" && hoursIn(value) >= 0) return TIME_OF_DAY;
  return ucumOf(meanings.ofState(row, name).unit ?? "");
}

export function declaredMetricsOf(row: DeviceRow): readonly string[] {
  return presentMetrics(row).map(({ name }) => name);
}

export class Source {
  readonly device: string;
  readonly key: string;
  readonly readers = new Set<SourceReader>();
  readonly #host: GatewayHost;
  series: SeriesName | undefined;
  /** It is empty for a value without a unit, and undefined if there is no such value. */
  unit: string | undefined;
  /** It changes whenever the stored samples may have moved. */
  resets = 0;
  /** The oldest is first. A sample without a value says that the value is unknown from then on. */
  samples: Sample[] = [];
  /** It changes whenever the samples get other positions. */
  revision = 0;
  /** How late the last change of a state has arrived. */
  lag: ReportLag | undefined;
  /** Earlier samples in the cache come from summaries, or are missing. */
  exactFromMs = 0;
  readonly #endMs: () => number;
  /** The longest time for which a reader holds a reading, and the longest window of a reader. */
  #maxAgeMs = 0;
  #windowMs = 0;
  /** The cache has every sample since this time, and the one before. */
  #fromMs = NEVER;
  /** The cache was read with the log's records up to this offset. */
  #offset = -1;

  /** A source with an end has every single sample of its span, and none from the end on. */
  constructor(host: GatewayHost, device: string, key: string, endMs = () => NEVER) {
    this.#endMs = endMs;
    this.#host = host;
    this.device = device;
    this.key = key;
    this.reset();
  }

  /** The key of the value's name. */
  get name(): string {
    return this.key.replace(STATE_FIRST, "");
  }

  /** The series has readings after the end of this source. */
  get goesOn(): boolean {
    return (this.series?.row.values[this.series.name]?.timeMs ?? 0) >= this.#endMs();
  }

  get isState(): boolean {
    return this.series?.subject === "state";
  }

  get words(): Worded {
    return this.series && this.isState ? this.#host.meanings.ofState(this.series.row, this.series.name) : {};
  }

  require(maxAgeMs: number, windowMs: number): void {
    if (maxAgeMs > this.#maxAgeMs) this.#fromMs = NEVER;
    this.#maxAgeMs = Math.max(this.#maxAgeMs, maxAgeMs);
    this.#windowMs = Math.max(this.#windowMs, windowMs);
  }

  /** Returns the position of the last sample up to a time, or -1. It reads the history if it must. */
  indexAt(timeMs: number): number {
    if (timeMs < this.#fromMs) finish(this.load(timeMs));
    const { samples } = this;
    let [low, high] = [0, samples.length];
    if (high > 0 && (samples[high - 1] as Sample).timeMs <= timeMs) return high - 1;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((samples[middle] as Sample).timeMs <= timeMs) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Returns for how long a sample counts. The history has only a state's changes, so it cannot show one that expires. */
  lifetimeMs(maxAgeMs: number): number {
    if (this.isState) return NEVER;
    return this.series === undefined ? maxAgeMs : lifetimeOf(this.series, maxAgeMs);
  }

  valueAt(timeMs: number, maxAgeMs: number): Value | undefined {
    const at = this.indexAt(timeMs);
    const sample = this.samples[at];
    if (sample === undefined || timeMs - sample.timeMs >= this.lifetimeMs(maxAgeMs)) return undefined;
    if (this.series && timeMs >= lapsedFromMs(this.series, sample.timeMs)) return undefined;
    if (this.series?.row.absences === undefined) return sample.value;
    const times = { timeMs, sampleMs: sample.timeMs, nextMs: this.samples[at + 1]?.timeMs ?? NEVER };
    return isHiddenByAbsence(this.series, times) ? undefined : sample.value;
  }

  /** Returns the times at which an absence of its device, or a lapse of its metric, changes the value. */
  absenceEdges(): readonly number[] {
    const absences = this.series?.row.absences?.filter(({ isExcused }) => !isExcused) ?? [];
    const lapse = this.isState ? undefined : this.series?.row.lapses?.[this.series.name];
    const spans: readonly Absence[] = lapse === undefined ? absences : [...absences, lapse];
    return spans.flatMap(({ fromMs, toMs }) => [
      // An absence from before the cache is of no interest, and must not load the history.
      ...(fromMs >= this.#fromMs && this.valueAt(fromMs, NEVER) === undefined ? [fromMs] : []),
      ...(this.isState && toMs !== undefined ? [toMs] : []),
    ]);
  }

  /** Returns whether the sample that holds at a time may have come from an import. */
  isImportedAt(timeMs: number): boolean {
    const { series } = this;
    if (series?.row.edited === undefined || this.isState) return false;
    const span = importedSpan(series.row, series.name, this.#host.clock.wallMs());
    const at = this.indexAt(timeMs);
    return span !== undefined && isIn(span, this.samples[at]?.timeMs ?? -1);
  }

  /** Returns when the reading after a position is due, or infinity if the readings have no period. */
  dueAfter(at: number): number {
    const [first, last] = [this.samples[at - PERIOD_SAMPLES + 1], this.samples[at]];
    if (first === undefined || last === undefined || this.isState) return NEVER;
    const periodMs = (last.timeMs - first.timeMs) / (PERIOD_SAMPLES - 1);
    for (let back = 1; back < PERIOD_SAMPLES - 1; back += 1)
      if (Math.abs(last.timeMs - back * periodMs - (this.samples[at - back] as Sample).timeMs) > periodMs / 5)
        return NEVER;
    return last.timeMs + periodMs;
  }

  /** Takes a sample that the log's record at `offset` has stored. */
  add(sample: Sample, offset: number): void {
    const last = this.samples.at(-1);
    const isKnown = this.#fromMs !== NEVER && offset > this.#offset;
    if (isKnown && this.isState && last?.value === sample.value) return;
    if (this.isState || this.series?.row.values[this.series.name]?.unit !== this.unit) this.#followUnit();
    if (isKnown && sample.timeMs >= (last?.timeMs ?? 0)) this.samples.push(sample);
    else this.#fromMs = NEVER;
    for (const reader of this.readers) reader.changed(sample.timeMs);
  }

  /** Empties the cache, and looks for the value again. */
  reset(): void {
    this.series = findSeries(this.#host.row(this.device), this.key);
    this.#fromMs = NEVER;
    this.resets += 1;
    this.#followUnit();
  }

  trim(nowMs: number): void {
    // A board can add a state beside a metric of the same name without describing itself again.
    if (
      !this.isState &&
      this.key !== this.name &&
      findSeries(this.series?.row, this.key)?.subject === "state"
    )
      this.reset();
    const fromMs = nowMs - KEPT_MS - this.#windowMs;
    const count = fromMs > this.#fromMs ? this.indexAt(fromMs) - PERIOD_SAMPLES : 0;
    if (count <= this.samples.length / 4) return;
    this.samples = this.samples.slice(count);
    // The readers of a slow series still ask for the time of its last sample.
    this.#fromMs = Math.max(this.#fromMs, this.samples[PERIOD_SAMPLES]?.timeMs ?? fromMs);
    this.revision += 1;
  }

  #followUnit(): void {
    const unit = this.series && unitOf(this.#host.meanings, this.series);
    if (unit === this.unit) return;
    this.unit = unit;
    for (const reader of this.readers) reader.reshaped?.();
  }

  /** Fills the cache from a time on. The steps may pause only if no new samples are passed to this source. */
  *load(timeMs: number): Steps<void> {
    if (timeMs >= this.#fromMs) return;
    const { clock, projection } = this.#host;
    const [fromMs, toMs] = [timeMs - KEPT_MS - this.#windowMs, clock.wallMs() + AHEAD_MS_MAX];
    // Most series report often, so a short look back finds the samples before the span.
    for (const backMs of [KEPT_MS, Math.max(KEPT_MS, this.#maxAgeMs)]) {
      const span = { fromMs: fromMs - backMs, toMs: Math.min(toMs, this.#endMs()), keepsUnknown: true };
      const read = this.#endMs() === NEVER ? readStoredSamples : readExactSamples;
      const stored = this.series && (yield* read(this.#host, this.series, span));
      const samples = upToNow(stored?.samples ?? [], this.isState, clock);
      const spare = samples.findLastIndex((sample) => sample.timeMs <= fromMs) - PERIOD_SAMPLES;
      this.exactFromMs = stored?.exactFromMs ?? 0;
      this.samples = samples.slice(Math.max(spare, 0));
      if (spare >= 0 || this.isState) break;
      yield;
    }
    this.#fromMs = fromMs;
    this.#offset = projection.applied;
    this.revision += 1;
  }
}

/**
 * One computed metric of one device. A cursor moves over the times at which its inputs change, and stores the
 * results. It starts at the newest stored result, and late input moves it back.
 *
 * The history only grows. So a result that depends on a reading which is probably still on its way is not
 * stored yet, and a stored result that turns out wrong is followed by the right one a millisecond later.
 */

import { isOld } from "../../../old-values.ts";
import { AHEAD_MS_MAX, type DeviceRow } from "../../../state/device-row.ts";
import { CATCH_UP_MS } from "../../alerts/watches/rules.ts";
import type { Formula } from "../../expressions/formula.ts";
import type { Sample } from "../../expressions/sample.ts";
import type { Source } from "../../expressions/source.ts";
import { storedSamples } from "../../expressions/stored-samples.ts";
import type { GatewayHost } from "../../feature.ts";
import { type Computed, DEFAULTS, INTEGRAL_MS } from "../types.ts";
import { outputOf } from "./entry.ts";
import type { Point, ReadingWriter } from "./reading-writer.ts";

/**
 * A result from several devices waits this long for all of them, and longer for a reading that is due. A
 * board that is silent gets the time that the gateway needs to find out whether it is offline.
 */
const WAIT_MS = { always: 2000, overdue: 45_000, silent: 180_000 };
/** One update reads its sources about this often. */
const READS_MAX = 5000;
/** The corrections of a result follow it within this time. */
const CORRECTIONS_MS = 100;
/**
 * The past is computed as far back as this time divided by the number of sources, which limits the memory.
 */
const REACH_MS = 120 * 86_400_000;
const MINUTE_MS = 60_000;
const NEVER = Number.POSITIVE_INFINITY;

/** With "soon" it waits for something, and with "more" it has only paused so that devices are served. */
export type Progress = "done" | "soon" | "more";

export class ComputedMetric {
  readonly entry: Computed;
  readonly formula: Formula;
  readonly #host: GatewayHost;
  readonly #writer: ReadingWriter;
  readonly #row: DeviceRow;
  readonly #name: string;
  #cursorMs: number | undefined;
  /** The newest result that is stored or on its way into the log, and the offset of the last record. */
  #newest: Point = { timeMs: 0, value: Number.NaN };
  #offset = -1;
  /** An integral's value at the cursor. */
  #total = 0;
  #lateFromMs = NEVER;
  /** Monotonic times: since when late samples have been arriving, and until when more are awaited. */
  #lateSinceMs = NEVER;
  #quietMs = 0;
  /** The cursor has waited at this time for a backlog to fill the gap after it. */
  #gapMs = 0;

  constructor(
    entry: Computed,
    formula: Formula,
    row: DeviceRow,
    parts: { readonly host: GatewayHost; readonly writer: ReadingWriter },
  ) {
    this.entry = entry;
    this.formula = formula;
    this.#row = row;
    this.#name = outputOf(entry);
    this.#host = parts.host;
    this.#writer = parts.writer;
  }

  /** Makes the next update continue from what is stored. */
  reset(): void {
    this.#cursorMs = undefined;
  }

  update(): Progress {
    const { clock, projection } = this.#host;
    const isStored = this.#offset <= projection.applied;
    if (this.#cursorMs === undefined && !isStored) return "soon";
    const [changedMs, nowMs] = [this.formula.takeChanged(), clock.monotonicMs()];
    this.#cursorMs ??= this.#begin(changedMs);
    if (changedMs <= this.#cursorMs) this.#lateFromMs = Math.min(this.#lateFromMs, changedMs);
    if (changedMs <= this.#cursorMs || isOld(clock.wallMs() - changedMs)) this.#awaitQuiet();
    if (nowMs >= this.#quietMs && isStored) {
      if (this.#lateFromMs !== NEVER) this.#cursorMs = this.#rewind(this.#lateFromMs);
      this.#lateFromMs = NEVER;
      this.#lateSinceMs = NEVER;
    } else if (this.#cursorMs === this.#gapMs) return "soon";
    const progress = this.#advance(this.#cursorMs);
    return progress === "done" && this.#lateSinceMs !== NEVER ? "soon" : progress;
  }

  #awaitQuiet(): void {
    const nowMs = this.#host.clock.monotonicMs();
    this.#lateSinceMs = Math.min(this.#lateSinceMs, nowMs);
    this.#quietMs = Math.min(nowMs + CATCH_UP_MS.quiet, this.#lateSinceMs + CATCH_UP_MS.most);
  }

  #begin(changedMs: number): number {
    const [nowMs, { values }] = [Math.floor(this.#host.clock.wallMs()), this.#row];
    const stored = Object.hasOwn(values, this.#name) ? values[this.#name] : undefined;
    this.#total = stored?.value || 0;
    if (stored === undefined || stored.timeMs > nowMs + AHEAD_MS_MAX) {
      const firstMs = Math.max(this.formula.newestMs(nowMs) || nowMs, nowMs - this.formula.maxAgeMs);
      this.#newest = { timeMs: 0, value: Number.NaN };
      return Math.min(changedMs, firstMs) - 1;
    }
    this.#newest = { timeMs: stored.timeMs, value: stored.value ?? Number.NaN };
    // Whoever computed the value before may have died before it had used the last late data.
    for (const { fromMs, storedMs } of this.#lateData())
      if (storedMs >= stored.timeMs - 2 * CATCH_UP_MS.most && fromMs <= stored.timeMs)
        this.#lateFromMs = Math.min(this.#lateFromMs, fromMs);
    return Math.max(Math.floor(stored.timeMs), nowMs - this.#reachMs);
  }

  get #reachMs(): number {
    return Math.min(
      this.#host.history.retentionMs.minute,
      Math.floor(REACH_MS / this.formula.sources.length),
    );
  }

  #lateData(): NonNullable<DeviceRow["late"]> {
    return this.formula.sources.flatMap(({ series }) => series?.row.late ?? []);
  }

  #rewind(lateMs: number): number {
    const { clock, history } = this.#host;
    let fromMs = Math.max(lateMs, Math.floor(clock.wallMs()) - this.#reachMs);
    if (this.entry.integrateOver === undefined) return fromMs - 1;
    // The totals that were stored before earlier late data arrived lack its share.
    for (const late of this.#lateData().toReversed())
      if (fromMs < late.storedMs + CATCH_UP_MS.most)
        fromMs = Math.min(fromMs, Math.max(late.fromMs, fromMs - this.#reachMs));
    const start =
      this.#stored(fromMs - Math.min(history.retentionMs.raw, this.#reachMs), fromMs).at(-1) ??
      this.#stored(fromMs, this.#newest.timeMs + 1)[0];
    this.#total = Number(start?.value ?? 0);
    return start?.timeMs ?? fromMs - 1;
  }

  #stored(fromMs: number, toMs: number): readonly Sample[] {
    return storedSamples(
      this.#host,
      { row: this.#row, subject: "metric", name: this.#name },
      { fromMs, toMs, keepsUnknown: true },
    ).samples;
  }

  #advance(cursorMs: number): Progress {
    const [{ formula, entry }, { sources }] = [this, this.formula];
    const hasSeveral = sources.some(({ device }) => device !== sources[0]?.device);
    const stepMs = Math.max(
      formula.stepMs,
      1000 * (entry.everySeconds ?? (hasSeveral ? DEFAULTS.everySeconds : 0)),
    );
    const nowMs = stepMs > 1 ? this.#host.clock.wallMs() - WAIT_MS.always : formula.presentMs();
    const count = Math.ceil(READS_MAX / (sources.length + 1));
    const nearMs = cursorMs + count * stepMs;
    const near = stepMs > 1 && nearMs < nowMs ? this.#timesOf(cursorMs, nearMs, stepMs) : [];
    const times = near.length > 0 ? near : this.#timesOf(cursorMs, nowMs, stepMs).slice(0, count);
    let progress: Progress = near.length > 0 || times.length === count ? "more" : "done";
    const points: Point[] = [];
    let lastMs = cursorMs;
    for (const timeMs of times) {
      const isNew = timeMs > this.#newest.timeMs;
      const overdue = hasSeveral ? sources.filter((source) => dueMsOf(source, timeMs) <= timeMs) : [];
      const mustWait = hasSeveral
        ? overdue.some((source) => this.#awaits(source, dueMsOf(source, timeMs), nowMs))
        : isNew && this.#awaitsBacklog(lastMs, timeMs, nowMs);
      if (mustWait) {
        progress = "soon";
        break;
      }
      const away = new Set(overdue.filter((source) => !this.#isOnline(source)));
      const value = entry.integrateOver
        ? this.#integrate(lastMs, timeMs, INTEGRAL_MS[entry.integrateOver])
        : this.#valueAt(timeMs, away);
      points.push({ timeMs, value: Number(value.toPrecision(12)) });
      lastMs = timeMs;
    }
    this.#cursorMs = lastMs;
    if (points.length > 0) this.#store(points);
    return progress === "done" && stepMs > 1 && formula.newestMs(nowMs) > lastMs ? "soon" : progress;
  }

  /**
   * A result that only states decide is repeated each minute, because a reading that stops means "unknown".
   */
  #timesOf(cursorMs: number, nowMs: number, stepMs: number): readonly number[] {
    const times = this.formula.times(cursorMs, nowMs, stepMs);
    if (!this.formula.sources.every(({ isState }) => isState)) return times;
    const everyMs = stepMs * Math.ceil(MINUTE_MS / stepMs);
    for (let timeMs = cursorMs - (cursorMs % everyMs) + everyMs; timeMs <= nowMs; timeMs += everyMs)
      times.push(timeMs);
    return [...new Set(times)].sort((a, b) => a - b);
  }

  #awaits(source: Source, dueMs: number, nowMs: number): boolean {
    if (nowMs - dueMs < WAIT_MS.overdue) return true;
    const { model, lastSeenMs = 0 } = source.series?.row ?? {};
    return (
      nowMs - dueMs < WAIT_MS.silent && model === undefined && lastSeenMs < dueMs && this.#isOnline(source)
    );
  }

  #isOnline({ device }: Source): boolean {
    return this.#host.queries.device(device)?.state === "online";
  }

  /** A board sends a current reading first, and then fills the gap before it from its flash. */
  #awaitsBacklog(lastMs: number, timeMs: number, nowMs: number): boolean {
    if (timeMs - lastMs < MINUTE_MS || this.#gapMs === lastMs || isOld(nowMs - timeMs)) return false;
    const hasGap = (source: Source): boolean => {
      const at = source.indexAt(lastMs);
      return source.dueAfter(at) < (source.samples[at + 1]?.timeMs ?? 0) - MINUTE_MS;
    };
    if (!this.formula.sources.some(hasGap)) return false;
    this.#gapMs = lastMs;
    this.#awaitQuiet();
    return true;
  }

  #valueAt(timeMs: number, away?: ReadonlySet<Source>): number {
    const { scale = 1, offset = 0 } = this.entry;
    return (
      Number(this.formula.at(timeMs, away?.size ? (source) => away.has(source) : undefined)) * scale + offset
    );
  }

  /** Each value holds until the next. Time in which the value is unknown adds nothing. */
  #integrate(fromMs: number, toMs: number, unitMs: number): number {
    let lastMs = fromMs;
    for (const timeMs of [...this.formula.times(fromMs, toMs - 1), toMs]) {
      this.#total += (this.#valueAt(lastMs) * (timeMs - lastMs)) / unitMs || 0;
      lastMs = timeMs;
    }
    const [before, rate] = [this.#valueAt(toMs - 1), this.#valueAt(toMs)];
    if (Number.isNaN(before) && Number.isNaN(rate)) return Number.NaN;
    // A counter that falls looks as if it was reset, so it waits until the corrected total has caught up.
    return before < 0 || !(this.#newest.value > this.#total) ? this.#total : this.#newest.value;
  }

  #store(points: readonly Point[]): void {
    const isIntegral = this.entry.integrateOver !== undefined;
    const storedMs = this.#newest.timeMs;
    const written = isIntegral ? [] : this.#corrections(points.filter(({ timeMs }) => timeMs <= storedMs));
    for (const point of points) {
      const saysNothing = Number.isNaN(point.value) && (isIntegral || Number.isNaN(this.#newest.value));
      if (point.timeMs <= this.#newest.timeMs || saysNothing) continue;
      written.push(point);
      this.#newest = point;
    }
    if (written.length > 0)
      this.#offset = this.#writer.write(this.#row.id, [{ name: this.#name, unit: this.#unit() }], written);
  }

  /** Returns those points that the history lacks or has wrong. */
  #corrections(points: readonly Point[]): Point[] {
    const [first, last] = [points[0], points.at(-1)];
    if (first === undefined || last === undefined) return [];
    const stored = this.#stored(first.timeMs, last.timeMs + CORRECTIONS_MS);
    let at = -1;
    return points.flatMap((point, index) => {
      const endMs = Math.min(point.timeMs + CORRECTIONS_MS, points[index + 1]?.timeMs ?? NEVER);
      while ((stored[at + 1]?.timeMs ?? NEVER) < endMs) at += 1;
      const known = stored[at];
      if (Number.isNaN(point.value)) return [];
      if (known === undefined || known.timeMs < point.timeMs) return point;
      if (known.value === point.value || known.timeMs + 1 >= endMs) return [];
      const corrected = { timeMs: known.timeMs + 1, value: point.value };
      if (corrected.timeMs > this.#newest.timeMs) this.#newest = corrected;
      return corrected;
    });
  }

  /** A value that only corrects another by an offset has that one's unit. */
  #unit(): string {
    const { unit, formula, scale, integrateOver } = this.entry;
    if (unit !== undefined) return unit;
    const series =
      (scale ?? integrateOver) === undefined && /^\w+$/.test(formula)
        ? this.formula.sources[0]?.series
        : undefined;
    return series?.row.values[series.name]?.unit ?? "";
  }
}

/** Returns when a source should have sent its next reading, if it has sent none after that time. */
function dueMsOf(source: Source, timeMs: number): number {
  const at = source.indexAt(timeMs);
  return at === source.samples.length - 1 ? source.dueAfter(at) : NEVER;
}

/** Says when a computed metric has a result, and what that is, also after a step of the clock. */

import { type Computed, DEFAULTS, INTEGRAL_MS } from "../../../../model/service/automations.ts";
import type { Entry } from "../../../../store/history/entries.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula, type FormulaOptions } from "../../expressions/formula.ts";
import type { Source } from "../../expressions/source.ts";
import type { Sources } from "../../expressions/sources.ts";
import { resultUnitOf, typeOf } from "./entry.ts";
import type { Point } from "./reading-writer.ts";

/** Results have 12 digits. An integral that goes on from a stored one can differ in the last. */
const ROUNDING = 2e-11;
const MINUTE_MS = 60_000;
const NEVER = Number.POSITIVE_INFINITY;

/** How far a calculation has come. */
export interface Cursor {
  timeMs: number;
  /** The last result had a value. */
  isKnown: boolean;
  /** An integral's value. */
  total: number;
  /** What an integral is adding up, if the cursor stands between two results. */
  rate?: number | undefined;
}

export function formulaOf(sources: Sources, entry: Computed, options: FormulaOptions): Formula {
  return new Formula(sources, compile(entry.formula, typeOf(entry)), {
    ...options,
    maxAgeSeconds: entry.maxAgeSeconds,
    unit: resultUnitOf(entry),
  });
}

/** It is valid while the formula keeps its sources. */
export class Results {
  readonly hasSeveralDevices: boolean;
  /** The results lie on multiples of this time. */
  readonly stepMs: number;
  readonly #host: GatewayHost;
  readonly #entry: Computed;
  readonly #formula: Formula;

  constructor(host: GatewayHost, entry: Computed, formula: Formula) {
    const { sources } = formula;
    this.#host = host;
    this.#entry = entry;
    this.#formula = formula;
    this.hasSeveralDevices = sources.some(({ device }) => device !== sources[0]?.device);
    const seconds = entry.everySeconds ?? (this.hasSeveralDevices ? DEFAULTS.everySeconds : 0);
    this.stepMs = Math.max(formula.stepMs, 1000 * seconds);
  }

  /** A result that only states decide is repeated each minute, because a reading that stops is unknown. */
  times(afterMs: number, untilMs: number): readonly number[] {
    const times = this.#formula.times(afterMs, untilMs, this.stepMs);
    if (!this.#formula.sources.every(({ isState }) => isState)) return times;
    const everyMs = this.stepMs * Math.ceil(MINUTE_MS / this.stepMs);
    for (let timeMs = afterMs - (afterMs % everyMs) + everyMs; timeMs <= untilMs; timeMs += everyMs)
      times.push(timeMs);
    return [...new Set(times)].sort((a, b) => a - b);
  }

  /** Returns the sources, among several devices, that should have sent another reading by that time. */
  overdueAt(timeMs: number): readonly Source[] {
    if (!this.hasSeveralDevices) return [];
    return this.#formula.sources.filter((one) => dueMsOf(one, timeMs) <= timeMs);
  }

  /** Moves the cursor to the next of the times, and returns the result if it is worth storing. */
  next(cursor: Cursor, timeMs: number): Point | undefined {
    const isIntegral = this.#entry.integrateOver !== undefined;
    this.moveTo(cursor, timeMs);
    const away = isIntegral ? [] : this.overdueAt(timeMs).filter((source) => !isOnline(this.#host, source));
    const value = isIntegral ? this.#totalAt(cursor) : this.#valueAt(timeMs, away);
    const saysNothing = Number.isNaN(value) && (isIntegral || !cursor.isKnown);
    cursor.isKnown = !Number.isNaN(value);
    cursor.rate = undefined;
    return saysNothing ? undefined : { timeMs, value: Number(value.toPrecision(12)) };
  }

  /** In an integral, each value holds until the next. Time in which the value is unknown adds nothing. */
  moveTo(cursor: Cursor, untilMs: number): void {
    const { integrateOver } = this.#entry;
    if (integrateOver !== undefined) {
      let rate = cursor.rate ?? this.#valueAt(cursor.timeMs);
      const addUntil = (timeMs: number): void => {
        cursor.total += (rate * (timeMs - cursor.timeMs)) / INTEGRAL_MS[integrateOver] || 0;
        cursor.timeMs = timeMs;
      };
      for (const timeMs of this.#formula.times(cursor.timeMs, untilMs)) {
        addUntil(timeMs);
        rate = this.#valueAt(timeMs);
      }
      addUntil(untilMs);
      cursor.rate = rate;
    }
    cursor.timeMs = untilMs;
  }

  /**
   * A step of the clock moves stored results off the multiples of `stepMs`, which does not make them wrong. So the
   * cursor goes on to the next multiple without repeating the newest result there.
   */
  align(cursor: Cursor, nowMs: number): void {
    const nextMs = this.stepMs * Math.ceil(cursor.timeMs / this.stepMs);
    if (nextMs === cursor.timeMs || nextMs > nowMs) return;
    if (this.#formula.times(cursor.timeMs, nextMs, 1).length === 0) this.moveTo(cursor, nextMs);
  }

  #totalAt({ timeMs, total }: Cursor): number {
    const isUnknown = Number.isNaN(this.#valueAt(timeMs)) && Number.isNaN(this.#valueAt(timeMs - 1));
    return isUnknown ? Number.NaN : total;
  }

  /** The `away` sources are overdue and offline, so they count as unknown. */
  #valueAt(timeMs: number, away: readonly Source[] = []): number {
    const { scale = 1, offset = 0 } = this.#entry;
    const ignored = away.length > 0 ? new Set(away) : undefined;
    return Number(this.#formula.at(timeMs, ignored && ((source) => ignored.has(source)))) * scale + offset;
  }
}

export function isOnline({ queries }: GatewayHost, { device }: Source): boolean {
  return queries.device(device)?.state === "online";
}

/** Returns when a source should have sent its next reading, if it has sent none after that time. */
export function dueMsOf(source: Source, timeMs: number): number {
  const at = source.indexAt(timeMs);
  return at === source.samples.length - 1 && !source.goesOn ? source.dueAfter(at) : NEVER;
}

/** The clock may have been set back since a period of the settings began. */
export function begunBy<Period extends { sinceMs: number }>(nowMs: number, all: readonly Period[]): Period[] {
  return all.map((one) => ({ ...one, sinceMs: Math.min(one.sinceMs, nowMs) }));
}

/** A step of the clock moves results off the multiples of `stepMs`. One that is computed again keeps its time. */
export function atStoredTimes(points: readonly Point[], stored: readonly Entry[], stepMs: number): Point[] {
  const byTime = new Map(points.map((point) => [point.timeMs, point]));
  for (const entry of stored) {
    const [timeMs] = entry;
    if (byTime.has(timeMs)) continue;
    const near = [Math.floor, Math.ceil].map((round) => byTime.get(stepMs * round(timeMs / stepMs)));
    const same = near.find((point) => isSame(entry, point));
    if (same === undefined) continue;
    byTime.delete(same.timeMs);
    byTime.set(timeMs, { ...same, timeMs });
  }
  return [...byTime.values()].sort((a, b) => a.timeMs - b.timeMs);
}

export function isSame([, value, summary]: Entry, point: Point | undefined): boolean {
  if (point === undefined || summary !== undefined) return false;
  return value === null
    ? !Number.isFinite(point.value)
    : Math.abs(value - point.value) <= ROUNDING * Math.abs(value);
}

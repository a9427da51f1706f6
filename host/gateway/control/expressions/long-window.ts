/**
 * A window of more than a day. It keeps one summary for each hour, which it reads from the history's minutes,
 * so its memory does not depend on how often the device reports.
 *
 *   start │ the rest of the first hour, by minutes │ whole hours │ the present hour, by samples │ now
 */
import { finish, type Steps } from "../../../core/steps.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Coverage } from "./coverage.ts";
import { numberOf } from "./functions.ts";
import { EMPTY, MovingWindow, merged, type Shape, type Summary } from "./moving-window.ts";
import type { Source } from "./source.ts";
import { storedSamples } from "./stored-samples.ts";

export const HOUR_MS = 3_600_000;
const MINUTE_MS = 60_000;
/** One read of the history covers this many hours. */
const READ_HOURS = 24;

/** A time in which the value is known. */
interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
  readonly mean: number;
  readonly min: number;
  readonly max: number;
}

export class LongWindow {
  readonly #host: GatewayHost;
  readonly #source: Source;
  readonly #shape: Shape;
  readonly #maxAgeMs: number;
  readonly #recent: MovingWindow;
  /** By the hours since 1970. */
  readonly #hours = new Map<number, Summary>();
  #past: { first: number; last: number; edge: readonly Stretch[]; whole: Summary } | undefined;
  #resets = 0;

  constructor(host: GatewayHost, source: Source, shape: Shape, maxAgeMs: number, coverage: Coverage) {
    this.#host = host;
    this.#source = source;
    this.#shape = shape;
    this.#maxAgeMs = maxAgeMs;
    this.#recent = new MovingWindow(source, shape, maxAgeMs, coverage);
  }

  /** Works like MovingWindow.at(). */
  at(timeMs: number, isSoFar = false, value = this.#source.valueAt(timeMs, this.#maxAgeMs)): number {
    const { kind, spanMs } = this.#shape;
    const startMs = timeMs - spanMs;
    const first = Math.floor(startMs / HOUR_MS);
    const last = Math.floor(timeMs / HOUR_MS);
    this.#followResets();
    if (this.#past?.first !== first || this.#past.last !== last) {
      const whole = kind === "change" ? EMPTY : finish(this.#between(first + 1, last));
      this.#past = { first, last, whole, edge: this.#read(first, first + 1) };
    }
    const { edge, whole } = this.#past;
    const present = numberOf(value);
    if (kind === "change")
      return present - numberOf(edge.find(({ fromMs, toMs }) => fromMs <= startMs && startMs < toMs)?.mean);
    const older = merged(summaryOf(edge, startMs, (first + 1) * HOUR_MS), whole);
    const all = merged(older, this.#recent.summary(last * HOUR_MS, timeMs));
    return this.#recent.resultOf(all, present, timeMs, isSoFar);
  }

  /** Reads in steps what at() would read at once. */
  *prepare(timeMs: number): Steps<void> {
    const { kind, spanMs } = this.#shape;
    this.#followResets();
    this.#past = undefined;
    if (kind !== "change")
      yield* this.#between(Math.floor((timeMs - spanMs) / HOUR_MS) + 1, Math.floor(timeMs / HOUR_MS));
  }

  /** Forgets the hours that a late sample has changed. */
  changed(fromMs: number): void {
    if (this.#past !== undefined && fromMs >= this.#past.last * HOUR_MS) return;
    this.#past = undefined;
    for (const hour of this.#hours.keys()) if ((hour + 1) * HOUR_MS > fromMs) this.#hours.delete(hour);
  }

  #followResets(): void {
    if (this.#resets !== this.#source.resets) this.changed(0);
    this.#resets = this.#source.resets;
  }

  *#between(from: number, to: number): Steps<Summary> {
    for (const hour of this.#hours.keys()) if (hour < from || hour >= to) this.#hours.delete(hour);
    let whole = EMPTY;
    for (let hour = from; hour < to; hour += 1) {
      if (!this.#hours.has(hour)) {
        const end = Math.min(hour + READ_HOURS, to);
        const stretches = this.#read(hour, end);
        for (let one = hour; one < end; one += 1)
          this.#hours.set(one, summaryOf(stretches, one * HOUR_MS, (one + 1) * HOUR_MS));
        yield;
      }
      whole = merged(whole, this.#hours.get(hour));
    }
    return whole;
  }

  #read(fromHour: number, toHour: number): readonly Stretch[] {
    const { series, isState, device } = this.#source;
    const toMs = toHour * HOUR_MS;
    if (series === undefined || toMs <= 0) return [];
    if (isState) {
      const { samples } = storedSamples(this.#host, series, {
        fromMs: fromHour * HOUR_MS,
        toMs,
        keepsUnknown: true,
      });
      return samples.map(({ timeMs, value }, at) =>
        held(numberOf(value), timeMs, samples[at + 1]?.timeMs ?? toMs),
      );
    }
    const fromMs = Math.max(fromHour * HOUR_MS - this.#maxAgeMs, 0);
    const limit = Math.ceil((toMs - fromMs) / MINUTE_MS) + 1;
    const query = { device, metric: series.name, fromMs, toMs, limit, resolution: "minute" } as const;
    const { points } = this.#host.history.newest(this.#host.state, query);
    return points.flatMap(({ timeMs, sum, count, min, max, last }, at) => {
      const minute = { fromMs: timeMs, toMs: timeMs + MINUTE_MS, mean: sum / count, min, max };
      const endMs = Math.min(timeMs + this.#maxAgeMs, points[at + 1]?.timeMs ?? toMs);
      return endMs > minute.toMs ? [minute, held(last, minute.toMs, endMs)] : minute;
    });
  }
}

function held(value: number, fromMs: number, toMs: number): Stretch {
  return { fromMs, toMs, mean: value, min: value, max: value };
}

function summaryOf(stretches: readonly Stretch[], startMs: number, endMs: number): Summary {
  let summary = EMPTY;
  for (const { fromMs, toMs, mean, min, max } of stretches) {
    const firstMs = Math.max(fromMs, startMs);
    const knownMs = Math.min(toMs, endMs) - firstMs;
    if (knownMs > 0 && Number.isFinite(mean))
      summary = merged(summary, { area: mean * knownMs, knownMs, firstMs, min, max });
  }
  return summary;
}

/** Finds when a value last changed, for since(). The answer comes from the history, so a restart keeps it. */
import { finish, type Steps } from "../../../core/steps.ts";
import type { Sample } from "../../../model/sample.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { WINDOW_DAYS_MAX } from "./functions.ts";
import type { Source } from "./source.ts";
import { readStoredSamples } from "./stored-samples.ts";

/** The history is searched this far back, one span after the other. An older change counts as that old. */
const SEARCHES_MS = [3_600_000, WINDOW_DAYS_MAX * 86_400_000];

export class LastChange {
  readonly #host: GatewayHost;
  readonly #source: Source;
  /** The value is known to be the same from the one sample to the other. */
  #steady: { readonly fromMs: number; readonly toMs: number; readonly resets: number } | undefined;

  constructor(host: GatewayHost, source: Source) {
    this.#host = host;
    this.#source = source;
  }

  /** Returns the seconds since the last change before that time, or NaN. */
  at(timeMs: number): number {
    return (timeMs - this.#changedMs(timeMs)) / 1000;
  }

  /** Returns the times, in and around a span, at which the result reaches and passes these limits. */
  times(fromMs: number, toMs: number, limitsMs: readonly number[] = []): readonly number[] {
    const first = this.#source.indexAt(fromMs);
    const later = this.#source.samples.slice(first + 1, this.#source.indexAt(toMs) + 1);
    return [this.#changedMs(fromMs), ...later.map(({ timeMs }) => this.#changedMs(timeMs))].flatMap(
      (changedMs) => limitsMs.flatMap((limitMs) => [changedMs + limitMs, changedMs + limitMs + 1]),
    );
  }

  /** Reads in steps what at() would read at once, for that time or a later one. */
  *prepare(timeMs: number): Steps<void> {
    const last = this.#source.indexAt(timeMs);
    const { samples, resets, isState } = this.#source;
    const [first] = samples;
    if (isState || first === undefined) return;
    if (samples.slice(0, last + 1).every(({ value }) => value === first.value))
      this.#steady = { fromMs: yield* this.#search(first), toMs: first.timeMs, resets };
  }

  changed(fromMs: number): void {
    if (fromMs <= (this.#steady?.toMs ?? 0)) this.#steady = undefined;
  }

  #changedMs(timeMs: number): number {
    const last = this.#source.indexAt(timeMs);
    const { samples, resets, isState } = this.#source;
    const present = samples[last];
    if (present === undefined || isState) return present?.timeMs ?? Number.NaN;
    const steady = this.#steady?.resets === resets ? this.#steady : undefined;
    let fromMs: number | undefined;
    for (let at = last; fromMs === undefined; at -= 1) {
      const sample = samples[at] as Sample;
      if (at > 0 && samples[at - 1]?.value !== present.value) fromMs = sample.timeMs;
      else if (steady && sample.timeMs >= steady.fromMs && sample.timeMs <= steady.toMs)
        fromMs = steady.fromMs;
      else if (at === 0) fromMs = finish(this.#search(sample));
    }
    this.#steady = { fromMs, toMs: present.timeMs, resets };
    return fromMs;
  }

  *#search({ timeMs: toMs, value }: Sample): Steps<number> {
    const { series } = this.#source;
    let firstMs = toMs;
    for (const backMs of SEARCHES_MS) {
      const span = { fromMs: toMs - backMs, toMs, keepsUnknown: true };
      const samples = series ? (yield* readStoredSamples(this.#host, series, span)).samples : [];
      const other = samples.findLastIndex((one) => one.value !== value);
      firstMs = samples[other + 1]?.timeMs ?? toMs;
      if (other >= 0) break;
    }
    return firstMs;
  }
}

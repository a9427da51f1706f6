/**
 * Decides whether a window has enough values for a result. Ten minutes of readings must not pass for the mean of a
 * day. But a solar inverter reports for only eight hours of a winter's day, and that is all there will ever be. So
 * a window also counts as full if it has half of what the series usually has: at that time of the day, or on average
 * if the series comes and goes at other times, like the sensor of a pump that has power only while it runs.
 */
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Source } from "./source.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const WEEK_MS = 7 * DAY_MS;
/** The values of a series that never sleeps must reach back over this share of a window. */
const COVERED_MIN = 0.8;
/** They must be known for this share of the usual time. A sensor that reports only changes leaves long gaps. */
const KNOWN_MIN = 0.5;
/** One return ends an outage. This many show a habit. */
const RETURNS_MIN = 2;

type Host = Pick<GatewayHost, "history" | "state">;

interface Hour {
  readonly timeMs: number;
  readonly count: number;
}

export class Coverage {
  readonly #host: Host;
  readonly #source: Source;
  readonly #spanMs: number;
  readonly #maxAgeMs: number;
  /** The hours with readings before `toMs`. They serve for an hour, and for a day if the window is longer than that. */
  #earlier: { readonly toMs: number; readonly resets: number; readonly hours: readonly Hour[] } | undefined;

  constructor(host: Host, source: Source, spanMs: number, maxAgeMs: number) {
    this.#host = host;
    this.#source = source;
    this.#spanMs = spanMs;
    this.#maxAgeMs = maxAgeMs;
  }

  /** `firstMs` is the earliest time in the window at which the value was known. */
  isFull(
    timeMs: number,
    { knownMs, firstMs }: { readonly knownMs: number; readonly firstMs: number },
  ): boolean {
    const spanMs = this.#spanMs;
    if (timeMs - firstMs >= COVERED_MIN * spanMs && knownMs >= KNOWN_MIN * spanMs) return true;
    const hours = this.#hoursBefore(timeMs);
    // The window of a week before is for a machine that rests at weekends.
    const usual = [DAY_MS, WEEK_MS].map((periodMs) => {
      const endMs = timeMs - Math.ceil(spanMs / periodMs) * periodMs;
      return this.#knownMsIn(hours, endMs - spanMs, endMs);
    });
    return [...usual, this.#meanKnownMs(hours, timeMs)].some(
      (usualMs) => usualMs > 0 && usualMs < COVERED_MIN * spanMs && knownMs >= KNOWN_MIN * usualMs,
    );
  }

  /** Returns how much of a window the series fills on average, or 0 unless it comes and goes. */
  #meanKnownMs(hours: readonly Hour[], timeMs: number): number {
    const fromMs = hours[0]?.timeMs ?? timeMs;
    // The present hour counts as one with readings, because only a known value asks for its window.
    const times = [...hours.map((hour) => hour.timeMs), Math.floor(timeMs / HOUR_MS) * HOUR_MS];
    const returns = times.filter((ms, at) => ms - (times[at - 1] ?? ms) > HOUR_MS + this.#maxAgeMs).length;
    if (returns < RETURNS_MIN || timeMs - fromMs < COVERED_MIN * this.#spanMs) return 0;
    return (this.#knownMsIn(hours, fromMs, timeMs) / (timeMs - fromMs)) * this.#spanMs;
  }

  #hoursBefore(timeMs: number): readonly Hour[] {
    const { series, isState, device, resets } = this.#source;
    if (series === undefined || isState) return [];
    const toMs = Math.floor(timeMs / HOUR_MS) * HOUR_MS;
    const kept = this.#earlier;
    const servesMs = this.#spanMs > DAY_MS ? DAY_MS : HOUR_MS;
    if (kept?.resets === resets && toMs >= kept.toMs && toMs < kept.toMs + servesMs) return kept.hours;
    const limit = Math.ceil((2 * this.#spanMs + WEEK_MS) / HOUR_MS) + 1;
    const query = { device, metric: series.name, fromMs: Math.max(toMs - limit * HOUR_MS, 0), toMs, limit };
    const { points: hours } = this.#host.history.newest(this.#host.state, { ...query, resolution: "hour" });
    this.#earlier = { toMs, resets, hours };
    return hours;
  }

  /** Estimates from the hourly roll-ups for how long the value was known between two times. */
  #knownMsIn(hours: readonly Hour[], fromMs: number, endMs: number): number {
    let knownMs = 0;
    for (const { timeMs, count } of hours) {
      const insideMs = Math.min(timeMs + HOUR_MS, endMs) - Math.max(timeMs, fromMs);
      knownMs += Math.max(insideMs, 0) * Math.min((count * this.#maxAgeMs) / HOUR_MS, 1);
    }
    return knownMs;
  }
}

/**
 * Decides whether a window has enough values for a result. Ten minutes of readings must not pass for the mean of a
 * day. But a solar inverter reports for only eight hours of a winter's day, and that is all there will ever be. So
 * a window also counts as full if it has half of what the series usually has at that time of the day.
 */
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Source } from "./source.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** The values of a series that never sleeps must reach back over this share of a window. */
const COVERED_MIN = 0.8;
/** They must be known for this share of the usual time. A sensor that reports only changes leaves long gaps. */
const KNOWN_MIN = 0.5;

export class Coverage {
  readonly #host: Pick<GatewayHost, "history" | "state">;
  readonly #source: Source;
  readonly #spanMs: number;
  readonly #maxAgeMs: number;
  /** For each earlier window, its hours with readings. They are read again when the window's end has a new hour. */
  readonly #earlier = new Map<number, { key: string; hours: readonly { timeMs: number; count: number }[] }>();

  constructor(
    host: Pick<GatewayHost, "history" | "state">,
    source: Source,
    spanMs: number,
    maxAgeMs: number,
  ) {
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
    // The window of a week before is for a machine that rests at weekends.
    return [DAY_MS, 7 * DAY_MS].some((periodMs) => {
      const usualMs = this.#knownMsUntil(timeMs - Math.ceil(spanMs / periodMs) * periodMs, periodMs);
      return usualMs > 0 && usualMs < COVERED_MIN * spanMs && knownMs >= KNOWN_MIN * usualMs;
    });
  }

  /** Estimates from the hourly roll-ups for how long the value was known in an earlier window. */
  #knownMsUntil(endMs: number, periodMs: number): number {
    const { series, isState, device, resets } = this.#source;
    if (series === undefined || isState || endMs <= 0) return 0;
    const toMs = Math.ceil(endMs / HOUR_MS) * HOUR_MS;
    const key = `${toMs} ${resets}`;
    if (this.#earlier.get(periodMs)?.key !== key) {
      const limit = Math.ceil(this.#spanMs / HOUR_MS) + 1;
      const query = { device, metric: series.name, fromMs: Math.max(toMs - limit * HOUR_MS, 0), toMs, limit };
      const { points } = this.#host.history.newest(this.#host.state, { ...query, resolution: "hour" });
      this.#earlier.set(periodMs, { key, hours: points });
    }
    let knownMs = 0;
    for (const { timeMs, count } of this.#earlier.get(periodMs)?.hours ?? []) {
      const insideMs = Math.min(timeMs + HOUR_MS, endMs) - Math.max(timeMs, endMs - this.#spanMs);
      knownMs += Math.max(insideMs, 0) * Math.min((count * this.#maxAgeMs) / HOUR_MS, 1);
    }
    return knownMs;
  }
}

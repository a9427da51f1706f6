/**
 * What is usual, for timeouts and hedges that follow it: a quantile of how long calls take, times a factor,
 * within bounds. assembly/resilience/latency.ts has the estimate.
 */
import { type Core, checkHandle } from "../core.ts";
import { heldFor } from "../forgotten.ts";
import { argument, milli } from "./policy.ts";

/** Longest wait of timeouts and hedges. */
export const SPAN_MS_MAX = 4_294_967;

export interface LatencyOptions {
  readonly quantile: number;
  readonly factor: number;
  readonly minMs: number;
  /** Also what is told until 16 calls were seen. */
  readonly maxMs: number;
}

export class Latency {
  readonly #core: Core;
  readonly #handle: number;
  readonly #factorMilli: number;
  readonly #minMs: number;
  readonly #maxMs: number;
  readonly #free: () => void;
  #isOpen = true;

  constructor(core: Core, component: string, { quantile, factor, minMs, maxMs }: LatencyOptions) {
    if (span(component, "adaptive.minMs", minMs) > span(component, "adaptive.maxMs", maxMs)) {
      throw argument(component, "adaptive.minMs must not be above adaptive.maxMs.");
    }
    this.#factorMilli = milli(component, "adaptive.factor", factor, { min: 1, max: 1000 });
    const share = milli(component, "adaptive.quantile", quantile, { min: 0.001, max: 0.999 });
    const handle = checkHandle(
      core.raw.latencyCreate(share),
      "The tracker of the latency's quantile could not be created.",
    );
    this.#core = core;
    this.#handle = handle;
    this.#minMs = minMs;
    this.#maxMs = maxMs;
    this.#free = heldFor(this, core, { handles: { latencyFree: handle } });
  }

  get ms(): number {
    if (!this.#isOpen) return this.#maxMs;
    return this.#core.raw.latencyTimeoutMs(this.#handle, this.#factorMilli, this.#minMs, this.#maxMs);
  }

  record(tookMs: number): void {
    if (this.#isOpen) this.#core.raw.latencyRecord(this.#handle, Math.max(0, tookMs));
  }

  close(): void {
    this.#isOpen = false;
    this.#free();
  }
}

/** Milliseconds above 0, or ARGUMENT. */
export function span(component: string, option: string, ms: number): number {
  if (typeof ms === "number" && ms > 0 && ms <= SPAN_MS_MAX) return ms;
  throw argument(component, `${option} must be above 0 and at most ${SPAN_MS_MAX}, not ${ms}.`);
}

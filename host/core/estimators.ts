/**
 * Figures of a stream without keeping it, over the core's: one quantile (assembly/stats/p2.ts), mean and
 * variance (assembly/stats/welford.ts).
 */
import type { Core } from "./core.ts";
import { argument, Struct } from "./struct.ts";

const P2_BYTES = 96;
const WELFORD_BYTES = 24;

export interface QuantileEstimator extends Disposable {
  /** Adds a value. A value that is not finite is ignored. */
  update(value: number): void;
  /**
   * The estimated quantile, or NaN before the first value. It is exact for up to five values. After that its
   * error has no bound, so use a histogram if you need one.
   */
  readonly value: number;
  readonly count: number;
}

/** quantile: above 0, below 1. Throws ARGUMENT. */
export function createQuantileEstimator(
  core: Core,
  { quantile }: { readonly quantile: number },
): QuantileEstimator {
  const { raw } = core;
  const struct = new Struct(core, P2_BYTES, "quantile");
  struct.check(raw.p2Init(struct.at, quantile), "The quantile must be above 0 and below 1.");
  return {
    update: (value) => raw.p2Update(struct.at, value),
    get value() {
      return raw.p2Value(struct.at);
    },
    get count() {
      return Number(raw.p2Count(struct.at));
    },
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
}

export interface Summary extends Disposable {
  /** Adds a value. A value that is not finite is ignored. */
  update(value: number): void;
  /** Adds all values of another summary. */
  merge(other: Summary): void;
  readonly count: number;
  /** The mean, or 0 if there are no values. */
  readonly mean: number;
  /** The sample variance, which divides by count - 1. It is 0 for fewer than two values. */
  readonly variance: number;
  readonly deviation: number;
  reset(): void;
}

const summaries = new WeakMap<Summary, Struct>();

export function createSummary(core: Core): Summary {
  const { raw } = core;
  const struct = new Struct(core, WELFORD_BYTES, "summary");
  raw.welfordInit(struct.at);
  const summary: Summary = {
    update: (value) => raw.welfordUpdate(struct.at, value),
    merge: (other) => {
      const theirs = summaries.get(other);
      if (theirs?.core !== core)
        throw argument(
          "summary",
          "The two summaries cannot be merged. Create both with summary(), imported from the same package and entry point.",
        );
      raw.welfordMerge(struct.at, theirs.at);
    },
    get count() {
      return Number(raw.welfordCount(struct.at));
    },
    get mean() {
      return raw.welfordMean(struct.at);
    },
    get variance() {
      return raw.welfordVariance(struct.at);
    },
    get deviation() {
      return Math.sqrt(raw.welfordVariance(struct.at));
    },
    reset: () => raw.welfordInit(struct.at),
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
  summaries.set(summary, struct);
  return summary;
}

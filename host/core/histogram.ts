/**
 * Histograms over the core's: log-linear buckets, so that a value is known to within one part of 2^bits; see
 * assembly/stats/histogram.ts.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { type Core, codeOfStatus } from "./core.ts";
import { decodeHistogram, encodeHistogram } from "./histogram-bytes.ts";
import { argument, Struct } from "./struct.ts";

export const HISTOGRAM_VALUE_MAX = 0xffff_ffff;
/** 3.1 % in 3,616 bytes. */
const BITS_DEFAULT = 5;

export interface HistogramOptions {
  /**
   * The precision, from 1 to 10. A quantile is never too low, and too high by at most 1 / 2^bits. Each
   * further bit doubles the memory. Default 5.
   */
  readonly bits?: number;
}

export interface Histogram extends Disposable {
  readonly bits: number;
  /**
   * Records a value `times` times (default 1, at most 2^32 - 1). The value must be from 0 to 2^32 - 1, or it
   * throws ARGUMENT. Fractions are cut off, so choose a fine unit such as microseconds.
   */
  record(value: number, times?: number): void;
  /** Adds all values of another histogram. Throws ARGUMENT if the two have different `bits`. */
  merge(other: Histogram): void;
  /**
   * Returns a quantile, such as the median for 0.5. `share` must be from 0 to 1, or it throws ARGUMENT. An
   * empty histogram returns 0.
   */
  quantile(share: number): number;
  /** The number of recorded values. */
  readonly total: number;
  /** The mean, or 0 if nothing was recorded. */
  readonly mean: number;
  /** The exact minimum and maximum, or undefined if nothing was recorded. */
  readonly min: number | undefined;
  readonly max: number | undefined;
  reset(): void;
  /**
   * Serialises the histogram, so that another machine can merge it. Each bucket in use takes about 3 bytes.
   */
  toBytes(): Uint8Array<ArrayBuffer>;
}

/** The struct of each histogram, so that one can be merged into another. */
const structs = new WeakMap<Histogram, Struct>();

/** Throws ARGUMENT. Dispose of it, or its memory stays taken. */
export function createHistogram(core: Core, { bits = BITS_DEFAULT }: HistogramOptions = {}): Histogram {
  const bytes = Number.isInteger(bits) && bits > 0 ? core.raw.histogramBytes(bits) : 0;
  if (bytes === 0) throw argument("histogram", "A histogram's precision (bits) must be from 1 to 10.");
  const struct = new Struct(core, bytes, "histogram");
  const { raw } = core;
  raw.histogramInit(struct.at, bits);
  const total = () => Number(BigInt.asUintN(64, raw.histogramTotal(struct.at)));
  const histogram: Histogram = {
    bits,
    record: (value, times = 1) => {
      // Written so that a NaN fails.
      if (!(value >= 0 && value <= HISTOGRAM_VALUE_MAX && times >= 0 && times <= HISTOGRAM_VALUE_MAX)) {
        throw argument("histogram", "A histogram records numbers from 0 to 2^32 - 1; choose a coarser unit.");
      }
      raw.histogramRecord(struct.at, value, times);
    },
    merge: (other) => {
      const theirs = structs.get(other);
      if (theirs === undefined || theirs.core !== core) {
        mergeBytes(core, histogram, other.toBytes());
        return;
      }
      const status = raw.histogramMerge(struct.at, theirs.at);
      if (status === 0) return;
      throw new TardigradeError(
        codeOfStatus(status),
        `Histograms of ${bits} and ${other.bits} bits cannot be merged.`,
        { context: { component: "histogram" } },
      );
    },
    quantile: (share) => {
      if (!(share >= 0 && share <= 1))
        throw argument("histogram", "A quantile must be from 0 to 1, such as 0.99.");
      const count = total();
      // 0.07 * 100 is a little above 7 in doubles, and would be the rank after.
      const rank = Math.ceil(share * count * (1 - 4 * Number.EPSILON));
      return count === 0 ? 0 : raw.histogramValueAt(struct.at, Math.max(rank, 1)) >>> 0;
    },
    get total() {
      return total();
    },
    get mean() {
      return raw.histogramMean(struct.at);
    },
    get min() {
      return total() === 0 ? undefined : raw.histogramLowest(struct.at) >>> 0;
    },
    get max() {
      return total() === 0 ? undefined : raw.histogramHighest(struct.at) >>> 0;
    },
    reset: () => raw.histogramReset(struct.at),
    toBytes: () => encodeHistogram(core.bytes().subarray(struct.at, struct.at + bytes)),
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
  structs.set(histogram, struct);
  return histogram;
}

/** The histogram that toBytes gave, here or elsewhere. Throws ARGUMENT for bytes that no histogram gives. */
export function loadHistogram(core: Core, bytes: Uint8Array): Histogram {
  const decoded = decodeHistogram(bytes);
  const histogram = createHistogram(core, { bits: decoded.bits });
  core.bytes().set(decoded.struct, (structs.get(histogram) as Struct).at);
  return histogram;
}

function mergeBytes(core: Core, into: Histogram, bytes: Uint8Array): void {
  using loaded = loadHistogram(core, bytes);
  into.merge(loaded);
}

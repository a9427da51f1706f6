/**
 * Which traces are kept, decided as every machine decides that sees the same trace: consistent probability
 * sampling (OpenTelemetry, OTEP 235) over the last 56 bits of a W3C trace id; assembly/trace/sampler.ts has
 * the algorithms.
 */
import type { Core } from "./core.ts";
import { argument, Struct } from "./struct.ts";

const RATIO_BYTES = 8;
const RATE_BYTES = 56;
const ADAPTIVE_BYTES = 48;
const PERIOD_MS_MAX = 4_294_967;
const U32_MAX = 0xffff_ffff;
const SHARES = 2 ** 32;
const THRESHOLD_DIGITS = 14;
const NEVER = 1n << 56n;
/** A trace id of 32 digits, or the 14 of explicit randomness (`rv`). */
const NO_DIGIT = 16;
/**
 * Values of hexadecimal digits, by character: parsing by pieces of text costs ten times as much as the
 * decision.
 */
const DIGITS: Uint8Array = Uint8Array.from({ length: 128 }, (_, code) => {
  const digit = "0123456789abcdef".indexOf(String.fromCharCode(code));
  return digit < 0 ? NO_DIGIT : digit;
});

/** All versions of OpenTelemetry's API share this key and these numbers, so the API need not be imported. */
const ACTIVE_SPAN = Symbol.for("OpenTelemetry Context Key SPAN");
const SAMPLED_FLAG = 1;
const NOT_RECORD = 0;
const RECORD_AND_SAMPLED = 2;

interface ParentSpan {
  spanContext(): { readonly traceId: string; readonly traceFlags: number };
}

export interface Sampler extends Disposable {
  /** Returns whether to keep a trace, given the last 64 bits of its id as two halves. It never allocates. */
  sample(high: number, low: number): boolean;
  /**
   * Returns whether to keep a trace, given its id as 32 lower-case hexadecimal digits or 16 bytes. If
   * tracestate has an `rv` value, pass that instead, as 14 digits or 7 bytes. Throws ARGUMENT for anything
   * else.
   */
  sampleTrace(id: string | Uint8Array): boolean;
  /** Makes this a sampler of OpenTelemetry's SDK. A span with a parent follows the parent's decision. */
  shouldSample(context: { getValue(key: symbol): unknown }, traceId: string): { decision: 0 | 2 };
  /** The fraction of traces that is currently kept, from 0 to 1. */
  readonly ratio: number;
  /**
   * The threshold for the tracestate header (as in `ot=th:c`), or undefined if no trace is kept. For a rate
   * sampler it reflects only the ratio.
   */
  readonly threshold: string | undefined;
}

export interface RatioSamplerOptions {
  /** Share of traces to keep, 0 to 1. */
  readonly ratio: number;
}

/** Keeps a share of all traces; who keeps a larger share keeps these too. Throws ARGUMENT. */
export function createRatioSampler(core: Core, { ratio }: RatioSamplerOptions): Sampler {
  const { raw } = core;
  const struct = new Struct(core, RATIO_BYTES, "sampler");
  struct.check(raw.samplerRatioInit(struct.at, ratio), "A sampler's ratio must be from 0 to 1.");
  return samplerOf(core, struct, (high, low) => raw.samplerRatio(struct.at, high, low) === 1);
}

interface SamplerClock {
  monotonicMs(): number;
}

export interface RateSamplerOptions {
  /** The maximum number of traces to keep in each period, from 1 to 2^32 - 1. */
  readonly limit: number;
  /** The length of a period, from 0.001 to 4,294,967 ms. Default 1,000. */
  readonly periodMs?: number;
  /** How many traces may be kept at once after an idle time. Default `limit`. */
  readonly burst?: number;
  /** The fraction of traces that is considered before the rate limit applies. Default 1. */
  readonly ratio?: number;
}

/**
 * Keeps a share, and never more than a rate: for traces that begin here, since others know nothing of its
 * tokens. Throws ARGUMENT.
 */
export function createRateSampler(core: Core, clock: SamplerClock, options: RateSamplerOptions): Sampler {
  const { raw } = core;
  const { limit, periodMs = 1000, burst = limit, ratio = 1 } = options;
  const periodUs = Math.round(periodMs * 1000);
  const inRange = isCount(limit) && isCount(burst) && periodUs >= 1 && periodMs <= PERIOD_MS_MAX;
  const message =
    "A rate sampler needs a limit and a burst of 1 to 2^32 - 1, a period of 0.001 to 4,294,967 ms and a ratio from 0 to 1.";
  if (!inRange) throw argument("sampler", message);
  const struct = new Struct(core, RATE_BYTES, "sampler");
  struct.check(raw.samplerRateInit(struct.at, ratio, limit, periodUs, burst), message);
  return samplerOf(
    core,
    struct,
    (high, low) => raw.samplerRate(struct.at, high, low, clock.monotonicMs()) === 1,
  );
}

export interface AdaptiveSamplerOptions {
  /** The approximate number of traces to keep in each period, from 1 to 2^32 - 1. */
  readonly target: number;
  /** The time between two adjustments of the ratio. Default 1,000. */
  readonly periodMs?: number;
  /** The lowest ratio, above 0. Default 2^-32. */
  readonly ratioMin?: number;
}

/**
 * Keeps about `target` traces a period, however many there are: the share at most doubles or halves each
 * period. Throws ARGUMENT.
 */
export function createAdaptiveSampler(
  core: Core,
  clock: SamplerClock,
  { target, periodMs = 1000, ratioMin = 1 / SHARES }: AdaptiveSamplerOptions,
): Sampler {
  const { raw } = core;
  const message =
    "An adaptive sampler needs a target of 1 to 2^32 - 1 traces a period, a period above 0 ms and 0 < ratioMin <= 1.";
  if (!isCount(target) || !(ratioMin > 0 && ratioMin <= 1)) throw argument("sampler", message);
  const struct = new Struct(core, ADAPTIVE_BYTES, "sampler");
  const shareMin = Math.min(Math.max(Math.round(ratioMin * SHARES), 1), U32_MAX);
  struct.check(raw.samplerAdaptiveInit(struct.at, target, periodMs, shareMin), message);
  return samplerOf(
    core,
    struct,
    (high, low) => raw.samplerAdaptive(struct.at, high, low, clock.monotonicMs()) === 1,
  );
}

function samplerOf({ raw }: Core, struct: Struct, sample: (high: number, low: number) => boolean): Sampler {
  const threshold = () => BigInt.asUintN(64, raw.samplerThreshold(struct.at));
  const sampler: Sampler = {
    sample,
    shouldSample: (context, traceId) => {
      const parent = (context.getValue(ACTIVE_SPAN) as ParentSpan | undefined)?.spanContext();
      // The SDK gives a span a new trace id if its parent is not valid.
      const isKept =
        parent?.traceId === traceId ? parent.traceFlags & SAMPLED_FLAG : sampler.sampleTrace(traceId);
      return { decision: isKept ? RECORD_AND_SAMPLED : NOT_RECORD };
    },
    sampleTrace: (id) => {
      if (typeof id === "string") {
        if (id.length !== 32 && id.length !== 14) throw argument("sampler", ID_HELP);
        let [high, low, all] = [0, 0, 0];
        for (let index = 0; index < id.length; index += 1) {
          const digit = DIGITS[id.charCodeAt(index)] ?? NO_DIGIT;
          all |= digit;
          high = (high << 4) | (low >>> 28);
          low = (low << 4) | digit;
        }
        if (all >= NO_DIGIT) throw argument("sampler", ID_HELP);
        return sample(high, low);
      }
      if (id.length !== 16 && id.length !== 7) throw argument("sampler", ID_HELP);
      const at = id.length - 7;
      return sample(((id[at] ?? 0) << 16) | pair(id, at + 1), (pair(id, at + 3) << 16) | pair(id, at + 5));
    },
    get ratio() {
      return Number(NEVER - threshold()) / 2 ** 56;
    },
    get threshold() {
      const value = threshold();
      if (value === NEVER) return undefined;
      return value
        .toString(16)
        .padStart(THRESHOLD_DIGITS, "0")
        .replace(/(?<=.)0{1,16}$/, "");
    },
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
  return sampler;
}

const ID_HELP =
  "A trace id must have 32 lower-case hexadecimal digits or 16 bytes. An explicit randomness value must have 14 digits or 7 bytes.";

function pair(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
}

function isCount(value: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= U32_MAX;
}

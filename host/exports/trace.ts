/**
 * tardigrade/trace: samplers that decide which traces to keep, with the same results on device and host.
 *
 *     using sampler = ratioSampler({ ratio: 0.1 });
 *     sampler.sampleTrace("0af7651916cd43dd8448eb211c80319c");
 */
import { type Core, openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import {
  type AdaptiveSamplerOptions,
  createAdaptiveSampler,
  createRateSampler,
  createRatioSampler,
  type RateSamplerOptions,
  type RatioSamplerOptions,
  type Sampler,
} from "../core/samplers.ts";
import { turnClock } from "../core/turn-clock.ts";
import { portableClock } from "../io/portable.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type {
  AdaptiveSamplerOptions,
  RateSamplerOptions,
  RatioSamplerOptions,
  Sampler,
} from "../core/samplers.ts";

export interface SamplerTime {
  /** The default is the system's monotonic clock, which is read once in each turn of the event loop. */
  readonly clock?: { monotonicMs(): number };
}

let shared: Core | undefined;
function core(): Core {
  shared ??= openCore(readCoreBytes());
  return shared;
}
let machine: { monotonicMs(): number } | undefined;
function clockOf({ clock }: SamplerTime): { monotonicMs(): number } {
  if (clock !== undefined) return clock;
  machine ??= turnClock(portableClock());
  return machine;
}

const RATIO: Kinds<RatioSamplerOptions> = { ratio: "number" };
const RATE: Kinds<RateSamplerOptions & SamplerTime> = {
  limit: "number",
  periodMs: "number",
  burst: "number",
  ratio: "number",
  clock: "object",
};
const ADAPTIVE: Kinds<AdaptiveSamplerOptions & SamplerTime> = {
  target: "number",
  periodMs: "number",
  ratioMin: "number",
  clock: "object",
};

/** Creates a sampler that keeps a fixed share of all traces. Throws ARGUMENT. */
export function ratioSampler(options: RatioSamplerOptions): Sampler {
  checkOptions("sampler", options, RATIO);
  return createRatioSampler(core(), options);
}
/** Creates a sampler that keeps a share of the traces, up to a maximum rate. Throws ARGUMENT. */
export function rateSampler(options: RateSamplerOptions & SamplerTime): Sampler {
  checkOptions("sampler", options, RATE);
  return createRateSampler(core(), clockOf(options), options);
}
/** Creates a sampler that keeps about a target number of traces in each period. Throws ARGUMENT. */
export function adaptiveSampler(options: AdaptiveSamplerOptions & SamplerTime): Sampler {
  checkOptions("sampler", options, ADAPTIVE);
  return createAdaptiveSampler(core(), clockOf(options), options);
}

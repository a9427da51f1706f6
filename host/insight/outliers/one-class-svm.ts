/**
 * One-class SVM (Schölkopf and others, 2001) with a Gaussian kernel. It finds the weights that minimise the
 * kernel's quadratic form, where each weight is from 0 to 1 and all add up to `share` times their number.
 */
import { checkOptions } from "../../core/policy/options.ts";
import { deviation, dice, mean, quantile } from "../numbers.ts";
import { checkPoint, checkPoints, type OutlierModel, type Point, sampleOf } from "./points.ts";

export interface SvmOptions {
  /** The approximate fraction of new, normal points that count as outliers. The default is 0.01. */
  readonly share?: number;
  readonly seed?: number;
}

/** Training takes time and memory by the square of this. */
const TRAINED_MAX = 1000;
const FOLDS = 10;
/** The solver stops when no pair of weights is further from the optimum than this share of the level. */
const TOLERANCE = 0.001;
/** Identical points have the score 0, apart from errors of this size. */
const ROUNDING = 1e-9;
const STEPS_MAX = 100_000;

interface Fit {
  /** The points whose weight is above 0, by their index. */
  readonly vectors: readonly { readonly index: number; readonly weight: number }[];
  /** The weighted sum of kernels at the edge of the normal region. */
  readonly level: number;
}

/**
 * Learns which points are normal. The model scores a point 0 at the edge of the normal region, and 1 far
 * outside it. Throws ARGUMENT.
 */
export function oneClassSvm(points: readonly Point[], options: SvmOptions = {}): OutlierModel {
  checkOptions("outliers", options, { share: "number", seed: "number" });
  const { share = 0.01, seed = 1 } = options;
  const features = checkPoints(points, share);
  const unit = dice(seed);
  const sample = sampleOf(points, TRAINED_MAX, unit);
  const columns = Array.from({ length: features }, (_, at) => sample.map((point) => point[at] as number));
  const [middles, scales] = [columns.map(mean), columns.map((column) => deviation(column) || 1)];
  const scaled = (point: Point): Point =>
    point.map((value, at) => (value - (middles[at] as number)) / (scales[at] as number));
  const learnt = sample.map(scaled);
  const rows: Float64Array[] = [];
  const rowOf = (index: number): Float64Array =>
    (rows[index] ??= Float64Array.from(learnt, (other) => kernel(learnt[index] as Point, other)));
  const all = [...learnt.keys()];
  const whole = train(all, share, rowOf);
  // The edge is drawn through training points, so many more than `share` of new points lie just outside it.
  // The threshold therefore comes from points that a fit has not seen (cross-validation).
  const folds = all.map(() => Math.floor(unit() * FOLDS));
  const unseen = Array.from({ length: FOLDS }, (_, fold) => {
    const part = train(
      all.filter((index) => folds[index] !== fold),
      share,
      rowOf,
    );
    const scoreOf = (index: number): number => scoreBy(part, (vector) => rowOf(vector)[index] as number);
    return all.filter((index) => folds[index] === fold).map(scoreOf);
  });
  const oddAbove = Math.min(1 - TOLERANCE, Math.max(ROUNDING, quantile(unseen.flat(), 1 - share)));
  // The model must not keep the kernel's rows in memory.
  rows.length = 0;
  const score = (point: Point): number => {
    checkPoint(point, features);
    const x = scaled(point);
    return scoreBy(whole, (index) => kernel(x, learnt[index] as Point));
  };
  return { score, isOdd: (point) => score(point) > oddAbove };
}

function scoreBy({ vectors, level }: Fit, kernelTo: (index: number) => number): number {
  return 1 - vectors.reduce((sum, { index, weight }) => sum + weight * kernelTo(index), 0) / level;
}

function kernel(one: Point, other: Point): number {
  let square = 0;
  for (let at = 0; at < one.length; at += 1) square += ((one[at] as number) - (other[at] as number)) ** 2;
  return Math.exp(-square / one.length);
}

/**
 * Sequential minimal optimisation: each step moves weight from the best covered point to the least covered.
 */
function train(members: readonly number[], share: number, rowOf: (index: number) => Float64Array): Fit {
  const total = share * members.length;
  const weights = members.map((_, at) => Math.min(1, Math.max(0, total - at)));
  /** For each member, the weighted sum of its kernels. */
  const covers = new Float64Array(members.length);
  const add = (at: number, weight: number): void => {
    const row = rowOf(members[at] as number);
    for (let other = 0; other < members.length; other += 1)
      covers[other] = (covers[other] as number) + weight * (row[members[other] as number] as number);
  };
  for (const [at, weight] of weights.entries()) if (weight > 0) add(at, weight);
  for (let step = 0; ; step += 1) {
    let [from, to, most, least] = [0, 0, Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
    for (let at = 0; at < members.length; at += 1) {
      const cover = covers[at] as number;
      if (cover > most && (weights[at] as number) > 0) [from, most] = [at, cover];
      if (cover < least && (weights[at] as number) < 1) [to, least] = [at, cover];
    }
    if (most - least <= TOLERANCE * most || step === STEPS_MAX) {
      const vectors = members.map((index, at) => ({ index, weight: weights[at] as number }));
      return { vectors: vectors.filter(({ weight }) => weight > 0), level: (most + least) / 2 };
    }
    const curvature = 2 - 2 * (rowOf(members[from] as number)[members[to] as number] as number);
    const [given, taken] = [weights[from] as number, weights[to] as number];
    const moved = Math.min((most - least) / curvature, given, 1 - taken);
    weights[from] = given - moved;
    weights[to] = moved === 1 - taken ? 1 : taken + moved;
    add(from, -moved);
    add(to, moved);
  }
}

/**
 * Isolation Forest (Liu, Ting and Zhou, 2008): random cuts part an odd point from the others soon. Cuts are
 * 32-bit floats and lengths of paths whole numbers, so that a board comes to the same sum.
 *
 * Cuts lie between training points, so trees cannot tell the largest value from one far beyond it. A point
 * outside the fences of any feature therefore counts as isolated at once.
 */
import { checkOptions } from "../../core/policy/options.ts";
import { argument } from "../../core/policy/policy.ts";
import { dice, quantile } from "../numbers.ts";
import { checkPoint, checkPoints, FEATURES_MAX, type OutlierModel, type Point, sampleOf } from "./points.ts";

export interface ForestOptions {
  /** The number of trees, from 1 to 1,000. The default is 100. */
  readonly trees?: number;
  /** The number of points from which each tree learns, from 16 to 256. The default is 256. */
  readonly sample?: number;
  /** The fraction of the training points that count as outliers. The default is 0.01. */
  readonly share?: number;
  readonly seed?: number;
}

/** A leaf is the length of its path, in 256ths. */
export type Tree =
  number | { readonly feature: number; readonly cut: number; readonly below: Tree; readonly above: Tree };

export interface IsolationForest extends OutlierModel {
  readonly features: number;
  readonly trees: readonly Tree[];
  /** A point is an outlier if its path lengths in all trees add up to less than this. */
  readonly oddBelow: number;
  /** For each feature, the lowest and the highest value that is not an outlier by itself. */
  readonly fences: readonly (readonly [low: number, high: number])[];
}

const UNIT = 256;
/** Of the points, so many set the threshold. */
const JUDGED_MAX = 4096;
/** A fence lies this share of a feature's range beyond its extreme training value. */
const FENCE_MARGIN = 0.5;
const FLOAT_MAX = 3.4e38;
/** Trees that are walked side by side: one alone waits for each of its loads. */
const LANES = 4;

/**
 * Trains an Isolation Forest. Its score is near 1 for an outlier, and 0.5 or less for a normal point. Throws
 * ARGUMENT.
 */
export function isolationForest(points: readonly Point[], options: ForestOptions = {}): IsolationForest {
  checkOptions("outliers", options, {
    trees: "number",
    sample: "number",
    share: "number",
    seed: "number",
  });
  const { trees: count = 100, sample = 256, share = 0.01, seed = 1 } = options;
  const features = checkPoints(points, share);
  if (!Number.isInteger(count) || count < 1 || count > 1000)
    throw argument("outliers", `trees must be 1 to 1000, not ${count}.`);
  if (!Number.isInteger(sample) || sample < 16 || sample > 256)
    throw argument("outliers", `sample must be 16 to 256, not ${sample}.`);
  const unit = dice(seed);
  const size = Math.min(sample, points.length);
  const depth = Math.ceil(Math.log2(size));
  const trees = Array.from({ length: count }, () => grow(sampleOf(points, size, unit), 0, depth, unit));
  const fences = Array.from({ length: features }, (_, at) => fenceOf(points, at));
  const walked = walker(trees, depth, features);
  const lengthOf = (point: Point): number => {
    const length = walked(point);
    for (let at = 0; at < features; at += 1) {
      const [value, fence] = [Math.fround(point[at] as number), fences[at] as (typeof fences)[0]];
      if (value < fence[0] || value > fence[1]) return 0;
    }
    return length;
  };
  const oddBelow = Math.floor(quantile(sampleOf(points, JUDGED_MAX, unit).map(walked), share));
  const usual = UNIT * count * averagePath(size);
  return {
    features,
    trees,
    oddBelow,
    fences,
    score: (point) => 2 ** (-lengthOf(point) / usual),
    isOdd: (point) => lengthOf(point) < oddBelow,
  };
}

function fenceOf(points: readonly Point[], feature: number): readonly [number, number] {
  let [low, high] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  for (const point of points) {
    low = Math.min(low, point[feature] as number);
    high = Math.max(high, point[feature] as number);
  }
  const margin = FENCE_MARGIN * (high - low);
  const asFloat = (value: number): number => Math.fround(Math.min(FLOAT_MAX, Math.max(-FLOAT_MAX, value)));
  return [asFloat(low - margin), asFloat(high + margin)];
}

function grow(points: readonly Point[], depth: number, depthMax: number, unit: () => number): Tree {
  const ranges = (points[0] ?? []).flatMap((_, feature) => {
    const values = points.map((point) => Math.fround(point[feature] as number));
    const [low, high] = [Math.min(...values), Math.max(...values)];
    return low < high ? [{ feature, low, high }] : [];
  });
  const range = ranges[Math.floor(unit() * ranges.length)];
  if (range === undefined || depth === depthMax)
    return Math.round(UNIT * (depth + averagePath(points.length)));
  const { feature, low, high } = range;
  const cut = Math.fround(low + unit() * (high - low));
  const side = (isAbove: boolean): Tree => {
    const own = points.filter((point) => Math.fround(point[feature] as number) >= cut === isAbove);
    return grow(own, depth + 1, depthMax, unit);
  };
  return { feature, cut, below: side(false), above: side(true) };
}

/** Of a search that fails in a binary tree of so many: what a leaf would have gone on for. */
function averagePath(count: number): number {
  if (count <= 2) return Math.max(0, count - 1);
  return 2 * (Math.log(count - 1) + 0.5772156649) - (2 * (count - 1)) / count;
}

/**
 * Trees are filled up and laid out as heaps, and a node is its feature and its cut's rank among that
 * feature's: so a step is a subtraction, with no branch to guess.
 */
function walker(trees: readonly Tree[], depth: number, features: number): (point: Point) => number {
  const width = 2 ** depth;
  const size = Math.ceil(trees.length / LANES) * LANES * width;
  const [nodes, lengths] = [new Int32Array(size), new Uint16Array(size)];
  const own = Array.from({ length: features }, (): number[] => []);
  const gather = (tree: Tree): void => {
    if (typeof tree === "number") return;
    own[tree.feature]?.push(tree.cut);
    gather(tree.below);
    gather(tree.above);
  };
  trees.forEach(gather);
  const cuts = own.map((some) => Float32Array.from(some).sort());
  const lay = (tree: Tree, from: number, at: number): void => {
    const isLeaf = typeof tree === "number";
    if (at >= width) {
      lengths[from + at - width] = tree as number;
      return;
    }
    if (!isLeaf)
      nodes[from + at] = ((rankIn(cuts[tree.feature] as Float32Array, tree.cut) - 1) << 4) | tree.feature;
    lay(isLeaf ? tree : tree.below, from, 2 * at);
    lay(isLeaf ? tree : tree.above, from, 2 * at + 1);
  };
  for (const [index, tree] of trees.entries()) lay(tree, index * width, 1);
  const ranks = new Int32Array(FEATURES_MAX);
  return (point) => {
    checkPoint(point, features);
    for (let at = 0; at < features; at += 1)
      ranks[at] = rankIn(cuts[at] as Float32Array, Math.fround(point[at] as number)) << 4;
    return walk(nodes, lengths, ranks, depth);
  };
}

/** How many of them are at most the value. */
function rankIn(sorted: Float32Array, value: number): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] as number) <= value) low = middle + 1;
    else high = middle;
  }
  return low;
}

function walk(nodes: Int32Array, lengths: Uint16Array, ranks: Int32Array, depth: number): number {
  const width = 1 << depth;
  let sum = 0;
  for (let from = 0; from < nodes.length; from = (from + LANES * width) | 0) {
    let a = 1;
    let b = 1;
    let c = 1;
    let d = 1;
    for (let level = 0; level < depth; level += 1) {
      a = next(nodes[(from + a) | 0] as number, ranks, a);
      b = next(nodes[(from + width + b) | 0] as number, ranks, b);
      c = next(nodes[(from + 2 * width + c) | 0] as number, ranks, c);
      d = next(nodes[(from + 3 * width + d) | 0] as number, ranks, d);
    }
    sum += (lengths[from - width + a] as number) + (lengths[from + b] as number);
    sum += (lengths[from + width + c] as number) + (lengths[from + 2 * width + d] as number);
  }
  return sum;
}

function next(node: number, ranks: Int32Array, at: number): number {
  return ((at << 1) + (((node - (ranks[node & 15] as number)) | 0) >>> 31)) | 0;
}

/** Which of a group are odd now, by what the group was like. Forest and support vectors must both say so. */
import { median, quantile } from "../numbers.ts";
import { isolationForest } from "./isolation-forest.ts";
import { oneClassSvm } from "./one-class-svm.ts";
import type { Point } from "./points.ts";

export interface OddOne {
  /** Its place among those that were asked about. */
  readonly index: number;
  /** Share of what was learnt that is less odd, to the forest. */
  readonly oddity: number;
  /** The feature that lies furthest off, and where nine in ten were. */
  readonly feature: number;
  readonly usual: readonly [number, number];
}

const SHARE = 0.02;
/** Of the support vectors' score, which is 0 at the edge of what was learnt and 1 far from all. */
const OUTSIDE = 0.3;

export function oddOnes(learnt: readonly Point[], asked: readonly Point[]): readonly OddOne[] {
  const [forest, svm] = [
    isolationForest(learnt, { share: 5 * SHARE }),
    oneClassSvm(learnt, { share: SHARE }),
  ];
  const scores = learnt.map(forest.score);
  const columns = (learnt[0] ?? []).map((_, at) => {
    const values = learnt.map((point) => point[at] as number);
    return { middle: median(values), usual: [quantile(values, 0.05), quantile(values, 0.95)] as const };
  });
  return asked.flatMap((point, index) => {
    if (!forest.isOdd(point) || svm.score(point) < OUTSIDE) return [];
    const offs = columns.map(
      ({ middle, usual: [low, high] }, at) => Math.abs((point[at] as number) - middle) / (high - low || 1e-9),
    );
    const [feature, score] = [offs.indexOf(Math.max(...offs)), forest.score(point)];
    const oddity = scores.filter((other) => other < score).length / scores.length;
    return [{ index, oddity, feature, usual: columns[feature]?.usual ?? [0, 0] }];
  });
}

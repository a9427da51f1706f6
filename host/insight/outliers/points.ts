/** What outliers are learnt from, and what is learnt. */
import { argument } from "../../core/policy/policy.ts";

/** One number for each feature, such as the latest readings of a device. */
export type Point = readonly number[];

export interface OutlierModel {
  /** Returns a score that is higher for a more unusual point. */
  score(point: Point): number;
  /** Returns whether the point is more unusual than all but about `share` of normal points. */
  isOdd(point: Point): boolean;
}

export const POINTS_MIN = 16;
export const FEATURES_MAX = 16;

/** Their count of features. Throws ARGUMENT. */
export function checkPoints(points: readonly Point[], share: number): number {
  if (!Array.isArray(points) || points.length < POINTS_MIN)
    throw argument("outliers", `Learning needs an array of at least ${POINTS_MIN} points.`);
  if (!(share > 0 && share <= 0.5))
    throw argument("outliers", `share must be above 0 and at most 0.5, not ${share}.`);
  const features = points[0]?.length ?? 0;
  if (!(features >= 1 && features <= FEATURES_MAX))
    throw argument("outliers", `A point must be an array of 1 to ${FEATURES_MAX} numbers.`);
  for (const point of points) checkPoint(point, features);
  return features;
}

export function checkPoint(point: Point, features: number): void {
  if (point?.length !== features || !point.every(Number.isFinite))
    throw argument(
      "outliers",
      `Each point needs ${features} finite numbers, not [${String(point).slice(0, 80)}].`,
    );
}

/** So many of them, drawn without putting back. */
export function sampleOf(points: readonly Point[], count: number, unit: () => number): readonly Point[] {
  if (points.length <= count) return points;
  const places = new Set<number>();
  for (let bound = points.length - count; bound < points.length; bound += 1) {
    const place = Math.floor(unit() * (bound + 1));
    places.add(places.has(place) ? bound : place);
  }
  return [...places].map((place) => points[place] as Point);
}

/** One-class SVM (Schölkopf and others, 2001) with a Gaussian kernel, trained by LIBSVM. */
import type { SvmClass } from "../../io/models/svm-library.ts";
import { deviation, dice, mean } from "../numbers.ts";
import { checkPoint, checkPoints, type OutlierModel, type Point, sampleOf } from "./points.ts";

export interface SvmOptions {
  /** The approximate fraction of the training points that count as outliers. The default is 0.01. */
  readonly share?: number;
  readonly seed?: number;
}

/** Training takes time by the square. */
const TRAINED_MAX = 1000;
/** LIBSVM's numbers. */
const ONE_CLASS = "2";
const GAUSSIAN = "2";

export function oneClassSvmBy(
  Svm: SvmClass,
  points: readonly Point[],
  options: SvmOptions = {},
): OutlierModel {
  const { share = 0.01, seed = 1 } = options;
  const features = checkPoints(points, share);
  const sample = sampleOf(points, TRAINED_MAX, dice(seed));
  const columns = Array.from({ length: features }, (_, at) => sample.map((point) => point[at] as number));
  const [middles, scales] = [columns.map(mean), columns.map((column) => deviation(column) || 1)];
  const scaled = (point: Point): number[] =>
    point.map((value, at) => (value - (middles[at] as number)) / (scales[at] as number));
  const gamma = 1 / features;
  const svm = new Svm({ type: ONE_CLASS, kernel: GAUSSIAN, nu: share, gamma, quiet: true });
  let text: string;
  try {
    svm.train(
      sample.map(scaled),
      sample.map(() => 1),
    );
    text = svm.serializeModel();
  } finally {
    svm.free();
  }
  // The library tells the side alone, and its memory is not collected: so the model is read from its text.
  const rho = Number(/^rho (.*)$/m.exec(text)?.[1]);
  const vectors = (text.split("\nSV\n")[1] ?? "")
    .trim()
    .split("\n")
    .map((line) => {
      const [weight, ...entries] = line.trim().split(" ");
      return { weight: Number(weight), vector: entries.map((entry) => Number(entry.split(":")[1])) };
    });
  const score = (point: Point): number => {
    checkPoint(point, features);
    const x = scaled(point);
    const nearness = vectors.reduce((sum, { weight, vector }) => {
      const distance = vector.reduce((square, value, at) => square + (value - (x[at] as number)) ** 2, 0);
      return sum + weight * Math.exp(-gamma * distance);
    }, 0);
    return 1 - nearness / rho;
  };
  // Support vectors lie on the boundary, to the solver's tolerance.
  return { score, isOdd: (point) => score(point) > 0.001 / rho };
}

/** The outlier models against their definitions, on points that are few enough to reason about. */
import { expect, test } from "vitest";
import { forestSource } from "../../../host/insight/outliers/forest-source.ts";
import { isolationForest, type Tree } from "../../../host/insight/outliers/isolation-forest.ts";
import { oddOnes } from "../../../host/insight/outliers/odd-ones.ts";
import { oneClassSvm } from "../../../host/insight/outliers/one-class-svm.ts";
import { checkPoints, sampleOf } from "../../../host/insight/outliers/points.ts";
import { codeOf, fake, range } from "../../support/small-fakes.ts";

const GRID = range(64).map((at) => [at % 8, 10 * Math.floor(at / 8)]);
/** The paper's c(n), which is the mean length of a failed search in a binary tree. */
const C = { 8: 3.2963, 16: 4.6955, 64: 7.472 };
const lengthIn = (tree: Tree, point: number[]): number =>
  typeof tree === "number"
    ? tree
    : lengthIn((point[tree.feature] ?? 0) < tree.cut ? tree.below : tree.above, point);
const depthOf = (tree: Tree): number =>
  typeof tree === "number" ? 0 : 1 + Math.max(depthOf(tree.below), depthOf(tree.above));

test("a score is the paper's, from the paths in the forest's own trees", () => {
  const forest = isolationForest(GRID, { trees: 9, share: 0.25 });
  const onCuts = forest.trees.map((tree) =>
    typeof tree === "number" ? [0, 0] : [3, 30].with(tree.feature, tree.cut),
  );
  for (const point of [...GRID, ...onCuts]) {
    const length = forest.trees.reduce<number>((sum, tree) => sum + lengthIn(tree, point), 0);
    expect([forest.score(point), forest.isOdd(point)]).toEqual([
      expect.closeTo(2 ** (-length / 256 / 9 / C[64]), 4),
      length < forest.oddBelow,
    ]);
  }
  expect([Math.max(...forest.trees.map(depthOf)), GRID.filter(forest.isOdd).length]).toEqual([
    6,
    expect.closeTo(16, -0.5),
  ]);
});

test.each([
  [8, 8, C[8], C[8]],
  [15, 1, undefined, 0],
  [14, 2, undefined, 1],
])(
  "one cut parts %i equal points from %i others, and each leaf adds its mean path",
  (low, high, below, above) => {
    const points = range(low + high).map((at) => [5, at < low ? 10 : 20]);
    const leaf = (path?: number) => (path === undefined ? expect.any(Number) : Math.round(256 * (1 + path)));
    expect(isolationForest(points, { trees: 1 }).trees).toEqual([
      { feature: 1, cut: expect.closeTo(15, -1), below: leaf(below), above: leaf(above) },
    ]);
  },
);

test("a point beyond half a range from the training points is isolated at once", () => {
  const forest = isolationForest(GRID, { trees: 1, sample: 16 });
  expect([forest.fences, depthOf(forest.trees[0] ?? 0)]).toEqual([
    [
      [-3.5, 10.5],
      [-35, 105],
    ],
    4,
  ]);
  expect(
    [
      [-3.5, 105],
      [-3.6, 0],
      [0, 106],
    ].map((point) => forest.score(point) === 1),
  ).toEqual([false, true, true]);
  const same = isolationForest(range(16).map(() => [1]));
  expect([same.trees.length, same.trees[0], same.score([1])]).toEqual([
    100,
    Math.round(256 * C[16]),
    expect.closeTo(0.5, 3),
  ]);
});

test("options and points have their limits", () => {
  const points = GRID.slice(0, 16).map(() => [1]);
  const fits = (call: () => unknown) => codeOf(call) === undefined;
  expect([0, 1, 1.5, 1000, 1001].map((trees) => fits(() => isolationForest(points, { trees })))).toEqual([
    false,
    true,
    false,
    true,
    false,
  ]);
  expect([15, 16, 16.5, 256, 257].map((sample) => fits(() => isolationForest(points, { sample })))).toEqual([
    false,
    true,
    false,
    true,
    false,
  ]);
  expect([0, 0.5, 0.51].map((share) => fits(() => checkPoints(points, share)))).toEqual([false, true, false]);
  expect(
    [0, 16, 17].map((count) =>
      fits(() =>
        checkPoints(
          points.map(() => range(count)),
          0.1,
        ),
      ),
    ),
  ).toEqual([false, true, false]);
  expect(
    [points.slice(1), [...points, [1, 2]], [...points, [Number.NaN]]].map((all) =>
      fits(() => checkPoints(all, 0.1)),
    ),
  ).not.toContain(true);
  for (const model of [isolationForest(points), oneClassSvm(points)])
    expect(fits(() => model.score([1, 2]))).toBe(false);
});

test("a sample can reach every point, and has none twice", () => {
  const points = range(5).map((at) => [at]);
  expect([0, 0.99].map((unit) => sampleOf(points, 3, () => unit).flat())).toEqual([
    [0, 3, 4],
    [2, 3, 4],
  ]);
});

test("the support vectors of two equal clusters weigh the same, by the Gaussian kernel of standardised features", () => {
  const svm = oneClassSvm(
    range(40).map((at) => [at < 20 ? 100 : 120, 7]),
    { share: 0.5 },
  );
  // The clusters are about two deviations apart, and the squared distance is divided by the two features.
  const scoreAt = (x: number) =>
    1 - (Math.exp(-((x + 1) ** 2) / 2) + Math.exp(-((x - 1) ** 2) / 2)) / (1 + Math.exp(-2));
  for (const x of [-3, -1, 0, 1, 2]) expect(svm.score([110 + 10 * x, 7])).toBeCloseTo(scoreAt(x), 1);
  expect([svm.score([100, 7]), svm.score([120, 8]), svm.isOdd([110, 7]), svm.isOdd([130, 7])]).toEqual([
    expect.closeTo(0, 2),
    expect.closeTo(1 - Math.exp(-0.5), 2),
    false,
    true,
  ]);
});

test("an odd one is named with the feature that is furthest from its usual range", () => {
  expect(
    oddOnes(GRID, [
      [3, 30],
      [0, 0],
      [30, 90],
      [3, -200],
    ]),
  ).toEqual([
    { index: 2, oddity: 1, feature: 0, usual: [0, 7] },
    { index: 3, oddity: 1, feature: 1, usual: [0, 70] },
  ]);
});

test("an app's source has the trees in preorder, where a node says how far on its upper side begins", () => {
  const source = forestSource(
    fake({
      features: 2,
      oddBelow: 77,
      fences: [[1, 2]],
      trees: [5, { feature: 1, cut: 0.5, below: 6, above: 7 }],
    }),
  );
  for (const part of [
    "<u32>([0, 1])",
    "<u16>([32773, 1026, 32774, 32775])",
    "0.00000000e+0, 5.00000000e-1,",
    "data(8, 4)",
    "POINT, x1, 4)",
    "x0 < <f32>1.00000000e+0 || x0 > <f32>2.00000000e+0",
    "node & 1023",
    "sum < 77",
  ])
    expect(source).toContain(part);
});

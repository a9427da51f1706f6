// @module-tag slow
/** The thread in which a gateway forecasts, and looks for unusual devices. */
import { expect, test } from "vitest";
import { pooledLearning } from "../../../host/server/tasks/learning.ts";

test("the thread continues a straight line, and finds a point far from the others", async () => {
  const learning = pooledLearning();
  const values = Array.from({ length: 40 }, (_, at) => 100 - at);
  expect((await learning.forecast({ values, horizon: 3 })).values.map(Math.round)).toEqual([60, 59, 58]);
  const learnt = Array.from({ length: 200 }, (_, at) => [20 + Math.sin(at), 50 + Math.cos(3.7 * at)]);
  const asked = [
    [20, 50],
    [20, 90],
  ];
  expect(await learning.oddOnes({ learnt, asked })).toMatchObject([{ index: 1, feature: 1 }]);
});

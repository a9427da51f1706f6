import { expect, test } from "vitest";
import { DRAIN_MS, drained } from "../../../host/simulation/workloads/demo/drain.ts";

test("the demo waits for as long as readings arrive, and gives up when they stop", () => {
  let [nowMs, missing] = [0, 5];
  const isOver = drained({ monotonicMs: () => nowMs }, () => missing);
  const after = (ms: number, left: number): boolean => {
    [nowMs, missing] = [nowMs + ms, left];
    return isOver();
  };
  expect([4, 3, 2].map((left) => after(DRAIN_MS, left))).toEqual([false, false, false]);
  expect([after(DRAIN_MS - 1, 2), after(1, 2), after(0, 1), after(0, 0)]).toEqual([false, true, false, true]);
});

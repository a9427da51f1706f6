import { expect, test } from "vitest";
import { inIndexOrder } from "../../../host/fleet/storage/index-order.ts";

test("rows are sorted by their series' signed number, and those of one series keep their order", () => {
  const [lowest, highest] = [String(-(2n ** 63n)), String(2n ** 63n - 1n)];
  const series = [highest, "-5000000000000", lowest, "7", highest, lowest];
  expect(inIndexOrder([0, 1, 2, 3, 4, 5], (at) => series[at] ?? "")).toEqual([2, 5, 1, 3, 0, 4]);
  expect(inIndexOrder([], String)).toEqual([]);
});

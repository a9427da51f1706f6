/** The ranges that a tuner accepts. */
import { expect, test } from "vitest";
import { tuner } from "../../../host/insight/tuner.ts";

const open = (value: number, max = 9) =>
  tuner({ knobs: [{ name: "size", value, min: 1, max }], better: "more" });

test("a knob's value must lie in its range, which must be finite", () => {
  for (const value of [1, 9]) expect(() => open(value)).not.toThrow();
  for (const value of [0, 10]) expect(() => open(value)).toThrow("not between");
  expect(() => open(5, Number.POSITIVE_INFINITY)).toThrow("not between");
});
